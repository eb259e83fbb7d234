package cluster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
)

// Every node and gateway reports its online users to the nodes of each user's replica set, and its room occupants
// to every node. A stream starts with a full list, so a receiver needs no history.
//
// In each other set, only the node that feeds the process learns of its users, because that node selects their events.
// Subscribing by conversation instead would need about as many entries, at 50 chats per user.

// presenceBatchSize limits the entries per batch of the full list.
const presenceBatchSize = 4096

func presenceMessage(c entity.PresenceChange) *clusterpb.Message {
	return &clusterpb.Message{Kind: &clusterpb.Message_Presence{
		Presence: &clusterpb.Presence{Tenant: uint32(c.Tenant), User: c.User, Room: c.Room, Left: c.Left},
	}}
}

func presenceFromProto(p *clusterpb.Presence) entity.PresenceChange {
	return entity.PresenceChange{Tenant: entity.Tenant(p.Tenant), User: p.User, Room: p.Room, Left: p.Left}
}

var presenceComplete = &clusterpb.Message{Kind: &clusterpb.Message_PresenceComplete{PresenceComplete: &clusterpb.Empty{}}}

// sendPresence starts a stream with a heartbeat and the full list. Open the stream's queue before taking the
// list, so that later changes follow it.
func sendPresence(send func(*clusterpb.Batch) error, heartbeat *clusterpb.Message, all []entity.PresenceChange) error {
	messages := append(make([]*clusterpb.Message, 0, len(all)+2), heartbeat)
	for _, c := range all {
		messages = append(messages, presenceMessage(c))
	}
	for some := range slices.Chunk(append(messages, presenceComplete), presenceBatchSize) {
		if err := send(&clusterpb.Batch{Messages: some}); err != nil {
			return err
		}
	}
	return nil
}

// presenceSet holds the presence that one sender has reported. It turns repeated reports and full lists into
// joins and leaves that strictly alternate. The zero value is empty.
type presenceSet struct {
	mu      sync.RWMutex // guards the fields below
	entries map[presenceKey]presenceEntry
	list    uint64 // number of the current full list
}

type presenceKey struct {
	tenant     entity.Tenant
	user, room uint64
}

type presenceEntry struct {
	user string
	list uint64 // the last list that included the entry
}

// apply records a report, and returns true if it changes the set.
func (s *presenceSet) apply(c entity.PresenceChange) bool {
	key := presenceKey{c.Tenant, entity.UserNumber(c.Tenant, c.User), c.Room}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.entries == nil {
		s.entries = map[presenceKey]presenceEntry{}
	}
	_, was := s.entries[key]
	s.entries[key] = (presenceEntry{c.User, s.list})
	if c.Left {
		delete(s.entries, key)
	}
	return was == c.Left
}

// beginList marks all entries as stale until they are reported again.
func (s *presenceSet) beginList() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.list++
}

// dropStale removes the entries that were not reported since beginList, and calls left for each.
func (s *presenceSet) dropStale(left func(entity.PresenceChange)) {
	var stale []entity.PresenceChange
	s.mu.Lock()
	for key, e := range s.entries {
		if e.list != s.list {
			delete(s.entries, key)
			stale = append(stale, entity.PresenceChange{Tenant: key.tenant, User: e.user, Room: key.room, Left: true})
		}
	}
	s.mu.Unlock()
	for _, c := range stale {
		left(c)
	}
}

// clear removes all entries.
func (s *presenceSet) clear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.entries = nil
}

// concernsSet reports whether all nodes of a replica set need a change.
func concernsSet(c entity.PresenceChange, shards entity.ShardRange) bool {
	return c.Room != 0 || shards.Has(entity.User(c.Tenant, c.User).Shard())
}

// reporter is a node or a gateway that sends heartbeats and presence to this node.
type reporter struct {
	since         time.Time                         // when this node learned of it
	lastHeartbeat atomic.Pointer[receivedHeartbeat] // nil until the first heartbeat

	presence  presenceSet // the entries that concern this node's replica set
	otherSets presenceSet // the users of other sets, while this node feeds the reporter
	reading   sync.Mutex  // held while a stream updates presence
	endStream atomic.Pointer[context.CancelFunc]
}

// online returns the users who are connected to the reporter, in their original order.
func (r *reporter) online(tenant entity.Tenant, users []uint64) (found []uint64) {
	r.presence.mu.RLock()
	defer r.presence.mu.RUnlock()
	r.otherSets.mu.RLock()
	defer r.otherSets.mu.RUnlock()
	for _, user := range users {
		key := presenceKey{tenant, user, 0}
		if r.presence.entries[key].user != "" || r.otherSets.entries[key].user != "" {
			found = append(found, user)
		}
	}
	return found
}

// silence returns the time since the last heartbeat, or since the reporter was added if none has arrived.
func (r *reporter) silence() time.Duration {
	if h := r.lastHeartbeat.Load(); h != nil {
		return time.Since(h.at)
	}
	return time.Since(r.since)
}

func (r *reporter) alive() bool {
	return r.lastHeartbeat.Load() != nil && r.silence() < livenessTimeout
}

// readReports ends the reporter's previous stream, and then runs read for a new one until ctx is done.
func (g *group) readReports(ctx context.Context, r *reporter, read func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if previous := r.endStream.Swap(&cancel); previous != nil {
		(*previous)()
	}
	return g.serveUntil(ctx, func() error {
		r.reading.Lock()
		defer r.reading.Unlock()
		if ctx.Err() != nil {
			return errStreamClosed
		}
		r.presence.beginList()
		r.otherSets.clear()
		return read(ctx)
	})
}

// handlePresence processes a stream's presence messages, and ignores all others.
func (g *group) handlePresence(r *reporter, m *clusterpb.Message) {
	switch m := m.Kind.(type) {
	case *clusterpb.Message_Presence:
		c := presenceFromProto(m.Presence)
		if (c.Left || concernsSet(c, g.machine.membership.Load().Shards)) && r.presence.apply(c) { // A split may have moved a user who leaves.
			g.applyPresence(c)
		}
	case *clusterpb.Message_PresenceComplete:
		r.presence.dropStale(g.applyPresence)
	}
}

func (g *group) applyPresence(c entity.PresenceChange) {
	g.Sessions.ApplyRemotePresence(c)
	g.feeds.presenceChanged(c)
}

// watchLocalPresence reports this node's presence to the other nodes and the subscribed gateways.
func (g *group) watchLocalPresence() {
	changed := func(c entity.PresenceChange) {
		g.broadcast(presenceMessage(c))
		g.sets.reportPresence(c)
		if c.Room == 0 || g.localSeats.apply(c) {
			g.feeds.presenceChanged(c)
		}
	}
	g.Sessions.WatchPresence(changed)
	for _, c := range g.Sessions.LocalPresence() { // A single server has clients before it becomes a cluster.
		changed(c)
	}
}

// clearPresence ends the reporter's stream, and marks all its users as having left.
func (g *group) clearPresence(r *reporter) {
	if end := r.endStream.Swap(nil); end != nil {
		(*end)()
		g.spawn(func() {
			r.reading.Lock()
			defer r.reading.Unlock()
			if r.endStream.Load() == nil { // Otherwise a new stream brings a full list.
				r.presence.beginList()
				r.presence.dropStale(g.applyPresence)
				r.otherSets.clear()
			}
		})
	}
}

// Online reports whether a user is connected to any node or gateway. See OnlineUsers.
func (n *Node) Online(user entity.Ref) bool { return n.OnlineUsers([]entity.Ref{user})[user] }

// OnlineUsers returns the users who are connected to any node or gateway. It asks their replica sets, and omits the
// users of a set that is unavailable.
func (n *Node) OnlineUsers(users []entity.Ref) map[entity.Ref]bool {
	sets := n.Ownership()
	bySet := map[uint16][]entity.Ref{}
	for _, user := range users {
		set := sets.Map.RangeOf(user.Shard()).First
		bySet[set] = append(bySet[set], user)
	}
	found, _ := eachSet(sets.Map.Ranges(), func(set uint16) ([]entity.Ref, error) { // See above.
		switch {
		case set == sets.Set:
			return n.onlineInSet(bySet[set])
		case bySet[set] == nil || !n.OtherSets.Available(set):
			return nil, nil
		}
		return n.rpcs.online(set, bySet[set])
	})
	online := map[entity.Ref]bool{}
	for _, user := range slices.Concat(found...) {
		online[user] = true
	}
	return online
}

func (n *Node) onlineInSet(users []entity.Ref) ([]entity.Ref, error) {
	return slices.DeleteFunc(users, func(user entity.Ref) bool { return !n.Reader.Online(user) }), nil
}
