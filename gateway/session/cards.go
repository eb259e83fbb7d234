package session

import (
	"errors"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
)

// A client subscribes to the channel "p:<user id>" to receive updates of that user's card. The channel has
// no log. The hub tracks subscriptions in memory and calls People.Get on behalf of each viewer, so privacy
// rules apply to every update. It refetches a card when either user's log gets an event or the user's
// presence changes, and sends the card if it differs.
//
// A change only marks cards as stale. They are refetched in rounds, at most once per roundInterval, and
// never on an event loop or the publishing goroutine.
//
// Stored subscriptions would cost two rows and a tell each, and every change of a privacy rule would have to update them.

const (
	personChannel = "p:"
	peopleMethod  = "People.Get"

	// roundInterval is the minimum time between refreshes of a card. It is short enough for a privacy
	// change to take effect within a second. New subscriptions do not wait for a round.
	roundInterval = 500 * time.Millisecond
	// maxViewers limits the subscribers to one user's card. Each change costs one query per subscriber, or
	// about 20 ms of CPU at the limit.
	maxViewers = 1000
	// maxCardSubscriptions limits the total number of card subscriptions, which caps their memory at about
	// 100 MB.
	maxCardSubscriptions = 1 << 19
	// maxCardQueries limits concurrent background refreshes. They share the host's queues with client
	// queries, which a burst of changes must not crowd out.
	maxCardQueries = 8
	// maxQueriesPerRound limits one viewer's refresh queries per round, since they are not charged to the
	// viewer's rate limit. It covers 1,000 cards, or cards from 20 groups.
	maxQueriesPerRound = 20
)

// cardTracker tracks subscriptions to profile cards and schedules their refresh.
type cardTracker struct {
	method *entity.Method // People.Get, or nil if it is not registered
	seed   maphash.Seed
	pool   *limiter.Pool // of subscriptions
	count  atomic.Int64  // total subscriptions; lets callers skip mu when there are none
	next   atomic.Int64  // earliest start of the next round, in Unix milliseconds

	mu       sync.Mutex // guards the fields below and all viewers; held for under 0.1 ms
	added    notifier   // of the first subscription
	viewers  map[userKey]*viewer
	of       map[userKey][]*cardSubscription // keyed by the card's owner
	changed  map[userKey]struct{}            // users whose log or presence changed since the last round
	queue    []*viewer                       // viewers with stale cards
	deferred []*viewer                       // viewers that reached maxQueriesPerRound
	rounds   int                             // number of rounds started
	inFlight int                             // background queries in flight
	overload bool                            // the backend rejected a query during this round
}

// A viewer holds one user's card subscriptions across all their devices.
type viewer struct {
	caller   entity.Caller
	follows  map[uint64]*cardSubscription // keyed by the card owner's number
	share    limiter.Lease                // one unit for each of follows
	stale    []*cardSubscription          // subscriptions that need a refresh
	waiting  int                          // number of pending subscribe commands
	inFlight bool                         // a query is in progress
	queued   bool                         // in cardTracker.queue or cardTracker.deferred
	round    int                          // round in which the viewer was last dequeued
	asked    int                          // number of background queries in that round
}

// cardSubscription is one viewer's subscription to one user's card.
type cardSubscription struct {
	by       *viewer
	user     string             // user id of the card's owner
	via      uint64             // a shared group that may grant access to the card, or 0
	card     uint64             // hash of the latest card
	sessions []*Session         // the viewer's subscribed sessions
	waiting  []pendingSubscribe // pending subscribe commands, at most one per session
	stale    bool               // listed in by.stale
}

func (f *cardSubscription) person() userKey {
	t := f.by.caller.Tenant
	return userKey{t, entity.UserNumber(t, f.user)}
}

// pendingSubscribe is a subscribe command that waits for its first card.
type pendingSubscribe struct {
	session   *Session
	id        uint32 // command id
	recovered bool   // the client asked to recover
}

func (t *cardTracker) init(r *entity.Registry, limits *limiter.Limiter) error {
	t.pool = limits.NewPool(limiter.Config{Name: "user_subscriptions", Capacity: maxCardSubscriptions, ErrFull: errUserSubscriptionsFull})
	t.seed = maphash.MakeSeed()
	t.viewers = map[userKey]*viewer{}
	t.of = map[userKey][]*cardSubscription{}
	t.changed = map[userKey]struct{}{}
	if ref, _ := r.ParseChannel(1, personChannel); ref.Kind != pb.Kind_KIND_UNSPECIFIED {
		return errors.New("the channel prefix " + personChannel + " is reserved for user cards and cannot be used by an entity kind")
	}
	t.method = r.ByName(peopleMethod)
	if t.method == nil {
		return nil
	}
	if _, ok := t.method.New().(*pb.GetPeopleRequest); !ok {
		return errors.New(peopleMethod + " does not take a GetPeopleRequest")
	}
	return nil
}

// add subscribes a session to a user's card. The caller holds the session's mu, so that the session cannot
// close concurrently.
func (t *cardTracker) add(w pendingSubscribe, user string, via uint64) (*viewer, *entity.Error) {
	me := keyOf(w.session.caller)
	person := userKey{w.session.caller.Tenant, entity.UserNumber(w.session.caller.Tenant, user)}
	t.mu.Lock()
	defer t.mu.Unlock()
	by := t.viewers[me]
	if by == nil {
		by = &viewer{caller: w.session.caller, follows: map[uint64]*cardSubscription{}}
		by.share = t.pool.EmptyLease(limiter.PartyOf(by.caller))
	}
	f := by.follows[person.number]
	switch {
	case f != nil && slices.Contains(f.sessions, w.session):
		return nil, errAlreadySubscribed
	case f != nil:
	case len(by.follows) >= MaxFollowed.Of(w.session.policy):
		return nil, errTooManyUserSubscriptions
	case len(t.of[person]) >= maxViewers:
		return nil, errUserHasTooManySubscribers
	default:
		if err := by.share.Resize(int64(len(by.follows) + 1)); err != nil {
			return nil, entity.Public(err)
		}
		f = &cardSubscription{by: by, user: user}
		t.viewers[me] = by
		by.follows[person.number] = f
		t.of[person] = append(t.of[person], f)
		if t.count.Add(1) == 1 {
			t.added.notify()
		}
	}
	if via != 0 {
		f.via = via
	}
	f.sessions = append(f.sessions, w.session)
	f.waiting = append(f.waiting, w)
	by.waiting++
	f.mark()
	return by, nil
}

// mark marks the card as stale. The caller holds cardTracker.mu.
func (f *cardSubscription) mark() {
	if !f.stale {
		f.stale = true
		f.by.stale = append(f.by.stale, f)
	}
}

// busy reports whether a viewer has a query in flight, in which case new subscriptions are batched into
// the next query.
func (t *cardTracker) busy(k userKey) bool {
	if t.count.Load() == 0 {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	by := t.viewers[k]
	return by != nil && by.inFlight
}

// leave removes all of a session's card subscriptions. The caller holds the session's mu.
func (t *cardTracker) leave(s *Session) {
	if t.count.Load() == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if by := t.viewers[keyOf(s.caller)]; by != nil {
		for _, f := range by.follows {
			t.removeSession(s, f)
		}
	}
}

// unfollow unsubscribes a session from a user's card, and returns the ids of the subscribe commands that
// were still pending. The caller holds the session's mu.
func (t *cardTracker) unfollow(s *Session, user string) (waits []uint32) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if by := t.viewers[keyOf(s.caller)]; by != nil {
		if f := by.follows[entity.UserNumber(s.caller.Tenant, user)]; f != nil && f.user == user {
			return t.removeSession(s, f)
		}
	}
	return nil
}

// removeSession removes s from a subscription and returns its pending command ids. The caller holds mu.
func (t *cardTracker) removeSession(s *Session, f *cardSubscription) (waits []uint32) {
	i := slices.Index(f.sessions, s)
	if i < 0 {
		return nil
	}
	if j := slices.IndexFunc(f.waiting, func(w pendingSubscribe) bool { return w.session == s }); j >= 0 {
		waits = []uint32{f.waiting[j].id}
		f.waiting = slices.Delete(f.waiting, j, j+1)
		f.by.waiting--
	}
	f.sessions = slices.Delete(f.sessions, i, i+1)
	if len(f.sessions) == 0 {
		t.drop(f)
	}
	return waits
}

// drop deletes a subscription that has no sessions left. The caller holds mu.
func (t *cardTracker) drop(f *cardSubscription) {
	person := f.person()
	delete(f.by.follows, person.number)
	_ = f.by.share.Resize(int64(len(f.by.follows))) // Shrinking cannot fail.
	if len(f.by.follows) == 0 {
		delete(t.viewers, keyOf(f.by.caller))
	}
	all := t.of[person]
	i := slices.Index(all, f)
	last := len(all) - 1
	all[i] = all[last]
	all[last] = nil
	t.of[person] = all[:last]
	if last == 0 {
		delete(t.of, person)
	}
	t.count.Add(-1)
}

// markChanged schedules a refresh of a user's card and of the cards that the user is viewing. It runs on
// the publishing path, so it leaves the work to the next round.
func (t *cardTracker) markChanged(k userKey) {
	if t.count.Load() == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.viewers[k] != nil || t.of[k] != nil {
		t.changed[k] = struct{}{}
	}
}

// affectsCard reports whether e might change a card. It assumes that any event in a user's log can, except
// for a few frequent types, so features need not declare this. DialogChanged can, because a direct chat decides who is acquainted.
func affectsCard(e *entity.Event) bool {
	switch e.Body.(type) {
	case *pb.MessagesHidden, *pb.Mentioned, *pb.ActivityChanged, *pb.FavouritesChanged:
		return false
	}
	return e.Ref.Kind == pb.Kind_USER && e.Seq != 0
}

// round starts a refresh round if one is due, and marks the cards affected by recent changes as stale.
func (t *cardTracker) round(now time.Time) (begun bool) {
	if t.count.Load() == 0 || now.UnixMilli() < t.next.Load() {
		return false
	}
	t.next.Store(now.Add(roundInterval).UnixMilli())
	t.mu.Lock()
	changed := t.changed
	t.changed = map[userKey]struct{}{}
	t.overload = false
	t.queue = append(t.queue, t.deferred...)
	t.deferred = nil
	t.rounds = t.rounds + 1
	t.mu.Unlock()
	for k := range changed {
		t.markAll(k) // Locks mu per user to keep hold times short.
	}
	return true
}

func (t *cardTracker) markAll(k userKey) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, f := range t.of[k] {
		f.mark()
		t.enqueue(f.by)
	}
	if by := t.viewers[k]; by != nil {
		for _, f := range by.follows {
			f.mark()
		}
		t.enqueue(by)
	}
}

// enqueue adds a viewer to the queue. The caller holds mu.
func (t *cardTracker) enqueue(by *viewer) {
	if !by.queued {
		by.queued = true
		t.queue = append(t.queue, by)
	}
}

// cardQuery is one People.Get call for a batch of a viewer's subscriptions.
type cardQuery struct {
	by        *viewer
	follows   []*cardSubscription
	requested bool // a subscribe command is waiting for the result
}

// begin builds a viewer's next query, unless one is in flight. A query batches stale cards with the same
// via group. Cards for pending subscribe commands are fetched first. The caller holds mu.
func (t *cardTracker) begin(by *viewer) (q cardQuery, ok bool) {
	if by.inFlight || len(by.stale) == 0 {
		return cardQuery{}, false
	}
	by.stale = slices.DeleteFunc(by.stale, func(f *cardSubscription) bool {
		switch {
		case len(f.sessions) == 0: // No longer subscribed.
		case by.waiting > 0 && len(f.waiting) == 0: // Background refreshes wait for their round.
			return false
		case len(q.follows) == entity.MaxPeople || len(q.follows) > 0 && f.via != q.follows[0].via:
			return false
		default:
			q.follows = append(q.follows, f)
		}
		f.stale = false
		return true
	})
	if len(by.stale) == 0 {
		by.stale = nil
	}
	if len(q.follows) == 0 {
		return cardQuery{}, false
	}
	q.by = by
	q.requested = by.waiting > 0
	by.inFlight = true
	if !q.requested {
		t.inFlight++
	}
	return q, true
}

// dequeue returns the next background query, if the limits allow one.
func (t *cardTracker) dequeue() (q cardQuery, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for t.inFlight < maxCardQueries && !t.overload && len(t.queue) > 0 {
		by := t.queue[0]
		t.queue[0] = nil
		t.queue = t.queue[1:]
		if by.round != t.rounds {
			by.round = t.rounds
			by.asked = 0
		}
		if by.asked == maxQueriesPerRound {
			t.deferred = append(t.deferred, by)
			continue
		}
		by.queued = false
		if q, ok = t.begin(by); ok {
			by.asked++
			return q, true
		} // If a query is already in flight, end requeues the viewer.
	}
	return cardQuery{}, false
}

// hash returns a card's hash for change detection. It ignores an approximate last-seen time, because an
// update would reveal exactly when the user returned. It also ignores the last-seen time of an online
// user, which is stored just after they connect and would cause a redundant update.
func (t *cardTracker) hash(card *pb.PersonItem) uint64 {
	switch {
	case card.GetPresence().GetRoughly() != pb.Roughly_ROUGHLY_UNSPECIFIED:
		card = card.CloneVT()
		card.Presence.Roughly = pb.Roughly_LONG_AGO
	case card.GetPresence().GetOnline():
		card = card.CloneVT()
		card.Presence.LastSeen = 0
	}
	b, err := card.MarshalVT()
	if err != nil {
		return 0 // Encoding the reply will fail too.
	}
	return maphash.Bytes(t.seed, b)
}

// storeCard records the result of fetching a card. It returns the pending subscribe commands to answer
// and, if the card changed, the other sessions to notify.
func (t *cardTracker) storeCard(f *cardSubscription, sum uint64, err *entity.Error) (waits []pendingSubscribe, hears []*Session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	waits = f.waiting
	f.waiting = nil
	f.by.waiting -= len(waits)
	if err != nil {
		if err.Code.Temporary() && len(waits) < len(f.sessions) {
			f.mark()
		}
		return waits, nil
	}
	if f.card != sum {
		f.card = sum
		for _, s := range f.sessions {
			if !slices.ContainsFunc(waits, func(w pendingSubscribe) bool { return w.session == s }) {
				hears = append(hears, s)
			}
		}
	}
	return waits, hears
}

// retry makes the next round resend a card that was dropped because a send queue was full.
func (t *cardTracker) retry(f *cardSubscription) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f.card = 0
	t.changed[f.person()] = struct{}{}
}

// end completes a query, and returns the viewer's next query if a subscribe command is pending. Otherwise
// a viewer with stale cards moves to the back of the queue, so that heavy viewers cannot starve the rest.
// If the backend is overloaded, refreshes pause until the next round.
func (t *cardTracker) end(q cardQuery, err *entity.Error) (next cardQuery, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	by := q.by
	by.inFlight = false
	if !q.requested {
		t.inFlight--
	}
	overloaded := err != nil && err.Code.Temporary()
	if by.waiting > 0 && !overloaded {
		return t.begin(by)
	}
	t.overload = t.overload || overloaded
	if len(by.stale) > 0 {
		t.enqueue(by)
	}
	return cardQuery{}, false
}
