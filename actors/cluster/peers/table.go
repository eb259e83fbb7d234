package peers

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
)

// A Table holds the other nodes of a replica set, and keeps the streams to them open. Set its exported fields
// before the first peer is added.
type Table struct {
	*transport.Scope

	Transport *transport.Client
	Machine   *replica.StateMachine
	Member    *raft.Member
	Presence  *gossip.Receiver
	Seeds     []string // the setting cluster.join
	Log       *slog.Logger

	// HeartbeatFor returns this node's heartbeat for a peer.
	HeartbeatFor func(*Peer) *clusterpb.Message
	// LocalPresence returns the presence of this node's users.
	LocalPresence func() []entity.PresenceChange
	// Stays reports whether this node is neither stopping nor failed.
	Stays func() bool
	// Fail shuts this node down.
	Fail func(error)

	mu   sync.Mutex                       // serializes updates to byID
	byID atomic.Pointer[map[uint64]*Peer] // copied on write
}

// All returns the peers by ID. The caller must not change the map.
func (t *Table) All() map[uint64]*Peer {
	if all := t.byID.Load(); all != nil {
		return *all
	}
	return map[uint64]*Peer{}
}

// Get returns the peer with the given ID, or nil.
func (t *Table) Get(id uint64) *Peer { return t.All()[id] }

// ensure returns the peer with the given ID, creating it and starting its streams if needed. The peer
// does not have to be in the local membership, because the current leader may have joined while this node
// was down.
func (t *Table) ensure(id uint64, addr string) *Peer {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.Get(id); p != nil {
		return p
	}
	p := &Peer{ID: id, messages: transport.NewSendQueue[raftMessage](maxWaitingBytes), Gossip: transport.NewMessageQueue(maxWaitingBytes)}
	p.Since = time.Now()
	p.addr.Store(&addr)
	p.Ctx, p.remove = context.WithCancel(t.Ctx)
	all := maps.Clone(t.All())
	all[id] = p
	t.byID.Store(&all)
	t.Spawn(func() {
		transport.Redial(p.Ctx, func(ctx context.Context, end context.CancelCauseFunc) { t.sendMessages(ctx, end, p) })
	})
	t.Spawn(func() {
		transport.Redial(p.Ctx, func(ctx context.Context, end context.CancelCauseFunc) { t.sendGossip(ctx, end, p) })
	})
	t.Spawn(func() {
		for transport.Sleep(p.Ctx, time.Second) {
			t.rediscover(p)
			t.notifyMissedObject(p)
		}
	})
	return p
}

// Sync adds and removes peers to match a new membership.
func (t *Table) Sync(r *membership.State) {
	for _, m := range r.Members {
		if m.ID != t.Transport.ID {
			t.ensure(m.ID, m.Addr).listedAt(m.Addr)
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	all := maps.Clone(t.All())
	for _, id := range slices.Concat(r.Removed, r.Moved) {
		if p := all[id]; p != nil {
			delete(all, id)
			p.remove()
			t.Presence.Clear(&p.Reporter)
		}
	}
	t.byID.Store(&all)
	if slices.Contains(r.Removed, t.Transport.ID) {
		t.Fail(membership.ErrRemoved)
	}
}

// rediscover looks for an unreachable peer at the addresses in cluster.join. This is the only way for
// nodes to find each other after all their addresses have changed.
func (t *Table) rediscover(p *Peer) {
	for _, addr := range t.Seeds {
		if p.Alive() || membership.NodeInvitation.Matches(addr) || addr == t.Transport.Addr || addr == *p.addr.Load() {
			continue
		}
		ctx, cancel := context.WithTimeout(p.Ctx, transport.ConnectTimeout)
		if t.isRunning(ctx, transport.Address{ID: p.ID, Addr: addr}) {
			p.addr.Store(&addr)
		}
		cancel()
	}
}

// NameOf returns a member's display name.
func (t *Table) NameOf(id uint64) string {
	if m := t.Machine.Membership.Load().ByID(id); m != nil {
		return m.Name
	}
	return "a new node"
}

// AddrOf returns a peer's address, or "" if it is unknown.
func (t *Table) AddrOf(id uint64) string {
	if p := t.Get(id); p != nil {
		return *p.addr.Load()
	}
	return ""
}
