package cluster

import (
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/host"
	"kith/storage"
)

// Config has the parts of a Node.
type Config struct {
	Settings Settings
	Folders  Folders
	DB       *storage.DB
	Version  string
	Sessions Sessions

	// These are only called in a cluster, and only after Begin.

	// OnLead is called when this node has begun to lead, before it takes commands. ctx ends when it leads no more.
	OnLead func(ctx context.Context, h *host.Host)
	// OnStepDown is called when it leads no more.
	OnStepDown func()
	// Describe adds to the node's heartbeat.
	Describe func() NodeInfo

	// These are called at any time, and must not block.

	// OnReconnect is called when a stream from another node has begun, or this one is in touch again: it may have missed something.
	OnReconnect func()
	// Fail is called when the node cannot go on. With ErrBehind it has to be started again.
	Fail func(error)
}

// A Node runs the calls of one server, wherever the entities are: here while it is alone or leads, and otherwise at the leader.
type Node struct {
	Config
	*host.Reader
	Log      *slog.Logger
	Registry *entity.Registry

	clock      host.Clock // of its machine
	routes     *http.ServeMux
	standalone atomic.Pointer[host.Host] // nil: commands go through the group
	host       atomic.Pointer[host.Host] // nil: another node leads
	group      atomic.Pointer[group]     // nil: it is a single server
	begun      atomic.Bool

	bootstrapMu sync.Mutex // held to found a group, and to stop
	leaving     atomic.Bool

	rpcs leaderRPCs
}

// New returns a Node that does nothing yet.
func New(cfg Config, registry *entity.Registry, log *slog.Logger) *Node {
	n := &Node{Config: cfg, Registry: registry, Log: log, routes: http.NewServeMux()}
	n.rpcs.register(n)
	return n
}

// Open lets the node answer queries. A single server also runs commands from now on, and a member of a cluster after Begin.
func (n *Node) Open(cfg host.Config) (err error) {
	cfg.Storage, cfg.Full, cfg.OthersIndexed = n.DB, n.full, func() (uint64, bool) {
		if g := n.group.Load(); g != nil {
			return g.othersIndexed(), true
		}
		return 0, false
	}
	if cfg.Clock == nil {
		cfg.Clock = host.SystemClock()
	}
	n.clock = cfg.Clock
	c, err := n.ownIdentity()
	if err != nil {
		return err
	}
	if c != nil {
		return n.openMember(c, cfg)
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

// full is host.Config.Full. In a cluster it is about a majority: a leader whose own disk is full hands over.
func (n *Node) full() bool {
	if g := n.group.Load(); g != nil {
		return g.lowDisks.Load()
	}
	return n.DB.Low()
}

// Begin lets a member lead and serve. It founds the cluster if the settings say so.
func (n *Node) Begin() error {
	n.begun.Store(true)
	if g := n.group.Load(); g != nil {
		g.begin()
		return nil
	}
	switch c, err := n.Folders.readIdentity(); {
	case c != nil && c.Recovered:
		return n.bootstrap(c.Listen, c.Key, c.Replaces)
	case err == nil && n.Settings.isFounder():
		return n.bootstrap("", nil, 0)
	default:
		return err
	}
}

// Clustered reports whether the node is a member of a cluster.
func (n *Node) Clustered() bool { return n.group.Load() != nil }

// Applied returns the last entry in the store of a member.
func (n *Node) Applied() uint64 { return n.group.Load().member.Status().Applied.Index }

// Leading returns the host that runs the entities, or nil if another node does.
func (n *Node) Leading() *host.Host { return n.host.Load() }

// SharedKey returns a secret for a purpose that all members have and no backup has, or nil on a single server.
func (n *Node) SharedKey(purpose string) []byte {
	g := n.group.Load()
	if g == nil {
		return nil
	}
	key := sha256.Sum256(append([]byte(purpose+"\x00"), g.identity.Key...))
	return key[:]
}

// Submit runs a call, and calls done with its result once that is durable. done must not block. A query sees everything
// that any node has acknowledged before.
func (n *Node) Submit(call *entity.Call, done func(entity.Result)) {
	if n.standalone.Load() != nil || !call.Method.ReadOnly() {
		n.SubmitLocal(call, done)
		return
	}
	done = n.group.Load().guard(call, done)
	n.readIndex(func(refused *entity.Error) {
		if refused != nil {
			done(entity.Result{Err: refused})
		} else {
			n.Query(call, done)
		}
	})
}

// SubmitLocal is Submit for a caller that stays with this node: a query sees everything that this one has acknowledged, and asks no other.
func (n *Node) SubmitLocal(call *entity.Call, done func(entity.Result)) {
	if h := n.standalone.Load(); h != nil {
		h.Submit(call, done)
		return
	}
	g := n.group.Load()
	var refused *entity.Error
	switch {
	case call.Method.Since > g.machine.membership.Load().Contract:
		refused = errClusterNotUpgraded.With(call.Method.Name)
	case call.Method.ReadOnly():
		n.Query(call, g.guard(call, done))
	default:
		refused = g.router.submit(call, done)
	}
	if refused != nil {
		done(entity.Result{Err: refused})
	}
}

// Await submits a call, and waits for its reply.
func (n *Node) Await(call *entity.Call) (proto.Message, error) { return host.Await(n.Submit, call) }

func (n *Node) readIndex(then func(refused *entity.Error)) {
	switch g := n.group.Load(); {
	case g == nil:
		then(nil)
	case g.isolated.Load():
		then(errClusterUnreachable)
	default:
		g.member.ReadIndex(func(sure bool) {
			if sure {
				then(nil)
			} else {
				then(errClusterUnreachable)
			}
		})
	}
}

// CatchUp returns nil when this node's store has everything that any node has acknowledged before.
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
	if !g.hadContact.Load() || g.sinceLeaderContact() > livenessTimeout {
		return errors.New("this node has no leader, or is still catching up with it; kith cluster status says more")
	}
	return nil
}

// transferTimeout bounds the wait for another node to take the lead. Raft gives an attempt half a second.
const transferTimeout = 2 * time.Second

// Leave hands the lead over, if this node has it and another one can take it. It is the first step of stopping.
func (n *Node) Leave() {
	n.bootstrapMu.Lock()
	defer n.bootstrapMu.Unlock()
	n.leaving.Store(true)
	g := n.group.Load()
	for end := time.Now().Add(transferTimeout); g != nil && time.Now().Before(end) && g.member.Status().Leader == g.identity.ID && g.transferLeadership(); {
		time.Sleep(pollInterval)
	}
}

// Stop waits until all calls have been answered or ctx ends, and stops.
func (n *Node) Stop(ctx context.Context) (err error) {
	n.Leave()
	g := n.group.Load()
	if g == nil {
		n.Drain()
		defer n.Reader.Stop()
		return n.standalone.Load().Stop(ctx)
	}
	for !g.failed.Load() && sleep(ctx, pollInterval) {
		if open, _, _ := g.router.state(); open == 0 && !n.Answering() {
			break
		}
	}
	defer n.Reader.Stop()
	return g.stop()
}
