package httpapi

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"kith/gateway/ratelimit"
)

// limits bound the connections of a listener.
type limits struct {
	conns int
	perIP int // from one IPv4 address or one IPv6 network of 64 bits

	proxies ratelimit.Proxies // trusted to tell the address of a client; perIP does not apply to them
}

const (
	// acceptPause is how long the listener waits when the process has no free file
	// descriptors. 50 ms: by then some connection has ended, or will soon.
	acceptPause = 50 * time.Millisecond

	// drainTime and drainBytes bound how long a connection is still read before it is
	// closed. Otherwise the kernel would answer incoming data with a reset, and the
	// client might lose the response. 1 s and 4 MiB: a client that sends more does not
	// read the response.
	drainTime  = time.Second
	drainBytes = 4 << 20
)

// listener counts connections, in total and by address. If there is no room for a new
// connection, it closes an older one that has no request in progress or whose request is
// not complete yet. If there is none, it closes the new connection without a
// response, because writing one could block and would cost the server more than the
// attacker. fasthttp itself does not count IPv6 addresses, and stops when the process
// runs out of file descriptors.
type listener struct {
	net.Listener
	limits      limits
	addresses   *ratelimit.Addresses
	connMetrics connMetrics

	mu        sync.Mutex // guards the fields below, and conn.evictable
	conns     map[*conn]struct{}
	evictable ratelimit.EvictionQueue[*conn] // may be closed to make room
	backlog   backlog
}

func newListener(ln net.Listener, l limits, c connMetrics) *listener {
	return &listener{
		Listener: ln, limits: l, addresses: ratelimit.NewAddresses(l.perIP), connMetrics: c, conns: map[*conn]struct{}{},
	}
}

// Accept returns the next connection for which there is room.
func (l *listener) Accept() (net.Conn, error) {
	for {
		raw, err := l.Listener.Accept()
		switch {
		case err == nil:
			if c := l.admit(raw); c != nil {
				return c, nil
			}
			l.connMetrics.rejected.Inc()
			_ = raw.Close() // Nothing was written, so nothing can be lost.
		case isTemporary(err):
			l.connMetrics.rejected.Inc()
			time.Sleep(acceptPause)
		default:
			return nil, err
		}
	}
}

// isTemporary reports whether err is temporary.
func isTemporary(err error) bool {
	for _, e := range []error{syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.ENOMEM} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// admit counts a connection, or returns nil if there is no room for it.
func (l *listener) admit(raw net.Conn) *conn {
	peer := ratelimit.PeerOf(raw.RemoteAddr())
	c := &conn{Conn: raw, listener: l, proxied: l.limits.proxies.Trust(peer)}
	if !c.proxied {
		c.prefix = ratelimit.AddressOf(peer)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.conns) >= l.limits.conns && !l.evict(l.evictable.Next()) {
		return nil
	}
	if !l.take(c.prefix) {
		return nil
	}
	l.conns[c] = struct{}{}
	c.evictable = l.evictable.Add(c, c.prefix)
	l.connMetrics.open.Inc()
	return c
}

// take counts a connection of an address, if there is room or another connection can be
// closed for it. The caller holds mu.
func (l *listener) take(prefix netip.Prefix) bool {
	return l.addresses.Take(prefix) || l.evict(l.evictable.NextOf(prefix)) && l.addresses.Take(prefix)
}

// evict closes a connection to make room. It returns false if m is nil. The caller
// holds mu.
func (l *listener) evict(m *ratelimit.Entry[*conn]) bool {
	if m == nil {
		return false
	}
	l.evictLocked(m.Conn)
	return true
}

// evictLocked does the work of evict. The caller holds mu.
func (l *listener) evictLocked(c *conn) {
	l.connMetrics.evicted.Inc()
	l.releaseLocked(c)
	_ = c.Conn.Close() // The goroutine that serves it notices.
}

// release removes a connection from the counts.
func (l *listener) release(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.releaseLocked(c)
}

// releaseLocked does the work of release. The caller holds mu.
func (l *listener) releaseLocked(c *conn) {
	if _, there := l.conns[c]; !there {
		return
	}
	delete(l.conns, c)
	l.addresses.Release(c.prefix)
	l.connMetrics.open.Dec()
	l.clearBacklog(c)
	c.removeEvictable()
}

// removeEvictable removes a connection from listener.evictable. The caller holds mu.
func (c *conn) removeEvictable() {
	if c.evictable != nil {
		c.listener.evictable.Remove(c.evictable)
		c.evictable = nil
	}
}

// markBusy protects the connection from being closed to make room for others, until markIdle is
// called. Its request is complete.
func (c *conn) markBusy() {
	c.listener.mu.Lock()
	defer c.listener.mu.Unlock()
	c.listener.clearBacklog(c)
	c.removeEvictable()
}

// markIdle ends the protection that markBusy began.
func (c *conn) markIdle() {
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, there := l.conns[c]; there && c.evictable == nil {
		c.evictable = l.evictable.Add(c, c.prefix)
	}
}

// closeAll closes the listener and all open connections. It returns their number.
func (l *listener) closeAll() int {
	_ = l.Close() // It is closed already, except in the case that shutdown explains.
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.conns {
		_ = c.Conn.Close() // The goroutine that serves it notices and releases it.
	}
	return len(l.conns)
}

// conn is a connection. Its listener counts it until it is closed.
type conn struct {
	net.Conn
	listener  *listener
	prefix    netip.Prefix            // the address or network for limits.perIP; the zero Prefix: no limit
	proxied   bool                    // the peer is a trusted proxy
	inspector requestInspector        // for the request that is being read
	evictable *ratelimit.Entry[*conn] // in listener.evictable; nil while protected by markBusy
	unread    atomic.Bool             // the peer may be sending data that will not be read
	backlog   backlogEntry
	once      sync.Once
}

// Read also passes the data to the inspector.
func (c *conn) Read(b []byte) (n int, err error) {
	n, err = c.Conn.Read(b)
	c.inspector.inspect(b[:n])
	return n, err
}

// Close closes the connection. If the peer may still be sending, it drains the connection
// first.
func (c *conn) Close() error {
	err := net.ErrClosed
	c.once.Do(func() {
		if c.unread.Load() {
			c.drain()
		}
		c.listener.release(c) // First, so that the client can connect again as soon as it sees the end.
		err = c.Conn.Close()
	})
	return err
}

// drain closes our side of the stream, and discards what arrives until the peer closes
// its side.
func (c *conn) drain() {
	half, ok := c.Conn.(interface{ CloseWrite() error })
	if !ok || half.CloseWrite() != nil || c.SetReadDeadline(time.Now().Add(drainTime)) != nil {
		return
	}
	_, _ = io.CopyN(io.Discard, c.Conn, drainBytes) // The connection is closed in any case.
}
