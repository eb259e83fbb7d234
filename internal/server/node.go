// Package server assembles and runs a Kith node. It opens the stores, connects the host, the
// gateway and the services, and starts and stops them in order. It also implements the operator's
// commands, such as backup, erasure and reload.
package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"kith/actors/cluster"
	"kith/actors/entity"
	"kith/actors/feature"
	"kith/actors/host"
	"kith/actors/policy"
	"kith/gateway/auth"
	"kith/gateway/certs"
	"kith/gateway/httpapi"
	"kith/gateway/ratelimit"
	"kith/gateway/session"
	"kith/gateway/socket"
	"kith/gateway/wire"
	"kith/internal/config"
	"kith/internal/datadir"
	"kith/internal/monitor"
	"kith/internal/service/assistants"
	"kith/internal/service/console"
	"kith/internal/service/files"
	"kith/internal/service/push"
	"kith/internal/service/signin"
	"kith/internal/service/translate"
	"kith/internal/service/webhooks"
	"kith/storage"
	"kith/web"
)

// Version is set by the linker in releases.
var Version = "dev"

// Features lists the server's features. cli.Main appends custom features before first use.
var Features = feature.All

// Registry returns the entity registry for Features. It is built once, so set Features before the first
// call.
var Registry = sync.OnceValues(func() (*entity.Registry, error) {
	registry, err := entity.New(Features...)
	if err != nil {
		return nil, fmt.Errorf("register features: %w", err)
	}
	return registry, nil
})

// A Node is a complete Kith server. New and Start set its fields, and callers must not modify them.
type Node struct {
	Config       config.Config // the configuration at startup
	Log          *slog.Logger
	Metrics      *prometheus.Registry
	briefMetrics *prometheus.Registry // process, socket, host and store metrics only

	// Storage and the entity host.
	DB    *storage.DB
	Index *storage.Scratch // nil if search is disabled
	Files *files.Service
	Host  *cluster.Node

	storedTenants []string // tenants that were configured or had data at startup

	// Client-facing services.
	Socket       *socket.Server
	HTTP         *httpapi.Server
	SignIn       *signin.Service
	translations *translate.Service
	Verifier     *auth.Verifier
	certs        *certs.Source
	requests     *ratelimit.Requests // per-user rate limits, shared by HTTP and WebSocket

	// Journal consumers.
	Webhooks   *webhooks.Worker
	push       *push.Worker
	assistants *assistants.Worker

	// Operator listeners and maintenance tasks.
	InternalPort   net.Listener
	OperatorSocket net.Listener
	internal       *httpapi.InternalServer
	Console        *console.Console
	recentLog      *monitor.Log
	BackupDir      string
	backups        backupState
	checking       sync.Mutex // held during a file check
	Erasures       *erasureList
	purger         *purger
	personal       sync.Map // set of tenants whose user IDs look like personal data

	// Cluster state.
	clusterFiles  *cluster.Files
	fileSync      fileSyncState
	peerConnected chan struct{} // wakes syncWithPeers
	settingsHash  string
	tail          func(leaderTailRequest) (httpapi.TailResult, error)

	Draining   chan struct{}  // closed when shutdown starts
	Failed     chan error     // receives fatal errors
	background sync.WaitGroup // goroutines that exit when Draining is closed

	// Reloads.
	Reread        func() (config.Config, error) // reads the configuration again; may be set before Start
	reloadSignals reloadSignals
	latest        config.Config       // the last configuration read; used only by Reload
	keyFiles      map[string]string   // the last KeyFileStates; used only by Reload
	pause         func(time.Duration) // n.sleep, except in tests
	effective     effectiveConfig

	// The result of the last reload, for the console.
	shown        atomic.Pointer[config.Config]
	restartDue   atomic.Pointer[[]string]
	ReloadFailed atomic.Bool
}

// New opens the store and creates all components. Call Start to begin listening. If clockRight is set, the
// system clock is trusted even if it is far from the last commit.
func New(cfg config.Config, log *slog.Logger, clockRight bool) (n *Node, err error) {
	keepFilesPrivate()
	log, logged := withRecentLog(log)
	n = &Node{
		Config: cfg, Log: log, recentLog: logged, Metrics: prometheus.NewRegistry(), briefMetrics: prometheus.NewRegistry(),
		Draining: make(chan struct{}), Failed: make(chan error, 8), peerConnected: make(chan struct{}, 1),
		Reread: func() (config.Config, error) { return cfg, nil }, latest: cfg, effective: effectiveConfig{cfg: cfg},
	}
	n.pause = n.sleep
	n.reloadSignals.listen()       // Do this early, because an unhandled SIGHUP terminates the process.
	signal.Ignore(syscall.SIGPIPE) // Keep running if the log's reader exits.
	n.briefRegisterer().MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), monitor.MachineCollector())
	registry, err := Registry()
	if err != nil {
		return nil, err
	}
	n.DB, err = cfg.OpenStore(log)
	if err != nil {
		return nil, err
	}
	registry = registry.WithSecret(n.DB.Secret())
	opened := n // n is nil when an error is returned.
	defer func() {
		if err != nil {
			err = errors.Join(err, opened.closeStores())
		}
	}()
	tenants, hooks, err := cfg.Policies()
	if err != nil {
		return nil, err
	}
	n.requests = ratelimit.NewRequests()
	// Create the hub before the host. The host can publish events as soon as it opens, because it delivers
	// tells left over from the last shutdown.
	hub, err := session.NewHub(session.Config{
		Registry: registry, Version: Version, Log: n.Log, Metrics: n.Metrics,
		Requests: n.requests, AuthTimeout: cfg.AuthTimeout(), Now: monotonicNow,
		After: func(d time.Duration, f func()) { time.AfterFunc(d, f) },
	})
	if err != nil {
		return nil, err
	}
	n.Webhooks, err = webhooks.New(webhooks.Config{Registry: registry, Webhooks: hooks, Version: Version, Log: log, Metrics: n.Metrics, SignedAt: n.estimatedTime})
	if err != nil {
		return nil, err
	}
	n.Host = n.newHost(registry, hub)
	if err = errors.Join(n.openBackups(), n.openFiles(registry), n.openIndex(), n.openPush(registry), n.openAssistants(registry)); err != nil {
		return nil, err
	}
	return n.openHost(hub, tenants, clockRight)
}

// keepFilesPrivate sets the umask so that new files are accessible only to their owner.
func keepFilesPrivate() { syscall.Umask(0o077) }

// openHost starts the entity host and creates the components that submit calls to it.
func (n *Node) openHost(hub *session.Hub, tenants map[string]*policy.Policy, clockRight bool) (*Node, error) {
	registry := n.Host.Registry
	n.purger = newPurger(n.Config, n.DB, n.purgeIndexAndLog, n.Log)
	n.Erasures = &erasureList{webhooks: n.tenantsServer(), data: n.Config.DataDir, backups: n.BackupDir, bucket: n.backups.Bucket, db: n.DB, purger: n.purger, log: n.Log}
	n.Erasures.toOthers = cluster.Broadcast(n.Host, "erased", n.Erasures.addFromPeer)
	err := n.Host.Open(host.Config{
		Registry: registry, Listener: hub, Resolver: n.Erasures, Online: hub.Online, Rooms: hub, Log: n.Log, Tenants: tenants,
		Consumers: n.consumers(), Index: n.indexStore(),
		Clock: n.Config.Clock, TrustClock: clockRight, ClockSpeed: n.Config.ClockSpeed,
		MaxUnreleasedBytes: config.UnreleasedBytes(config.MemoryOf(os.DirFS("/"))),
		MaxLoadedBytes:     config.LoadedBytes(config.MemoryOf(os.DirFS("/"))), ShortLived: registry.ShortLived, RestoredAt: n.restoredAt(), TimersPaused: true,
		Fatal: n.fatal,
	})
	if err != nil {
		return nil, err
	}
	deliver := n.Webhooks.Defer() // Pending events may belong to users who are about to be erased again.
	if err = n.deriveKeys(); err == nil {
		err = n.wire(registry, hub)
	}
	if err == nil {
		err = n.reapplyErasures()
	}
	if err == nil {
		err = n.resume(deliver)
	}
	if err != nil {
		n.Webhooks.Stop(context.Background())
		n.assistants.Stop()
		n.Files.Stop()
		return nil, errors.Join(err, n.Host.Stop(context.Background()))
	}
	return n, nil
}

// resume runs overdue timers, then starts the deliveries that were deferred during startup. Call it after
// reapplyErasures, so that no erased or expired data is delivered.
func (n *Node) resume(deliver func()) error {
	n.dropUnfinishedAtStart()
	n.Files.Serve(n.Host, n.scannerLink)
	n.clusterFiles.Serve(n.Files)
	if h := n.Host.Leading(); h != nil {
		h.BeginTimers()
		n.catchUp(context.Background(), h, h.Now())
	}
	deliver()
	n.push.Serve(localSubmitter{n.Host})
	n.assistants.Serve(n.Host)
	return cmp.Or(n.Host.Begin(), n.shareLinkKey())
}

// catchUpFor limits the wait for overdue timers to a third of systemd's default start timeout.
const catchUpFor = 30 * time.Second

// catchUp runs the timers that became due while the server was down, and their tells. Otherwise the
// clients that reconnect first would get expired messages, their copies and their files.
func (n *Node) catchUp(ctx context.Context, h *host.Host, at time.Time) {
	since := time.Now()
	if !h.FireOverdue(at) {
		return
	}
	for ctx.Err() == nil && (h.FireOverdue(at) || !h.Settled()) {
		if time.Since(since) >= catchUpFor {
			n.Log.Warn("serving before all overdue timers have run; expired messages may be temporarily readable")
			return
		}
		time.Sleep(settleEvery)
	}
}

func (n *Node) fatal(err error) {
	n.Log.Error("storage failure; exiting", "error", err)
	os.Exit(storage.ExitFault)
}

// wire creates the servers that clients and operators connect to.
func (n *Node) wire(registry *entity.Registry, hub *session.Hub) error {
	var err error
	if n.Verifier, err = n.verifier(); err != nil {
		return err
	}
	// Cache verified tokens, which clients reuse across HTTP requests and WebSocket connections.
	tokens := auth.NewCache(n.Verifier, auth.DefaultCacheSize)
	hub.Serve(backend{n.Host, n.Host.SubmitLocal, n.Files}, monotonicVerifier{tokens, n.Host.Now})
	proxies, err := ratelimit.ParseProxies(n.Config.TrustedProxies)
	if err != nil {
		return fmt.Errorf("trusted_proxies: %w", err)
	}
	n.certs, err = certs.New(n.Config.TLS, certs.Deps{
		Dir: filepath.Join(n.Config.DataDir, datadir.Certificates), Addr: n.Config.Listen.WS, Now: n.Host.Now, Log: n.Log, Metrics: n.Metrics,
	})
	if err != nil {
		return fmt.Errorf("load certificates: %w", err)
	}
	n.Socket, err = socket.New(socket.Config{
		Hub: hub, Listen: n.Config.Listen.Listeners(), Origins: n.Config.Origins,
		TLS: n.certs.Config(), Insecure: n.Config.Listen.Insecure, Shared: n.Config.Listen.Shared,
		MaxConnections: n.Config.MaxConnections, FileReserve: otherDescriptors(n.Config),
		MaxPerAddress: n.Config.MaxConnectionsPerAddress, MaxUnauthenticated: n.Config.MaxUnauthenticated, Proxies: proxies,
		Now: monotonicNow, Log: n.Log, Metrics: n.briefRegisterer(),
	})
	if err != nil {
		return fmt.Errorf("socket listener: %w", err)
	}
	limits := n.Config.HTTP
	limits.Origins, limits.Proxies = n.Config.Origins, proxies
	var page fs.FS
	if n.Config.Web {
		page = web.Files()
	}
	if err := errors.Join(n.openSignIn(), n.openTranslations()); err != nil {
		return err
	}
	n.HTTP, err = httpapi.New(limits, httpapi.Deps{
		Registry: registry, Submitter: backend{n.Host, n.Host.Submit, n.Files}, Tokens: tokens, Requests: n.requests, SignOuts: hub.SignOuts,
		Policy: n.Host.Policy, Now: monotonicNow, Metrics: n.Metrics, Log: n.Log, Page: page,
		Tenant: n.Host.Tenant,
	})
	if err != nil {
		return fmt.Errorf("HTTP server: %w", err)
	}
	if err := n.mountRoutes(); err != nil {
		return fmt.Errorf("HTTP server: %w", err)
	}
	if err := n.Webhooks.Serve(localSubmitter{n.Host}); err != nil {
		return fmt.Errorf("webhooks: %w", err)
	}
	n.Host.Register(n.briefRegisterer())
	n.briefRegisterer().MustRegister(n.DB.Collector())
	n.Metrics.MustRegister(n.Host.Collector(), n.purger.collector(), n.storedFiles())
	n.Metrics.MustRegister(append(n.pendingReports(), n.backupMetrics()...)...)
	socket, err := n.Config.OperatorSocket()
	if err != nil {
		return err
	}
	n.internal, err = httpapi.NewInternal(httpapi.InternalDeps{
		Checks: n.readinessChecks(), Metrics: n.Metrics, Brief: n.briefMetrics, Admin: Operator{n}, Console: n.openConsole(socket), Version: Version, Log: n.Log,
		DataDir: n.Config.DataDir, Socket: socket, Names: n.Config.Operator.Names, MetricsTokenFile: n.Config.Operator.MetricsTokenFile,
	})
	return err
}

// verifier creates a token verifier with the keys of all tenants.
func (n *Node) verifier() (*auth.Verifier, error) {
	var tenants []auth.Tenant
	for name := range n.Config.Tenants {
		t, err := n.authTenant(n.Config, name)
		if err != nil {
			return nil, fmt.Errorf("load the keys of tenant %s: %w", name, err)
		}
		tenants = append(tenants, t)
	}
	v, err := auth.NewVerifier(tenants, n.Host.Now)
	if err == nil {
		v.Latest, v.OnPersonalID = n.Host.MaxNow, n.personalIDs
	}
	return v, err
}

// consumers returns all consumers of the journal, by name.
func (n *Node) consumers() map[string]host.Consumer {
	all := map[string]host.Consumer{webhooks.ConsumerName: n.Webhooks, push.ConsumerName: n.push, assistants.ConsumerName: n.assistants}
	for name, f := range n.Files.Consumers() {
		all[name] = f
	}
	if n.Config.Rehearsal {
		n.isolateRehearsal(all)
	}
	return all
}

// Start opens the listeners and starts the background tasks. Later fatal errors are sent to n.Failed.
func (n *Node) Start() error {
	n.recordTenants()
	n.logWarnings(n.Config)
	var err error
	if n.InternalPort, err = net.Listen("tcp", n.Config.Listen.Internal); err != nil {
		return fmt.Errorf("open listen.internal: %w", err)
	}
	if n.OperatorSocket, err = n.listenOperator(); err != nil {
		return errors.Join(fmt.Errorf("open operator.socket: %w", err), n.InternalPort.Close())
	}
	go n.handleReloads() // Runs until the node stops.
	n.serve("socket listener", n.Socket.Run)
	n.serve("HTTP server", func() error { return n.HTTP.Serve(n.Socket.HTTP()) })
	n.serve("internal listener", func() error { return n.internal.Serve(n.InternalPort) })
	n.serve("operator socket", func() error { return n.internal.ServeOperator(n.OperatorSocket) })
	if err := n.awaitSockets(); err != nil {
		return err
	}
	if err := n.reserveLocalhost(); err != nil {
		return err
	}
	go n.renewCertificates() // Runs until the node stops.
	n.Console.Monitor.Mark(monitor.Start, Version, 0)
	n.background.Go(func() { n.Console.Monitor.Run(n.Draining) })
	n.background.Go(func() { n.purger.run(n.Draining) })
	n.background.Go(n.cleanUpFiles)
	n.background.Go(n.runBackups)
	n.background.Go(n.syncWithPeers)
	return nil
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

// renewCertificates keeps the TLS certificates up to date until the node stops.
func (n *Node) renewCertificates() {
	expected := slices.ContainsFunc(n.Config.Listen.Listeners(), func(l socket.Listener) bool { return strings.HasSuffix(l.Addr, ":443") })
	if !expected && len(n.Config.TLS.Domains) > 0 && n.Config.TLS.ACMEDirectory == "" {
		n.Log.Warn("port 443 of each domain must be forwarded to listen.ws for Let's Encrypt validation", "listen.ws", n.Config.Listen.WS)
	}
	ctx, cancel := n.untilDraining()
	defer cancel()
	n.certs.Run(ctx)
}

// untilDraining returns a context that is canceled when shutdown starts.
func (n *Node) untilDraining() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() { // Runs until ctx is done.
		select {
		case <-n.Draining:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// WebSocketURL returns the URL of the WebSocket endpoint.
func (n *Node) WebSocketURL() string {
	return n.Config.URLOf("ws", n.Socket.Addr(socket.WebSocket).String()) + wire.SocketPath
}

// HTTPURL returns the URL of the HTTP listener. Links use PublicURL instead.
func (n *Node) HTTPURL() string { return n.Config.URLOf("http", n.Socket.Addr(socket.HTTP).String()) }

// PublicURL returns the base of all links for a tenant. See config.Config.PublicURLOf.
func (n *Node) PublicURL(tenant string) string {
	cfg := n.Config
	cfg.Tenants = n.shown.Load().Tenants                  // A reload can change sign_in.url.
	cfg.Listen.HTTP = n.Socket.Addr(socket.HTTP).String() // The configured port may be 0.
	return cfg.PublicURLOf(tenant)
}

func (n *Node) listenOperator() (net.Listener, error) {
	path, err := n.Config.OperatorSocket()
	if err != nil {
		return nil, err
	}
	return httpapi.ListenOperator(path)
}

// serve calls run in a goroutine. If run returns before shutdown, the node fails.
func (n *Node) serve(what string, run func() error) {
	go func() {
		err := run()
		if n.checkRunning() != nil {
			return
		}
		if err == nil {
			err = errors.New("stopped unexpectedly")
		}
		n.Failed <- fmt.Errorf("%s: %w", what, err)
	}()
}

// checkRunning returns an error once shutdown has started.
func (n *Node) checkRunning() error {
	select {
	case <-n.Draining:
		return errors.New("the server is stopping")
	default:
		return nil
	}
}

// shutdownReserve is the part of shutdown_timeout reserved for finishing accepted calls after clients
// disconnect. It allows for a few very slow commits.
const shutdownReserve = 2 * time.Second

// Stop shuts down gracefully: it asks clients to reconnect, finishes accepted calls and closes the store.
func (n *Node) Stop(ctx context.Context) error {
	close(n.Draining)
	n.Host.Leave()
	listeners, cancel := context.WithTimeout(ctx, n.Config.ShutdownTimeout-min(shutdownReserve, n.Config.ShutdownTimeout/2))
	defer cancel()
	n.Files.Stop()
	n.translations.Stop()
	sockets := make(chan error, 1)
	go func() { sockets <- n.Socket.Drain(listeners) }()
	closed := errors.Join(n.HTTP.Shutdown(listeners), <-sockets)
	n.assistants.Stop()
	n.push.Stop(ctx)
	n.Webhooks.Stop(ctx) // Stop webhooks before the host, which stores their delivery results.
	n.background.Wait()
	return errors.Join(
		closed,
		n.Host.Stop(ctx),
		n.internal.Shutdown(ctx),
		n.closeStores(),
	)
}

func (n *Node) closeStores() error {
	if n.Index == nil {
		return n.DB.Close()
	}
	return errors.Join(n.Index.Close(), n.DB.Close())
}
