package session

import (
	"errors"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// A client follows a person by subscribing to the channel "p:<user id>", which is no log. Nothing
// of it is stored: the hub knows who follows whom, and asks People.Get as the viewer. It asks
// again when the log of either of them has an event, or when the person has come or gone, and
// sends the card to the client if it has changed. So the rules are applied to every card, and a
// change of them reaches those who are looking.
//
// Changes only mark what has to be asked. Rounds ask, at most one per roundInterval, and never on an
// event loop or while events are published.

const (
	personChannel = "p:"
	peopleMethod  = "People.Get"

	// roundInterval is the shortest time between two queries about the same person for the same
	// viewer, except for new subscriptions. Half a second, so that a change of privacy takes
	// effect within one.
	roundInterval = 500 * time.Millisecond
	// maxViewers bounds the viewers of one person, because each change costs a query for
	// each of them. Others use People.Get. 1,000 take about 20 ms of CPU time.
	maxViewers = 1000
	// maxCardSubscriptions bounds the memory for all viewers to about 100 MB.
	maxCardSubscriptions = 1 << 19
	// maxFollowedWhenBusy applies to each user while half of these are taken, so that a few accounts cannot take the rest. 100: a screen.
	maxFollowedWhenBusy = 100
	// maxCardQueries bounds the queries in progress, except those for new subscriptions. The host
	// answers them in turns with those of clients, and a storm of changes must not fill its lines.
	maxCardQueries = 8
	// maxQueriesPerRound bounds those of one viewer, who is not charged for them. 20: the cards of a thousand people, or of twenty groups.
	maxQueriesPerRound = 20
)

// cardTracker tracks subscriptions to profile cards and schedules their refresh.
type cardTracker struct {
	method *entity.Method // People.Get; nil: no feature has cards
	seed   maphash.Seed
	count  atomic.Int64 // all follows; while it is 0, nobody has to lock mu
	next   atomic.Int64 // the next round does not begin before this, in Unix milliseconds

	mu       sync.Mutex // guards the fields below and those of viewers; held for less than 0.1 ms
	viewers  map[userKey]*viewer
	of       map[userKey][]*cardSubscription // by the person who is followed
	changed  map[userKey]struct{}            // people whose log or presence has changed since the last round
	queue    []*viewer                       // who has stale cards
	deferred []*viewer                       // who of them has to wait for the next round
	rounds   int                             // that have begun
	inFlight int                             // queries in progress for which no client waits
	overload bool                            // the backend refuses queries in this round
}

// A viewer is a user who follows people, on any of their devices.
type viewer struct {
	caller   entity.Caller
	follows  map[uint64]*cardSubscription // by the number of the person
	stale    []*cardSubscription          // whose cards have to be asked for
	waiting  int                          // subscribe commands without a reply
	inFlight bool                         // a query is in progress
	queued   bool                         // cardTracker.queue or cardTracker.deferred has it
	round    int                          // of their latest query from the queue
	asked    int                          // such queries in that round
}

// cardSubscription is one viewer's subscription to one user's card.
type cardSubscription struct {
	by       *viewer
	user     string             // id of the person
	via      uint64             // the group in which both may be acquainted, or 0
	card     uint64             // hash of the latest card
	sessions []*Session         // of the viewer, which receive the card
	waiting  []pendingSubscribe // subscribe commands without a reply; one for each session at most
	stale    bool               // by.stale has it
}

func (f *cardSubscription) person() userKey {
	t := f.by.caller.Tenant
	return userKey{t, entity.UserNumber(t, f.user)}
}

// pendingSubscribe is a subscribe command that waits for its first card.
type pendingSubscribe struct {
	session   *Session
	id        uint32 // of the command
	recovered bool   // the client asked to recover
}

func (t *cardTracker) init(r *entity.Registry) error {
	t.seed = maphash.MakeSeed()
	t.viewers, t.of, t.changed = map[userKey]*viewer{}, map[userKey][]*cardSubscription{}, map[userKey]struct{}{}
	if ref, _ := r.ParseChannel(1, personChannel); ref.Kind != pb.Kind_KIND_UNSPECIFIED {
		return errors.New("the channels " + personChannel + " are those of people; a kind must have another prefix")
	}
	if t.method = r.ByName(peopleMethod); t.method == nil {
		return nil
	}
	if _, ok := t.method.New().(*pb.GetPeopleRequest); !ok {
		return errors.New(peopleMethod + " does not take a GetPeopleRequest")
	}
	return nil
}

// add records that a session follows a person. The caller holds the session's mu, so that the
// session cannot end meanwhile.
func (t *cardTracker) add(w pendingSubscribe, user string, via uint64) (*viewer, *entity.Error) {
	me, person := keyOf(w.session.caller), userKey{w.session.caller.Tenant, entity.UserNumber(w.session.caller.Tenant, user)}
	t.mu.Lock()
	defer t.mu.Unlock()
	by := t.viewers[me]
	if by == nil {
		by = &viewer{caller: w.session.caller, follows: map[uint64]*cardSubscription{}}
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
	case t.count.Load() >= maxCardSubscriptions, t.count.Load() >= maxCardSubscriptions/2 && len(by.follows) >= maxFollowedWhenBusy:
		return nil, errUserSubscriptionsFull
	default:
		f = &cardSubscription{by: by, user: user}
		t.viewers[me], by.follows[person.number] = by, f
		t.of[person] = append(t.of[person], f)
		t.count.Add(1)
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

// mark records that the card has to be asked for. The caller holds mu.
func (f *cardSubscription) mark() {
	if !f.stale {
		f.stale = true
		f.by.stale = append(f.by.stale, f)
	}
}

// busy reports whether a query for a user is in progress. New subscriptions then share the
// next one.
func (t *cardTracker) busy(k userKey) bool {
	if t.count.Load() == 0 {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	by := t.viewers[k]
	return by != nil && by.inFlight
}

// leave ends everything that a session follows. The caller holds the session's mu.
func (t *cardTracker) leave(s *Session) {
	if t.count.Load() == 0 {
		return // The usual case.
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if by := t.viewers[keyOf(s.caller)]; by != nil {
		for _, f := range by.follows {
			t.removeSession(s, f)
		}
	}
}

// unfollow ends a session's subscription to one person. It returns the ids of subscribe commands
// that have no reply yet. The caller holds the session's mu.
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

// removeSession removes a session from a follow. The caller holds mu.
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
	if f.sessions = slices.Delete(f.sessions, i, i+1); len(f.sessions) == 0 {
		t.drop(f)
	}
	return waits
}

// drop removes a follow without sessions. The caller holds mu.
func (t *cardTracker) drop(f *cardSubscription) {
	person := f.person()
	delete(f.by.follows, person.number)
	if len(f.by.follows) == 0 {
		delete(t.viewers, keyOf(f.by.caller))
	}
	all := t.of[person]
	i, last := slices.Index(all, f), len(all)-1
	all[i], all[last] = all[last], nil
	if t.of[person] = all[:last]; last == 0 {
		delete(t.of, person)
	}
	t.count.Add(-1)
}

// markChanged records that something has changed about a user: what others see of them, or whom they
// see. It is called while events are published, so it does nothing else.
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

// affectsCard reports whether an event of a user's log may change a card. Features need not say it:
// only these frequent events certainly do not.
func affectsCard(e *entity.Event) bool {
	switch e.Body.(type) {
	case *pb.DialogChanged, *pb.MessagesHidden, *pb.Mentioned, *pb.ActivityChanged, *pb.FavouritesChanged:
		return false
	}
	return e.Ref.Kind == pb.Kind_USER && e.Seq != 0
}

// round marks the cards that may have changed since the last round.
func (t *cardTracker) round(now time.Time) (begun bool) {
	if t.count.Load() == 0 || now.UnixMilli() < t.next.Load() {
		return false
	}
	t.next.Store(now.Add(roundInterval).UnixMilli())
	t.mu.Lock()
	changed := t.changed
	t.changed, t.overload = map[userKey]struct{}{}, false
	t.queue, t.deferred, t.rounds = append(t.queue, t.deferred...), nil, t.rounds+1
	t.mu.Unlock()
	for k := range changed {
		t.markAll(k) // One at a time, so that nobody waits long for mu.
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
	requested bool // a client waits for it
}

// begin returns the next query for a viewer, unless one is in progress. All of its people
// have the same group. While a client waits, it has only those whom clients wait for. The caller holds mu.
func (t *cardTracker) begin(by *viewer) (q cardQuery, ok bool) {
	if by.inFlight || len(by.stale) == 0 {
		return cardQuery{}, false
	}
	by.stale = slices.DeleteFunc(by.stale, func(f *cardSubscription) bool {
		switch {
		case len(f.sessions) == 0: // Nobody needs it any more.
		case by.waiting > 0 && len(f.waiting) == 0: // The others have their pace.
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
	q.by, q.requested, by.inFlight = by, by.waiting > 0, true
	if !q.requested {
		t.inFlight++
	}
	return q, true
}

// dequeue returns the next query of the queue, if another one may be in progress.
func (t *cardTracker) dequeue() (q cardQuery, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for t.inFlight < maxCardQueries && !t.overload && len(t.queue) > 0 {
		by := t.queue[0]
		t.queue[0] = nil
		t.queue = t.queue[1:]
		if by.round != t.rounds {
			by.round, by.asked = t.rounds, 0
		}
		if by.asked == maxQueriesPerRound {
			t.deferred = append(t.deferred, by)
			continue
		}
		by.queued = false
		if q, ok = t.begin(by); ok {
			by.asked++
			return q, true
		} // Otherwise a query is in progress, and the next one follows it.
	}
	return cardQuery{}, false
}

// hash returns a hash of a card. It does not depend on how long ago somebody was last there if the
// card says that only roughly: otherwise a publication would show when they come back. Nor does it
// while they are online: that time is stored a moment after they have come, and is no news.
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
		return 0 // The reply could not be encoded either.
	}
	return maphash.Bytes(t.seed, b)
}

// storeCard stores the hash of a person's card. It returns the commands that wait for the card and,
// if it has changed, the other sessions that receive it.
func (t *cardTracker) storeCard(f *cardSubscription, sum uint64, err *entity.Error) (waits []pendingSubscribe, hears []*Session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	waits, f.waiting = f.waiting, nil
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

// retry makes the next round ask for a card that a session had no room for.
func (t *cardTracker) retry(f *cardSubscription) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f.card = 0
	t.changed[f.person()] = struct{}{}
}

// end ends the query of a viewer, and returns their next one if a client waits for it. Otherwise they go to the
// end of the queue, so that a few with thousands of queries hold up nobody. After an overload, the next round continues.
func (t *cardTracker) end(q cardQuery, err *entity.Error) (next cardQuery, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	by := q.by
	if by.inFlight = false; !q.requested {
		t.inFlight--
	}
	overloaded := err != nil && err.Code.Temporary()
	if by.waiting > 0 && !overloaded {
		return t.begin(by)
	}
	if t.overload = t.overload || overloaded; len(by.stale) > 0 {
		t.enqueue(by)
	}
	return cardQuery{}, false
}
