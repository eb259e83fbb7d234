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
	"golang.org/x/sys/unix"

	"kith/gateway/ratelimit"
	"kith/gateway/session"
	"kith/gateway/socket/tlsloop"
	"kith/gateway/wire"
)

// An httpConn is an HTTP connection. Like every connection it was accepted by an event loop,
// which passed it to the HTTP server, where each connection has its own goroutine. If a later
// request on it is for a WebSocket, the connection returns to a loop: see Upgrade. That
// happens with proxies that reuse connections.
type httpConn struct {
	server              *Server
	*tlsloop.PrefixConn // the decrypted stream: the socket, or TLS on it
	remote              net.Addr
	tcp                 *net.TCPConn
	tls                 *tlsState   // nil: no TLS
	protocols           Protocols   // of the listener that accepted it
	upgraded            atomic.Bool // it has returned to a loop, which closes it
}

// RemoteAddr returns the address of the client, also behind a trusted proxy.
func (g *httpConn) RemoteAddr() net.Addr { return g.remote }

// writeGrace is how long after its read deadline a connection can still write. 5 s: this is
// enough to send a slow client the error.
const writeGrace = 5 * time.Second

// SetReadDeadline also bounds writes, because TLS answers some messages while it reads. A
// caller that needs more time to write sets its own deadline afterwards.
func (g *httpConn) SetReadDeadline(t time.Time) error {
	if t.IsZero() {
		return g.SetDeadline(t)
	}
	return errors.Join(g.PrefixConn.SetReadDeadline(t), g.SetWriteDeadline(t.Add(writeGrace)))
}

// CloseWrite closes our side of the stream.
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
	from       netip.Prefix // the address that httpListener.waiting counts it for
	plaintext  []byte       // received and not encrypted, or decrypted
	ciphertext []byte       // received over TLS and not decrypted yet
	tls        *tlsState
}

// httpListener is the net.Listener of the HTTP server.
type httpListener struct {
	backlog chan httpHandoff
	waiting *ratelimit.Addresses // counts the connections in backlog by address
	ended   chan struct{}
	end     sync.Once
	server  *Server
}

// maxBacklog is how many connections may wait for the HTTP server to accept them. 256:
// meanwhile they count neither as sockets nor as HTTP connections, so their file
// descriptors come out of FileReserve.
const maxBacklog = 256

// maxBacklogPerAddress is how many of them may come from one address, so that a client that
// opens thousands per second leaves room for others.
const maxBacklogPerAddress = maxBacklog / 4

func newHTTPListener(s *Server) *httpListener {
	return &httpListener{
		backlog: make(chan httpHandoff, maxBacklog), waiting: ratelimit.NewAddresses(maxBacklogPerAddress),
		ended: make(chan struct{}), server: s,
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
				g.server.cfg.Log.Warn("a connection cannot be passed to the HTTP server", "error", err)
			case c.tcp.RemoteAddr() == nil: // The client has disconnected. gnet would panic if the connection returned to it.
				_ = c.tcp.Close() // The client has disconnected already.
			default:
				return c, nil
			}
		case <-g.ended:
			return nil, net.ErrClosed
		}
	}
}

// Close ends Accept and closes the connections that wait for it.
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

// maxUnsentBytes bounds what the kernel keeps of an HTTP response beyond what it has sent: two buffers of a download.
const maxUnsentBytes = 128 << 10

// netConn turns the file descriptor into a connection of package net.
func (l *httpHandoff) netConn(s *Server) (*httpConn, error) {
	f := os.NewFile(uintptr(l.fd), "tcp")
	c, err := net.FileConn(f)
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("take a connection from its loop: %w", err)
	}
	// Otherwise the kernel takes megabytes for each client that does not read. What is on its way does not count, so fast lines stay fast.
	if raw, err := c.(*net.TCPConn).SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsentBytes)
		}) // It works without, too.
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

// errBacklogFull refuses a connection because too many wait for the HTTP server.
var errBacklogFull = &wire.UpgradeError{Status: wire.StatusUnavailable, Msg: "there are too many connections; try again"}

// handOffHTTP passes the connection to the HTTP server, with the received part of its first
// request. It returns false, because the loop has nothing more to do with the connection,
// unless the connection has to be refused.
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
		c.loop.server.cfg.Log.Warn("a connection cannot be passed to the HTTP server", "error", err)
		return false
	}
	l := httpHandoff{fd: fd, protocols: protocols, remote: ratelimit.PeerOf(c.gnet.RemoteAddr()), from: c.address, plaintext: bytes.Clone(clear), tls: c.tls}
	if c.address.IsValid() {
		l.remote = c.address.Addr() // A trusted proxy may have sent another address.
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
	_ = syscall.Close(fd) // This is only a duplicate: the connection stays open.
	if c.tls != nil {
		c.tls.MoveToLoop(c.gnet, l.ciphertext)
	}
	return c.refuse(errBacklogFull)
}

// Upgradable reports whether the listener that accepted the connection allows WebSockets.
func (g *httpConn) Upgradable() bool { return g.protocols&WebSocket != 0 }

// Upgrade returns the connection to a loop, with the header of the request for a
// WebSocket. It waits until the loop has the connection, so that the connection is always
// counted. After that the caller may only close it.
func (g *httpConn) Upgrade(request []byte) error {
	loops := *g.server.loops.Load()
	l := slices.MinFunc(loops, func(a, b *loop) int { return cmp.Compare(a.count.Load(), b.count.Load()) })
	registered, err := l.gnet.Enroll(gnet.NewContext(context.Background(), &upgradeHandoff{g, request}), g.tcp)
	if err != nil {
		return err
	}
	g.upgraded.Store(true) // From here on gnet closes it, also after an error.
	select {
	case r := <-registered:
		return r.Err
	case <-g.server.httpListener.ended: // The loop may have ended already.
		return net.ErrClosed
	}
}

// upgradeHandoff is an HTTP connection that returns to an event loop to become a WebSocket.
type upgradeHandoff struct {
	*httpConn
	request []byte
}

// resumeUpgrade continues as if the request for a WebSocket were the connection's first one.
func (c *conn) resumeUpgrade(r *upgradeHandoff) gnet.Action {
	if c.tls = r.tls; c.tls != nil {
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
