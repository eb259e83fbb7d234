package loadtest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/panjf2000/gnet/v2"

	"kith.example/gateway/client"
	"kith.example/gateway/socket/tlsloop"
	"kith.example/loadtest/echo"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/simclient"
)

const (
	// MaxConnections limits connections per process. It stays below the common limits of 20,000 file
	// descriptors and 28,000 ephemeral ports.
	MaxConnections = 19_000
	// spareFiles reserves file descriptors for dialing, pipes, the event loop and HTTP requests.
	spareFiles = 100
	// maxJoining limits concurrent logins. It is enough to saturate a server that verifies a token in 0.1
	// ms, without causing long queues.
	maxJoining  = 128
	dialTimeout = 10 * time.Second
	// JoinTimeout limits how long a user's setup script may take.
	JoinTimeout = 30 * time.Second
)

// connPool holds one connection per user, all on one event loop.
type connPool struct {
	gnet.BuiltinEventEngine
	client *gnet.Client
	leave  bool           // users disconnect when their scripts are done
	joined chan struct{}  // one value for each user whose script is done
	again  chan *userConn // logins to retry after a Peer dropped them
	failed chan error     // the first error
	epoch  time.Time
	loop   gnet.EventLoop // set when the first user is connected

	closing     func()                  // optional hook, called before the event loop stops
	failover    *failover               // if nil, a closed connection fails the run
	reconnector *reconnector            // nil if users never reconnect
	logins      *hdrhistogram.Histogram // login latency including the dial; nil if not measured
}

// userConn is one user's connection.
type userConn struct {
	user   *simclient.User
	conn   gnet.Conn
	joined bool
	tls    *tlsloop.Conn // nil without TLS
	left   []byte        // decrypted bytes of an incomplete message
	dialed int64         // when dialing started
	tries  int           // remaining login retries

	// Used by the reconnector.
	gone    bool              // the user disconnected on purpose
	attempt *reconnectAttempt // non-nil while reconnecting

	// Used for failover.
	node      int
	heard     int64         // when the connection last received data or was idle
	timeout   time.Duration // how long to wait for an unresponsive node
	why       *uint64       // counter for the close reason; nil if the server closed it
	failsOver bool          // a write error triggers failover instead of failing the run
}

// errRead marks errors from reading a broken connection.
var errRead = errors.New("read")

// Write implements simclient.Link.
func (c *userConn) Write(b []byte) (err error) {
	if c.tls != nil {
		_, err = c.tls.Write(b)
	} else {
		_, err = c.conn.Write(b)
	}
	if err != nil && (c.failsOver || c.attempt != nil) {
		c.disconnect(nil)
		return nil
	}
	return err
}

// read passes the received bytes to the user.
func (c *userConn) read() error {
	if c.tls != nil {
		return c.decrypt()
	}
	b, err := c.conn.Peek(-1)
	if err != nil {
		return fmt.Errorf("%s: %w: %w", c.user.Name, errRead, err)
	}
	n, err := c.user.Read(b)
	if err != nil {
		return err
	}
	_, err = c.conn.Discard(n)
	return err
}

// decrypt is the TLS variant of read.
func (c *userConn) decrypt() error {
	for {
		var err error
		if c.left, err = c.tls.Append(c.left); errors.Is(err, tlsloop.ErrWouldBlock) {
			break
		}
		if err != nil {
			return fmt.Errorf("%s: %w: %w", c.user.Name, errRead, err)
		}
		n, err := c.user.Read(c.left)
		if err != nil {
			return err
		}
		c.left = c.left[:copy(c.left, c.left[n:])]
	}
	if len(c.left) == 0 {
		c.left = nil // Free the buffer, since most connections are idle.
	}
	return nil
}

// newConnPool starts an event loop without users.
func newConnPool() (*connPool, error) {
	f := &connPool{joined: make(chan struct{}, MaxConnections), again: make(chan *userConn, maxJoining), failed: make(chan error, 1), epoch: time.Now()}
	var err error
	f.client, err = echo.Loop(f)
	return f, err
}

// CheckConnectionLimit returns an error if connections is negative, or exceeds MaxConnections or the open
// file limit.
func CheckConnectionLimit(connections int) error {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return fmt.Errorf("read the open file limit: %w", err)
	}
	switch {
	case connections < 0:
		return exit.Errorf(exit.Usage, "invalid number of connections: %d", connections)
	case connections > MaxConnections:
		return exit.Errorf(exit.Machine, "%d connections are too many for one process (limit: %d), which would run out of file descriptors and local ports; "+
			"use --processes with the direct and idle workloads", connections, MaxConnections)
	case uint64(connections)+spareFiles > limit.Cur:
		return exit.Errorf(exit.Machine, "%d connections plus %d other files exceed the open file limit of %d; raise it with ulimit -n",
			connections, spareFiles, limit.Cur)
	}
	return nil
}

// join connects users to the nodes round-robin and waits for their setup scripts to finish.
func (cp *connPool) join(ctx context.Context, s *Server, people []*simclient.User, shown func(done int)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	nodes := s.nodes()
	joining, done := 0, 0
	await := func() error {
		timeout := time.NewTimer(JoinTimeout)
		defer timeout.Stop()
		select {
		case <-cp.joined:
			joining = joining - 1
			done = done + 1
			shown(done)
			return nil
		case l := <-cp.again:
			return cp.enroll(ctx, s, &userConn{user: l.user, dialed: l.dialed, tries: l.tries - 1})
		case err := <-cp.failed:
			return err
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-timeout.C:
			return exit.Errorf(exit.Server, "ramp-up made no progress for %v; %d of %d users are connected", JoinTimeout, done, len(people))
		}
	}
	for i, p := range people {
		for joining == maxJoining {
			if err := await(); err != nil {
				return err
			}
		}
		if err := cp.enroll(ctx, nodes[i%len(nodes)], &userConn{user: p, node: i % len(nodes), dialed: cp.now(), tries: s.moreLogins()}); err != nil {
			return fmt.Errorf("connect %s: %w", p.Name, err)
		}
		joining++
	}
	for joining > 0 {
		if err := await(); err != nil {
			return err
		}
	}
	return nil
}

// enroll dials node and registers the connection with the event loop.
func (cp *connPool) enroll(ctx context.Context, node *Server, l *userConn) error {
	dial := node.dial
	if dial == nil {
		dial = dialTCP
	}
	conn, err := dial(ctx, node.Address)
	if err != nil {
		return err
	}
	if node.TLS {
		l.tls = tlsloop.Client(conn, client.TLS(node.Address))
		if err := l.tls.HandshakeContext(ctx); err != nil {
			return errors.Join(fmt.Errorf("start TLS: %w", err), conn.Close())
		}
	}
	if node.HelloAfter > 0 {
		time.AfterFunc(node.HelloAfter, func() { // Do not block other dials.
			if _, err := cp.client.EnrollContext(conn, l); err != nil {
				cp.fail(err)
			}
		})
		return nil
	}
	_, err = cp.client.EnrollContext(conn, l)
	return err
}

func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	return (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", address)
}

// do runs a function on the event loop and waits for it. When it returns, even with an
// error, the function is not running.
func (cp *connPool) do(ctx context.Context, what func()) error {
	done := make(chan struct{})
	var begun atomic.Bool // also set on cancellation, to skip the function
	if cp.loop == nil {
		return errors.New("no user is connected")
	}
	err := cp.loop.Execute(ctx, gnet.RunnableFunc(func(context.Context) error {
		if begun.CompareAndSwap(false, true) {
			what()
		}
		close(done)
		return nil
	}))
	if err != nil {
		return fmt.Errorf("run a function on the event loop: %w", err)
	}
	select {
	case <-done:
		return nil
	case err = <-cp.failed:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if !begun.CompareAndSwap(false, true) {
		<-done
	}
	return err
}

// close closes all connections and stops the event loop.
func (cp *connPool) close() error {
	if cp.closing != nil {
		cp.closing()
	}
	if cp.failover != nil {
		cp.failover.stop()
	}
	if cp.reconnector != nil {
		cp.reconnector.stop()
	}
	return cp.client.Stop()
}

func (cp *connPool) now() int64 { return int64(time.Since(cp.epoch)) }

// fail aborts the run. Only the first error is kept.
func (cp *connPool) fail(err error) gnet.Action {
	select {
	case cp.failed <- err:
	default:
	}
	return gnet.Close
}

// OnOpen implements gnet.EventHandler.
func (cp *connPool) OnOpen(c gnet.Conn) (out []byte, action gnet.Action) {
	l := c.Context().(*userConn)
	l.conn = c
	l.user.Link = l
	if l.tls != nil {
		l.tls.MoveToLoop(c, l.tls.Unread())
	}
	if cp.loop == nil {
		cp.loop = c.EventLoop()
	}
	l.failsOver = cp.failover != nil
	if l.failsOver {
		cp.failover.add(l, cp.now())
	}
	if cp.reconnector != nil {
		cp.reconnector.links[l.user] = l
	}
	if err := l.user.Begin(); err != nil {
		return nil, cp.fail(fmt.Errorf("%s: %w", l.user.Name, err))
	}
	if err := l.Write(l.user.TakeOutput()); err != nil {
		return nil, cp.fail(fmt.Errorf("%s: write: %w", l.user.Name, err))
	}
	return nil, gnet.None
}

// OnTraffic implements gnet.EventHandler.
func (cp *connPool) OnTraffic(c gnet.Conn) gnet.Action {
	l := c.Context().(*userConn)
	if l.failsOver {
		l.heard = cp.now()
	}
	if err := l.read(); err != nil && (cp.failover.survives(l, err) || l.rejected(err)) {
		return gnet.Close
	} else if err != nil {
		return cp.fail(err)
	}
	if out := l.user.TakeOutput(); len(out) > 0 {
		if err := l.Write(out); err != nil {
			return cp.fail(fmt.Errorf("%s: write: %w", l.user.Name, err))
		}
	}
	if !l.joined && l.user.Ready() {
		l.joined = true
		if cp.logins != nil {
			simclient.Record(cp.logins, cp.now()-l.dialed)
		}
		cp.joined <- struct{}{} // The channel has space for all users.
		if cp.leave {
			return gnet.Close
		}
	}
	if l.attempt != nil {
		cp.reconnector.onRead(l)
	}
	if err := l.user.Send(); err != nil {
		return cp.fail(err)
	}
	return gnet.None
}

// OnClose implements gnet.EventHandler.
func (cp *connPool) OnClose(c gnet.Conn, err error) gnet.Action {
	l := c.Context().(*userConn)
	if cp.leave && l.joined || l.gone {
		return gnet.None
	}
	if l.attempt != nil {
		cp.reconnector.retry(l)
		return gnet.None
	}
	if !l.joined && l.tries > 0 {
		l.user.Disconnected()
		cp.again <- l // Never blocks: the capacity is maxJoining.
		return gnet.None
	}
	if l.failsOver && l.joined {
		cp.failOver(l)
		return gnet.None
	}
	if err == nil {
		err = net.ErrClosed
	}
	return cp.fail(exit.Errorf(exit.Server, "%s was disconnected: %w", l.user.Name, err))
}
