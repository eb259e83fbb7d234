package cluster

import (
	"context"
	"encoding/json"
	"math"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// Heartbeat is the status that each node sends to its peers and gateways four times a second. Gateways
// send one to each node, with only the fields that apply to them.
type Heartbeat struct {
	ID       uint64 `json:"id"`
	Name     string `json:"name"`
	Version  string `json:"version"`
	Contract uint32 `json:"contract"`
	Leader   uint64 `json:"leader"` // the leader known to the sender
	Term     uint64 `json:"term"`
	Applied  uint64 `json:"applied"` // last applied log index
	Indexed  uint64 `json:"indexed"` // last revision in the search index; MaxUint64 without an index
	Ready    bool   `json:"ready"`   // the sender can serve clients
	DiskLow  bool   `json:"disk_low"`
	Unfit    bool   `json:"unfit"` // the sender should not be the leader

	Time    time.Time `json:"time"`    // server time; zero during startup
	Machine time.Time `json:"machine"` // the machine's system clock
	Sum     checksum  `json:"sum"`     // result of the last consistency check
	Seen    uint64    `json:"seen"`    // highest Applied that the recipient has reported to the sender

	Shards      entity.ShardRange `json:"shards,omitzero"`        // of the sending node's replica set
	Sets        []setRecord       `json:"sets,omitempty"`         // only to a gateway that expected a node of another set
	GatewayKeys []gatewayKey      `json:"gateway_keys,omitempty"` // only with Members

	Members []member `json:"members,omitempty"` // only from a node to a gateway
	Feed    string   `json:"feed,omitempty"`    // only from a gateway: the node that it subscribes to
	Seeds   []string `json:"seeds,omitempty"`   // only from a gateway: the addresses that it tries at startup

	// ListsOnSubscribe means that the sender reports the users of other sets again before each subscription. Older
	// versions report them to every node instead.
	ListsOnSubscribe bool `json:"lists_on_subscribe,omitempty"`

	Tenants host.TenantState `json:"tenants,omitzero"` // only from a leader, and only with several sets

	NodeInfo
}

func (h *Heartbeat) message() *clusterpb.Message {
	text, _ := json.Marshal(h) // Encoding this type cannot fail.
	return &clusterpb.Message{Kind: &clusterpb.Message_Heartbeat{Heartbeat: text}}
}

// NodeInfo is the part of a Heartbeat that the server supplies.
type NodeInfo struct {
	Settings    string    `json:"settings"`  // hash of the settings that must match on all nodes
	HasFiles    bool      `json:"has_files"` // a file sync has completed since the node last may have missed a file
	FilesAt     uint64    `json:"files_at"`  // log index up to which all files are present; zero before the first sync
	Connections int       `json:"connections"`
	Capacity    int       `json:"capacity"` // max_connections
	FreeBytes   uint64    `json:"free_bytes"`
	Backup      time.Time `json:"backup,omitzero"` // time of the last backup
	Load        Load      `json:"load,omitzero"`

	Files             FileLocation `json:"files,omitempty"`               // empty on an older node
	LacksRelayAddress bool         `json:"lacks_relay_address,omitempty"` // the node needs calls.public_address
}

// FileLocation is where a node keeps uploaded files.
type FileLocation string

// Values of FileLocation. With FilesMoving, the node uses S3, but older files are still on its disk.
const (
	FilesOnDisk FileLocation = "disk"
	FilesMoving FileLocation = "moving"
	FilesInS3   FileLocation = "s3"
)

// receivedHeartbeat is a peer's latest heartbeat and its time of arrival.
type receivedHeartbeat struct {
	Heartbeat
	at      time.Time
	ahead   time.Duration // the peer's system clock minus the local one
	highest uint64        // highest Applied that the peer has reported
}

const (
	heartbeatInterval = 250 * time.Millisecond
	// otherSetHeartbeatInterval is how often a node reports to the nodes of other replica sets, which only
	// keep its presence and their logs for it.
	otherSetHeartbeatInterval = time.Second
	// livenessTimeout is how long a peer is considered alive after its last heartbeat.
	livenessTimeout = 2 * time.Second
	// downTimeout is how long a peer may be silent before its users are marked offline. A node without
	// leader contact also disconnects its clients after this time. It allows for several elections.
	downTimeout = 5 * time.Second
	// journalRetention is how long the journal is retained for an unreachable node's search index. A node
	// that is down for longer rebuilds its index.
	journalRetention = time.Hour
	// trimInterval is how often the Raft log is compacted. Each compaction costs two fsyncs.
	trimInterval = 5 * time.Second
	// storeBytesPerLogByte makes a large store retain more of its log, because its snapshot takes hours to copy.
	storeBytesPerLogByte = 100
)

// heartbeatOf returns a member's latest heartbeat, or nil if the member is not alive.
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

// runHeartbeats sends heartbeats, checks peers and leader contact, and compacts the log until ctx is done.
func (g *group) runHeartbeats(ctx context.Context) {
	for round, trimmed := 0, time.Now(); sleep(ctx, heartbeatInterval); round++ {
		g.updateHeartbeat()
		for _, p := range *g.peers.Load() {
			p.gossip.put(g.heartbeatFor(p))
			if p.silence() > downTimeout {
				g.clearPresence(&p.reporter)
			}
		}
		g.dropSilentGateways()
		g.sendGatewayHeartbeats(round%2 == 0)
		g.lowDisks.Store(g.quorumLacksSpace())
		if g.begun.Load() {
			g.checkLeaderContact()
		}
		if time.Since(trimmed) >= trimInterval && !g.retainsLog() && g.machine.membership.Load().Split == nil {
			trimmed = time.Now()
			retained := max(g.Settings.KeptLogBytes, int64(g.heartbeat.Load().Load.StoreBytes/storeBytesPerLogByte))
			g.member.Trim(max(g.appliedByAll(), g.entries.TrimIndex(retained)))
		}
	}
}

// quorumLacksSpace reports whether a quorum is alive, but only when counting voters that are low on disk
// space.
func (g *group) quorumLacksSpace() bool {
	r := g.machine.membership.Load()
	return r.quorumMargin(g.alive) >= 0 && r.quorumMargin(func(id uint64) bool {
		p := g.heartbeatOf(id)
		return p != nil && !p.DiskLow
	}) < 0
}

func (g *group) updateHeartbeat() {
	s := g.member.Status()
	p := &Heartbeat{
		ID: g.identity.ID, Name: g.Settings.name(), Version: g.Version, Contract: entity.Contract, Leader: s.Leader, Term: s.Term, Applied: s.Applied.Index,
		DiskLow: g.DB.Low(), Machine: g.clock.Now().UTC(), Sum: g.comparison.own(), Shards: g.machine.membership.Load().Shards,
	}
	if g.begun.Load() {
		indexed, has := g.Indexed()
		p.Indexed = indexed
		if !has {
			p.Indexed = math.MaxUint64
		}
		p.Time = g.Now().UTC()
		p.Ready = g.Ready() == nil
		p.NodeInfo = g.Describe()
		p.HasFiles = p.HasFiles && g.sinceLeaderContact() < livenessTimeout // After a process pause, OnReconnect has not run yet.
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
	return g.machine.membership.Load().quorumMargin(func(id uint64) bool {
		p := g.peer(id)
		return p != nil && p.alive() && p.lastHeartbeat.Load().ahead.Abs() > maxSkew
	}) >= 0
}

func (g *group) heartbeatFor(p *peer) *clusterpb.Message {
	heartbeat := g.heartbeatNow()
	if h := p.lastHeartbeat.Load(); h != nil {
		heartbeat.Seen = h.highest
	}
	return heartbeat.message()
}

// heartbeatNow returns a copy of the latest heartbeat with the current time.
func (g *group) heartbeatNow() *Heartbeat {
	heartbeat := *g.heartbeat.Load()
	heartbeat.Machine = g.clock.Now().UTC()
	if !heartbeat.Time.IsZero() {
		heartbeat.Time = g.Now().UTC()
	}
	return &heartbeat
}

func (g *group) handleHeartbeat(p *peer, heartbeat Heartbeat) {
	h := &receivedHeartbeat{Heartbeat: heartbeat, at: time.Now(), ahead: heartbeat.Machine.Sub(g.clock.Now()), highest: heartbeat.Applied}
	if before := p.lastHeartbeat.Load(); before != nil {
		h.highest = max(h.highest, before.highest)
	}
	p.lastHeartbeat.Store(h)
	if heartbeat.Seen > g.entries.Last().Index {
		g.fail(raft.ErrRolledBack)
	}
	if g.begun.Load() && heartbeat.Leader == p.id && !heartbeat.Time.IsZero() && g.member.Status().Leader == p.id {
		g.FollowClock(heartbeat.Time)
	}
	if g.comparison.differs(p.id, heartbeat.Sum) {
		g.Log.Error("replicas have diverged; run kith cluster check to find the node to replace", "node", g.nameOf(p.id), "entry", heartbeat.Sum.Index)
	}
}

// appliedByAll returns the highest log index that every member is known to have applied, and that every
// connected gateway has published. A gateway may resume its feed on any node.
func (g *group) appliedByAll() uint64 {
	least := g.member.Status().Applied.Index
	for _, h := range g.gatewayHeartbeats() {
		if h.Applied != 0 {
			least = min(least, h.Applied)
		}
	}
	for _, p := range *g.peers.Load() {
		h := p.lastHeartbeat.Load()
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

// checkLeaderContact uses ReadIndex to confirm that the leader is reachable. After downTimeout without
// contact it disconnects all clients, because their commands would hang and their reads would be stale.
func (g *group) checkLeaderContact() {
	if !g.confirming.Swap(true) {
		asked := time.Since(g.started)
		g.member.ReadIndex(func(sure bool) {
			if _, attached, _ := g.router.state(); sure && attached && g.alive(g.member.Status().Leader) {
				if before := time.Duration(g.lastContact.Swap(int64(asked))); asked-before > livenessTimeout/2 {
					g.OnReconnect() // Peers may have treated this node as down even though no stream closed.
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
	g.router.refuse(cut)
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
