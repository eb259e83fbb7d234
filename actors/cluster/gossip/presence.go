package gossip

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
)

// Every node and gateway reports its online users to the nodes of each user's replica set, and its room occupants
// to every node. A stream starts with a full list, so a receiver needs no history.
//
// In each other set, only the node that feeds the process learns of its users, because that node selects their events.
// Subscribing by conversation instead would need about as many entries, at 50 chats per user.

// presenceBatchSize limits the entries per batch of the full list.
const presenceBatchSize = 4096

// PresenceComplete ends a full list.
var PresenceComplete = &clusterpb.Message{Kind: &clusterpb.Message_PresenceComplete{PresenceComplete: &clusterpb.Empty{}}}

// SendPresence starts a stream with a heartbeat and the full list. Open the stream's queue before taking the
// list, so that later changes follow it.
func SendPresence(send func(*clusterpb.Batch) error, heartbeat *clusterpb.Message, all []entity.PresenceChange) error {
	messages := append(make([]*clusterpb.Message, 0, len(all)+2), heartbeat)
	for _, c := range all {
		messages = append(messages, clusterpb.PresenceMessage(c))
	}
	for some := range slices.Chunk(append(messages, PresenceComplete), presenceBatchSize) {
		if err := send(&clusterpb.Batch{Messages: some}); err != nil {
			return err
		}
	}
	return nil
}

// PresenceSet holds the presence that one sender has reported. It turns repeated reports and full lists into
// joins and leaves that strictly alternate. The zero value is empty.
type PresenceSet struct {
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

// Apply records a report, and returns true if it changes the set.
func (s *PresenceSet) Apply(c entity.PresenceChange) bool {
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

// BeginList marks all entries as stale until they are reported again.
func (s *PresenceSet) BeginList() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.list++
}

// DropStale removes the entries that were not reported since BeginList, and calls left for each.
func (s *PresenceSet) DropStale(left func(entity.PresenceChange)) {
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

// Clear removes all entries.
func (s *PresenceSet) Clear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.entries = nil
}

// ConcernsSet reports whether all nodes of a replica set need a change.
func ConcernsSet(c entity.PresenceChange, shards entity.ShardRange) bool {
	return c.Room != 0 || shards.Has(entity.User(c.Tenant, c.User).Shard())
}

// Reporter is a node or a gateway that sends heartbeats and presence to this node.
type Reporter struct {
	Since         time.Time                         // when this node learned of it
	LastHeartbeat atomic.Pointer[ReceivedHeartbeat] // nil until the first heartbeat

	own       PresenceSet // the entries that concern this node's replica set
	OtherSets PresenceSet // the users of other sets, while this node feeds the reporter
	reading   sync.Mutex  // held while a stream updates presence
	endStream atomic.Pointer[context.CancelFunc]
}

// Online returns the users who are connected to the reporter, in their original order.
func (r *Reporter) Online(tenant entity.Tenant, users []uint64) (found []uint64) {
	r.own.mu.RLock()
	defer r.own.mu.RUnlock()
	r.OtherSets.mu.RLock()
	defer r.OtherSets.mu.RUnlock()
	for _, user := range users {
		key := presenceKey{tenant, user, 0}
		if r.own.entries[key].user != "" || r.OtherSets.entries[key].user != "" {
			found = append(found, user)
		}
	}
	return found
}

// CloseStream ends the reporter's current stream, if any.
func (r *Reporter) CloseStream() {
	if end := r.endStream.Load(); end != nil {
		(*end)()
	}
}

// Silence returns the time since the last heartbeat, or since the reporter was added if none has arrived.
func (r *Reporter) Silence() time.Duration {
	if h := r.LastHeartbeat.Load(); h != nil {
		return time.Since(h.At)
	}
	return time.Since(r.Since)
}

// Alive reports whether a heartbeat arrived within LivenessTimeout.
func (r *Reporter) Alive() bool {
	return r.LastHeartbeat.Load() != nil && r.Silence() < LivenessTimeout
}

// A Receiver merges the presence that other nodes and gateways report to this node.
type Receiver struct {
	Scope   *transport.Scope
	Shards  func() entity.ShardRange    // of this node's replica set
	Changed func(entity.PresenceChange) // called for each join and leave
}

// Read ends the reporter's previous stream, and then runs read for a new one until ctx is done.
func (p *Receiver) Read(ctx context.Context, r *Reporter, read func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if previous := r.endStream.Swap(&cancel); previous != nil {
		(*previous)()
	}
	return p.Scope.ServeUntil(ctx, func() error {
		r.reading.Lock()
		defer r.reading.Unlock()
		if ctx.Err() != nil {
			return transport.ErrStreamClosed
		}
		r.own.BeginList()
		r.OtherSets.Clear()
		return read(ctx)
	})
}

// Handle processes a stream's presence messages, and ignores all others.
func (p *Receiver) Handle(r *Reporter, m *clusterpb.Message) {
	switch m := m.Kind.(type) {
	case *clusterpb.Message_Presence:
		c := clusterpb.PresenceFromProto(m.Presence)
		if (c.Left || ConcernsSet(c, p.Shards())) && r.own.Apply(c) { // A split may have moved a user who leaves.
			p.Changed(c)
		}
	case *clusterpb.Message_PresenceComplete:
		r.own.DropStale(p.Changed)
	}
}

// Clear ends the reporter's stream, and marks all its users as having left.
func (p *Receiver) Clear(r *Reporter) {
	if end := r.endStream.Swap(nil); end != nil {
		(*end)()
		p.Scope.Spawn(func() {
			r.reading.Lock()
			defer r.reading.Unlock()
			if r.endStream.Load() == nil { // Otherwise a new stream brings a full list.
				r.own.BeginList()
				r.own.DropStale(p.Changed)
				r.OtherSets.Clear()
			}
		})
	}
}
