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

// A Heartbeat is what each node tells the others about itself, four times a second.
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
	Sum     sum       `json:"sum"`     // of the last comparison
	Seen    uint64    `json:"seen"`    // the highest Applied that it has heard from the receiver

	NodeInfo
}

// NodeInfo is what a node says of the parts that this package does not know.
type NodeInfo struct {
	Settings    string    `json:"settings"`  // a hash of what has to be the same on all nodes
	HasFiles    bool      `json:"has_files"` // it has compared them since it could last have missed one
	FilesAt     uint64    `json:"files_at"`  // it has all files up to this entry; 0: it has not compared them since its start
	Connections int       `json:"connections"`
	FreeBytes   uint64    `json:"free_bytes"`
	Backup      time.Time `json:"backup,omitzero"` // its last one
}

// heard is the last pulse of a peer.
type heard struct {
	Heartbeat
	at      time.Time
	ahead   time.Duration // its machine's clock, of ours
	highest uint64        // of all its Applied
}

const (
	pulseEvery = 250 * time.Millisecond
	// aliveFor is how old the last pulse of a node may be that counts as running.
	aliveFor = 2 * time.Second
	// awayAfter is when its people count as gone, and when a node that has lost the leader sends its own away. Several elections.
	awayAfter = 5 * time.Second
	// journalFor is how long the journal is kept for the index of a node that is away. After that it builds a new one.
	journalFor = time.Hour
	// trimEvery is the time between two trims of the log. Each costs two fsyncs.
	trimEvery = 5 * time.Second
)

// silence returns for how long the peer has not been heard, at most since this node knows it.
func (p *peer) silence() time.Duration {
	if h := p.heard.Load(); h != nil {
		return time.Since(h.at)
	}
	return time.Since(p.since)
}

func (p *peer) alive() bool { return p.heard.Load() != nil && p.silence() < aliveFor }

// pulseOf returns the pulse of a member that is running, or nil.
func (g *group) pulseOf(id uint64) *Heartbeat {
	if id == g.card.ID {
		return g.pulse.Load()
	}
	if p := g.peer(id); p != nil && p.alive() {
		return &p.heard.Load().Heartbeat
	}
	return nil
}

func (g *group) alive(id uint64) bool { return g.pulseOf(id) != nil }

// beat sends pulses and does what follows from those of others, until ctx ends.
func (g *group) beat(ctx context.Context) {
	for trimmed := time.Now(); sleep(ctx, pulseEvery); {
		g.takeOwnPulse()
		for _, p := range *g.peers.Load() {
			p.notes.add(g.pulseFor(p), moveBytes)
			if p.silence() > awayAfter {
				g.forgetPeople(p, false)
			}
		}
		g.lowDisks.Store(g.lacksRoom())
		if g.begun.Load() {
			g.checkTouch()
		}
		if time.Since(trimmed) >= trimEvery && !g.copying() {
			trimmed = time.Now()
			g.member.Trim(max(g.appliedByAll(), g.entries.TrimIndex(g.Settings.KeptLogBytes)))
		}
	}
}

// lacksRoom reports whether the running voters are a majority only with those whose disks are nearly full.
func (g *group) lacksRoom() bool {
	r := g.machine.roster.Load()
	return r.spare(g.alive) >= 0 && r.spare(func(id uint64) bool { p := g.pulseOf(id); return p != nil && !p.DiskLow }) < 0
}

func (g *group) takeOwnPulse() {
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
		p.HasFiles = p.HasFiles && g.untouched() < aliveFor // After a pause, this pulse comes before Met.
	}
	p.Unfit = !g.begun.Load() || p.DiskLow || g.leaving.Load() || g.clockIsOdd() || len(g.DB.Damaged()) > 0
	g.pulse.Store(p)
}

// maxSkew is how far the clock of a leader's machine may be from that of most others.
const maxSkew = time.Minute

func (g *group) clockIsOdd() bool {
	return g.machine.roster.Load().spare(func(id uint64) bool {
		p := g.peer(id)
		return p != nil && p.alive() && p.heard.Load().ahead.Abs() > maxSkew
	}) >= 0
}

func (g *group) pulseFor(p *peer) note {
	pulse := *g.pulse.Load()
	if h := p.heard.Load(); h != nil {
		pulse.Seen = h.highest
	}
	if pulse.Machine = g.clock.Now().UTC(); !pulse.Time.IsZero() {
		pulse.Time = g.Now().UTC()
	}
	text, _ := json.Marshal(pulse) // It cannot fail.
	return encodeNote(&pb.CarriedNote{Pulse: text})
}

func (g *group) takePulse(p *peer, pulse Heartbeat) {
	h := &heard{Heartbeat: pulse, at: time.Now(), ahead: pulse.Machine.Sub(g.clock.Now()), highest: pulse.Applied}
	if before := p.heard.Load(); before != nil {
		h.highest = max(h.highest, before.highest)
	}
	if p.heard.Store(h); pulse.Seen > g.entries.Last().Index {
		g.fail(raft.ErrRolledBack)
	}
	if g.begun.Load() && pulse.Leader == p.id && !pulse.Time.IsZero() && g.member.Status().Leader == p.id {
		g.FollowClock(pulse.Time)
	}
	if g.comparison.differs(p.id, pulse.Sum) {
		g.Log.Error("the stores of two nodes differ; kith cluster check says which one has to be replaced", "node", g.nameOf(p.id), "entry", pulse.Sum.Index)
	}
}

// appliedByAll returns the last entry that all members are known to have.
func (g *group) appliedByAll() uint64 {
	least := g.member.Status().Applied.Index
	for _, p := range *g.peers.Load() {
		h := p.heard.Load()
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
		switch h := p.heard.Load(); {
		case p.silence() > journalFor:
		case h == nil:
			return 0
		default:
			least = min(least, h.Indexed)
		}
	}
	return least
}

// checkTouch finds out whether this node is in touch with the leader. If it has not been for some seconds, its clients
// would wait in vain and read what is out of date, so they are sent away.
func (g *group) checkTouch() {
	if !g.confirming.Swap(true) {
		asked := time.Since(g.born)
		g.member.ReadIndex(func(sure bool) {
			if _, attached, _ := g.router.state(); sure && attached && g.alive(g.member.Status().Leader) {
				if before := time.Duration(g.touched.Swap(int64(asked))); asked-before > aliveFor/2 {
					g.OnReconnect() // The others may have left it out, although no stream has ended.
				}
				g.inTouch.Store(true)
			}
			g.confirming.Store(false)
		})
	}
	cut := g.untouched() > awayAfter
	if g.cutOff.Swap(cut) == cut {
		return
	}
	if g.router.refuse(cut); cut {
		g.Log.Error("this node has no leader; its clients are told to connect to another one")
		g.Sessions.DisconnectAll()
	} else {
		g.Log.Info("this node has a leader, and serves clients")
	}
}

// untouched returns for how long this node has not been certain of the leader.
func (g *group) untouched() time.Duration {
	return time.Since(g.born) - time.Duration(g.touched.Load())
}
