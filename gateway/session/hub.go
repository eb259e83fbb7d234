package session

import (
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
)

// A Hub holds a node's sessions and fans events out to them. It implements the host's Listener interface.
type Hub struct {
	Config
	backend  Backend
	verifier Verifier
	flusher  atomic.Pointer[Flusher]
	connect  *entity.Method // Devices.Connect

	users       [userShards]userShard
	subscribers subscriberIndex
	delayed     delayedFlushes
	rooms       rooms
	presence    presenceReporter
	cards       cardTracker
	remote      remotePresence
	count       atomic.Int64  // number of sessions in users
	connections *limiter.Pool // see SetMaxConnections
	epochs      epochCache
	signOuts    [signOutCounters]atomic.Uint32
	metrics     *metrics
	warnOnce    sync.Once // for the warning in reportClientAhead

	inboxesMu sync.Mutex // guards inboxes
	inboxes   []*Inbox

	// Only the publishing goroutine uses the fields below.
	encoder  eventEncoder // for sessions without an inbox
	watchers []*Session   // scratch space for the current event's subscribers
}

// userShards is the number of lock stripes in the user index. It keeps contention low among the publisher,
// the query workers (two per core) and the event loops (one per core).
const userShards = 64

// A userShard is one lock stripe of the index from users to sessions.
type userShard struct {
	mu       sync.RWMutex // guards the fields below
	sessions map[userKey]userSessions
}

// userSessions holds the sessions of a connected user.
type userSessions struct {
	all []*Session // oldest first; copied on write

	// These repeat all[0] and its inbox, which saves the publisher two cache misses per recipient (kith load day).
	first      *Session
	firstInbox *Inbox
}

func newUserSessions(all []*Session) userSessions { return userSessions{all, all[0], all[0].inbox} }

type userKey struct {
	tenant entity.Tenant
	number uint64
}

func keyOf(c entity.Caller) userKey { return userKey{c.Tenant, c.Number} }

// connectMethod is the method that registers a user and their device.
const connectMethod = "Devices.Connect"

// NewHub returns an empty Hub. Call Serve before opening sessions.
func NewHub(cfg Config) (*Hub, error) {
	h := &Hub{Config: cfg.withDefaults()}
	h.connect = h.Registry.ByName(connectMethod)
	if h.connect == nil {
		return nil, errors.New("the registry has no method " + connectMethod)
	}
	h.presence.init(h.Registry)
	limits := h.Requests.Tenants.Limiter()
	h.connections = limits.NewPool(limiter.Config{Name: "connections", Capacity: math.MaxInt32})
	if err := h.cards.init(h.Registry, limits); err != nil {
		return nil, err
	}
	h.metrics = newMetrics(h.Config)
	for i := range h.users {
		h.users[i].sessions = map[userKey]userSessions{}
	}
	return h, nil
}

// Serve sets the hub's backend and token verifier. Call it once, before the first Open. They are not in
// Config because the Hub must be created first: the host publishes to it as soon as it starts.
func (h *Hub) Serve(b Backend, v Verifier) {
	h.backend = b
	h.verifier = v
}

// SetMaxConnections sets the number of sessions that the tenants divide among them. The default is no limit.
func (h *Hub) SetMaxConnections(n int) { h.connections.SetCapacity(int64(n)) }

// reportClientAhead records that a client claimed a position beyond the end of a log. Clients can lie, so
// it only warns. However, this is the only symptom of a machine being rolled back to an older snapshot.
func (h *Hub) reportClientAhead() {
	h.metrics.ahead.Inc()
	h.warnOnce.Do(func() {
		h.Log.Warn("client position is beyond the end of a log; clients can fake this, so ignore it unless this machine was restored from an older snapshot: " +
			"in that case stop the server, create a new data directory with kith restore, and restart with that directory so that all clients resync")
	})
}

// SetFlusher sets the Flusher that is called when sessions have something to write.
func (h *Hub) SetFlusher(f Flusher) { h.flusher.Store(&f) }

func (h *Hub) flush() {
	if f := h.flusher.Load(); f != nil {
		(*f).Flush()
	}
}

// Published delivers a durable event or a signal to the sessions of its audience. It must be called from a
// single goroutine, in event order.
func (h *Hub) Published(e *entity.Event) {
	if e.Audience == nil {
		return
	}
	if e.Ref.Kind == pb.Kind_USER {
		h.endSignedOut(e)
		h.updateLimited(e)
		h.recheckBlocked(e)
	}
	if affectsCard(e) {
		h.cards.markChanged(userKey{e.Ref.Tenant, e.Ref.ID})
	}
	p := &publication{Event: h.Registry.ForAudience(e), hub: h}
	for _, number := range e.Audience.Users {
		p.deliverToUser(h.user(userKey{e.Ref.Tenant, number}))
	}
	// These sessions may add the channel, and the subscriber index must list them before the next event.
	mustDrain := p.recipients > 0 && e.Seq != 0 && h.subscribers.has(e.Ref)
	if e.Audience.Subscribers {
		for _, s := range h.recipients(e) {
			if _, heard := slices.BinarySearch(e.Audience.Users, s.caller.Number); !heard {
				p.deliverTo(s, s.inbox, false)
			}
		}
		clear(h.watchers) // Let closed sessions be garbage collected.
	}
	h.encoder.finish()
	if mustDrain {
		h.drainInboxes()
	}
}

// A publication is an event during its fan-out.
type publication struct {
	*entity.Event
	hub        *Hub
	channel    string // set before the first delivery
	recipients int    // sessions so far; used only by the publishing goroutine
}

func (p *publication) deliverToUser(u userSessions) {
	if u.first == nil {
		return
	}
	p.deliverTo(u.first, u.firstInbox, true)
	for _, s := range u.all[1:] {
		p.deliverTo(s, s.inbox, true)
	}
}

func (p *publication) deliverTo(s *Session, inbox *Inbox, named bool) {
	if p.recipients == 0 {
		p.channel = p.hub.channelOf(p.Event)
	}
	d := delivery{session: s, event: p, named: named, urgency: p.urgency()}
	p.recipients++
	if inbox == nil {
		p.hub.encoder.deliver(d)
		return
	}
	inbox.add(d, p.Revision)
	if inbox.Len() >= maxInboxLength {
		inbox.Drain()
	}
}

// channelOf returns the channel name of an event for the sessions that receive it live.
func (h *Hub) channelOf(e *entity.Event) string {
	if e.Ref.Kind != pb.Kind_USER {
		return h.Registry.Channel(e.Ref, "")
	}
	own := h.sessions(userKey{e.Ref.Tenant, e.Ref.ID})
	if e.Seq == 0 || len(own) == 0 {
		return "" // A signal may reach other users, who have no channel for this log.
	}
	return h.Registry.Channel(e.Ref, own[0].caller.User)
}

// Released flushes the sessions after all events of a group commit have been published.
func (h *Hub) Released() { h.flush() }

// Sessions returns how many clients are connected.
func (h *Hub) Sessions() int { return int(h.count.Load()) }

func (h *Hub) shard(k userKey) *userShard {
	return &h.users[(k.number^uint64(k.tenant))%userShards]
}

// sessions returns a user's sessions. The caller must not modify the slice.
func (h *Hub) sessions(k userKey) []*Session { return h.user(k).all }

func (h *Hub) user(k userKey) userSessions {
	u := h.shard(k)
	u.mu.RLock()
	defer u.mu.RUnlock()
	return u.sessions[k]
}

// appendAll appends every session of the shard.
func (u *userShard) appendAll(to []*Session) []*Session {
	u.mu.RLock()
	defer u.mu.RUnlock()
	for _, user := range u.sessions {
		to = append(to, user.all...)
	}
	return to
}

// register adds a session to the index. If the user exceeds max_sessions, tooMany is the evicted session,
// which the caller must close.
func (h *Hub) register(s *Session) (tooMany *Session) {
	k := keyOf(s.caller)
	u := h.shard(k)
	u.mu.Lock()
	defer u.mu.Unlock()
	all := append(slices.Clone(u.sessions[k].all), s)
	if len(all) == 1 {
		h.presence.markOnline(s.caller)
	}
	if len(all) > MaxSessions.Of(s.policy) {
		old := sessionToEvict(all[:len(all)-1], s.caller.Device)
		tooMany = all[old]
		all = slices.Delete(all, old, old+1)
	}
	h.count.Add(int64(len(all) - len(u.sessions[k].all)))
	h.Requests.AddConnections(s.caller.Tenant, len(all)-len(u.sessions[k].all))
	u.sessions[k] = newUserSessions(all)
	return tooMany
}

// sessionToEvict returns the index of the session to close when device exceeds the user's session limit.
// It prefers that device's oldest session, since reconnects often leave dead sessions behind. Otherwise it
// picks the oldest session of the device with the most sessions. Eviction is terminal, so this order keeps
// one stolen device from disconnecting the user's other devices.
func sessionToEvict(all []*Session, device string) (oldest int) {
	of := map[string]int{}
	for _, s := range all {
		of[s.caller.Device]++
	}
	for i, s := range all {
		if s.caller.Device == device {
			return i
		}
		if of[s.caller.Device] > of[all[oldest].caller.Device] {
			oldest = i
		}
	}
	return oldest
}

// unregister removes a session from the index, if present. The caller holds s.mu.
func (h *Hub) unregister(s *Session) {
	s.slot.Release()
	k := keyOf(s.caller)
	u := h.shard(k)
	u.mu.Lock()
	i := slices.Index(u.sessions[k].all, s)
	if i >= 0 {
		h.count.Add(-1)
		h.Requests.AddConnections(s.caller.Tenant, -1)
		defer h.broadcastPresence(s.caller)
	}
	defer u.mu.Unlock()
	switch {
	case i < 0:
	case len(u.sessions[k].all) == 1:
		delete(u.sessions, k)
		h.presence.markOffline(s.caller, h.Now().Add(h.PresenceDelay))
	default:
		u.sessions[k] = newUserSessions(slices.Delete(slices.Clone(u.sessions[k].all), i, i+1))
	}
}

// epochCache caches log epochs, which change only when a replica set is recovered. Without it, a conversation's
// first message would cost one read per connected member.
type epochCache struct {
	mu    sync.RWMutex // guards the fields below
	known map[entity.Ref]string
}

// maxEpochs limits the epoch cache to about 8 MB.
const maxEpochs = 64 << 10

func (e *epochCache) get(ref entity.Ref) (string, bool) {
	e.mu.RLock()
	defer e.mu.RUnlock()
	epoch, ok := e.known[ref]
	return epoch, ok
}

func (e *epochCache) clear() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.known = nil
}

func (e *epochCache) put(ref entity.Ref, epoch string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.known == nil {
		e.known = map[entity.Ref]string{}
	}
	if len(e.known) >= maxEpochs {
		for old := range e.known { // Evict an arbitrary entry.
			delete(e.known, old)
			break
		}
	}
	e.known[ref] = epoch
}
