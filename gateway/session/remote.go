package session

import (
	"sync"
	"sync/atomic"

	"kith/actors/entity"
)

// In a cluster, somebody is online or in a room if they are on any node. So each hub tells the others who comes and leaves.

// remotePresence tracks the users who are online on other nodes. Remote room occupants are tracked
// by rooms.
type remotePresence struct {
	watcher  atomic.Pointer[func(entity.PresenceChange)] // nil: there are no other nodes
	notifyMu sync.Mutex                                  // held from looking whether a user is here until the watcher knows it

	mu    sync.RWMutex // guards nodes
	nodes map[userKey]uint8
}

func (r *remotePresence) has(k userKey) bool {
	if r.watcher.Load() == nil {
		return false
	}
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.nodes[k] > 0
}

// WatchPresence has moved called for everybody who comes to this node or to a room here, or leaves, and sometimes again. It must not block.
func (h *Hub) WatchPresence(moved func(entity.PresenceChange)) {
	h.remote.watcher.Store(&moved)
	h.rooms.mu.Lock()
	defer h.rooms.mu.Unlock()
	h.rooms.moved = moved
}

// broadcastPresence tells the other nodes whether a user is online here.
func (h *Hub) broadcastPresence(c entity.Caller) {
	if moved := h.remote.watcher.Load(); moved != nil {
		h.remote.notifyMu.Lock()
		defer h.remote.notifyMu.Unlock()
		(*moved)(entity.PresenceChange{Tenant: c.Tenant, User: c.User, Left: !h.onlineLocally(keyOf(c))})
	}
}

// LocalPresence returns a move for everybody who is online on this node, and for each of their rooms.
func (h *Hub) LocalPresence() (all []entity.PresenceChange) {
	h.each(func(s *Session) {
		all = append(all, entity.PresenceChange{Tenant: s.caller.Tenant, User: s.caller.User})
	})
	h.presence.mu.Lock()
	for _, u := range h.presence.updates {
		if u.reported {
			all = append(all, entity.PresenceChange{Tenant: u.caller.Tenant, User: u.caller.User})
		}
	}
	h.presence.mu.Unlock()
	h.rooms.mu.RLock()
	defer h.rooms.mu.RUnlock()
	for ref, r := range h.rooms.of {
		for _, o := range r.occupants {
			if len(o.sessions) > 0 {
				all = append(all, entity.PresenceChange{Tenant: ref.Tenant, User: o.User, Room: ref.ID})
			}
		}
	}
	return all
}

// ApplyRemotePresence takes a move on another node. For each node, coming and leaving must alternate.
func (h *Hub) ApplyRemotePresence(m entity.PresenceChange) {
	k := userKey{m.Tenant, entity.UserNumber(m.Tenant, m.User)}
	if m.Room != 0 {
		h.rooms.applyRemote(entity.Conversation(m.Tenant, m.Room), k.number, m)
		return
	}
	r := &h.remote
	r.mu.Lock()
	if r.nodes == nil {
		r.nodes = map[userKey]uint8{}
	}
	if !m.Left {
		r.nodes[k]++
	} else if r.nodes[k]--; r.nodes[k] == 0 {
		delete(r.nodes, k)
	}
	r.mu.Unlock()
	h.cards.markChanged(k)
}

// applyRemote seats somebody whom another node has let in, whether there is room or not, or lets them go.
func (all *rooms) applyRemote(ref entity.Ref, number uint64, m entity.PresenceChange) {
	all.mu.Lock()
	defer all.mu.Unlock()
	o := all.seat(ref, number, m.User)
	if !m.Left {
		o.nodes++
		return
	}
	o.nodes--
	all.unseat(ref, number)
}

// SignalsLost has all sessions check the channels that their clients have subscribed to, because a signal that ends one may be lost.
func (h *Hub) SignalsLost() {
	h.each((*Session).recheckAll)
	h.flush()
}

// DisconnectAll ends all sessions, so that their clients connect to another node.
func (h *Hub) DisconnectAll() {
	h.each(func(s *Session) { s.Disconnect(NoLeader) })
	h.flush()
}

// each calls do with every session that has connected.
func (h *Hub) each(do func(*Session)) {
	var all []*Session
	for i := range h.users {
		all = h.users[i].appendAll(all[:0])
		for _, s := range all {
			do(s)
		}
	}
}
