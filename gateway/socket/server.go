package socket

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/panjf2000/gnet/v2"
	"golang.org/x/time/rate"

	"kith.example/actors/limiter"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/session"
)

// Server accepts client connections and runs their sessions on gnet event loops.
type Server struct {
	gnet.BuiltinEventEngine
	cfg       Config
	metrics   *metrics
	open      atomic.Int64  // number of open connections
	longPolls *limiter.Pool // the part of open that AcquireLongPoll has added

	decompression *limiter.Rate // see conn.nextInflated

	addresses            *ratelimit.Addresses
	unauthenticated      atomic.Int64 // number of unauthenticated connections
	unauthenticatedBytes atomic.Int64 // bytes buffered for unauthenticated connections

	originWarnings rate.Sometimes

	started  chan struct{} // closed once the server listens
	starting sync.Once
	stopping atomic.Bool // set by Stop
	draining atomic.Bool // set by Drain; new connections are rejected

	protocols      map[netip.AddrPort]Protocols // by listener; does not change after the first connection
	handshakeSlots chan struct{}                // see handshake.cpuSlots
	httpListener   *httpListener

	loops   atomic.Pointer[[]*loop] // copied on write
	drainBy atomic.Int64            // deadline for draining, in Unix milliseconds

	mu           sync.Mutex // guards the fields below, and writes to loops
	engine       gnet.Engine
	engineEnding bool       // set by OnShutdown
	addrs        []net.Addr // bound addresses, in the order of cfg.Listen
	reservations []portReservation
}

// New returns a Server. Run starts it.
func New(cfg Config) (*Server, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	s := &Server{
		cfg: cfg, metrics: newMetrics(cfg.Metrics), addresses: ratelimit.NewAddresses(cfg.MaxPerAddress),
		started: make(chan struct{}), protocols: map[netip.AddrPort]Protocols{},
		originWarnings: rate.Sometimes{Interval: originWarningInterval},
		// Leave half of the cores for connected clients.
		handshakeSlots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
	}
	s.httpListener = newHTTPListener(s)
	s.loops.Store(&[]*loop{})
	limits := cfg.Hub.Requests.Tenants.Limiter()
	s.decompression = limits.NewRate(limiter.Config{
		Name: "decompression", Capacity: int64(cfg.Loops) * maxInflatedBytesPerLoop, PerAccount: maxInflatedBytesPerAccount,
	})
	s.longPolls = limits.NewPool(limiter.Config{Name: "long_polls", Capacity: int64(cfg.MaxConnections / 2)})
	cfg.Hub.SetMaxConnections(cfg.MaxConnections)
	cfg.Hub.SetFlusher(s)
	return s, nil
}

// Run serves connections until Stop or Drain is called. It returns an error if it cannot listen or if the
// engine stops unexpectedly, as gnet does when it runs out of file descriptors. The process must exit
// after an error.
func (s *Server) Run() error {
	stopped := make(chan struct{})
	var ticker sync.WaitGroup
	ticker.Go(func() { s.runTicks(stopped) })
	defer ticker.Wait()
	defer close(stopped)
	addrs, err := s.reserve()
	if err == nil {
		err = s.runEngine(addrs,
			gnet.WithNumEventLoop(s.cfg.Loops),
			// Each loop accepts its own connections, so that it can close an excess one
			// before it accepts the next. The kernel distributes them evenly.
			gnet.WithReusePort(true),
			gnet.WithTicker(true),
			gnet.WithTCPNoDelay(gnet.TCPNoDelay),
			gnet.WithReuseAddr(true),
			gnet.WithLogger(logger{s.cfg.Log}),
		)
	}
	s.mu.Lock()
	s.releasePorts()
	s.mu.Unlock()
	switch {
	case err != nil:
		return fmt.Errorf("listen: %w", err)
	case !s.stopping.Load():
		return errors.New("the network engine stopped unexpectedly; see the log for the cause, which is often too many open files")
	}
	return nil
}

// runEngine runs gnet until it stops, and then removes the engine from gnet's global map, which would keep the whole
// server in memory. The map is keyed by address. A URL fragment, which gnet otherwise ignores, makes the keys unique,
// so that another server at the same address is not affected.
func (s *Server) runEngine(addrs []string, options ...gnet.Option) error {
	var keys []string
	for _, addr := range addrs {
		for i := range listenersPerLoop(s.cfg.Loops) {
			keys = append(keys, fmt.Sprintf("%s#%p-%d", addr, s, i))
		}
	}
	err := gnet.Rotate(s, keys, options...)
	for _, key := range keys {
		//nolint:staticcheck // Engine.Stop does not remove the entry.
		_ = gnet.Stop(context.Background(), key) // The error only reports that the engine has already stopped.
	}
	return err
}

// Started returns a channel that is closed once the server is listening.
func (s *Server) Started() <-chan struct{} { return s.started }

// Addr returns the bound address of the first listener that accepts any of protocols, or nil. It blocks
// until the server has started.
func (s *Server) Addr(protocols Protocols) net.Addr {
	<-s.started
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, l := range s.cfg.Listen {
		if l.Protocols&protocols != 0 {
			return s.addrs[i]
		}
	}
	return nil
}

// HTTP returns the listener from which an HTTP server accepts the handed-off HTTP connections.
func (s *Server) HTTP() net.Listener { return s.httpListener }

// Connections returns the number of open connections.
func (s *Server) Connections() int { return int(s.open.Load()) }

// AcquireLongPoll counts an HTTP long poll toward MaxConnections, or returns false if there is no room. Long
// polls can use only half of the limit, so that they cannot lock out other clients. A separate budget would raise
// the open file limit that every server needs, even without bots.
func (s *Server) AcquireLongPoll(party limiter.Party) (release func(), ok bool) {
	lease, err := s.longPolls.Take(party, 1)
	if err != nil {
		return nil, false
	}
	release = func() {
		s.open.Add(-1)
		lease.Release()
	}
	open := s.open.Add(1)
	if open > int64(s.cfg.MaxConnections) {
		release()
		return nil, false
	}
	return release, true
}

// Stop closes all connections without draining, and makes Run return.
func (s *Server) Stop() {
	s.stopping.Store(true)
	_ = s.httpListener.Close() // Always returns nil.
	select {
	case <-s.started:
	default:
		return // The first OnTick stops the engine.
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	// Pass a canceled context, or gnet would block and poll every 500 ms. Callers can wait for Run to
	// return instead.
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = s.engine.Stop(ctx) // Returns context.Canceled.
}

// DrainDuration is the period over which Drain spreads disconnects to avoid a reconnect storm. With 10,000
// clients, 1,000 reconnect per second.
const DrainDuration = 10 * time.Second

// Drain shuts the server down gracefully. It rejects new connections and gradually asks all clients to
// reconnect. It stops the server when all have disconnected and are reported as offline. It returns an error if any
// is still connected when ctx is done, and stops the server too.
func (s *Server) Drain(ctx context.Context) error {
	by := s.cfg.Now().Add(DrainDuration)
	if deadline, ok := ctx.Deadline(); ok && deadline.Add(-closeGrace).Before(by) {
		by = deadline.Add(-closeGrace) // The last clients need a moment to disconnect.
	}
	s.drainBy.Store(by.UnixMilli())
	s.draining.Store(true)
	defer s.Stop()
	tick := time.NewTicker(fastTick)
	defer tick.Stop()
	for s.open.Load() > 0 {
		select {
		case <-tick.C:
			s.tickLoops()
		case <-ctx.Done():
			return fmt.Errorf("%d connections were still open: %w", s.open.Load(), ctx.Err())
		}
	}
	for s.cfg.Hub.ReportOffline() && ctx.Err() == nil {
		<-tick.C
	}
	return nil
}

// OnTick implements gnet.EventHandler. Its first call marks the server as started, because the engine is not fully
// initialized in OnBoot. The periodic work is in runTicks, which unlike gnet's ticker can be woken early.
func (s *Server) OnTick() (time.Duration, gnet.Action) {
	s.starting.Do(s.start)
	if s.stopping.Load() {
		return fastTick, gnet.Shutdown
	}
	return time.Hour, gnet.None
}

// recoverPanic logs a panic that is not tied to a connection. It must be deferred.
func (s *Server) recoverPanic() {
	if r := recover(); r != nil {
		s.logPanic(r)
	}
}

// logPanic logs and counts a panic. It logs only the type of the panic's value, because
// the value may contain a part of a message.
func (s *Server) logPanic(r any) {
	s.cfg.Log.Error("the gateway recovered from a panic", "panic", fmt.Sprintf("%T", r), "stack", string(debug.Stack()))
	s.metrics.panics.Inc()
}

// OnBoot implements gnet.EventHandler. It only stores the engine, which is not ready for use yet.
func (s *Server) OnBoot(e gnet.Engine) gnet.Action {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.engine = e
	return gnet.None
}

// OnShutdown implements gnet.EventHandler. gnet then gives each loop the task of ending, so none may park again.
func (s *Server) OnShutdown(gnet.Engine) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.engineEnding = true
	for _, l := range *s.loops.Load() {
		if l.parker != nil {
			l.parker.close()
		}
	}
}

// start is called once all loops listen.
func (s *Server) start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.releasePorts()
	close(s.started)
}

// Flush wakes each loop that has something to write. It implements session.Flusher.
func (s *Server) Flush() {
	for _, l := range *s.loops.Load() {
		if l.hasOutput() {
			l.wake()
		}
	}
}

// loopOf returns the loop that wraps a gnet event loop, creating it on first use.
func (s *Server) loopOf(of gnet.EventLoop) *loop {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := *s.loops.Load()
	for _, l := range all {
		if l.gnet == of {
			return l
		}
	}
	l := &loop{server: s, gnet: of, inbox: s.cfg.Hub.NewInbox()}
	if !s.engineEnding {
		l.parker, _ = newParker(of) // Without one, the loop only uses more CPU.
	}
	all = append(slices.Clone(all), l)
	s.loops.Store(&all)
	return l
}

// OnOpen implements gnet.EventHandler. It registers a new connection, or closes it if a limit is reached.
func (s *Server) OnOpen(g gnet.Conn) (_ []byte, action gnet.Action) {
	defer func() {
		if r := recover(); r != nil {
			s.logPanic(r)
			action = gnet.Close
		}
	}()
	peer := ratelimit.PeerOf(g.RemoteAddr())
	proxied := s.cfg.Proxies.Trust(peer)
	address := netip.Prefix{}
	if !proxied {
		address = s.cfg.addressOf(peer)
	}
	now := s.cfg.Now()
	l := s.loopOf(g.EventLoop())
	l.schedule()
	if reason := l.refusalFor(address); reason != "" {
		s.metrics.overCap.WithLabelValues(reason).Inc()
		return nil, gnet.Close
	}
	returning, _ := g.Context().(*upgradeHandoff)
	c := &conn{
		gnet: g, loop: l, address: address, proxied: proxied,
		insecure: s.cfg.TLS == nil && !s.cfg.Insecure && !proxied && !s.cfg.isLocal(peer),
		closeBy:  now.Add(s.cfg.HandshakeTimeout).UnixMilli(),
	}
	c.unauthenticated = l.unauthenticated.Add(c, address)
	g.SetContext(c) // From here on, OnClose reverts the counters.
	l.add(c)
	s.metrics.connections.Inc()
	s.metrics.accepted.Inc()
	switch {
	case returning != nil:
		return nil, c.resumeUpgrade(returning)
	case !proxied:
		c.startProtocol()
	}
	return nil, gnet.None
}

// OnClose implements gnet.EventHandler. It unregisters a connection and closes its session.
func (s *Server) OnClose(g gnet.Conn, _ error) gnet.Action {
	c, ok := g.Context().(*conn)
	if !ok {
		return gnet.None // OnOpen rejected this connection.
	}
	defer s.recoverPanic()
	if h, ok := c.pendingHandshake(); ok {
		h.abort()
	}
	c.phase = phaseClosed
	defer s.open.Add(-1) // Last, so that Drain finds every session closed.
	if c.session != nil {
		defer c.session.Closed() // Deferred, so that a panic below cannot keep the session open.
	}
	c.loop.remove(c)
	c.loop.schedule()
	c.leaveUnauthenticated()
	s.addresses.Release(c.address)
	s.metrics.connections.Dec()
	return gnet.None
}

// OnTraffic implements gnet.EventHandler. It handles incoming data.
func (s *Server) OnTraffic(g gnet.Conn) gnet.Action {
	c, ok := g.Context().(*conn)
	if !ok {
		return gnet.Close
	}
	c.loop.schedule()
	return c.onTraffic()
}

var _ session.Flusher = (*Server)(nil)
