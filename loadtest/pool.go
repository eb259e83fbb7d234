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

	"kith/gateway/client"
	"kith/gateway/socket/tlsloop"
	"kith/loadtest/echo"
	"kith/loadtest/exit"
	"kith/loadtest/simclient"
)

const (
	// MaxConnections bounds the connections of one process. 19,000: machines commonly
	// allow 20,000 file descriptors, and there are 28,000 local ports.
	MaxConnections = 19_000
	// spareFiles is how many file descriptors are needed besides those of the
	// connections: one more while each connection is made, pipes, the event loop,
	// requests to the server.
	spareFiles = 100
	// maxJoining is how many users connect at the same time. 128: enough to keep a
	// server busy that needs 0.1 ms to verify a token, and few enough that none waits
	// long.
	maxJoining = 128
	// dialTimeout bounds connecting one user.
	dialTimeout = 10 * time.Second
	// JoinTimeout bounds the script of one user.
	JoinTimeout = 30 * time.Second
)

// connPool holds one connection per user, all on one event loop.
type connPool struct {
	gnet.BuiltinEventEngine
	client *gnet.Client
	leave  bool           // users disconnect when their scripts are done
	joined chan struct{}  // one value for each user whose script is done
	again  chan *userConn // those whose login a peer has dropped
	failed chan error     // the first error
	epoch  time.Time
	loop   gnet.EventLoop // set when the first user is connected

	closing     func()                  // is called before the event loop ends; may be nil
	failover    *failover               // nil: a connection that ends is an error
	reconnector *reconnector            // nil: nobody leaves and comes back
	logins      *hdrhistogram.Histogram // of those who join, from before they connect; nil if that is not measured
}

// userConn is one user's connection.
type userConn struct {
	user   *simclient.User
	conn   gnet.Conn
	joined bool
	tls    *tlsloop.Conn // nil without TLS
	left   []byte        // decrypted bytes of an incomplete message
	dialed int64         // when its user began to join
	tries  int           // how often its user may still connect again if the login is dropped

	// These are for a pool whose people come and go.
	gone    bool              // its user has left
	attempt *reconnectAttempt // nil unless its user is coming back

	// These are for a pool that roams.
	node      int
	heard     int64         // when something has last come, or nothing was expected
	timeout   time.Duration // with a silent node
	why       *uint64       // the count of the reason for which it is closed; nil: the server has done that
	failsOver bool          // a write may fail: then the link is closed, and its user goes on
}

// errRead is in the errors of a connection that is broken.
var errRead = errors.New("read")

// Write implements talk.Link.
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

// read passes what has arrived to the user.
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

// decrypt is read for TLS connections.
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
		c.left = nil // Most users are silent.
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

// CheckConnectionLimit returns an error if this process cannot make that many connections.
func CheckConnectionLimit(connections int) error {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return fmt.Errorf("read the limit of open files: %w", err)
	}
	switch {
	case connections < 0:
		return exit.Errorf(exit.Usage, "a load cannot have %d connections", connections)
	case connections > MaxConnections:
		return exit.Errorf(exit.Machine, "%d connections are too many for one process, which can make %d: it would run out of file descriptors and local ports; "+
			"direct and idle can use several, with --processes", connections, MaxConnections)
	case uint64(connections)+spareFiles > limit.Cur:
		return exit.Errorf(exit.Machine, "%d connections and %d other files are too many for this process, which may open %d: raise the limit (ulimit -n)",
			connections, spareFiles, limit.Cur)
	}
	return nil
}

// join connects users and returns when all of their scripts are done. Neighbours get different nodes.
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
			joining, done = joining-1, done+1
			shown(done)
			return nil
		case l := <-cp.again:
			return cp.enroll(ctx, s, &userConn{user: l.user, dialed: l.dialed, tries: l.tries - 1})
		case err := <-cp.failed:
			return err
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-timeout.C:
			return exit.Errorf(exit.Server, "no user could connect for %v; %d of %d are connected", JoinTimeout, done, len(people))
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

// enroll connects a link to a node, and passes it to the event loop.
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
		time.AfterFunc(node.HelloAfter, func() { // Others connect meanwhile.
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
	var begun atomic.Bool // also set when do gives up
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

// close ends all connections.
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

// fail ends the load. Only the first error counts.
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
	l.conn, l.user.Link = c, l
	if l.tls != nil {
		l.tls.MoveToLoop(c, l.tls.Unread())
	}
	if cp.loop == nil {
		cp.loop = c.EventLoop()
	}
	if l.failsOver = cp.failover != nil; l.failsOver {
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
		if l.joined = true; cp.logins != nil {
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
		cp.again <- l // The channel has space for all who are joining.
		return gnet.None
	}
	if l.failsOver && l.joined {
		cp.failOver(l)
		return gnet.None
	}
	if err == nil {
		err = net.ErrClosed
	}
	return cp.fail(exit.Errorf(exit.Server, "the connection of %s ended: %w", l.user.Name, err))
}
