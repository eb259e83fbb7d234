package cluster

import (
	"context"
	"encoding/json"
	"math"
	"time"

	"kith/actors/cluster/raft"
	"kith/actors/entity"
	"kith/actors/pb"
)

// Heartbeat is the status that each node sends to its peers four times a second.
type Heartbeat struct {
	Name     string `json:"name"`
	Version  string `json:"version"`
	Contract uint32 `json:"contract"`
	Leader   uint64 `json:"leader"`  // as far as it knows
	Applied  uint64 `json:"applied"` // the last entry in its store
	Indexed  uint64 `json:"indexed"` // the last commit that its index has read; the largest number if it has none
	Ready    bool   `json:"ready"`   // it serves clients
	DiskLow  bool   `json:"disk_low"`
	Unfit    bool   `json:"unfit"` // it would rather not lead

	Time    time.Time `json:"time"`    // that the server uses; zero: it has none yet
	Machine time.Time `json:"machine"` // the clock of its machine
	Sum     checksum  `json:"sum"`     // of the last comparison
	Seen    uint64    `json:"seen"`    // the highest Applied that it has heard from the receiver

	NodeInfo
}

// NodeInfo is the part of a Heartbeat that the server supplies.
type NodeInfo struct {
	Settings    string    `json:"settings"`  // a hash of what has to be the same on all nodes
	HasFiles    bool      `json:"has_files"` // it has compared them since it could last have missed one
	FilesAt     uint64    `json:"files_at"`  // it has all files up to this entry; 0: it has not compared them since its start
	Connections int       `json:"connections"`
	FreeBytes   uint64    `json:"free_bytes"`
	Backup      time.Time `json:"backup,omitzero"` // its last one
}

// receivedHeartbeat is a peer's latest heartbeat and its time of arrival.
type receivedHeartbeat struct {
	Heartbeat
	at      time.Time
	ahead   time.Duration // its machine's clock, of ours
	highest uint64        // of all its Applied
}

const (
	heartbeatInterval = 250 * time.Millisecond
	// livenessTimeout is how old the last heartbeat of a node may be that counts as running.
	livenessTimeout = 2 * time.Second
	// downTimeout is when its people count as gone, and when a node that has lost the leader sends its own away. Several elections.
	downTimeout = 5 * time.Second
	// journalRetention is how long the journal is kept for the index of a node that is away. After that it builds a new one.
	journalRetention = time.Hour
	// trimInterval is the time between two trims of the log. Each costs two fsyncs.
	trimInterval = 5 * time.Second
)

// silence returns for how long the peer has not been heard, at most since this node knows it.
func (p *peer) silence() time.Duration {
	if h := p.lastHeartbeat.Load(); h != nil {
		return time.Since(h.at)
	}
	return time.Since(p.since)
}

func (p *peer) alive() bool { return p.lastHeartbeat.Load() != nil && p.silence() < livenessTimeout }

// heartbeatOf returns the heartbeat of a member that is running, or nil.
func (g *group) heartbeatOf(id uint64) *Heartbeat {
	if id == g.identity.ID {
		return g.heartbeat.Load()
	}
	if p := g.peer(id); p != nil && p.alive() {
		return &p.lastHeartbeat.Load().Heartbeat
	}
	return nil
}

func (g *group) alive(id uint64) bool { return g.heartbeatOf(id) != nil }

// runHeartbeats sends heartbeats and does what follows from those of others, until ctx ends.
func (g *group) runHeartbeats(ctx context.Context) {
	for trimmed := time.Now(); sleep(ctx, heartbeatInterval); {
		g.updateHeartbeat()
		for _, p := range *g.peers.Load() {
			p.gossip.add(g.heartbeatFor(p), presenceChangeBytes)
			if p.silence() > downTimeout {
				g.clearPresence(p, false)
			}
		}
		g.lowDisks.Store(g.quorumLacksSpace())
		if g.begun.Load() {
			g.checkLeaderContact()
		}
		if time.Since(trimmed) >= trimInterval && !g.copying() {
			trimmed = time.Now()
			g.member.Trim(max(g.appliedByAll(), g.entries.TrimIndex(g.Settings.KeptLogBytes)))
		}
	}
}

// quorumLacksSpace reports whether the running voters are a majority only with those whose disks are nearly full.
func (g *group) quorumLacksSpace() bool {
	r := g.machine.membership.Load()
	return r.spare(g.alive) >= 0 && r.spare(func(id uint64) bool { p := g.heartbeatOf(id); return p != nil && !p.DiskLow }) < 0
}

func (g *group) updateHeartbeat() {
	s := g.member.Status()
	p := &Heartbeat{
		Name: g.Settings.name(), Version: g.Version, Contract: entity.Contract, Leader: s.Leader, Applied: s.Applied.Index,
		DiskLow: g.DB.Low(), Machine: g.clock.Now().UTC(), Sum: g.comparison.own(),
	}
	if g.begun.Load() {
		indexed, has := g.Indexed()
		if p.Indexed = indexed; !has {
			p.Indexed = math.MaxUint64
		}
		p.Time, p.Ready, p.NodeInfo = g.Now().UTC(), g.Ready() == nil, g.Describe()
		p.HasFiles = p.HasFiles && g.sinceLeaderContact() < livenessTimeout // After a pause, this heartbeat comes before OnReconnect.
	}
	p.Unfit = !g.begun.Load() || p.DiskLow || g.leaving.Load() || g.clockIsSkewed() || len(g.DB.Damaged()) > 0
	g.heartbeat.Store(p)
}

// maxSkew is how far the clock of a leader's machine may be from that of most others.
const maxSkew = time.Minute

func (g *group) clockIsSkewed() bool {
	return g.machine.membership.Load().spare(func(id uint64) bool {
		p := g.peer(id)
		return p != nil && p.alive() && p.lastHeartbeat.Load().ahead.Abs() > maxSkew
	}) >= 0
}

func (g *group) heartbeatFor(p *peer) gossip {
	heartbeat := *g.heartbeat.Load()
	if h := p.lastHeartbeat.Load(); h != nil {
		heartbeat.Seen = h.highest
	}
	if heartbeat.Machine = g.clock.Now().UTC(); !heartbeat.Time.IsZero() {
		heartbeat.Time = g.Now().UTC()
	}
	text, _ := json.Marshal(heartbeat) // It cannot fail.
	return encodeGossip(&pb.PeerMessage{Heartbeat: text})
}

func (g *group) handleHeartbeat(p *peer, heartbeat Heartbeat) {
	h := &receivedHeartbeat{Heartbeat: heartbeat, at: time.Now(), ahead: heartbeat.Machine.Sub(g.clock.Now()), highest: heartbeat.Applied}
	if before := p.lastHeartbeat.Load(); before != nil {
		h.highest = max(h.highest, before.highest)
	}
	if p.lastHeartbeat.Store(h); heartbeat.Seen > g.entries.Last().Index {
		g.fail(raft.ErrRolledBack)
	}
	if g.begun.Load() && heartbeat.Leader == p.id && !heartbeat.Time.IsZero() && g.member.Status().Leader == p.id {
		g.FollowClock(heartbeat.Time)
	}
	if g.comparison.differs(p.id, heartbeat.Sum) {
		g.Log.Error("the stores of two nodes differ; kith cluster check says which one has to be replaced", "node", g.nameOf(p.id), "entry", heartbeat.Sum.Index)
	}
}

// appliedByAll returns the last entry that all members are known to have.
func (g *group) appliedByAll() uint64 {
	least := g.member.Status().Applied.Index
	for _, p := range *g.peers.Load() {
		h := p.lastHeartbeat.Load()
		if h == nil {
			return 0
		}
		least = min(least, h.Applied)
	}
	return least
}

// othersIndexed is host.Config.OthersIndexed.
func (g *group) othersIndexed() uint64 {
	least := uint64(math.MaxUint64)
	for _, p := range *g.peers.Load() {
		switch h := p.lastHeartbeat.Load(); {
		case p.silence() > journalRetention:
		case h == nil:
			return 0
		default:
			least = min(least, h.Indexed)
		}
	}
	return least
}

// checkLeaderContact finds out whether this node is in touch with the leader. If it has not been for some seconds, its clients
// would wait in vain and read what is out of date, so they are sent away.
func (g *group) checkLeaderContact() {
	if !g.confirming.Swap(true) {
		asked := time.Since(g.started)
		g.member.ReadIndex(func(sure bool) {
			if _, attached, _ := g.router.state(); sure && attached && g.alive(g.member.Status().Leader) {
				if before := time.Duration(g.lastContact.Swap(int64(asked))); asked-before > livenessTimeout/2 {
					g.OnReconnect() // The others may have left it out, although no stream has ended.
				}
				g.hadContact.Store(true)
			}
			g.confirming.Store(false)
		})
	}
	cut := g.sinceLeaderContact() > downTimeout
	if g.isolated.Swap(cut) == cut {
		return
	}
	if g.router.refuse(cut); cut {
		g.Log.Error("this node has no leader; its clients are told to connect to another one")
		g.Sessions.DisconnectAll()
	} else {
		g.Log.Info("this node has a leader, and serves clients")
	}
}

// sinceLeaderContact returns for how long this node has not been certain of the leader.
func (g *group) sinceLeaderContact() time.Duration {
	return time.Since(g.started) - time.Duration(g.lastContact.Load())
}
