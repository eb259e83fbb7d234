package bench

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/auth"
	"kith.example/gateway/session"
	"kith.example/gateway/wire"
	"kith.example/loadtest/simclient"
	"kith.example/storage"
	"kith.example/storage/keyring"
)

const (
	pairs  = 200
	tenant = "bench"
	// maxMessage is the largest message that package socket accepts.
	maxMessage = 64 << 10
)

// benchServer is a server without sockets: an on-disk store, a host, a hub and simulated event
// loops.
type benchServer struct {
	inGroups bool // each pair chats in a group instead of a direct chat

	b       testing.TB
	dialect wire.Dialect
	store   *countingStore
	host    *host.Host
	hub     *session.Hub
	loops   []*loop
	pairs   []*simclient.Conversation
	number  entity.Tenant

	left    atomic.Int64 // messages that may still be sent
	pending atomic.Int64 // messages sent but not complete
	done    chan struct{}
	failed  atomic.Pointer[error]
}

// countingStore counts a store's commits.
type countingStore struct {
	*storage.DB
	commits atomic.Int64
}

func (c *countingStore) Commit(group []entity.Write) error {
	c.commits.Add(1)
	return c.DB.Commit(group)
}

func registry(b testing.TB) *entity.Registry {
	r, err := entity.New(feature.All...)
	if err != nil {
		b.Fatal(err)
	}
	return r
}

func openStore(b testing.TB) *storage.DB {
	db, err := storage.Open(storage.Config{
		Dir:    b.TempDir(),
		Keys:   keyring.InMemory(),
		Fatal:  func(err error) { panic(err) },
		Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := db.Close(); err != nil {
			b.Error(err)
		}
	})
	return db
}

// newBenchServer starts a server, connects all people and sends one message in each
// direction, so that the benchmark measures the steady state. consumers may be nil.
func newBenchServer(b testing.TB, d wire.Dialect, loops int, consumers map[string]host.Consumer) *benchServer {
	w := startBenchServer(b, d, consumers)
	w.connect(loops)
	return w
}

// newGroupBenchServer is like newBenchServer, but each pair chats in a group.
func newGroupBenchServer(b testing.TB, d wire.Dialect, loops int) *benchServer {
	w := startBenchServer(b, d, nil)
	w.inGroups = true
	w.connect(loops)
	return w
}

// moveToGroup creates a group for a pair that has not connected yet, which then opens no direct chat.
func (s *benchServer) moveToGroup(p *simclient.Conversation) {
	for _, person := range p.Users {
		s.command(entity.KeyCaller(s.number, "bench", ""), &pb.CreateUserRequest{UserId: person.Name})
		person.Script = person.Script[:1]
	}
	req := &pb.CreateGroupRequest{RequestId: "group", Name: "Pair", UserIds: []string{p.Users[1].Name}, AddDirectly: true}
	p.SetID(s.command(entity.KeyCaller(s.number, "bench", p.Users[0].Name), req).ID)
}

// command runs a command, and returns its entity.
func (s *benchServer) command(caller entity.Caller, req proto.Message) entity.Ref {
	call, refused := s.hub.Registry.NewInternalCall(caller, req)
	if refused != nil {
		s.b.Fatal(refused)
	}
	done := make(chan entity.Result)
	s.host.Submit(call, func(r entity.Result) { done <- r })
	if r := <-done; r.Err != nil {
		s.b.Fatal(r.Err)
	}
	return call.To
}

func startBenchServer(b testing.TB, d wire.Dialect, consumers map[string]host.Consumer) *benchServer {
	w := &benchServer{b: b, dialect: d, store: &countingStore{DB: openStore(b)}}
	r := registry(b)
	pol := benchPolicy(b)
	hub, err := session.NewHub(session.Config{Registry: r, Version: "bench"})
	if err != nil {
		b.Fatal(err)
	}
	w.hub = hub
	hub.SetFlusher(w)
	w.host, err = host.Start(host.Config{
		Registry: r, Storage: w.store, Listener: hub, Log: slog.New(slog.DiscardHandler),
		Tenants: map[string]*policy.Policy{tenant: pol}, Fatal: func(err error) { panic(err) },
		Consumers: consumers,
	})
	if err != nil {
		b.Fatal(err)
	}
	w.number, _ = w.host.Tenant(tenant)
	hub.Serve(w.host, verifier(w.number))
	b.Cleanup(w.close)
	return w
}

func benchPolicy(b testing.TB) *policy.Policy {
	pol, ok := policy.Profile("bench")
	if !ok {
		b.Fatal("there is no profile to measure with")
	}
	return &pol
}

// connect opens the sessions and waits until every pair has exchanged messages.
func (s *benchServer) connect(loops int) {
	for range loops {
		s.loops = append(s.loops, &loop{server: s, wake: make(chan struct{}, 1), stop: make(chan struct{})})
	}
	rules := newRules(s.dialect)
	rules.May = func() bool { return s.left.Add(-1) >= 0 }
	rules.Through = func() {
		if s.pending.Add(-1) == 0 {
			close(s.done)
		}
	}
	for i := range pairs {
		p := newPair(rules, i)
		if s.inGroups {
			s.moveToGroup(p)
		}
		s.pairs = append(s.pairs, p)
		l := s.loops[i%loops] // Both users share a loop, so the loop that receives a message also writes the answer.
		l.pairs = append(l.pairs, p)
		for _, person := range p.Users {
			c := &conn{loop: l, person: person}
			c.session = s.hub.Open(c, s.dialect.Protocol)
			person.Link = client{c}
			l.conns = append(l.conns, c)
		}
	}
	for _, l := range s.loops {
		l.running.Go(l.run)
	}
	s.greet()
	s.send(2*pairs, 1)
}

// greet runs each client's setup script, which must finish before the client sends messages.
func (s *benchServer) greet() {
	for _, l := range s.loops {
		l.do(func() {
			for _, c := range l.conns {
				if err := c.person.Greeted(); err != nil {
					s.fail(err)
				}
				c.mark()
			}
			l.use()
		})
	}
	for deadline := time.Now().Add(time.Minute); ; {
		missing := 0
		for _, l := range s.loops {
			l.do(func() {
				for _, c := range l.conns {
					if !c.person.Ready() {
						missing++
					}
				}
			})
		}
		if missing == 0 {
			return
		}
		if err := s.failed.Load(); err != nil {
			s.b.Fatal(*err)
		}
		if time.Now().After(deadline) {
			s.b.Fatalf("%d users have not received a reply", missing)
		}
	}
}

// send sends n messages, with the given number in flight per person, and returns when
// all are complete.
func (s *benchServer) send(n, inFlight int) {
	s.left.Store(int64(n))
	s.pending.Store(int64(n))
	s.done = make(chan struct{})
	for _, l := range s.loops {
		l.do(func() {
			for _, c := range l.conns {
				c.person.AddSlots(inFlight)
				c.mark()
			}
			l.use()
		})
	}
	select {
	case <-s.done:
	case <-time.After(5 * time.Minute):
		s.b.Fatalf("%d messages are missing", s.pending.Load())
	}
	for _, l := range s.loops {
		l.do(func() {
			for _, c := range l.conns {
				c.person.ClearSlots()
			}
		})
	}
	if err := s.failed.Load(); err != nil {
		s.b.Fatal(*err)
	}
}

func (s *benchServer) fail(err error) { s.failed.CompareAndSwap(nil, &err) }

// verify checks that no messages were lost.
func (s *benchServer) verify() {
	for _, l := range s.loops {
		l.do(func() {
			for _, p := range l.pairs {
				if err := through(p); err != nil {
					s.fail(err)
				}
			}
		})
	}
	if err := s.failed.Load(); err != nil {
		s.b.Fatal(*err)
	}
}

func (s *benchServer) close() {
	for _, l := range s.loops {
		close(l.stop)
		l.running.Wait()
	}
	if err := s.host.Stop(context.Background()); err != nil {
		s.b.Error(err)
	}
}

// Flush implements session.Flusher. It wakes each loop once.
func (s *benchServer) Flush() {
	for _, l := range s.loops {
		if l.hasDirty.Load() {
			l.signal()
		}
	}
}

// verifier accepts a user's id as their token. A token is verified once per connection,
// so it is not part of a message's cost.
type verifier entity.Tenant

func (v verifier) Verify(token string, _ netip.Addr) (entity.Caller, auth.Lease, *entity.Error) {
	t := entity.Tenant(v)
	return entity.UserCaller(t, token, "phone"), auth.Lease{Expires: time.Now().Add(time.Hour)}, nil
}

// A loop simulates a socket event loop. It has exclusive use of its connections, and also runs their clients.
type loop struct {
	server  *benchServer
	wake    chan struct{}
	stop    chan struct{}
	running sync.WaitGroup

	hasDirty atomic.Bool
	mu       sync.Mutex // guards the fields below
	dirty    []*conn
	work     []func()

	// Only the loop uses the fields below.
	conns []*conn
	pairs []*simclient.Conversation
	ready []*conn // connections whose clients have output
	spare []*conn
}

func (l *loop) run() {
	for {
		select {
		case <-l.stop:
			return
		case <-l.wake:
		}
		l.hasDirty.Store(false)
		l.mu.Lock()
		list := l.dirty
		work := l.work
		l.dirty = l.spare[:0]
		l.work = nil
		l.mu.Unlock()
		for _, f := range work {
			f()
		}
		for _, c := range list {
			c.session.Flush()
		}
		l.spare = list
		l.use()
	}
}

func (l *loop) signal() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// do runs f on the loop and waits for it.
func (l *loop) do(f func()) {
	over := make(chan struct{})
	l.mu.Lock()
	l.work = append(l.work, func() {
		f()
		close(over)
	})
	l.mu.Unlock()
	l.signal()
	<-over
}

// use passes the pending output of each ready client to the server.
func (l *loop) use() {
	for len(l.ready) > 0 {
		c := l.ready[len(l.ready)-1]
		l.ready = l.ready[:len(l.ready)-1]
		c.isReady = false
		if out := c.person.TakeOutput(); len(out) > 0 {
			c.receive(append([]byte{}, out...)) // The server's replies may make the client write more.
		}
		if err := c.person.Conversation().Send(); err != nil {
			l.server.fail(err)
		}
	}
}

// A conn is a connection without a socket, between a client and a session.
type conn struct {
	loop    *loop
	session *session.Session
	person  *simclient.User
	frames  wire.Decoder
	isReady bool
}

// A client is the client's side of a conn.
type client struct{ *conn }

// Write implements simclient.Link.
func (c client) Write(b []byte) error {
	c.receive(b)
	return nil
}

// Dirty implements session.Conn.
func (c *conn) Dirty() {
	c.loop.mu.Lock()
	c.loop.dirty = append(c.loop.dirty, c)
	c.loop.mu.Unlock()
	c.loop.hasDirty.Store(true)
}

// Write implements session.Conn. The client reads the bytes at once.
func (c *conn) Write(b []byte) (unsent int) {
	if len(b) == 0 {
		return 0
	}
	n, err := c.person.Read(b)
	if err == nil && n != len(b) {
		err = fmt.Errorf("%d bytes are not a complete frame", len(b)-n)
	}
	if err != nil {
		c.loop.server.fail(err)
	}
	c.mark()
	return 0
}

// mark makes the loop call use for this connection.
func (c *conn) mark() {
	if !c.isReady {
		c.isReady = true
		c.loop.ready = append(c.loop.ready, c)
	}
}

// receive decodes frames and passes them to the session, as package socket does.
func (c *conn) receive(b []byte) {
	for len(b) > 0 {
		m, n, err := c.frames.Next(b, maxMessage, maxMessage)
		if err != nil || n == 0 {
			c.loop.server.fail(fmt.Errorf("a client's frame was refused: %w", err))
			return
		}
		c.session.Receive(m.Data)
		b = b[n:]
	}
	c.session.Flush()
}

// cpuOf returns the CPU time, user and system, of this process (RUSAGE_SELF), including
// flushes, compactions and garbage collection, or of this thread.
func cpuOf(b testing.TB, who int) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(who, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

const rusageThread = 1 // RUSAGE_THREAD, which package syscall does not name.

// The garbage collector has the same settings as in `kith serve`.
func init() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(200)
	}
}
