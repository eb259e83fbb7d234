package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/gateway/activity"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/auth"
	"kith.example/gateway/certs"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/session"
	"kith.example/gateway/socket"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/monitor"
	"kith.example/internal/tenantconf"
)

func (n *Node) certificateService() service {
	return service{
		Open: func() (err error) {
			n.certs, err = certs.New(n.Config.TLS, certs.Deps{
				Dir: filepath.Join(n.Config.DataDir, datadir.Certificates), Keys: n.Config.Keyring,
				Addr: n.Config.Listen.WS, Now: n.Host.Now, Log: n.Log, Metrics: n.Metrics,
			})
			if err != nil {
				return fmt.Errorf("load certificates: %w", err)
			}
			return nil
		},
		Run:    n.renewCertificates,
		Reload: func(cfg config.Config) { n.certs.Reload(cfg.TLS) },
	}
}

// renewCertificates keeps the TLS certificates up to date until the node stops.
func (n *Node) renewCertificates() {
	expected := slices.ContainsFunc(n.Config.Listen.Listeners(), func(l socket.Listener) bool { return strings.HasSuffix(l.Addr, ":443") })
	if !expected && len(n.Config.TLS.Domains) > 0 && n.Config.TLS.ACMEDirectory == "" {
		n.Log.Warn("port 443 of each domain must be forwarded to listen.ws for Let's Encrypt validation", "listen.ws", n.Config.Listen.WS)
	}
	ctx, cancel := n.Draining.Context()
	defer cancel()
	n.certs.Run(ctx)
}

// openClients creates the servers that clients connect to.
func (n *Node) openClients() error {
	registry := n.registry
	hub := n.hub
	n.Verifier = auth.NewVerifier(func(name string) *auth.Tenant { return tenantconf.TokensOf(n.Tenants.Named(name)) }, n.Host.Now)
	n.Verifier.Latest = n.Host.MaxNow
	n.Verifier.OnPersonalID = n.personalIDs
	// Cache verified tokens, which clients reuse across HTTP requests and WebSocket connections.
	n.tokens = auth.NewCache(n.Verifier, auth.DefaultCacheSize)
	hub.Activity = activity.NewRecorder(registry, n.Host, n.Host.Now)
	hub.Serve(backend{n.Host, n.tracer.Sample(n.Host.SubmitLocal), n.Files}, monotonicVerifier{n.tokens, n.Host.Now})
	proxies, err := ratelimit.ParseProxies(n.Config.TrustedProxies)
	if err != nil {
		return fmt.Errorf("trusted_proxies: %w", err)
	}
	if n.Socket, err = newSocketServer(n.Config, hub, n.certs, proxies, otherDescriptors(n.Config), nil, n.Log, n.briefRegisterer()); err != nil {
		return err
	}
	limits := n.Config.HTTP
	limits.Origins = n.Config.AllowedOrigins()
	limits.Proxies = proxies
	limits.HTTPS = n.Config.IsHTTPS()
	if err := n.loadWebClient(); err != nil {
		return err
	}
	n.HTTP, err = httpapi.New(limits, httpapi.Deps{
		Registry:  registry,
		Submitter: backend{n.Host, n.tracer.Sample(n.submitUnlessSuspended), n.Files},
		Tokens:    n.tokens,
		Requests:  n.requests,
		SignOuts:  hub.SignOuts,
		Policy:    n.Tenants.Policy,
		Now:       monotonicNow,
		Metrics:   n.Metrics,
		Log:       n.Log,
		Page:      n.webClient.Files,
		Map:       n.Config.Map,
		Connect:   n.Config.Calls.LiveKit.Origins(),
		Tenant:    n.Host.Tenant,
		Activity:  hub.Activity,
		KeyUsed:   n.Intrusions.KeyUsed,
	})
	for _, s := range n.services {
		if s.Mount != nil && err == nil {
			err = s.Mount(n.HTTP)
		}
	}
	if err != nil {
		return fmt.Errorf("HTTP server: %w", err)
	}
	return nil
}

// newSocketServer returns the server for client connections. reserve is the number of file descriptors
// that the rest of the process needs.
func newSocketServer(
	cfg config.Config,
	hub *session.Hub,
	tls *certs.Source,
	proxies ratelimit.Proxies,
	reserve int,
	targetConnections func() int,
	log *slog.Logger,
	metrics prometheus.Registerer,
) (*socket.Server, error) {
	s, err := socket.New(socket.Config{
		Hub: hub, Listen: cfg.Listen.Listeners(), Origins: cfg.AllowedOrigins(),
		TLS: tls.Config(), Insecure: cfg.Listen.Insecure, Shared: cfg.Listen.Shared,
		MaxConnections: cfg.MaxConnections, FileReserve: reserve,
		TargetConnections: targetConnections,
		MaxPerAddress:     cfg.MaxConnectionsPerAddress, MaxUnauthenticated: cfg.MaxUnauthenticated, Proxies: proxies,
		MaxHeaderBytes: cfg.HTTP.MaxHeaderBytes, Now: monotonicNow, Log: log, Metrics: metrics,
	})
	if err != nil {
		return nil, fmt.Errorf("socket listener: %w", err)
	}
	return s, nil
}

// submitUnlessSuspended runs an HTTP request's call. The token verifier already rejects a suspended
// tenant's users, but server keys, calendar links and public pages use no token.
func (n *Node) submitUnlessSuspended(c *entity.Call, done func(entity.Result)) {
	if t := n.Tenants.Get(c.Caller.Tenant); t != nil && t.Suspended {
		done(entity.Result{Err: auth.ErrTenantSuspended})
		return
	}
	n.Host.Submit(c, done)
}

func (n *Node) listenClients() error {
	n.listening = true
	n.serve("socket listener", n.Socket.Run)
	n.serve("HTTP server", func() error { return n.HTTP.Serve(n.Socket.HTTP()) })
	if err := n.awaitSockets(); err != nil {
		return err
	}
	return n.reserveLocalhost()
}

// awaitSockets waits until clients can connect. If the node has fallen behind or was removed from its
// cluster, that error is deferred until startup completes. The process may keep running, and only a full
// Stop releases all resources.
func (n *Node) awaitSockets() error {
	select {
	case <-n.Socket.Started():
		return nil
	case err := <-n.Failed:
		if cluster.IsOrderlyStop(err) {
			defer func() { n.Failed <- err }()
			return n.awaitSockets()
		}
		if errors.Is(err, syscall.EACCES) {
			err = fmt.Errorf("%w; ports below 1024 require root or AmbientCapabilities=CAP_NET_BIND_SERVICE", err)
		}
		return err
	}
}

// shutdownReserve is the part of shutdown_timeout reserved for finishing accepted calls after clients
// disconnect. It allows for a few very slow commits.
const shutdownReserve = 2 * time.Second

// withClientDeadline returns the context for disconnecting clients during a shutdown.
func withClientDeadline(ctx context.Context, cfg config.Config) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, cfg.ShutdownTimeout-min(shutdownReserve, cfg.ShutdownTimeout/2))
}

func (n *Node) stopClients(ctx context.Context) error {
	if !n.listening {
		return nil
	}
	ctx, cancel := withClientDeadline(ctx, n.Config)
	defer cancel()
	sockets := make(chan error, 1)
	go func() { sockets <- n.Socket.Drain(ctx) }()
	return errors.Join(n.HTTP.Shutdown(ctx), <-sockets)
}

// openOperator creates the server for health checks, metrics, operator commands and the console.
func (n *Node) openOperator() error {
	n.Host.Register(n.briefRegisterer())
	n.briefRegisterer().MustRegister(n.DB.Collector())
	n.Metrics.MustRegister(n.Host.Collector(), n.Purger.Collector(), n.fileStore.Collector(), &caseCollector{Node: n})
	n.Metrics.MustRegister(n.backups.Metrics()...)
	socket, err := n.Config.OperatorSocket()
	if err != nil {
		return err
	}
	n.internal, err = adminapi.NewInternal(adminapi.InternalDeps{
		Checks:           n.readinessChecks(),
		Metrics:          n.Metrics,
		Brief:            n.briefMetrics,
		Admin:            n.Operator,
		Console:          n.openConsole(socket),
		Version:          Version,
		Log:              n.Log,
		DataDir:          n.Config.DataDir,
		Socket:           socket,
		Names:            n.Config.Operator.Names,
		MetricsTokenFile: n.Config.Operator.MetricsTokenFile,
	})
	return err
}

func (n *Node) listenOperator() (err error) {
	if n.InternalPort != nil { // See awaitRestoredSets.
		return nil
	}
	if n.InternalPort, err = net.Listen("tcp", n.Config.Listen.Internal); err != nil {
		return fmt.Errorf("open listen.internal: %w", err)
	}
	if n.OperatorSocket, err = adminapi.ListenOperator(n.Console.Server.Socket); err != nil {
		return errors.Join(fmt.Errorf("open operator.socket: %w", err), n.InternalPort.Close())
	}
	n.serve("internal listener", func() error { return n.internal.Serve(n.InternalPort) })
	n.serve("operator socket", func() error { return n.internal.ServeOperator(n.OperatorSocket) })
	return nil
}

func (n *Node) runMonitor() {
	n.Console.Monitor.Mark(monitor.Start, Version, 0)
	n.Console.Monitor.Run(n.Draining)
}

func (n *Node) stopOperator(ctx context.Context) error { return n.internal.Shutdown(ctx) }

func (n *Node) serve(what string, run func() error) {
	runUntilDraining(what, run, n.Draining, n.Failed)
}

// runUntilDraining calls run in a goroutine. If run returns before draining is closed, that is sent to failed.
func runUntilDraining(what string, run func() error, draining <-chan struct{}, failed chan<- error) {
	go func() {
		err := cmp.Or(run(), errors.New("stopped unexpectedly"))
		select {
		case <-draining:
		default:
			failed <- fmt.Errorf("%s: %w", what, err)
		}
	}()
}
