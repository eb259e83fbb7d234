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

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/storage/keyfile"
)

// GatewayConfig holds a Gateway's settings and dependencies.
type GatewayConfig struct {
	Settings membership.Settings // only Name and Join apply
	Version  string
	Registry *entity.Registry
	Sessions gossip.Sessions
	Log      *slog.Logger
	// NodesFile keeps the nodes of a cluster with several replica sets, so that the gateway can start while the
	// nodes in its invitation are down. It is optional, and has no secrets.
	NodesFile string

	// Policy returns the policy of a tenant, or nil.
	Policy func(entity.Tenant) *policy.Policy
	// Describe returns the details to include in heartbeats.
	Describe func() gossip.NodeInfo
	// UpdateTenants adds or replaces tenants, given the results of Config.ExportTenant, and removes the
	// tenants that are not in all. It is called before any later event is published.
	UpdateTenants func(changed [][]byte, all []entity.Tenant)
}

// A Gateway is the backend of sessions in a process that has no store. It is a client of every replica set.
type Gateway struct {
	GatewayConfig
	*sets.GatewayRouter

	started atomic.Bool // every set has been reached or has timed out once
	leaving atomic.Bool

	cancel     context.CancelFunc
	heartbeats chan struct{} // wakes saveNodes
	running    sync.WaitGroup
}

// NewGateway returns a Gateway that is not connected yet. Call Start.
func NewGateway(cfg GatewayConfig) (*Gateway, error) {
	if !cfg.Settings.IsGateway() {
		return nil, errors.New("cluster.join must be a gateway invitation; create one on a node with kith cluster invite --gateway")
	}
	i, err := membership.GatewayInvitation.Parse(cfg.Settings.Join[0])
	if err != nil {
		return nil, err
	}
	client, err := transport.NewClientWithKey(i.Pin, i.Secret)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	g := &Gateway{GatewayConfig: cfg, cancel: cancel, heartbeats: make(chan struct{}, 1)}
	routing := sets.Config{
		Ctx:          ctx,
		Spawn:        g.running.Go,
		Transport:    client,
		Seeds:        append(i.Addrs, cfg.Settings.Join[1:]...),
		Registry:     cfg.Registry,
		Sessions:     cfg.Sessions,
		Log:          cfg.Log,
		PolicyOf:     cfg.Policy,
		OwnHeartbeat: g.heartbeat,
	}
	g.GatewayRouter = sets.NewGatewayRouter(routing, g.readNodes(), cfg.UpdateTenants)
	return g, nil
}

// Start connects to the cluster in the background. Ready reports when the gateway can serve clients.
func (g *Gateway) Start() {
	g.Connect()
	g.running.Go(g.saveNodes)
}

// readNodes returns the nodes in NodesFile, or nil if it is unreadable.
func (g *Gateway) readNodes() (all []membership.Member) {
	if text, err := keyfile.Read(g.NodesFile); err != nil || json.Unmarshal(text, &all) != nil {
		return nil
	}
	return all
}

// saveNodes keeps NodesFile up to date until the gateway stops. It looks for changes with each heartbeat, when the
// process is awake anyway.
func (g *Gateway) saveNodes() {
	for saved := g.readNodes(); g.NodesFile != ""; {
		select {
		case <-g.Ctx.Done():
			return
		case <-g.heartbeats:
		}
		all, sharded := g.KnownNodes()
		if !sharded || !g.Connected() || slices.Equal(all, saved) {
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
	for g.OpenCommands() > 0 && transport.Sleep(ctx, transport.PollInterval) {
	}
	g.cancel()
	g.running.Wait()
	g.Transport.Close()
}

// Name returns the gateway's name in the cluster's status.
func (g *Gateway) Name() string { return g.Settings.NodeName() }

// Ready returns an error unless the gateway can serve the users of at least one replica set.
func (g *Gateway) Ready() error {
	if g.Connected() && !g.Connecting() {
		g.started.Store(true)
	}
	switch {
	case g.leaving.Load():
		return errors.New("the gateway is stopping")
	case !g.started.Load() || !g.Connected():
		return errors.New("the gateway cannot reach the cluster's leader; see its log and kith cluster status")
	}
	return nil
}

func (g *Gateway) heartbeat() *gossip.Heartbeat {
	select {
	case g.heartbeats <- struct{}{}:
	default: // saveNodes has yet to see the previous one.
	}
	return &gossip.Heartbeat{Name: g.Name(), Version: g.Version, Contract: entity.Contract, Ready: g.Ready() == nil, Seeds: g.Seeds, NodeInfo: g.Describe()}
}

// Register adds the gateway's metrics to r.
func (g *Gateway) Register(r prometheus.Registerer) {
	gauge := func(name, help string, value func() int) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "kith_cluster_" + name, Help: help}, func() float64 { return float64(value()) })
	}
	r.MustRegister(
		gauge("gateway_ready", "1 if this gateway can serve clients.", func() int {
			if g.Ready() != nil {
				return 0
			}
			return 1
		}),
		gauge("open_commands", "Commands from this gateway that are waiting to be committed.", g.OpenCommands),
		gauge("open_reads", "Reads from this gateway that are waiting for a node.", g.OpenReads),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "kith_cluster_feed_subscriptions_total", Help: "Times that this gateway has subscribed to a node's feed.",
		}, func() float64 { return float64(g.SubscriptionCount()) }),
	)
}
