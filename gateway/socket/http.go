package socket

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/panjf2000/gnet/v2"
	"github.com/panjf2000/gnet/v2/pkg/pool/goroutine"
	"golang.org/x/sys/unix"

	"kith.example/gateway/ratelimit"
	"kith.example/gateway/session"
	"kith.example/gateway/socket/tlsloop"
	"kith.example/gateway/wire"
)

// An httpConn is a connection that an event loop has handed off to the HTTP server, which serves it on its
// own goroutine. A proxy may later reuse the connection for a WebSocket, in which case Upgrade moves it
// back to a loop.
type httpConn struct {
	server              *Server
	*tlsloop.PrefixConn // the plaintext stream
	remote              net.Addr
	tcp                 *net.TCPConn
	tls                 *tlsState   // nil without TLS
	protocols           Protocols   // protocols that the accepting listener allows
	upgraded            atomic.Bool // an event loop owns the connection again
}

// RemoteAddr returns the client's address, taken from the PROXY protocol header if there was one.
func (g *httpConn) RemoteAddr() net.Addr { return g.remote }

// writeGrace is how long writes are allowed after the read deadline, so that a slow client can still be
// sent an error.
const writeGrace = 5 * time.Second

// SetReadDeadline also sets a write deadline, because a TLS read may need to write. To allow more time for
// writing, call SetWriteDeadline afterward.
func (g *httpConn) SetReadDeadline(t time.Time) error {
	if t.IsZero() {
		return g.SetDeadline(t)
	}
	return errors.Join(g.PrefixConn.SetReadDeadline(t), g.SetWriteDeadline(t.Add(writeGrace)))
}

// CloseWrite half-closes the connection.
func (g *httpConn) CloseWrite() (err error) {
	if g.tls != nil {
		err = g.tls.CloseWrite()
	}
	return errors.Join(err, g.tcp.CloseWrite())
}

// Close closes the connection, unless it has returned to a loop.
func (g *httpConn) Close() error {
	if g.upgraded.Load() {
		return nil
	}
	return g.PrefixConn.Close()
}

// httpHandoff is a connection in transit from its event loop to the HTTP server.
type httpHandoff struct {
	fd         int
	protocols  Protocols
	remote     netip.Addr
	from       netip.Prefix // key in httpListener.waiting
	plaintext  []byte       // request data already received and, with TLS, decrypted
	ciphertext []byte       // received over TLS and not decrypted yet
	tls        *tlsState
}

// httpListener is the net.Listener of the HTTP server.
type httpListener struct {
	backlog chan httpHandoff
	tunnels chan net.Conn        // see Server.ServeTunnel
	waiting *ratelimit.Addresses // counts the connections in backlog by address
	ended   chan struct{}
	end     sync.Once
	server  *Server
}

// maxBacklog limits the connections waiting for the HTTP server to accept them, which also count toward
// MaxConnections. Behind a proxy, their clients are not known yet, so one client's burst must fit. The limit equals
// Linux's default somaxconn, which bounds the burst that the event loops accept at once.
const maxBacklog = 4096

// maxBacklogPerAddress limits one IP address's share of the accept backlog, so that a connection flood
// cannot lock out other clients.
const maxBacklogPerAddress = 64

func newHTTPListener(s *Server) *httpListener {
	return &httpListener{
		backlog: make(chan httpHandoff, maxBacklog), waiting: ratelimit.NewAddresses(maxBacklogPerAddress),
		tunnels: make(chan net.Conn), ended: make(chan struct{}), server: s,
	}
}

// Accept returns the next HTTP connection. It fails only after Close.
func (g *httpListener) Accept() (net.Conn, error) {
	for {
		select {
		case l := <-g.backlog:
			g.waiting.Release(l.from)
			c, err := l.netConn(g.server)
			switch {
			case err != nil:
				g.server.cfg.Log.Warn("cannot hand off connection to the HTTP server", "error", err)
			case c.tcp.RemoteAddr() == nil: // The client has disconnected, and gnet would panic on a later Upgrade.
				_ = c.tcp.Close()
			default:
				return c, nil
			}
		case c := <-g.tunnels:
			return c, nil
		case <-g.ended:
			return nil, net.ErrClosed
		}
	}
}

// ServeTunnel passes a connection from a cluster's gateway to the HTTP server. It blocks until the server
// has accepted the connection or has stopped, or ctx is done.
func (s *Server) ServeTunnel(ctx context.Context, c net.Conn) error {
	select {
	case s.httpListener.tunnels <- c:
		return nil
	case <-s.httpListener.ended:
		return net.ErrClosed
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close unblocks Accept and closes the connections in the backlog.
func (g *httpListener) Close() error {
	g.end.Do(func() { close(g.ended) })
	for {
		select {
		case l := <-g.backlog:
			_ = syscall.Close(l.fd) // Nothing was written.
		default:
			return nil
		}
	}
}

func (g *httpListener) Addr() net.Addr { return g.server.Addr(HTTP) }

// maxUnsentBytes is the TCP_NOTSENT_LOWAT value for HTTP connections. It equals two download buffers.
const maxUnsentBytes = 128 << 10

// netConn wraps the handed-off file descriptor in an httpConn.
func (l *httpHandoff) netConn(s *Server) (*httpConn, error) {
	f := os.NewFile(uintptr(l.fd), "tcp")
	c, err := net.FileConn(f)
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("detach connection from event loop: %w", err)
	}
	// Limit unsent data, or the kernel would buffer megabytes for each stalled client. In-flight data is
	// not limited, so throughput is unaffected.
	if raw, err := c.(*net.TCPConn).SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsentBytes)
		}) // Best effort.
	}
	g := &httpConn{
		server: s, protocols: l.protocols, tls: l.tls, tcp: c.(*net.TCPConn),
		remote: net.TCPAddrFromAddrPort(netip.AddrPortFrom(l.remote, 0)),
	}
	if l.tls != nil {
		l.tls.SetTransport(c, l.ciphertext)
		c = l.tls.Conn
	}
	g.PrefixConn = &tlsloop.PrefixConn{Conn: c, Prefix: l.plaintext}
	return g, nil
}

// errBacklogFull rejects a connection when the HTTP accept backlog is full.
var errBacklogFull = &wire.UpgradeError{Status: wire.StatusUnavailable, Msg: "the server has too many connections; try again"}

// handOffHTTP transfers the connection and the plaintext received so far to the HTTP server. On success it
// returns false, so that the loop releases the connection. It returns true if the connection must stay on
// the loop to receive an error response.
func (c *conn) handOffHTTP(protocols Protocols, clear []byte) (open bool) {
	httpListener := c.loop.server.httpListener
	select {
	case <-httpListener.ended:
		return c.refuse(&wire.UpgradeError{Status: wire.StatusUnavailable, Msg: session.Shutdown.Reason})
	default:
	}
	if !httpListener.waiting.Take(c.address) {
		return c.refuse(errBacklogFull)
	}
	fd, err := c.gnet.Dup()
	if err != nil {
		httpListener.waiting.Release(c.address)
		c.loop.server.cfg.Log.Warn("cannot hand off connection to the HTTP server", "error", err)
		return false
	}
	l := httpHandoff{fd: fd, protocols: protocols, remote: ratelimit.PeerOf(c.gnet.RemoteAddr()), from: c.address, plaintext: bytes.Clone(clear), tls: c.tls}
	if c.address.IsValid() {
		l.remote = c.address.Addr() // May come from a PROXY protocol header.
	}
	if c.tls != nil {
		l.ciphertext = c.tls.Unread()
	}
	select {
	case httpListener.backlog <- l:
		c.tls = nil // The HTTP server owns it now.
		return false
	default:
	}
	httpListener.waiting.Release(c.address)
	_ = syscall.Close(fd) // Closing the duplicate leaves the connection open.
	if c.tls != nil {
		c.tls.MoveToLoop(c.gnet, l.ciphertext)
	}
	return c.refuse(errBacklogFull)
}

// Upgradable reports whether the listener that accepted the connection allows WebSockets.
func (g *httpConn) Upgradable() bool { return g.protocols&WebSocket != 0 }

// gnet's goroutine pool wakes the process twice a second, and only Enroll uses it. It stays stopped until the first Upgrade.
func init() { goroutine.DefaultWorkerPool.Release() }

var startWorkerPool = sync.OnceFunc(goroutine.DefaultWorkerPool.Reboot)

// Upgrade moves the connection to an event loop, which handles request as a WebSocket handshake. It blocks
// until the loop has registered the connection, so that a connection limit applies at all times.
// Afterward, the caller may only call Close.
func (g *httpConn) Upgrade(request []byte) error {
	loops := *g.server.loops.Load()
	l := slices.MinFunc(loops, func(a, b *loop) int { return cmp.Compare(a.count.Load(), b.count.Load()) })
	startWorkerPool()
	defer l.expectGnetTask()()
	registered, err := l.gnet.Enroll(gnet.NewContext(context.Background(), &upgradeHandoff{g, request}), g.tcp)
	if err != nil {
		return err
	}
	g.upgraded.Store(true) // gnet now owns the connection, even if registration fails.
	select {
	case r := <-registered:
		return r.Err
	case <-g.server.httpListener.ended: // The loop may already have stopped.
		return net.ErrClosed
	}
}

// upgradeHandoff is an HTTP connection that returns to an event loop to become a WebSocket.
type upgradeHandoff struct {
	*httpConn
	request []byte
}

// resumeUpgrade handles the WebSocket handshake of a connection that has returned from the HTTP server.
func (c *conn) resumeUpgrade(r *upgradeHandoff) gnet.Action {
	c.tls = r.tls
	if c.tls != nil {
		c.tls.MoveToLoop(c.gnet, c.tls.Unread())
	}
	c.phase = phaseUpgrade
	if client := ratelimit.PeerOf(r.remote); c.proxied && client != ratelimit.PeerOf(c.gnet.RemoteAddr()) && !c.setClient(client) {
		return gnet.Close
	}
	if _, open := c.consume(r.request); !open || c.phase == phaseClosed {
		return gnet.Close
	}
	c.flushReplies()
	return gnet.None
}
