package session

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/wire"
)

// rooms knows who is in each room: whoever has a session that has subscribed to its channel. Nothing else does, so nobody
// is left behind by a crash or a lost connection. A room is dropped with its last guest.
type rooms struct {
	mu      sync.RWMutex // guards the fields below; a session's mu may be held when it is locked
	of      map[entity.Ref]*room
	stirred map[entity.Ref]*room        // those in which people have come or gone since the last round
	next    time.Time                   // of the next round
	moved   func(entity.PresenceChange) // tells the other nodes of a cluster; nil: there are none
}

type room struct {
	guests     []*guest // by ticket
	byNumber   map[uint64]*guest
	tickets    uint64 // the last one
	came, went uint32 // since the last round
}

// A guest is a person in a room. They take one seat with all their sessions.
type guest struct {
	entity.Occupant
	blocked  []uint64 // as in entity.RoomAccess
	sessions []*Session
	nodes    int // the other ones on which they are in the room
}

// crowdEvery is how often a room hears that people have come or gone. A signal for each of them would be 50 million frames
// while 10,000 come.
const crowdEvery = time.Second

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
	rest := r.guests[r.index(after+1):]
	for _, g := range rest[:min(limit, len(rest))] {
		page = append(page, g.Occupant)
	}
	return page, len(r.guests)
}

// index returns the place of the first guest whose ticket is not less than one.
func (r *room) index(ticket uint64) int {
	i, _ := slices.BinarySearchFunc(r.guests, ticket, func(g *guest, t uint64) int { return cmp.Compare(g.JoinOrder, t) })
	return i
}

// enter lets a session into a room, unless that is full. If it is there already, only whom it does not hear is updated.
func (all *rooms) enter(ref entity.Ref, s *Session, seating *entity.RoomAccess) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	if r := all.of[ref]; r != nil && r.byNumber[s.caller.Number] == nil && len(r.guests) >= seating.Capacity {
		return false
	}
	g := all.seat(ref, s.caller.Number, s.caller.User)
	if g.blocked = seating.Blocked; !slices.Contains(g.sessions, s) {
		g.sessions = append(g.sessions, s)
		all.tellOthers(ref, g)
	}
	return true
}

// seat returns a guest, who may be new. The caller holds mu.
func (all *rooms) seat(ref entity.Ref, number uint64, user string) *guest {
	r := all.of[ref]
	if r == nil {
		if all.of == nil {
			all.of, all.stirred = map[entity.Ref]*room{}, map[entity.Ref]*room{}
		}
		r = &room{byNumber: map[uint64]*guest{}}
		all.of[ref] = r
	}
	g := r.byNumber[number]
	if g == nil {
		r.tickets++
		r.came++
		g = &guest{Occupant: entity.Occupant{User: user, JoinOrder: r.tickets}}
		r.guests, r.byNumber[number], all.stirred[ref] = append(r.guests, g), g, r
	}
	return g
}

func (all *rooms) tellOthers(ref entity.Ref, g *guest) {
	if all.moved != nil {
		all.moved(entity.PresenceChange{Tenant: ref.Tenant, User: g.User, Room: ref.ID, Left: len(g.sessions) == 0})
	}
}

// leave takes a session out of a room, if the channel is one and the session is there.
func (all *rooms) leave(ref entity.Ref, s *Session) {
	all.mu.Lock()
	defer all.mu.Unlock()
	r := all.of[ref]
	if r == nil || r.byNumber[s.caller.Number] == nil {
		return
	}
	g := r.byNumber[s.caller.Number]
	g.sessions = slices.DeleteFunc(g.sessions, func(other *Session) bool { return other == s })
	all.tellOthers(ref, g)
	all.unseat(ref, s.caller.Number)
}

// unseat frees the seat of a guest, unless they are still there. The caller holds mu.
func (all *rooms) unseat(ref entity.Ref, number uint64) {
	r := all.of[ref]
	g := r.byNumber[number]
	if len(g.sessions) > 0 || g.nodes > 0 {
		return
	}
	i := r.index(g.JoinOrder)
	r.guests = slices.Delete(r.guests, i, i+1)
	delete(r.byNumber, number)
	r.went++
	if all.stirred[ref] = r; len(r.guests) == 0 {
		delete(all.of, ref)
		delete(all.stirred, ref)
	}
}

// appendHearers appends the sessions in a room whose users have not blocked a speaker. No user has the number 0.
func (all *rooms) appendHearers(to []*Session, ref entity.Ref, speaker uint64) []*Session {
	all.mu.RLock()
	defer all.mu.RUnlock()
	if r := all.of[ref]; r != nil {
		for _, g := range r.guests {
			if _, blocked := slices.BinarySearch(g.blocked, speaker); !blocked {
				to = append(to, g.sessions...)
			}
		}
	}
	return to
}

// hearing returns the sessions that get an event for watchers. It is used like watching.
func (h *Hub) hearing(e *entity.Event) []*Session {
	said, ok := e.Body.(*pb.RoomSaid)
	if !ok {
		return h.watching(e.Ref)
	}
	h.watchers = h.rooms.appendHearers(h.watchers[:0], e.Ref, entity.UserNumber(e.Ref.Tenant, said.UserId))
	return h.watchers
}

// tickRooms tells each room how many are there, if people have come or gone.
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
		hearers = h.rooms.appendHearers(hearers[:0], ref, 0)
		for _, s := range hearers {
			s.deliver(e, f, false, false)
		}
	}
}

// round returns what has happened in the rooms since the last round, if the next one is due.
func (all *rooms) round(now time.Time) map[entity.Ref]*pb.RoomCrowd {
	all.mu.Lock()
	defer all.mu.Unlock()
	if wait := all.next.Sub(now); len(all.stirred) == 0 || wait > 0 && wait <= crowdEvery { // More: the clock was set back.
		return nil
	}
	all.next = now.Add(crowdEvery)
	crowds := make(map[entity.Ref]*pb.RoomCrowd, len(all.stirred))
	for ref, r := range all.stirred {
		crowds[ref] = &pb.RoomCrowd{People: uint32(len(r.guests)), Came: r.came, Went: r.went}
		r.came, r.went = 0, 0
	}
	clear(all.stirred)
	return crowds
}

// heedStanding reacts to a change of the user's standing in a room, and reports whether they are there to hear of it.
// Otherwise any admin could send signals to anybody. The caller holds mu.
func (s *Session) heedStanding(ref entity.Ref, changed *pb.RoomStandingChanged) bool {
	c := s.find(ref)
	if changed.Kind != pb.RoomStanding_MUTED && changed.Kind != pb.RoomStanding_ALLOWED { // An admin hears everybody, and may be a minor.
		s.doubt(c)
	}
	return c != nil && c.stage == known
}

// takesSaid reports whether a signal may be queued. What is said in a room with a low priority is dropped before other
// signals, and with a high one after them.
func (q *queue) takesSaid(e *entity.Event, n int) bool {
	switch said, _ := e.Body.(*pb.RoomSaid); said.GetPriority() {
	case pb.SayRequest_LOW:
		return q.pending()+n <= q.budget/4
	case pb.SayRequest_HIGH:
		return q.pending()+n <= q.budget/4*3
	}
	return q.takesSignal(n)
}
