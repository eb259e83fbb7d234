package session

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// rooms tracks the occupants of each room. Occupancy is derived only from live subscriptions, so a crash
// or a lost connection leaves no stale occupants. A room's entry is deleted when its last occupant leaves.
type rooms struct {
	mu      sync.RWMutex // guards the fields below; acquired after Session.mu
	of      map[entity.Ref]*room
	changed map[entity.Ref]*room        // rooms whose occupancy changed since the last round
	next    time.Time                   // earliest start of the next round
	moved   func(entity.PresenceChange) // notifies the other nodes; nil outside a cluster
	added   notifier                    // of the first room
}

type room struct {
	occupants    []*occupant // sorted by JoinOrder
	byNumber     map[uint64]*occupant
	tickets      uint64 // the last JoinOrder assigned
	joined, left uint32 // since the last round
}

// occupant is a user in a room. All sessions of the user share one seat.
type occupant struct {
	entity.Occupant
	blocked  []uint64 // see entity.RoomAccess.Blocked
	sessions []*Session
	nodes    int // number of other nodes on which the user is in this room
}

// occupancyInterval is the minimum time between a room's occupancy signals. Without batching, 10,000 joins
// would send 50 million frames.
const occupancyInterval = time.Second

// InRoom implements entity.RoomPresence.
func (h *Hub) InRoom(ref entity.Ref, user uint64) bool {
	h.rooms.mu.RLock()
	defer h.rooms.mu.RUnlock()
	r := h.rooms.of[ref]
	return r != nil && r.byNumber[user] != nil
}

// Occupants implements entity.RoomPresence.
func (h *Hub) Occupants(ref entity.Ref, after uint64, limit int) (page []entity.Occupant, count int) {
	h.rooms.mu.RLock()
	defer h.rooms.mu.RUnlock()
	r := h.rooms.of[ref]
	if r == nil {
		return nil, 0
	}
	rest := r.occupants[r.index(after+1):]
	for _, o := range rest[:min(limit, len(rest))] {
		page = append(page, o.Occupant)
	}
	return page, len(r.occupants)
}

// index returns the index of the first occupant with JoinOrder >= ticket.
func (r *room) index(ticket uint64) int {
	i, _ := slices.BinarySearchFunc(r.occupants, ticket, func(o *occupant, t uint64) int { return cmp.Compare(o.JoinOrder, t) })
	return i
}

// enter adds a session to a room, or returns false if the room is full. If the session is already there,
// it only updates the user's block list.
func (all *rooms) enter(ref entity.Ref, s *Session, seating *entity.RoomAccess) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	if r := all.of[ref]; r != nil && r.byNumber[s.caller.Number] == nil && len(r.occupants) >= seating.Capacity {
		return false
	}
	o := all.seat(ref, s.caller.Number, s.caller.User)
	o.blocked = seating.Blocked
	if !slices.Contains(o.sessions, s) {
		o.sessions = append(o.sessions, s)
		all.broadcast(ref, o)
	}
	return true
}

// seat returns a user's occupant entry, creating it if necessary. The caller holds mu.
func (all *rooms) seat(ref entity.Ref, number uint64, user string) *occupant {
	r := all.of[ref]
	if r == nil {
		if all.of == nil {
			all.of, all.changed = map[entity.Ref]*room{}, map[entity.Ref]*room{}
		}
		r = &room{byNumber: map[uint64]*occupant{}}
		all.of[ref] = r
		if len(all.of) == 1 {
			all.added.notify()
		}
	}
	o := r.byNumber[number]
	if o == nil {
		r.tickets++
		r.joined++
		o = &occupant{Occupant: entity.Occupant{User: user, JoinOrder: r.tickets}}
		r.occupants = append(r.occupants, o)
		r.byNumber[number] = o
		all.changed[ref] = r
	}
	return o
}

func (all *rooms) broadcast(ref entity.Ref, o *occupant) {
	if all.moved != nil {
		all.moved(entity.PresenceChange{Tenant: ref.Tenant, User: o.User, Room: ref.ID, Left: len(o.sessions) == 0})
	}
}

// leave removes a session from a room. It does nothing if ref is not a room that the session is in.
func (all *rooms) leave(ref entity.Ref, s *Session) {
	all.mu.Lock()
	defer all.mu.Unlock()
	r := all.of[ref]
	if r == nil || r.byNumber[s.caller.Number] == nil {
		return
	}
	o := r.byNumber[s.caller.Number]
	o.sessions = slices.DeleteFunc(o.sessions, func(other *Session) bool { return other == s })
	all.broadcast(ref, o)
	all.unseat(ref, s.caller.Number)
}

// unseat removes an occupant who has no sessions left on any node. The caller holds mu.
func (all *rooms) unseat(ref entity.Ref, number uint64) {
	r := all.of[ref]
	o := r.byNumber[number]
	if len(o.sessions) > 0 || o.nodes > 0 {
		return
	}
	i := r.index(o.JoinOrder)
	r.occupants = slices.Delete(r.occupants, i, i+1)
	delete(r.byNumber, number)
	r.left++
	all.changed[ref] = r
	if len(r.occupants) == 0 {
		delete(all.of, ref)
		delete(all.changed, ref)
	}
}

// appendSessions appends a room's sessions.
func (all *rooms) appendSessions(to []*Session, ref entity.Ref) []*Session {
	all.mu.RLock()
	defer all.mu.RUnlock()
	if r := all.of[ref]; r != nil {
		for _, o := range r.occupants {
			to = append(to, o.sessions...)
		}
	}
	return to
}

// accepts reports whether a user is in a room and has not blocked the sender. It is checked at delivery, because both can
// change while a message waits in an Inbox.
func (all *rooms) accepts(ref entity.Ref, user uint64, sender string) bool {
	all.mu.RLock()
	defer all.mu.RUnlock()
	r := all.of[ref]
	if r == nil || r.byNumber[user] == nil {
		return false
	}
	blocked := r.byNumber[user].blocked
	if len(blocked) == 0 {
		return true
	}
	_, found := slices.BinarySearch(blocked, entity.UserNumber(ref.Tenant, sender))
	return !found
}

// recipients is like subscribersOf, but returns the occupants for a room message.
func (h *Hub) recipients(e *entity.Event) []*Session {
	if _, ok := e.Body.(*pb.RoomMessage); !ok {
		return h.subscribersOf(e.Ref)
	}
	h.watchers = h.rooms.appendSessions(h.watchers[:0], e.Ref)
	return h.watchers
}

// tickRooms sends an occupancy signal to each room whose occupants have changed.
func (h *Hub) tickRooms(now time.Time) {
	crowds := h.rooms.round(now)
	if len(crowds) == 0 {
		return
	}
	defer h.flush()
	f := frames.Get().(*wire.Frame)
	defer frames.Put(f)
	var hearers []*Session
	for ref, crowd := range crowds {
		e := h.Registry.Signal(ref, now, crowd)
		f.Reset(h.Registry.Channel(ref, ""), e)
		hearers = h.rooms.appendSessions(hearers[:0], ref)
		for _, s := range hearers {
			s.deliver(e, f, false, flushNow)
		}
	}
}

// round returns and resets each room's occupancy changes. It returns nil if the next round is not due.
func (all *rooms) round(now time.Time) map[entity.Ref]*pb.RoomOccupancy {
	all.mu.Lock()
	defer all.mu.Unlock()
	if wait := all.next.Sub(now); len(all.changed) == 0 || wait > 0 && wait <= occupancyInterval { // A longer wait means that the clock moved backward.
		return nil
	}
	all.next = now.Add(occupancyInterval)
	crowds := make(map[entity.Ref]*pb.RoomOccupancy, len(all.changed))
	for ref, r := range all.changed {
		crowds[ref] = &pb.RoomOccupancy{People: uint32(len(r.occupants)), Came: r.joined, Went: r.left}
		r.joined, r.left = 0, 0
	}
	clear(all.changed)
	return crowds
}

// onRoomStatus handles a change to the user's status in a room, and reports whether to deliver the signal.
// Only occupants receive it, or else any room admin could send signals to any user. The caller holds mu.
func (s *Session) onRoomStatus(ref entity.Ref, changed *pb.RoomStatusChanged) bool {
	c := s.find(ref)
	// An admin receives everyone's messages and may be a minor, so recheck access.
	if changed.Kind != pb.RoomStatus_MUTED && changed.Kind != pb.RoomStatus_ALLOWED {
		s.recheck(c)
	}
	return c != nil && c.stage == stageKnown
}

// acceptsByPriority reports whether a signal may be queued. As the queue fills, low-priority room messages
// are dropped first, then ordinary signals, then high-priority room messages.
func (q *queue) acceptsByPriority(e *entity.Event, n int) bool {
	switch said, _ := e.Body.(*pb.RoomMessage); said.GetPriority() {
	case pb.SendToRoomRequest_LOW:
		return q.pending()+n <= q.budget/4
	case pb.SendToRoomRequest_HIGH:
		return q.pending()+n <= q.budget/4*3
	}
	return q.acceptsSignal(n)
}
