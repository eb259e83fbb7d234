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
	"kith/loadtest/talk"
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

// A fleet is a number of users with one connection each, all on one event loop.
type fleet struct {
	gnet.BuiltinEventEngine
	client *gnet.Client
	leave  bool          // users disconnect when their scripts are done
	joined chan struct{} // one value for each user whose script is done
	again  chan *link    // those whose login a peer has dropped
	failed chan error    // the first error
	epoch  time.Time
	loop   gnet.EventLoop // set when the first user is connected

	closing func()                  // is called before the event loop ends; may be nil
	roaming *roaming                // nil: a connection that ends is an error
	comings *comings                // nil: nobody leaves and comes back
	logins  *hdrhistogram.Histogram // of those who join, from before they connect; nil if that is not measured
}

// A link is the connection of one user.
type link struct {
	person *talk.Person
	conn   gnet.Conn
	joined bool
	tls    *tlsloop.Conn // nil without TLS
	left   []byte        // decrypted bytes of an incomplete message
	dialed int64         // when its user began to join
	tries  int           // how often its user may still connect again if the login is dropped

	// These are for a fleet whose people come and go.
	gone  bool   // its user has left
	visit *visit // nil unless its user is coming back

	// These are for a fleet that roams.
	node     int
	heard    int64         // when something has last come, or nothing was expected
	patience time.Duration // with a silent node
	why      *uint64       // the count of the reason for which it is closed; nil: the server has done that
	roams    bool          // a write may fail: then the link is closed, and its user goes on
}

// errRead is in the errors of a connection that is broken.
var errRead = errors.New("read")

// Write implements talk.Link.
func (l *link) Write(b []byte) (err error) {
	if l.tls != nil {
		_, err = l.tls.Write(b)
	} else {
		_, err = l.conn.Write(b)
	}
	if err != nil && (l.roams || l.visit != nil) {
		l.hangUp(nil)
		return nil
	}
	return err
}

// read passes what has arrived to the user.
func (l *link) read() error {
	if l.tls != nil {
		return l.decrypt()
	}
	b, err := l.conn.Peek(-1)
	if err != nil {
		return fmt.Errorf("%s: %w: %w", l.person.Name, errRead, err)
	}
	n, err := l.person.Read(b)
	if err != nil {
		return err
	}
	_, err = l.conn.Discard(n)
	return err
}

// decrypt is read for TLS connections.
func (l *link) decrypt() error {
	for {
		var err error
		if l.left, err = l.tls.Append(l.left); errors.Is(err, tlsloop.ErrWouldBlock) {
			break
		}
		if err != nil {
			return fmt.Errorf("%s: %w: %w", l.person.Name, errRead, err)
		}
		n, err := l.person.Read(l.left)
		if err != nil {
			return err
		}
		l.left = l.left[:copy(l.left, l.left[n:])]
	}
	if len(l.left) == 0 {
		l.left = nil // Most users are silent.
	}
	return nil
}

// newFleet starts an event loop without users.
func newFleet() (*fleet, error) {
	f := &fleet{joined: make(chan struct{}, MaxConnections), again: make(chan *link, maxJoining), failed: make(chan error, 1), epoch: time.Now()}
	var err error
	f.client, err = echo.Loop(f)
	return f, err
}

// Fits returns an error if this process cannot make that many connections.
func Fits(connections int) error {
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
func (f *fleet) join(ctx context.Context, s *Server, people []*talk.Person, shown func(done int)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	nodes := s.nodes()
	joining, done := 0, 0
	await := func() error {
		timeout := time.NewTimer(JoinTimeout)
		defer timeout.Stop()
		select {
		case <-f.joined:
			joining, done = joining-1, done+1
			shown(done)
			return nil
		case l := <-f.again:
			return f.enroll(ctx, s, &link{person: l.person, dialed: l.dialed, tries: l.tries - 1})
		case err := <-f.failed:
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
		if err := f.enroll(ctx, nodes[i%len(nodes)], &link{person: p, node: i % len(nodes), dialed: f.now(), tries: s.moreLogins()}); err != nil {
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
func (f *fleet) enroll(ctx context.Context, node *Server, l *link) error {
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
			if _, err := f.client.EnrollContext(conn, l); err != nil {
				f.fail(err)
			}
		})
		return nil
	}
	_, err = f.client.EnrollContext(conn, l)
	return err
}

func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	return (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", address)
}

// do runs a function on the event loop and waits for it. When it returns, even with an
// error, the function is not running.
func (f *fleet) do(ctx context.Context, what func()) error {
	done := make(chan struct{})
	var begun atomic.Bool // also set when do gives up
	if f.loop == nil {
		return errors.New("no user is connected")
	}
	err := f.loop.Execute(ctx, gnet.RunnableFunc(func(context.Context) error {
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
	case err = <-f.failed:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if !begun.CompareAndSwap(false, true) {
		<-done
	}
	return err
}

// close ends all connections.
func (f *fleet) close() error {
	if f.closing != nil {
		f.closing()
	}
	if f.roaming != nil {
		f.roaming.stop()
	}
	if f.comings != nil {
		f.comings.stop()
	}
	return f.client.Stop()
}

func (f *fleet) now() int64 { return int64(time.Since(f.epoch)) }

// fail ends the load. Only the first error counts.
func (f *fleet) fail(err error) gnet.Action {
	select {
	case f.failed <- err:
	default:
	}
	return gnet.Close
}

// OnOpen implements gnet.EventHandler.
func (f *fleet) OnOpen(c gnet.Conn) (out []byte, action gnet.Action) {
	l := c.Context().(*link)
	l.conn, l.person.Link = c, l
	if l.tls != nil {
		l.tls.MoveToLoop(c, l.tls.Unread())
	}
	if f.loop == nil {
		f.loop = c.EventLoop()
	}
	if l.roams = f.roaming != nil; l.roams {
		f.roaming.add(l, f.now())
	}
	if f.comings != nil {
		f.comings.links[l.person] = l
	}
	if err := l.person.Begin(); err != nil {
		return nil, f.fail(fmt.Errorf("%s: %w", l.person.Name, err))
	}
	if err := l.Write(l.person.Take()); err != nil {
		return nil, f.fail(fmt.Errorf("%s: write: %w", l.person.Name, err))
	}
	return nil, gnet.None
}

// OnTraffic implements gnet.EventHandler.
func (f *fleet) OnTraffic(c gnet.Conn) gnet.Action {
	l := c.Context().(*link)
	if l.roams {
		l.heard = f.now()
	}
	if err := l.read(); err != nil && (f.roaming.survives(l, err) || l.turnedAway(err)) {
		return gnet.Close
	} else if err != nil {
		return f.fail(err)
	}
	if out := l.person.Take(); len(out) > 0 {
		if err := l.Write(out); err != nil {
			return f.fail(fmt.Errorf("%s: write: %w", l.person.Name, err))
		}
	}
	if !l.joined && l.person.Ready() {
		if l.joined = true; f.logins != nil {
			talk.Record(f.logins, f.now()-l.dialed)
		}
		f.joined <- struct{}{} // The channel has space for all users.
		if f.leave {
			return gnet.Close
		}
	}
	if l.visit != nil {
		f.comings.heard(l)
	}
	if err := l.person.Send(); err != nil {
		return f.fail(err)
	}
	return gnet.None
}

// OnClose implements gnet.EventHandler.
func (f *fleet) OnClose(c gnet.Conn, err error) gnet.Action {
	l := c.Context().(*link)
	if f.leave && l.joined || l.gone {
		return gnet.None
	}
	if l.visit != nil {
		f.comings.retry(l)
		return gnet.None
	}
	if !l.joined && l.tries > 0 {
		l.person.Disconnected()
		f.again <- l // The channel has space for all who are joining.
		return gnet.None
	}
	if l.roams && l.joined {
		f.move(l)
		return gnet.None
	}
	if err == nil {
		err = net.ErrClosed
	}
	return f.fail(exit.Errorf(exit.Server, "the connection of %s ended: %w", l.person.Name, err))
}
