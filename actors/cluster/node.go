package cluster

import (
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/mirror"
	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/tenancy"
	"kith.example/storage"
)

// Config holds a Node's settings, dependencies and callbacks.
type Config struct {
	Settings membership.Settings
	Folders  nodedir.Folders
	DB       *storage.DB
	Version  string
	Sessions gossip.NodeSessions

	// The next seven callbacks are called only in a cluster, and only after Begin.

	// OnLead is called when this node becomes the leader, before it accepts commands. ctx is canceled when
	// the node loses leadership.
	OnLead func(ctx context.Context, h *host.Host)
	// OnStepDown is called after this node loses leadership.
	OnStepDown func()
	// Describe returns the server details to include in heartbeats.
	Describe func() gossip.NodeInfo
	// ExportTenant encodes the settings with which a gateway admits a tenant's clients.
	ExportTenant func(*tenancy.Tenant) ([]byte, error)
	// ExportSetup encodes the configuration for an invited node or gateway. See RequestSetup.
	ExportSetup func(forGateway bool) ([]byte, error)
	// AuditSetup records that a machine is about to receive a node's configuration and keys.
	AuditSetup func(name, address string) error
	// VerifyToken checks a token for a gateway, and returns nil if it is valid.
	VerifyToken func(token string) *entity.Error
	// ServeHTTP passes a gateway's HTTP connection to the API server. It may block until ctx is done.
	ServeHTTP func(ctx context.Context, conn net.Conn) error

	// The remaining callbacks may be called at any time, and must not block.

	// OnReconnect is called when this node may have missed updates from its peers, such as after a stream
	// reconnects or leader contact is restored.
	OnReconnect func()
	// OnShardsDeleted is called in a new goroutine when a split has deleted the other set's rows.
	OnShardsDeleted func()
	// Fail is called when the node must shut down. If the error is ErrBehind, the caller should restart
	// the node.
	Fail func(error)
}

// Node routes a server's calls. It runs commands locally on a single server or a leader, and otherwise
// forwards them to the leader.
type Node struct {
	Config
	*host.Reader
	Log      *slog.Logger
	Registry *entity.Registry

	clock      host.Clock // the local machine's clock
	handlers   transport.Handlers
	files      atomic.Pointer[mirror.Files] // nil until Files.Serve
	standalone atomic.Pointer[host.Host]    // nil once commands go through Raft
	host       atomic.Pointer[host.Host]    // nil on a follower
	group      atomic.Pointer[group]        // nil on a single server
	begun      atomic.Bool

	bootstrapMu sync.Mutex // serializes bootstrap and Leave
	leaving     atomic.Bool

	rpcs leaderRPCs

	snapshots snapshotRPCs
	leases    sync.Map // from the ID of a global snapshot to *leasedSnapshot
}

// New returns an idle Node. Call Open and then Begin to start it.
func New(cfg Config, registry *entity.Registry, log *slog.Logger) *Node {
	n := &Node{Config: cfg, Registry: registry, Log: log}
	n.rpcs.register(n)
	n.snapshots.register(n)
	return n
}

// Open starts serving queries. A single server also accepts commands immediately, while a cluster member
// waits for Begin.
func (n *Node) Open(cfg host.Config) (err error) {
	cfg.Storage = n.DB
	cfg.Full = n.full
	cfg.OthersIndexed = func() (uint64, bool) {
		if g := n.group.Load(); g != nil {
			return g.othersIndexed(), true
		}
		return 0, false
	}
	if cfg.Clock == nil {
		cfg.Clock = host.SystemClock()
	}
	n.clock = cfg.Clock
	cfg.OtherSets = otherSets{n}
	c, err := n.ownIdentity()
	if err != nil {
		return err
	}
	if c != nil {
		return n.openMember(c, cfg)
	}
	if err := nodedir.RecordContract(n.DB); err != nil {
		return err
	}
	if n.Reader, err = host.Open(cfg); err != nil {
		return err
	}
	h, err := n.Lead(nil, n.commitFailed)
	if err != nil {
		n.Reader.Stop()
		return err
	}
	n.standalone.Store(h)
	n.host.Store(h)
	return nil
}

// full implements host.Config.Full. A cluster is full only if no quorum has free space, because a leader
// with a full disk transfers leadership.
func (n *Node) full() bool {
	if g := n.group.Load(); g != nil {
		return g.lowDisks.Load()
	}
	return n.DB.Low()
}

// Begin allows a cluster member to lead and to serve clients. It bootstraps a new cluster if the node is
// the configured founder or has just been recovered.
func (n *Node) Begin() error {
	n.begun.Store(true)
	if g := n.group.Load(); g != nil {
		g.begin()
		return nil
	}
	switch c, err := n.Folders.ReadIdentity(); {
	case c != nil && c.Recovered:
		return n.bootstrap(c.Listen, c.Key, c.Replaces)
	case err == nil && n.Settings.IsFounder():
		return n.bootstrap("", nil, 0)
	default:
		return err
	}
}

// Name returns the node's name in the cluster's status.
func (n *Node) Name() string { return n.Settings.NodeName() }

// Clustered reports whether the node is a member of a cluster.
func (n *Node) Clustered() bool { return n.group.Load() != nil }

// Applied returns the index of the last applied log entry. The node must be a cluster member.
func (n *Node) Applied() uint64 { return n.group.Load().member.Status().Applied.Index }

// Leading returns the host that runs the entities, or nil on a follower.
func (n *Node) Leading() *host.Host { return n.host.Load() }

// SharedKey derives a 32-byte key for the given purpose. The key is the same on all members and is not
// included in backups. It is nil on a single server.
func (n *Node) SharedKey(purpose string) []byte {
	g := n.group.Load()
	if g == nil {
		return nil
	}
	key := sha256.Sum256(append([]byte(purpose+"\x00"), g.identity.Key...))
	return key[:]
}

// Submit runs a call and passes its result to done once the result is durable. done must not block.
// Queries are linearizable: they see every write that any node has acknowledged.
func (n *Node) Submit(call *entity.Call, done func(entity.Result)) {
	if n.standalone.Load() != nil || !call.Method.ReadOnly() || n.Sharded() { // With several sets, every query is linearizable.
		n.SubmitLocal(call, done)
		return
	}
	if awaitsUpgrade(call, n.group.Load().contract()) {
		done(entity.Result{Err: transport.ErrClusterNotUpgraded.With(call.Method.Name)})
		return
	}
	done = n.group.Load().local.Guard(call, done)
	n.readIndex(func(refused *entity.Error) {
		if refused != nil {
			done(entity.Result{Err: refused})
		} else {
			n.Query(call, done)
		}
	})
}

// SubmitLocal is like Submit, but queries do not contact the leader and are only guaranteed to see writes
// acknowledged by this node. Use it for clients that stay connected to one node.
func (n *Node) SubmitLocal(call *entity.Call, done func(entity.Result)) {
	if h := n.standalone.Load(); h != nil {
		h.Submit(call, done)
		return
	}
	switch g := n.group.Load(); {
	case awaitsUpgrade(call, g.contract()):
		done(entity.Result{Err: transport.ErrClusterNotUpgraded.With(call.Method.Name)})
	case g.isolated.Load() && n.Sharded(): // The node may have missed the caller's sign-out.
		sets.FailUnreachable(call, done)
	default:
		g.sets.Submit(call, done)
	}
}

// Await submits a call, and waits for its reply.
func (n *Node) Await(call *entity.Call) (proto.Message, error) { return host.Await(n.Submit, call) }

func (n *Node) readIndex(then func(refused *entity.Error)) {
	switch g := n.group.Load(); {
	case g == nil:
		then(nil)
	case g.isolated.Load():
		then(entity.ErrClusterUnreachable)
	default:
		g.member.ReadIndex(func(sure bool) {
			if sure {
				then(nil)
			} else {
				then(entity.ErrClusterUnreachable)
			}
		})
	}
}

// CatchUp waits until the local store contains every write that any node acknowledged before the call.
func (n *Node) CatchUp() error {
	result := make(chan *entity.Error, 1)
	n.readIndex(func(refused *entity.Error) { result <- refused })
	if refused := <-result; refused != nil {
		return refused
	}
	return nil
}

// Ready returns an error unless the node can serve clients.
func (n *Node) Ready() error {
	g := n.group.Load()
	if g == nil || n.standalone.Load() != nil {
		return nil
	}
	if !g.hadContact.Load() || g.sinceLeaderContact() > gossip.LivenessTimeout {
		return errors.New("this node has no leader or is still catching up; see kith cluster status")
	}
	return nil
}

// transferTimeout limits the wait for a leadership transfer. Raft aborts each attempt after 500 ms.
const transferTimeout = 2 * time.Second

// Leave is the first step of shutdown. If this node is the leader, it tries to transfer leadership to a
// healthy voter.
func (n *Node) Leave() {
	n.bootstrapMu.Lock()
	defer n.bootstrapMu.Unlock()
	n.leaving.Store(true)
	g := n.group.Load()
	for end := time.Now().Add(transferTimeout); g != nil && time.Now().Before(end) && g.member.Status().Leader == g.identity.ID && g.transferLeadership(); {
		time.Sleep(transport.PollInterval)
	}
}

// Stop waits until all pending calls complete or ctx is done, and then stops the node.
func (n *Node) Stop(ctx context.Context) (err error) {
	n.Leave()
	g := n.group.Load()
	if g == nil {
		n.Drain()
		defer n.Reader.Stop()
		return n.standalone.Load().Stop(ctx)
	}
	for !g.failed.Load() && transport.Sleep(ctx, transport.PollInterval) {
		if open, _, _ := g.router.State(); open+g.sets.OpenCommands() == 0 && !n.Answering() {
			break
		}
	}
	defer n.Reader.Stop()
	return g.stop()
}
