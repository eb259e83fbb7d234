package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/storage/keyfile"
)

// GatewayConfig holds a Gateway's settings and dependencies.
type GatewayConfig struct {
	Settings Settings // only Name and Join apply
	Version  string
	Registry *entity.Registry
	Sessions Sessions
	Log      *slog.Logger
	// NodesFile keeps the nodes of a cluster with several replica sets, so that the gateway can start while the
	// nodes in its invitation are down. It is optional, and has no secrets.
	NodesFile string

	// Policy returns the policy of a tenant, or nil.
	Policy func(entity.Tenant) *policy.Policy
	// Describe returns the details to include in heartbeats.
	Describe func() NodeInfo
	// UpdateTenants adds or replaces tenants, given the results of Config.ExportTenant, and removes the
	// tenants that are not in all. It is called before any later event is published.
	UpdateTenants func(changed [][]byte, all []entity.Tenant)
}

// A Gateway is the backend of sessions in a process that has no store. It is a client of every replica set.
type Gateway struct {
	GatewayConfig
	*setRouter

	lookups targetLookups
	started atomic.Bool // every set has been reached or has timed out once
	leaving atomic.Bool
	offset  atomic.Int64 // the cluster's time minus the system clock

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
	g := &Gateway{GatewayConfig: cfg, lookups: targetLookups{waiting: map[deviceKey][]pendingCall{}}}
	g.setRouter = &setRouter{
		spawn: g.running.Go, seeds: append(i.addrs, cfg.Settings.Join[1:]...), registry: cfg.Registry, sessions: cfg.Sessions, log: cfg.Log,
		policyOf: cfg.Policy, ownHeartbeat: g.heartbeat, gateway: g,
	}
	if g.transport, err = newTransportWithKey(i.pin, i.secret); err != nil {
		return nil, err
	}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	first := newSetClient(g.setRouter, setRecord{Members: g.readNodes()}, 0) // Any node names the other sets.
	g.routeAllTo(first, first)
	return g, nil
}

// Start connects to the cluster in the background. Ready reports when the gateway can serve clients.
func (g *Gateway) Start() {
	g.Sessions.WatchPresence(g.reportPresence)
	g.running.Go(func() { g.clientOf(0).run(g.ctx) })
	g.running.Go(g.saveNodes)
}

// readNodes returns the nodes in NodesFile, or nil if it is unreadable.
func (g *Gateway) readNodes() (all []member) {
	if text, err := keyfile.Read(g.NodesFile); err != nil || json.Unmarshal(text, &all) != nil {
		return nil
	}
	return all
}

// saveNodes keeps NodesFile up to date until the gateway stops.
func (g *Gateway) saveNodes() {
	for saved := g.readNodes(); g.NodesFile != "" && sleep(g.ctx, heartbeatInterval); {
		var all []member
		for _, c := range g.clients() {
			all = append(all, *c.members.Load()...)
		}
		if len(g.clients()) == 1 || g.clientIn(clientConnected) == nil || slices.Equal(all, saved) {
			continue
		}
		saved = all
		text, _ := json.Marshal(all) // Encoding this type cannot fail.
		if err := cmp.Or(keyfile.MakeFolder(filepath.Dir(g.NodesFile)), keyfile.Replace(g.NodesFile, text)); err != nil {
			g.Log.Warn("cannot save the cluster's nodes; this gateway can start only if a node in cluster.join is running", "error", err)
		}
	}
}

// Leave is the first step of shutdown. The gateway keeps working, but reports that it is not ready.
func (g *Gateway) Leave() { g.leaving.Store(true) }

// Stop waits until all pending commands complete or ctx is done, and then disconnects from the cluster.
func (g *Gateway) Stop(ctx context.Context) {
	for g.openCommands() > 0 && sleep(ctx, pollInterval) {
	}
	g.cancel()
	g.running.Wait()
	g.transport.close()
}

// Name returns the gateway's name in the cluster's status.
func (g *Gateway) Name() string { return g.Settings.name() }

// Ready returns an error unless the gateway can serve the users of at least one replica set.
func (g *Gateway) Ready() error {
	if g.clientIn(clientConnected) != nil && g.clientIn(clientConnecting) == nil {
		g.started.Store(true)
	}
	switch {
	case g.leaving.Load():
		return errors.New("the gateway is stopping")
	case !g.started.Load() || g.clientIn(clientConnected) == nil:
		return errors.New("the gateway cannot reach the cluster's leader; see its log and kith cluster status")
	}
	return nil
}

// Now returns the cluster's time, which can differ from the system clock.
func (g *Gateway) Now() time.Time { return time.Now().Add(time.Duration(g.offset.Load())) }

// clientIn returns a client that is in the given state, or nil.
func (g *Gateway) clientIn(state int32) *setClient {
	for _, c := range g.clients() {
		if c.state.Load() == state {
			return c
		}
	}
	return nil
}

// VerifyToken asks a node to check a token, and calls done with nil if it is valid.
func (g *Gateway) VerifyToken(token string, done func(*entity.Error)) {
	c := cmp.Or(g.clientIn(clientConnected), g.clientOf(0))
	c.reads.start(&clusterpb.Read{Kind: &clusterpb.Read_Token{Token: []byte(token)}}, func(r *clusterpb.ReadResult) {
		done(entity.ErrorFromProto(r.Error))
	})
}

func (g *Gateway) heartbeat() *Heartbeat {
	return &Heartbeat{Name: g.Name(), Version: g.Version, Contract: entity.Contract, Ready: g.Ready() == nil, Seeds: g.seeds, NodeInfo: g.Describe()}
}

// handleGatewayMessage processes the feed messages that nodes do not need. The caller must hold publishMu.
func (g *Gateway) handleGatewayMessage(from *setClient, m *clusterpb.Message) {
	switch m := m.Kind.(type) {
	case *clusterpb.Message_Tenants:
		if owner := g.clientOf(entity.TenantRegistry.Shard()); from != owner && owner.publisher.index != 0 { // The other sets have older copies.
			return
		}
		all := make([]entity.Tenant, len(m.Tenants.Numbers))
		for i, number := range m.Tenants.Numbers {
			all[i] = entity.Tenant(number)
		}
		g.UpdateTenants(m.Tenants.Changed, all)
	case *clusterpb.Message_Presence:
		if c := presenceFromProto(m.Presence); c.Room != 0 && from.seats.apply(c) {
			g.Sessions.ApplyRemotePresence(c)
		}
	case *clusterpb.Message_PresenceComplete:
		from.seats.dropStale(g.Sessions.ApplyRemotePresence)
	}
}

func (g *Gateway) openReads() (n int) {
	for _, c := range g.clients() {
		n += c.reads.count()
	}
	return n
}

// Register adds the gateway's metrics to r.
func (g *Gateway) Register(r prometheus.Registerer) {
	gauge := func(name, help string, value func() int) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "kith_cluster_" + name, Help: help}, func() float64 { return float64(value()) })
	}
	r.MustRegister(
		gauge("gateway_ready", "1 if this gateway can serve clients.", func() int { return countTrue(g.Ready() == nil) }),
		gauge("open_commands", "Commands from this gateway that are waiting to be committed.", g.openCommands),
		gauge("open_reads", "Reads from this gateway that are waiting for a node.", g.openReads),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "kith_cluster_feed_subscriptions_total", Help: "Times that this gateway has subscribed to a node's feed.",
		}, func() float64 { return float64(g.subscriptions.Load()) }),
	)
}
