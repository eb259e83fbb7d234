package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"os/signal"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"kith.example/actors/cluster"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/gateway/activity"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/certs"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/session"
	"kith.example/gateway/socket"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/server/gctune"
	"kith.example/internal/service/metering"
	"kith.example/internal/tracing"
	"kith.example/internal/workgroup"
)

// A Gateway holds client connections on behalf of a cluster. It stores no user data: its tenants and their token
// keys come from the nodes, which also answer its HTTP requests. NewGateway and Start set its fields.
type Gateway struct {
	Config       config.Config
	Log          *slog.Logger
	Metrics      *prometheus.Registry
	Cluster      *cluster.Gateway
	Tenants      *tenancy.Registry
	Socket       *socket.Server
	InternalPort net.Listener

	Draining workgroup.Draining // closed when shutdown starts
	Failed   chan error         // receives fatal errors

	hub        *session.Hub
	certs      *certs.Source
	forwarder  *httpapi.Forwarder
	internal   *adminapi.InternalServer
	metering   *metering.Service
	tracer     *tracing.Tracer
	listening  bool // whether the client listeners were started
	background sync.WaitGroup
}

// NewGateway creates a gateway's components. Call Start to connect and listen.
func NewGateway(cfg config.Config, log *slog.Logger) (*Gateway, error) {
	if len(cfg.TLS.Domains) > 0 {
		return nil, errors.New("a gateway cannot use tls.domains; set tls.cert and tls.key, or terminate TLS at the load balancer")
	}
	signal.Ignore(syscall.SIGPIPE) // Keep running if the log's reader exits.
	g := &Gateway{
		Config: cfg, Log: log, Metrics: prometheus.NewRegistry(), Tenants: new(tenancy.Registry),
		Draining: make(chan struct{}), Failed: make(chan error, 8),
	}
	g.Metrics.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if err := g.openSessions(); err != nil {
		return nil, err
	}
	return g, g.openListeners()
}

func (g *Gateway) openSessions() error {
	registry, err := Registry()
	if err != nil {
		return err
	}
	if g.hub, err = newHub(g.Config, registry, g.Tenants, g.Log, g.Metrics); err != nil {
		return err
	}
	g.Cluster, err = cluster.NewGateway(cluster.GatewayConfig{
		Settings: g.Config.Cluster, Version: Version, Registry: registry, Sessions: g.hub, Log: g.Log, UpdateTenants: g.updateTenants, Policy: g.Tenants.Policy,
		NodesFile: filepath.Join(g.Config.DataDir, datadir.NodesFile),
		Describe: func() gossip.NodeInfo {
			return gossip.NodeInfo{Connections: g.hub.Sessions(), Capacity: g.Config.MaxConnections}
		},
	})
	if err != nil {
		return err
	}
	g.Cluster.Register(g.Metrics)
	if g.tracer, err = tracing.New(g.Config.Tracing, "kith-gateway", g.Cluster.Name(), g.Log); err != nil {
		return err
	}
	g.hub.Activity = activity.NewRecorder(registry, g.Cluster, g.Cluster.Now)
	g.hub.Serve(gatewayBackend{g.Cluster, g.Tenants, g.tracer.Sample(g.Cluster.Submit)}, g.newVerifier())
	g.metering = metering.New(metering.Deps{
		Registry: registry, Node: g.Cluster, NodeName: "gateway/" + g.Cluster.Name(), Tenants: g.Tenants, Now: g.Cluster.Now, RateNow: monotonicNow,
		Log: g.Log, SkipWarnings: true,
	})
	return nil
}

// gatewayBackend implements session.Backend.
type gatewayBackend struct {
	*cluster.Gateway
	tenants *tenancy.Registry
	submit  func(*entity.Call, func(entity.Result))
}

func (b gatewayBackend) Submit(c *entity.Call, done func(entity.Result)) { b.submit(c, done) }
func (b gatewayBackend) Policy(t entity.Tenant) *policy.Policy           { return b.tenants.Policy(t) }

func (g *Gateway) openListeners() (err error) {
	if g.certs, err = certs.New(g.Config.TLS, certs.Deps{Log: g.Log, Metrics: g.Metrics}); err != nil {
		return fmt.Errorf("load certificates: %w", err)
	}
	limits := g.Config.HTTP
	if limits.Proxies, err = ratelimit.ParseProxies(g.Config.TrustedProxies); err != nil {
		return fmt.Errorf("trusted_proxies: %w", err)
	}
	limits.HTTPS = g.Config.IsHTTPS()
	reserve := gatewayDescriptors(g.Config)
	if g.Socket, err = newSocketServer(g.Config, g.hub, g.certs, limits.Proxies, reserve, g.targetConnections, g.Log, g.Metrics); err != nil {
		return err
	}
	if g.forwarder, err = httpapi.NewForwarder(limits, g.Cluster.DialHTTP, g.Metrics); err != nil {
		return err
	}
	g.internal, err = adminapi.NewInternal(adminapi.InternalDeps{
		Checks: []adminapi.Check{
			{Name: "serving", Ready: func() error { return checkAccepting(g.Socket) }},
			{Name: "cluster", Ready: g.Cluster.Ready},
			{Name: "sets", Warns: true, Ready: g.Cluster.CheckSets},
			{Name: "certificate", Warns: true, Ready: g.certs.Warning},
		},
		Metrics: g.Metrics, Version: Version, Log: g.Log, Names: g.Config.Operator.Names, MetricsTokenFile: g.Config.Operator.MetricsTokenFile,
	})
	return err
}

func (g *Gateway) targetConnections() int {
	return int(math.Ceil(g.Cluster.TargetFill() * float64(g.Config.MaxConnections)))
}

// startPollInterval is how often Start checks whether the gateway has reached its cluster.
const startPollInterval = 10 * time.Millisecond

// Start serves health checks, waits until the gateway has reached its cluster or ctx is done, and then
// accepts clients. Any earlier, it would reject their tokens as invalid. Call Stop even if Start fails.
func (g *Gateway) Start(ctx context.Context) (err error) {
	g.Cluster.Start()
	for _, warning := range g.Config.Warnings() {
		g.Log.Warn(warning)
	}
	if g.InternalPort, err = net.Listen("tcp", g.Config.Listen.Internal); err != nil {
		return fmt.Errorf("open listen.internal: %w", err)
	}
	runUntilDraining("internal listener", func() error { return g.internal.Serve(g.InternalPort) }, g.Draining, g.Failed)
	for g.Cluster.Ready() != nil {
		select {
		case <-ctx.Done():
			return fmt.Errorf("connect to the cluster: %w", ctx.Err())
		case <-time.After(startPollInterval):
		}
	}
	runUntilDraining("socket listener", g.Socket.Run, g.Draining, g.Failed)
	select {
	case <-g.Socket.Started():
	case err := <-g.Failed:
		return err
	}
	g.listening = true
	runUntilDraining("HTTP server", func() error { return g.forwarder.Serve(g.Socket.HTTP()) }, g.Draining, g.Failed)
	g.background.Go(func() { g.metering.Run(g.Draining) })
	g.background.Go(func() {
		ctx, cancel := g.Draining.Context()
		defer cancel()
		g.certs.Run(ctx)
	})
	return nil
}

// Stop shuts down gracefully: it asks clients to reconnect elsewhere, and finishes their commands.
func (g *Gateway) Stop(ctx context.Context) (err error) {
	close(g.Draining)
	g.Cluster.Leave()
	if g.listening {
		clients, cancel := withClientDeadline(ctx, g.Config)
		defer cancel()
		g.background.Go(func() { g.forwarder.Shutdown(clients) })
		err = g.Socket.Drain(clients)
	}
	g.background.Wait()
	g.metering.Stop(ctx)
	g.Cluster.Stop(ctx)
	g.tracer.Stop(ctx)
	return errors.Join(err, g.internal.Shutdown(ctx))
}

// ManageMemory is like Node.ManageMemory.
func (g *Gateway) ManageMemory() { gctune.Run(g.Draining) }
