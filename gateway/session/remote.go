package session

import (
	"sync"
	"sync/atomic"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// In a cluster, a user is online, or in a room, if that is true on any node. Each hub therefore broadcasts
// its presence changes to the other nodes.

// remotePresence tracks the users who are online on other nodes. Remote room occupants are tracked
// by rooms.
type remotePresence struct {
	watcher  atomic.Pointer[func(entity.PresenceChange)] // nil outside a cluster
	notifyMu sync.Mutex                                  // makes reading and broadcasting a user's status atomic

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

// WatchPresence registers moved to be called when a user comes online, goes offline, or enters or leaves a
// room on this node. moved may receive duplicates, and must not block.
func (h *Hub) WatchPresence(moved func(entity.PresenceChange)) {
	h.remote.watcher.Store(&moved)
	h.rooms.mu.Lock()
	defer h.rooms.mu.Unlock()
	h.rooms.moved = moved
}

// broadcastPresence sends a user's local online status to the other nodes.
func (h *Hub) broadcastPresence(c entity.Caller) {
	if moved := h.remote.watcher.Load(); moved != nil {
		h.remote.notifyMu.Lock()
		defer h.remote.notifyMu.Unlock()
		(*moved)(entity.PresenceChange{Tenant: c.Tenant, User: c.User, Left: !h.onlineLocally(keyOf(c))})
	}
}

// LocalPresence returns a snapshot of this node's online users and room occupants.
func (h *Hub) LocalPresence() (all []entity.PresenceChange) {
	h.each(func(s *Session) {
		all = append(all, entity.PresenceChange{Tenant: s.caller.Tenant, User: s.caller.User})
	})
	h.presence.mu.Lock()
	for _, u := range h.presence.updates {
		all = append(all, entity.PresenceChange{Tenant: u.caller.Tenant, User: u.caller.User})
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

// ApplyRemotePresence applies a presence change from another node. A node's joins and leaves for the same
// user must alternate.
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
	} else {
		r.nodes[k]--
		if r.nodes[k] == 0 {
			delete(r.nodes, k)
		}
	}
	r.mu.Unlock()
	h.cards.markChanged(k)
}

// applyRemote adds or removes an occupant who is connected to another node. It ignores the room's
// capacity, which that node has checked.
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

// SignalsLost rechecks all explicit subscriptions. Call it when signals may have been lost, since one of
// them could have revoked access.
func (h *Hub) SignalsLost() {
	h.each((*Session).recheckAll)
	h.flush()
}

// ReachesBeyondAudience reports whether Published needs e, apart from cards, even if none of its Audience.Users is
// known to have a session. A sign-out or a limit must also reach a session whose presence is still on its way.
func (*Hub) ReachesBeyondAudience(e *entity.Event) bool {
	switch e.Body.(type) {
	case *pb.PersonBlocked, *pb.AccountLimitChanged:
		return true
	}
	ends, _ := signedOutBy(e)
	return e.Audience.Subscribers || ends != nil
}

// AffectsCard reports whether Published would refresh a card for e.
func (*Hub) AffectsCard(e *entity.Event) bool { return e.Audience != nil && affectsCard(e) }

// RefreshCard updates the subscribers of a user's card, because it may have changed. It replaces Published and
// ApplyRemotePresence for users whom the hub does not track.
func (h *Hub) RefreshCard(user entity.Ref) { h.cards.markChanged(userKey{user.Tenant, user.ID}) }

// RefreshAllCards is RefreshCard for all users.
func (h *Hub) RefreshAllCards() {
	h.cards.mu.Lock()
	defer h.cards.mu.Unlock()
	for k := range h.cards.of {
		h.cards.changed[k] = struct{}{}
	}
}

// DisconnectUsers ends the sessions of the users in some shards, so that their clients connect to another node.
// Sign-outs may have been missed, so it also invalidates the cached checks of all devices.
func (h *Hub) DisconnectUsers(shards entity.ShardRange) {
	for i := range h.signOuts {
		h.signOuts[i].Add(1)
	}
	h.epochs.clear()
	h.drainInboxes() // Commands that were committed still get their replies.
	h.each(func(s *Session) {
		if shards.Has(s.caller.Ref().Shard()) {
			s.Disconnect(NoLeader)
		}
	})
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
