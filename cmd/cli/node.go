package cli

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

	"kith/actors/entity"
	"kith/actors/feature/translations"
	"kith/actors/host"
	"kith/gateway/aiapi"
	"kith/gateway/assist"
	"kith/gateway/auth"
	"kith/gateway/certs"
	"kith/gateway/console"
	"kith/gateway/files"
	"kith/gateway/httpapi"
	"kith/gateway/limit"
	"kith/gateway/monitor"
	"kith/gateway/outbound"
	"kith/gateway/push"
	"kith/gateway/session"
	"kith/gateway/signin"
	"kith/gateway/socket"
	"kith/gateway/translate"
	"kith/gateway/wire"
	"kith/policies"
	"kith/storage"
	"kith/web"
)

// A node is a server with all of its parts.
type node struct {
	config     Config
	log        *slog.Logger
	db         *storage.DB
	index      *storage.Scratch // nil: search is off
	host       *host.Host
	socket     *socket.Server
	door       *httpapi.Door
	desk       *signin.Desk
	depot      *files.Depot
	internal   *httpapi.Internal
	console    *console.Console
	logged     *monitor.Log
	background sync.WaitGroup // goroutines that end with draining

	ops       net.Listener
	operator  net.Listener  // the operator's socket
	draining  chan struct{} // closed when the node begins to stop
	failed    chan error    // errors that end the node
	metrics   *prometheus.Registry
	requests  *limit.Requests // the budgets of users, over HTTP and WebSocket together
	outbound  *outbound.Worker
	push      *push.Worker
	assist    *assist.Worker
	backups   string     // their folder
	backingUp sync.Mutex // held while a backup is made
	checking  sync.Mutex // held while the files are checked
	erased    *erasureList
	purger    *purger

	backupFailed atomic.Bool // the last one

	keys    *auth.Verifier
	certs   *certs.Source
	hangups hangups
	reread  func() (Config, error) // reads the configuration again
	latest  Config                 // as it was read last; only used by reloads
	pause   func(time.Duration)    // linger, except in tests

	// What the console says about the last reload.
	shown        atomic.Pointer[Config]
	restartDue   atomic.Pointer[[]string]
	reloadFailed atomic.Bool
	personal     sync.Map // has the names of the tenants whose user ids say who people are

	translations *translate.Desk
	inForce      inForce

	keyFiles map[string]string // the last keyFileStates; only used by reloads
}

// newNode opens the store and creates all parts. Nothing listens yet.
func newNode(config Config, log *slog.Logger, clockRight bool) (n *node, err error) {
	// Only the user who runs the node may read its files, from their creation on.
	syscall.Umask(0o077)
	log, logged := keeping(log)
	n = &node{
		config: config, log: log, logged: logged, metrics: prometheus.NewRegistry(),
		draining: make(chan struct{}), failed: make(chan error, 8),
		reread: func() (Config, error) { return config, nil }, latest: config, inForce: inForce{config: config},
	}
	n.pause = n.linger
	n.hangups.listen()             // First, because until then the signal would end the process.
	signal.Ignore(syscall.SIGPIPE) // The reader of the log may go away.
	n.metrics.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), monitor.Machine())
	registry, err := newRegistry()
	if err != nil {
		return nil, err
	}
	n.db, err = config.openStore(log)
	if err != nil {
		return nil, err
	}
	registry = registry.Keyed(n.db.Secret())
	opened := n // n is nil when an error is returned.
	defer func() {
		if err != nil {
			err = errors.Join(err, opened.closeStores())
		}
	}()
	tenants, hooks, err := config.policies()
	if err != nil {
		return nil, err
	}
	n.requests = limit.NewRequests()
	// The hub comes before the host, which publishes events as soon as it runs: it delivers
	// tells that were not delivered before the last stop.
	hub, err := session.NewHub(session.Config{
		Registry: registry, Version: version, Log: n.log, Metrics: n.metrics,
		Requests: n.requests, AuthTimeout: config.authTimeout(), Now: steady,
	})
	if err != nil {
		return nil, err
	}
	n.outbound, err = outbound.New(outbound.Config{Registry: registry, Webhooks: hooks, Version: version, Log: log, Metrics: n.metrics, SignedAt: n.likelyTime})
	if err != nil {
		return nil, err
	}
	n.backups, err = config.backupDir()
	if err = errors.Join(err, n.openDepot(registry), n.openIndex(), n.openPush(registry), n.openAssistants(registry)); err != nil {
		return nil, err
	}
	n.purger = newPurger(config, n.db, n.purgeIndex, log)
	n.erased = &erasureList{webhooks: n.outbound, data: config.DataDir, backups: n.backups, db: n.db, purger: n.purger, log: log}
	n.host, err = host.Start(host.Config{
		Registry: registry, Storage: n.db, Listener: hub, Adviser: n.erased, Online: hub.Online, Guests: hub, Log: log, Tenants: tenants,
		Followers: n.followers(), Index: n.indexStore(),
		ClockRight: clockRight, ClockSpeed: config.ClockSpeed, MaxUnreleasedBytes: unreleasedBytes(memoryOf(os.DirFS("/"))),
		Brief: registry.Brief, Restored: n.restoredAt(),
		Fatal: n.fatal,
	})
	if err != nil {
		return nil, err
	}
	deliver := n.outbound.Defer() // Events that wait may be of people who are erased again.
	if err = n.wire(registry, hub); err == nil {
		err = n.eraseAgain()
	}
	if err != nil {
		n.outbound.Stop(context.Background())
		n.assist.Stop()
		n.depot.Stop()
		return nil, errors.Join(err, n.host.Stop(context.Background()))
	}
	n.resume(deliver)
	return n, nil
}

// resume lets out what has waited for the start, once it is certain that nothing of it is erased or has expired.
func (n *node) resume(deliver func()) {
	n.catchUp()
	deliver()
	n.push.Serve(n.host)
	n.assist.Serve(n.host)
}

// catchUpFor bounds the wait for overdue timers. 30 s: a third of the time that systemd gives a service to start.
const catchUpFor = 30 * time.Second

// catchUp runs the timers that became due while the server was down, and their tells. Otherwise the
// clients that reconnect first would get expired messages, their copies and their files.
func (n *node) catchUp() {
	at, since := n.host.Now(), time.Now()
	if !n.host.FireOverdue(at) {
		return
	}
	for n.host.FireOverdue(at) || !n.host.Settled() {
		if time.Since(since) >= catchUpFor {
			n.log.Warn("the server starts before all overdue timers have run; messages that have expired may be readable until then")
			return
		}
		time.Sleep(settleEvery)
	}
}

func (n *node) fatal(err error) {
	n.log.Error("the store has failed; the server stops", "error", err)
	os.Exit(storage.ExitFault)
}

// wire creates everything that clients and operators connect to.
func (n *node) wire(registry *entity.Registry, hub *session.Hub) error {
	var err error
	if n.keys, err = n.verifier(); err != nil {
		return err
	}
	// Clients use the same token many times, over HTTP and WebSocket.
	tokens := auth.NewCache(n.keys, auth.CacheTokens)
	hub.Serve(backend{n.host, n.depot}, lasting{tokens, n.host.Now})
	proxies, err := limit.ParseProxies(n.config.TrustedProxies)
	if err != nil {
		return fmt.Errorf("the trusted proxies: %w", err)
	}
	n.certs, err = certs.New(n.config.TLS, certs.Deps{
		Dir: filepath.Join(n.config.DataDir, certificatesFolder), Now: n.host.Now, Log: n.log, Metrics: n.metrics,
	})
	if err != nil {
		return fmt.Errorf("the certificates: %w", err)
	}
	n.socket, err = socket.New(socket.Config{
		Hub: hub, Listen: n.config.Listen.listeners(), Origins: n.config.Origins,
		TLS: n.certs.Config(), Insecure: n.config.Listen.Insecure,
		MaxConnections: n.config.MaxConnections, FileReserve: n.config.otherFiles(),
		MaxPerAddress: n.config.MaxConnectionsPerAddress, MaxUnauthenticated: n.config.MaxUnauthenticated, Proxies: proxies,
		Now: steady, Log: n.log, Metrics: n.metrics,
	})
	if err != nil {
		return fmt.Errorf("the listener for sockets: %w", err)
	}
	limits := n.config.HTTP
	limits.Origins, limits.Proxies = n.config.Origins, proxies
	var page fs.FS
	if n.config.Web {
		page = web.Files()
	}
	if err := errors.Join(n.openDesk(), n.openTranslations()); err != nil {
		return err
	}
	n.door, err = httpapi.New(limits, httpapi.Deps{
		Registry: registry, Submitter: backend{n.host, n.depot}, Tokens: tokens, Requests: n.requests, SignOuts: hub.SignOuts,
		Policy: n.host.Policy, Now: steady, Metrics: n.metrics, Log: n.log, Page: page,
		Exporter: exporter{n}, Desk: n.desk, Tenant: n.host.Tenant, Docs: n.config.docs(registry), Depot: n.depot, Sites: n.sites,
		Desks: map[string]httpapi.Desk{"Translations": n.translations, "Processors": registrar{n}}, Register: n.register,
		AI: &aiapi.API{Worker: n.assist, Now: n.host.Now, Log: n.log},
	})
	if err != nil {
		return fmt.Errorf("the HTTP server: %w", err)
	}
	if box := n.config.Mailbox; box != nil {
		n.door.ShowHere(signin.MailboxPath, box.Text)
	}
	if err := n.outbound.Serve(n.host); err != nil {
		return fmt.Errorf("webhooks: %w", err)
	}
	n.depot.Serve(n.host, n.scannerLink)
	n.host.Register(n.metrics)
	n.metrics.MustRegister(n.db.Collector(), n.purger.collector(), n.storedFiles())
	socket, err := n.config.operatorSocket()
	if err != nil {
		return err
	}
	n.internal, err = httpapi.NewInternal(httpapi.InternalDeps{
		Checks: n.checks(), Metrics: n.metrics, Admin: operator{n}, Console: n.openConsole(socket), Version: version, Log: n.log,
		Socket: socket, Names: n.config.Operator.Names, MetricsTokenFile: n.config.Operator.MetricsTokenFile,
	})
	return err
}

// verifier returns the verifier of tokens, with the keys of all tenants.
func (n *node) verifier() (*auth.Verifier, error) {
	var tenants []auth.Tenant
	for name := range n.config.Tenants {
		t, err := n.authTenant(n.config, name)
		if err != nil {
			return nil, fmt.Errorf("the keys of tenant %s: %w", name, err)
		}
		tenants = append(tenants, t)
	}
	v, err := auth.NewVerifier(tenants, n.host.Now)
	if err == nil {
		v.Latest, v.Personal = n.host.Latest, n.personalIDs
	}
	return v, err
}

// likelyTime returns the time that other machines most likely have.
func (n *node) likelyTime() time.Time {
	if n.host.ClockOff() == 0 {
		return time.Now()
	}
	if n.host.ClockGuessed() {
		return n.host.Latest()
	}
	return n.host.Now()
}

var opened = time.Now()

// steady is the clock for connections and rate limits. It cannot be set, so a jump of the
// machine's clock does not affect them.
func steady() time.Time { return opened.Add(time.Since(opened)) }

// lasting converts the expiry of tokens to the time of steady.
type lasting struct {
	*auth.Cache
	now func() time.Time
}

// Verify implements the interface of the Cache.
func (l lasting) Verify(token string) (entity.Caller, auth.Lease, *entity.Error) {
	caller, lease, err := l.Cache.Verify(token)
	lease.Expires = steady().Add(lease.Expires.Sub(l.now()))
	return caller, lease, err
}

// filesCheck is the check that warns while the store of files fails.
const filesCheck = "files"

// checks returns the checks of /readyz.
func (n *node) checks() []httpapi.Check {
	return []httpapi.Check{
		{Name: "serving", Ready: n.running},
		{Name: "disk", Ready: func() error {
			if n.db.Low() {
				return errors.New("the disk is nearly full: writes are refused")
			}
			return nil
		}},
		{Name: "store", Warns: true, Ready: n.damage},
		{Name: "clock", Warns: true, Ready: func() error {
			if n.host.ClockOff() == 0 {
				return nil
			}
			return errors.New("the machine's clock has jumped and is not used: see `kith clock`, and correct or accept it")
		}},
		{Name: "certificate", Warns: true, Ready: n.certs.Warning},
		{Name: "erasures", Warns: true, Ready: n.erased.Warning},
		{Name: filesCheck, Warns: true, Ready: n.depot.Warning},
		{Name: "uploads", Warns: true, Ready: n.depot.RoomWarning},
		{Name: "codes", Warns: true, Ready: n.desk.Warning},
	}
}

// damage returns an error if the store is known to be damaged.
func (n *node) damage() error {
	if bad := n.db.Damaged(); len(bad) > 0 {
		return fmt.Errorf("parts of %s are damaged and cannot be read; stop the server and run kith verify, which says what is lost and what to do", strings.Join(bad, ", "))
	}
	return nil
}

// start starts to listen. Later errors are sent to n.failed.
func (n *node) start() error {
	var err error
	if n.ops, err = net.Listen("tcp", n.config.Listen.Internal); err != nil {
		return fmt.Errorf("listen for operators: %w", err)
	}
	if n.operator, err = n.listenOperator(); err != nil {
		return errors.Join(fmt.Errorf("listen for the operator (operator.socket): %w", err), n.ops.Close())
	}
	go n.reloads() // Until the node is stopped.
	n.serve("the listener for sockets", n.socket.Run)
	n.serve("the HTTP server", func() error { return n.door.Serve(n.socket.HTTP()) })
	n.serve("the internal listener", func() error { return n.internal.Serve(n.ops) })
	n.serve("the operator's socket", func() error { return n.internal.ServeOperator(n.operator) })
	select {
	case <-n.socket.Started():
		if err := n.reserveLocalhost(); err != nil {
			return err
		}
		go n.certify() // Until the node is stopped.
		n.console.Monitor.Mark(monitor.Start, version, 0)
		n.background.Go(func() { n.console.Monitor.Run(n.draining) })
		n.background.Go(func() { n.purger.run(n.draining) })
		return nil
	case err := <-n.failed:
		if errors.Is(err, syscall.EACCES) {
			err = fmt.Errorf("%w; only root may open ports below 1024, and services with AmbientCapabilities=CAP_NET_BIND_SERVICE", err)
		}
		return err
	}
}

// certify renews the certificates.
func (n *node) certify() {
	expected := slices.ContainsFunc(n.config.Listen.listeners(), func(l socket.Listener) bool { return strings.HasSuffix(l.Addr, ":443") })
	if !expected && len(n.config.TLS.Domains) > 0 && n.config.TLS.ACMEDirectory == "" {
		n.log.Warn("Let's Encrypt connects to port 443 of each domain, which must lead to listen.ws", "listen.ws", n.config.Listen.WS)
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		<-n.draining
		cancel()
	}()
	n.certs.Run(ctx)
}

// webSocketURL returns the URL for WebSockets.
func (n *node) webSocketURL() string {
	return n.config.urlOf("ws", n.socket.Addr(socket.WebSocket).String()) + wire.SocketPath
}

// httpURL returns the URL for HTTP.
func (n *node) httpURL() string { return n.config.urlOf("http", n.socket.Addr(socket.HTTP).String()) }

func (n *node) listenOperator() (net.Listener, error) {
	path, err := n.config.operatorSocket()
	if err != nil {
		return nil, err
	}
	return httpapi.ListenOperator(path)
}

// serve runs a part in a goroutine. If it ends before the node is stopped, the node fails.
func (n *node) serve(what string, run func() error) {
	go func() {
		err := run()
		if n.running() != nil {
			return
		}
		if err == nil {
			err = errors.New("it has stopped")
		}
		n.failed <- fmt.Errorf("%s: %w", what, err)
	}()
}

// keptForEnd is the part of shutdown_timeout that is reserved for finishing accepted calls,
// after all clients have been disconnected. 2 s: a few of the slowest commits.
const keptForEnd = 2 * time.Second

// stop stops the node: it tells clients to reconnect, finishes accepted calls, and closes the
// store.
func (n *node) stop(ctx context.Context) error {
	close(n.draining)
	doors, cancel := context.WithTimeout(ctx, n.config.ShutdownTimeout-min(keptForEnd, n.config.ShutdownTimeout/2))
	defer cancel()
	n.depot.Stop()
	n.translations.Stop()
	sockets := make(chan error, 1)
	go func() { sockets <- n.socket.Drain(doors) }()
	closed := errors.Join(n.door.Shutdown(doors), <-sockets)
	n.assist.Stop()
	n.push.Stop(ctx)
	n.outbound.Stop(ctx) // Before the host, which stores the results of its attempts.
	n.background.Wait()
	return errors.Join(
		closed,
		n.host.Stop(ctx),
		n.internal.Shutdown(ctx),
		n.closeStores(),
	)
}

func (n *node) closeStores() error {
	if n.index == nil {
		return n.db.Close()
	}
	return errors.Join(n.index.Close(), n.db.Close())
}

// spareFiles is the number of file descriptors that are not counted one by one: for logs of
// the store, files that it is writing, listeners, and Go itself.
const spareFiles = 500

// operatorSocket returns the absolute path of the operator's socket.
func (c Config) operatorSocket() (string, error) {
	return filepath.Abs(cmp.Or(c.Operator.Socket, filepath.Join(c.DataDir, socketFile)))
}

// backupDir returns the absolute path of the folder for backups.
func (c Config) backupDir() (string, error) {
	return filepath.Abs(cmp.Or(c.Operator.BackupDir, filepath.Join(c.DataDir, backupsFolder)))
}

// http returns the address for HTTP.
func (l Listen) http() string { return cmp.Or(l.HTTP, l.WS) }

// listeners returns the addresses for clients.
func (l Listen) listeners() []socket.Listener {
	all := []socket.Listener{{Addr: l.WS, Speech: socket.WebSocket}}
	if l.http() == l.WS {
		all[0].Speech |= socket.HTTP
	} else { // A page connects to the address that it came from.
		all = append(all, socket.Listener{Addr: l.HTTP, Speech: socket.HTTP | socket.WebSocket})
	}
	if l.TCP != "" {
		all = append(all, socket.Listener{Addr: l.TCP, Speech: socket.Stream})
	}
	return all
}

// otherFiles returns how many file descriptors everything except the sockets may need, so
// that connections of clients can never use these.
func (c Config) otherFiles() (n int) {
	for name, t := range c.Tenants {
		n += c.translating(name).Connections()
		if c.hasAccounts(name) {
			n += t.SignIn.Connections()
		}
	}
	for _, a := range c.Assistants {
		n += a.Connections()
	}
	return n + c.depotFiles() + c.HTTP.MaxConns + httpapi.InternalConns + outbound.MaxConnections + push.MaxConnections + storage.DefaultMaxOpenFiles + indexFiles + spareFiles
}

// policies returns the policy of each tenant, with its terms and its map, and its webhook.
func (c Config) policies() (map[string]*entity.Policy, map[string]outbound.Webhook, error) {
	all, hooks := map[string]*entity.Policy{}, map[string]outbound.Webhook{}
	for name, t := range c.Tenants {
		terms, err := policies.Load(t.Terms, &t.Policy)
		if err != nil {
			return nil, nil, fmt.Errorf("tenants.%s.terms: %w", name, err)
		}
		if t.Areas != "" { // The map that is built in is read when somebody first shows themselves.
			if t.Policy.Areas, err = readAreas(t.Areas); err != nil {
				return nil, nil, fmt.Errorf("tenants.%s.areas: %w", name, err)
			}
		}
		t.Policy.Terms, t.Policy.RunBy, t.Policy.ClockSpeed = terms, t.RunBy, c.ClockSpeed
		t.Policy.Push, t.Policy.Assistants = t.Push.Offer(), c.assistantsOf(name)
		translations.Translates.Set(&t.Policy, t.Translator.URL != "")
		translations.Transcribes.Set(&t.Policy, t.Transcriber.URL != "")
		all[name], hooks[name] = &t.Policy, t.Webhook
	}
	return all, hooks, nil
}

// authTimeout returns how long a connection may take to send a token: the longest time of all
// tenants, because the tenant is only known from the token.
func (c Config) authTimeout() (longest time.Duration) {
	for _, t := range c.Tenants {
		longest = max(longest, session.AuthTimeout.Of(&t.Policy))
	}
	return longest
}
