// Package server assembles and runs a Kith node. It opens the stores, connects the host, the
// gateway and the services, and starts, reloads and stops them in order. It also assembles a cluster's
// stateless Gateway.
package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/host"
	"kith.example/actors/tenancy"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/auth"
	"kith.example/gateway/certs"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/session"
	"kith.example/gateway/socket"
	"kith.example/gateway/wire"
	"kith.example/internal/admin"
	"kith.example/internal/admin/auditlog"
	"kith.example/internal/admin/tenantadmin"
	"kith.example/internal/atrest"
	"kith.example/internal/backup/rollback"
	"kith.example/internal/backup/runner"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/erasure"
	"kith.example/internal/filestore"
	"kith.example/internal/intrusion"
	"kith.example/internal/monitor"
	"kith.example/internal/outbound"
	"kith.example/internal/server/gctune"
	"kith.example/internal/service/assistants"
	"kith.example/internal/service/botapi"
	"kith.example/internal/service/calls"
	"kith.example/internal/service/console"
	"kith.example/internal/service/diagnostics"
	"kith.example/internal/service/exports"
	"kith.example/internal/service/files"
	"kith.example/internal/service/metering"
	"kith.example/internal/service/payments"
	"kith.example/internal/service/premium"
	"kith.example/internal/service/push"
	"kith.example/internal/service/reconciler"
	"kith.example/internal/service/signin"
	"kith.example/internal/service/sponsored"
	"kith.example/internal/service/translate"
	"kith.example/internal/service/webhooks"
	"kith.example/internal/tenantconf"
	"kith.example/internal/tracing"
	"kith.example/internal/workgroup"
	"kith.example/storage"
	"kith.example/web"
)

// Version is set by the linker in releases.
var Version = "dev"

// Features lists the server's features. cli.Main appends custom features before first use.
var Features = feature.All

// Registry returns the entity registry for Features. It is built once, so set Features before the first
// call. It describes methods and tables. To read a store, use RegistryOf.
var Registry = sync.OnceValues(func() (*entity.Registry, error) {
	registry, err := entity.New(Features...)
	if err != nil {
		return nil, fmt.Errorf("register features: %w", err)
	}
	return registry.WithoutSecret(), nil
})

// RegistryOf returns Registry with the secret of db.
func RegistryOf(db *storage.DB) (*entity.Registry, error) {
	registry, err := Registry()
	if err != nil {
		return nil, err
	}
	return registry.WithSecret(db.Secret()), nil
}

// A Node is a complete Kith server. New and Start set its fields, and callers must not modify them.
type Node struct {
	Config       config.Config // the configuration at startup
	Log          *slog.Logger
	Metrics      *prometheus.Registry
	briefMetrics *prometheus.Registry // process, socket, host and store metrics only

	services []service

	// Storage and the entity host.
	registry *entity.Registry
	DB       *storage.DB
	Index    *storage.Scratch // nil if search is disabled
	Files    *files.Service
	Host     *cluster.Node

	// Tenants.
	Tenants       *tenancy.Registry
	TenantLoader  *tenantconf.Loader
	tenantAdmin   *tenantadmin.Admin
	premium       *premium.Service
	reconciler    *reconciler.Reconciler
	payments      *payments.Service
	outbound      *outbound.Pool
	storedTenants []string // tenants that were configured or had data at startup

	// Client-facing services.
	hub          *session.Hub
	listening    bool // whether the socket and HTTP servers were started
	Socket       *socket.Server
	HTTP         *httpapi.Server
	SignIn       *signin.Service
	Bots         *botapi.Service
	Calls        *calls.Service
	translations *translate.Service
	diagnostics  *diagnostics.Service
	metering     *metering.Service
	sponsored    *sponsored.Service
	Verifier     *auth.Verifier
	tokens       *auth.Cache // in front of Verifier
	webClient    web.Branded
	certs        *certs.Source
	requests     *ratelimit.Requests // per-user rate limits, shared by HTTP and WebSocket

	// Journal consumers.
	Webhooks   *webhooks.Worker
	push       *push.Worker
	assistants *assistants.Worker

	// Operator listeners and maintenance tasks.
	InternalPort   net.Listener
	OperatorSocket net.Listener
	internal       *adminapi.InternalServer
	Console        *console.Console
	Intrusions     *intrusion.Detector
	recentLog      *monitor.Log
	tracer         *tracing.Tracer
	BackupDir      string
	backups        *runner.Runner
	Erasures       *erasure.List
	Purger         *erasure.Purger
	rollback       *rollback.Reapplier
	encryption     *atrest.Manager
	fileStore      *filestore.Store
	audit          *auditlog.Log
	Archiver       *exports.Archiver
	Operator       *admin.Operator
	personal       sync.Map // numbers of the tenants whose user IDs look like personal data

	// Cluster state.
	monitor      atomic.Pointer[monitor.Monitor] // nil until the console opens
	settingsHash string

	lacksRelayAddress bool // cached, because the check visits every tenant

	Draining   workgroup.Draining // closed when shutdown starts
	Failed     chan error         // receives fatal errors
	background sync.WaitGroup     // goroutines that exit when Draining is closed

	// Reloads.
	Reread        func() (config.Config, error) // reads the configuration again; may be set before Start
	ConfigFlags   config.Flags                  // locates the configuration that invited machines receive; may be set before Start
	reloadSignals reloadSignals
	latest        config.Config       // the last configuration read; used only by Reload
	pause         func(time.Duration) // n.Draining.Sleep, except in tests

	// The result of the last reload, for the console.
	shown        atomic.Pointer[config.Config]
	restartDue   atomic.Pointer[[]string]
	ReloadFailed atomic.Bool
}

// New opens the store and creates all components. Call Start to begin listening. If clockRight is set, the
// system clock is trusted even if it is far from the last commit.
func New(cfg config.Config, log *slog.Logger, clockRight bool) (*Node, error) {
	keepFilesPrivate()
	if err := cfg.UnlockOrCreate(context.Background()); err != nil {
		return nil, err
	}
	log, logged := withRecentLog(log)
	n := &Node{
		Config: cfg, Log: log, recentLog: logged, Metrics: prometheus.NewRegistry(), briefMetrics: prometheus.NewRegistry(),
		Draining: make(chan struct{}), Failed: make(chan error, 8),
		Reread: func() (config.Config, error) { return cfg, nil }, latest: cfg, Tenants: new(tenancy.Registry),
	}
	n.outbound = outbound.NewPool(n.Tenants.Limiter(), "outgoing_requests")
	n.pause = n.Draining.Sleep
	n.reloadSignals.listen()       // Do this early, because an unhandled SIGHUP terminates the process.
	signal.Ignore(syscall.SIGPIPE) // Keep running if the log's reader exits.
	n.briefRegisterer().MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), monitor.MachineCollector())
	n.services = n.listServices(clockRight)
	if err := n.openServices(); err != nil {
		return nil, err
	}
	return n, nil
}

// keepFilesPrivate sets the umask so that new files are accessible only to their owner.
func keepFilesPrivate() { syscall.Umask(0o077) }

func (n *Node) openStore() (err error) {
	if n.DB, err = n.Config.OpenStore(n.Log); err != nil {
		return err
	}
	if n.registry, err = RegistryOf(n.DB); err != nil {
		return errors.Join(err, n.DB.Close())
	}
	return nil
}

func (n *Node) closeStore(context.Context) error { return n.DB.Close() }

// openSessions creates the hub. It must exist before the host opens, because the host immediately delivers
// tells left over from the last shutdown, and publishes their events.
func (n *Node) openSessions() (err error) {
	if n.hub, err = newHub(n.Config, n.registry, n.Tenants, n.Log, n.Metrics); err == nil {
		n.requests = n.hub.Requests
	}
	return err
}

func newHub(cfg config.Config, registry *entity.Registry, tenants *tenancy.Registry, log *slog.Logger, metrics prometheus.Registerer) (*session.Hub, error) {
	metrics.MustRegister(poolCollector{tenants.Limiter()})
	return session.NewHub(session.Config{
		Registry: registry, Version: Version, Log: log, Metrics: metrics,
		Requests: ratelimit.NewRequests(tenants), AuthTimeout: cfg.AuthTimeout(), Now: monotonicNow,
		After: func(d time.Duration, f func()) { time.AfterFunc(d, f) },
	})
}

func (n *Node) tracingService() service {
	return service{
		Open: func() (err error) {
			n.tracer, err = tracing.New(n.Config.Tracing, "kith", n.Host.Name(), n.Log)
			return err
		},
		Stop: func(ctx context.Context) error {
			n.tracer.Stop(ctx)
			return nil
		}, StopAt: stopOperator,
	}
}

// openHost starts the entity host with its timers paused.
func (n *Node) openHost(clockRight bool) error {
	registry := n.registry
	hub := n.hub
	tenants, settings, err := n.TenantLoader.ConfiguredPolicies()
	if err != nil {
		return err
	}
	return n.Host.Open(host.Config{
		Registry: registry, Listener: eventListener{hub, n}, Resolver: n.Erasures, Online: hub.Online, Rooms: hub, Log: n.Log, Tenants: tenants,
		Served: n.Tenants, TenantSettings: settings, Consumers: n.consumers(), Index: n.indexStore(),
		Clock: n.Config.Clock, TrustClock: clockRight, ClockSpeed: n.Config.ClockSpeed,
		MaxUnreleasedBytes: config.UnreleasedBytes(memoryBytes()),
		MaxLoadedBytes:     config.LoadedBytes(memoryBytes()), ShortLived: registry.ShortLived, RestoredAt: n.restoredAt(), TimersPaused: true,
		Fatal: n.fatal, OnTrace: n.tracer.Record, LoadStoredTenants: n.TenantLoader.LoadStored, CommitDelay: commitDelay,
		Headroom: n.headroom,
	})
}

// headroom implements host.Config.Headroom.
func (n *Node) headroom(isApp bool) int64 {
	free := n.DB.FreeBytes()
	if free == 0 && !n.DB.Low() { // The file system does not report its free space.
		return math.MaxInt64
	}
	return headroomOf(int64(min(free, math.MaxInt64)), n.Config.Storage.MinFreeBytes, isApp)
}

// headroomOf returns the free space on which a tenant's write budget depends. Uploads stop at twice minFree, and
// messages at minFree. The operator's tenants can write until halfway between the two.
//
// An app gets a quarter of the space that uploads can still use. Its rows then cannot stop other tenants' uploads,
// and their uploads cannot stop its messages, because the shares for files leave a reserve.
func headroomOf(free, minFree int64, isApp bool) int64 {
	if isApp {
		return (free - 2*minFree) / 4
	}
	return free - minFree*3/2
}

// commitDelay is too short to notice in a read receipt or a typing indicator. See host.Config.CommitDelay.
const commitDelay = 25 * time.Millisecond

func (n *Node) stopHost(ctx context.Context) error {
	n.background.Wait()
	return n.Host.Stop(ctx)
}

// resume runs the overdue timers and their file deletions, and then allows the node to lead. It follows
// rollbackService and precedes every service's Start, so that no erased or expired data is delivered.
func (n *Node) resume() error {
	n.backups.DropUnfinishedAtStart()
	n.Files.Serve(n.Host, n.scannerLink)
	n.fileStore.Peers.Serve(n.Files)
	if h := n.Host.Leading(); h != nil {
		h.BeginTimers()
		n.catchUp(context.Background(), h, h.Now())
	}
	return cmp.Or(n.Host.Begin(), n.fileStore.ShareLinkKey())
}

// catchUpFor limits the wait for overdue timers to a third of systemd's default start timeout.
const catchUpFor = 30 * time.Second

// catchUpPoll is how often catchUp looks for pending work.
const catchUpPoll = 10 * time.Millisecond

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
		time.Sleep(catchUpPoll)
	}
}

func (n *Node) fatal(err error) {
	n.Log.Error("storage failure; exiting", "error", err)
	os.Exit(storage.ExitFault)
}

// WebSocketURL returns the URL of the WebSocket endpoint.
func (n *Node) WebSocketURL() string {
	return n.Config.URLOf("ws", n.Socket.Addr(socket.WebSocket).String()) + wire.SocketPath
}

// HTTPURL returns the URL of the HTTP listener. Links use PublicURL instead.
func (n *Node) HTTPURL() string { return n.Config.URLOf("http", n.Socket.Addr(socket.HTTP).String()) }

// PublicURL returns the base of all links for a tenant. See config.Config.PublicURLOf.
func (n *Node) PublicURL(tenant string) string {
	if t := n.Tenants.Named(tenant); tenant != "" && t != nil && tenantconf.Of(t).SignIn.URL != "" {
		return tenantconf.Of(t).SignIn.URL
	}
	cfg := n.Config
	cfg.Listen.HTTP = n.Socket.Addr(socket.HTTP).String() // The configured port may be 0.
	return cfg.PublicURLOf("")
}

// LocalPresence returns the users who are connected to this node.
func (n *Node) LocalPresence() []entity.PresenceChange { return n.hub.LocalPresence() }

// memoryBytes returns the memory available to the process, or 0 if unknown.
var memoryBytes = sync.OnceValue(func() int64 { return config.MemoryOf(os.DirFS("/")) })

// ManageMemory adjusts GOGC to the load, and returns unused memory to the OS whenever the node becomes idle. It
// blocks until shutdown starts.
func (n *Node) ManageMemory() { gctune.Run(n.Draining) }

// StoreID identifies the store. Its backups, its restored copies and all nodes of a cluster have the same ID.
func (n *Node) StoreID() string { return datadir.StoreID(n.DB) }
