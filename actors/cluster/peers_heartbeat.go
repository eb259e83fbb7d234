package cluster

import (
	"context"
	"math"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/peers"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
)

const (
	// journalRetention is how long the journal is retained for an unreachable node's search index. A node
	// that is down for longer rebuilds its index.
	journalRetention = time.Hour
	// trimInterval is how often the Raft log is compacted. Each compaction costs two fsyncs.
	trimInterval = 5 * time.Second
	// storeBytesPerLogByte makes a large store retain more of its log, because its snapshot takes hours to copy.
	storeBytesPerLogByte = 100
)

// heartbeatOf returns a member's latest heartbeat, or nil if the member is not alive.
func (g *group) heartbeatOf(id uint64) *gossip.Heartbeat {
	if id == g.identity.ID {
		return g.heartbeat.Load()
	}
	if p := g.peers.Get(id); p != nil && p.Alive() {
		return &p.LastHeartbeat.Load().Heartbeat
	}
	return nil
}

func (g *group) alive(id uint64) bool { return g.heartbeatOf(id) != nil }

// runHeartbeats sends heartbeats, checks peers and leader contact, and compacts the log until ctx is done.
func (g *group) runHeartbeats(ctx context.Context) {
	for round, trimmed := 0, time.Now(); transport.Sleep(ctx, gossip.HeartbeatInterval); round++ {
		g.updateHeartbeat()
		for _, p := range g.peers.All() {
			p.Gossip.Put(g.heartbeatFor(p))
			if p.Silence() > gossip.DownTimeout {
				g.presence.Clear(&p.Reporter)
			}
		}
		g.feeds.DropSilent()
		g.feeds.SendHeartbeats(round%2 == 0)
		g.lowDisks.Store(g.quorumLacksSpace())
		if g.begun.Load() {
			g.checkLeaderContact()
		}
		if time.Since(trimmed) >= trimInterval && !g.retainsLog() && g.machine.Membership.Load().Split == nil {
			trimmed = time.Now()
			retained := max(g.Settings.KeptLogBytes, int64(g.heartbeat.Load().Load.StoreBytes/storeBytesPerLogByte))
			g.member.Trim(max(g.appliedByAll(), g.entries.TrimIndex(retained)))
		}
	}
}

// quorumLacksSpace reports whether a quorum is alive, but only when counting voters that are low on disk
// space.
func (g *group) quorumLacksSpace() bool {
	r := g.machine.Membership.Load()
	return r.QuorumMargin(g.alive) >= 0 && r.QuorumMargin(func(id uint64) bool {
		p := g.heartbeatOf(id)
		return p != nil && !p.DiskLow
	}) < 0
}

func (g *group) updateHeartbeat() {
	s := g.member.Status()
	p := &gossip.Heartbeat{
		ID: g.identity.ID, Name: g.Settings.NodeName(), Version: g.Version, Contract: entity.Contract, Leader: s.Leader, Term: s.Term, Applied: s.Applied.Index,
		DiskLow: g.DB.Low(), Machine: g.clock.Now().UTC(), Sum: g.comparison.own(), Shards: g.machine.Membership.Load().Shards,
	}
	p.SetContract = g.contract()
	if g.begun.Load() {
		indexed, has := g.Indexed()
		p.Indexed = indexed
		if !has {
			p.Indexed = math.MaxUint64
		}
		p.Time = g.Now().UTC()
		p.Ready = g.Ready() == nil
		p.NodeInfo = g.Describe()
		p.HasFiles = p.HasFiles && g.sinceLeaderContact() < gossip.LivenessTimeout // After a process pause, OnReconnect has not run yet.
	}
	if t := g.term.Load(); t != nil && t.shards == p.Shards && t.shards != entity.AllShards {
		p.Tenants = t.runner.TenantState()
	}
	p.Unfit = !g.begun.Load() || p.DiskLow || g.leaving.Load() || g.clockIsSkewed() || len(g.DB.Damaged()) > 0
	g.heartbeat.Store(p)
}

// maxSkew is how far a node's clock may differ from a quorum's before the node is unfit to lead.
const maxSkew = time.Minute

func (g *group) clockIsSkewed() bool {
	return g.machine.Membership.Load().QuorumMargin(func(id uint64) bool {
		p := g.peers.Get(id)
		return p != nil && p.Alive() && p.LastHeartbeat.Load().Ahead.Abs() > maxSkew
	}) >= 0
}

func (g *group) heartbeatFor(p *peers.Peer) *clusterpb.Message {
	heartbeat := g.heartbeatNow()
	if h := p.LastHeartbeat.Load(); h != nil {
		heartbeat.Seen = h.Highest
	}
	return heartbeat.Message()
}

// Heartbeat returns a copy of the latest heartbeat with the current time.
func (g *group) heartbeatNow() *gossip.Heartbeat {
	heartbeat := *g.heartbeat.Load()
	heartbeat.Machine = g.clock.Now().UTC()
	if !heartbeat.Time.IsZero() {
		heartbeat.Time = g.Now().UTC()
	}
	return &heartbeat
}

func (g *group) handleHeartbeat(p *peers.Peer, heartbeat gossip.Heartbeat) {
	h := &gossip.ReceivedHeartbeat{Heartbeat: heartbeat, At: time.Now(), Ahead: heartbeat.Machine.Sub(g.clock.Now()), Highest: heartbeat.Applied}
	if before := p.LastHeartbeat.Load(); before != nil {
		h.Highest = max(h.Highest, before.Highest)
	}
	p.LastHeartbeat.Store(h)
	if heartbeat.Seen > g.entries.Last().Index {
		g.fail(raft.ErrRolledBack)
	}
	if g.begun.Load() && heartbeat.Leader == p.ID && !heartbeat.Time.IsZero() && g.member.Status().Leader == p.ID {
		g.FollowClock(heartbeat.Time)
	}
	if g.comparison.differs(p.ID, heartbeat.Sum) {
		g.Log.Error("replicas have diverged; run kith cluster check to find the node to replace", "node", g.peers.NameOf(p.ID), "entry", heartbeat.Sum.Index)
	}
}

// appliedByAll returns the highest log index that every member is known to have applied, and that every
// connected gateway has published. A gateway may resume its feed on any node.
func (g *group) appliedByAll() uint64 {
	least := g.member.Status().Applied.Index
	for _, h := range g.feeds.Heartbeats() {
		if h.Applied != 0 {
			least = min(least, h.Applied)
		}
	}
	for _, p := range g.peers.All() {
		h := p.LastHeartbeat.Load()
		if h == nil {
			return 0
		}
		least = min(least, h.Applied)
	}
	return least
}

// othersIndexed implements host.Config.OthersIndexed.
func (g *group) othersIndexed() uint64 {
	least := uint64(math.MaxUint64)
	for _, p := range g.peers.All() {
		switch h := p.LastHeartbeat.Load(); {
		case p.Silence() > journalRetention:
		case h == nil:
			return 0
		default:
			least = min(least, h.Indexed)
		}
	}
	return least
}

// checkLeaderContact uses ReadIndex to confirm that the leader is reachable. After gossip.DownTimeout without
// contact it disconnects all clients, because their commands would hang and their reads would be stale.
func (g *group) checkLeaderContact() {
	if !g.confirming.Swap(true) {
		asked := time.Since(g.started)
		g.member.ReadIndex(func(sure bool) {
			if _, attached, _ := g.router.State(); sure && attached && g.alive(g.member.Status().Leader) {
				if before := time.Duration(g.lastContact.Swap(int64(asked))); asked-before > gossip.LivenessTimeout/2 {
					g.OnReconnect() // Peers may have treated this node as down even though no stream closed.
				}
				g.hadContact.Store(true)
			}
			g.confirming.Store(false)
		})
	}
	cut := g.sinceLeaderContact() > gossip.DownTimeout
	if g.isolated.Swap(cut) == cut {
		return
	}
	g.router.Refuse(cut)
	if cut {
		g.Log.Error("lost contact with the leader; disconnecting clients")
		g.Sessions.DisconnectUsers(entity.AllShards)
	} else {
		g.Log.Info("leader contact restored; serving clients")
	}
}

// sinceLeaderContact returns the time since the last confirmed contact with the leader.
func (g *group) sinceLeaderContact() time.Duration {
	return time.Since(g.started) - time.Duration(g.lastContact.Load())
}
