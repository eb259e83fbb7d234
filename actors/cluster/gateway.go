package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith/actors/entity"
	"kith/actors/host"
)

// GatewaySessions represents the clients connected to a gateway. It is implemented by session.Hub.
type GatewaySessions interface {
	Sessions
	host.Listener
	// RefreshCard reports that a user may have come online or gone offline.
	RefreshCard(t entity.Tenant, user string)
	// RefreshAllCards reports that calls of RefreshCard may have been missed.
	RefreshAllCards()
}

// GatewayConfig holds a Gateway's settings and dependencies.
type GatewayConfig struct {
	Settings Settings // only Name and Join apply
	Version  string
	Registry *entity.Registry
	Sessions GatewaySessions
	Log      *slog.Logger

	// Describe returns the details to include in heartbeats.
	Describe func() NodeInfo
	// UpdateTenants adds or replaces tenants, given the results of Config.ExportTenant, and removes the
	// tenants that are not in all. It is called before any later event is published.
	UpdateTenants func(changed [][]byte, all []entity.Tenant)
}

// A Gateway is the backend of sessions in a process that has no store. It sends commands to the leader, and
// receives their results, events and reads from one node's feed. If either node fails, it continues with
// another one, and its clients stay connected.
type Gateway struct {
	GatewayConfig
	transport *transport
	seeds     []string // the addresses to try while no node responds
	router    router
	reads     pendingReads

	links    atomic.Pointer[[]*nodeLink] // copied on write, by run
	wake     chan struct{}               // makes run check the feed and the leader immediately
	isolated atomic.Bool                 // clients are rejected
	leaving  atomic.Bool
	offset   atomic.Int64 // the cluster's time minus the system clock
	revision atomic.Uint64
	switches atomic.Uint64 // number of subscriptions

	// Owned by run.
	leader      leaderStream
	lastContact time.Time

	mu        sync.Mutex // held while publishing; guards the fields below
	feed      gatewayFeed
	publisher publisher
	seats     presenceSet // the room occupants of the whole cluster

	cancel  context.CancelFunc
	running sync.WaitGroup
}

// NewGateway returns a Gateway that is not connected yet. Call Start.
func NewGateway(cfg GatewayConfig) (*Gateway, error) {
	if !cfg.Settings.IsGateway() {
		return nil, errors.New("cluster.join must be a gateway invitation; create one on a node with kith cluster invite --gateway")
	}
	i, err := gatewayInvitation.parse(cfg.Settings.Join[0])
	if err != nil {
		return nil, err
	}
	g := &Gateway{GatewayConfig: cfg, seeds: append(i.addrs, cfg.Settings.Join[1:]...), wake: make(chan struct{}, 1)}
	if g.transport, err = newTransportWithKey(i.pin, i.secret); err != nil {
		return nil, err
	}
	g.router.id = newID()
	g.transport.id = g.router.id
	g.publisher = publisher{deliver: g.deliver, router: &g.router}
	g.links.Store(&[]*nodeLink{})
	g.isolated.Store(true)
	g.router.refuse(true)
	g.reads.refuse(true)
	return g, nil
}

// Start connects to the cluster in the background. Ready reports when the gateway can serve clients.
func (g *Gateway) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	g.cancel = cancel
	g.Sessions.WatchPresence(func(c entity.PresenceChange) { g.broadcast(presenceMessage(c)) })
	g.running.Go(func() { g.run(ctx) })
}

// Leave is the first step of shutdown. The gateway keeps working, but reports that it is not ready.
func (g *Gateway) Leave() { g.leaving.Store(true) }

// Stop waits until all pending commands complete or ctx is done, and then disconnects from the cluster.
func (g *Gateway) Stop(ctx context.Context) {
	for open, _, _ := g.router.state(); open > 0 && sleep(ctx, pollInterval); open, _, _ = g.router.state() {
	}
	g.cancel()
	g.running.Wait()
	g.router.refuse(true)
	g.reads.refuse(true)
	g.transport.close()
}

// Name returns the gateway's name in the cluster's status.
func (g *Gateway) Name() string { return g.Settings.name() }

// Ready returns an error unless the gateway can serve clients.
func (g *Gateway) Ready() error {
	switch {
	case g.leaving.Load():
		return errors.New("the gateway is stopping")
	case g.isolated.Load():
		return errors.New("the gateway cannot reach the cluster's leader; see its log and kith cluster status")
	}
	return nil
}

// Now returns the cluster's time, which can differ from the system clock.
func (g *Gateway) Now() time.Time { return time.Now().Add(time.Duration(g.offset.Load())) }

// Published implements session.Backend.
func (g *Gateway) Published(entity.Ref) uint64 { return g.revision.Load() }

// Submit implements session.Backend. Queries see at least the writes that this gateway has acknowledged.
func (g *Gateway) Submit(call *entity.Call, done func(entity.Result)) {
	if call.Method.ReadOnly() {
		g.query(call, done)
	} else if refused := g.router.submit(call, done); refused != nil {
		done(entity.Result{Err: refused})
	}
}

// checkInterval is how often a gateway checks its feed and the leader.
const checkInterval = 100 * time.Millisecond

// run keeps the gateway connected until ctx is done.
func (g *Gateway) run(ctx context.Context) {
	checks, heartbeats := time.NewTicker(checkInterval), time.NewTicker(heartbeatInterval)
	defer checks.Stop()
	defer heartbeats.Stop()
	defer g.leader.stop()
	for {
		g.updateLinks(ctx)
		g.followLeader(ctx)
		g.checkContact(g.checkFeed())
		select {
		case <-ctx.Done():
			return
		case <-heartbeats.C:
			g.broadcast(g.heartbeat().message())
		case <-checks.C:
		case <-g.wake:
		}
	}
}

func (g *Gateway) checkNow() {
	select {
	case g.wake <- struct{}{}:
	default: // A wakeup is already pending.
	}
}

func (g *Gateway) heartbeat() *Heartbeat {
	h := &Heartbeat{ID: g.router.id, Name: g.Name(), Version: g.Version, Contract: entity.Contract, Ready: g.Ready() == nil, Seeds: g.seeds, NodeInfo: g.Describe()}
	if !g.isolated.Load() { // An isolated gateway does not resume, so nodes need not retain their logs for it.
		h.Applied = g.router.seen.Load()
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.feed.link != nil {
		h.Feed = g.feed.link.name()
	}
	return h
}

// leaderStream is the goroutine that sends a gateway's commands to the leader of one term.
type leaderStream struct {
	link *nodeLink // nil if no leader is known
	term uint64
	end  context.CancelFunc
	done sync.WaitGroup
}

func (s *leaderStream) stop() {
	if s.link != nil {
		s.end()
		s.done.Wait()
	}
}

// followLeader directs the commands to the node that claims to lead the highest term.
func (g *Gateway) followLeader(ctx context.Context) {
	var leader *nodeLink
	var term uint64
	for _, l := range g.allLinks() {
		if h := l.heartbeat.Load(); h != nil && h.Leader == h.ID && h.Term > term {
			leader, term = l, h.Term
		}
	}
	s := &g.leader
	if leader == s.link && term == s.term {
		return
	}
	s.stop()
	if s.link, s.term = leader, term; leader == nil {
		return
	}
	ctx, s.end = context.WithCancel(ctx)
	s.done.Go(func() {
		for ; ctx.Err() == nil; sleep(ctx, pollInterval) { // A new leader may not be accepting streams yet.
			sendCommands(ctx, g.transport.client(address{addr: leader.addr}), term, &g.router, g.attach)
		}
	})
}

// attach connects the router to l once the entry at index has been published. See group.attach.
func (g *Gateway) attach(ctx context.Context, index uint64, l leaderConn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.publisher.take(publishJob{index: index, do: func() { g.router.attach(l, func() bool { return ctx.Err() != nil }) }})
}

// checkContact disconnects all clients after downTimeout without both a working feed and a leader, because
// their commands would hang and their reads would be stale.
func (g *Gateway) checkContact(feedWorks bool) {
	_, attached, _ := g.router.state()
	if feedWorks && attached && g.leader.link != nil && g.leader.link.responds(livenessTimeout) {
		g.lastContact = time.Now()
	}
	cut := time.Since(g.lastContact) > downTimeout
	if g.isolated.Load() == cut {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.router.refuse(cut)
	g.reads.refuse(cut)
	if g.isolated.Store(cut); cut {
		g.Log.Error("lost contact with the cluster; disconnecting clients")
		g.Sessions.DisconnectAll()
	} else {
		g.Log.Info("connected to the cluster; serving clients")
	}
}

// recoverCallback keeps one session's panic from stopping the gateway. The value may contain the text of a
// message, so only its type is logged.
func (g *Gateway) recoverCallback() {
	if p := recover(); p != nil {
		g.Log.Error("callback panicked", "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
	}
}

// Register adds the gateway's metrics to r.
func (g *Gateway) Register(r prometheus.Registerer) {
	gauge := func(name, help string, value func() int) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "kith_cluster_" + name, Help: help}, func() float64 { return float64(value()) })
	}
	r.MustRegister(
		gauge("gateway_ready", "1 if this gateway can serve clients.", func() int { return countTrue(g.Ready() == nil) }),
		gauge("open_commands", "Commands from this gateway that are waiting to be committed.", func() int { open, _, _ := g.router.state(); return open }),
		gauge("open_reads", "Reads from this gateway that are waiting for a node.", g.reads.count),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "kith_cluster_feed_subscriptions_total", Help: "Times that this gateway has subscribed to a node's feed.",
		}, func() float64 { return float64(g.switches.Load()) }),
	)
}
