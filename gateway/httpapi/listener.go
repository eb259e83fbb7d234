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

	"kith.example/gateway/ratelimit"
)

// limits contains a listener's connection limits.
type limits struct {
	conns   int
	proxies ratelimit.Proxies // trusted proxies
}

const (
	// acceptPause is the delay before retrying Accept when the process is out of file descriptors.
	acceptPause = 50 * time.Millisecond

	// drainTime and drainBytes limit how much unread input is discarded before a connection is closed.
	// Without draining, the kernel would send a TCP reset, and the client might lose the response.
	drainTime  = time.Second
	drainBytes = 4 << 20
)

// listener limits the number of connections. At the limit, it evicts a connection that is idle or still
// sending its request, from the network that has the most of them. If there is none, it closes the new
// connection without a response, because writing could block.
//
// fasthttp's own limit is not used, because it stops serving when file descriptors run out.
type listener struct {
	net.Listener
	limits      limits
	connMetrics ConnMetrics

	mu        sync.Mutex // guards the fields below, conn.evictable and conn.longPoll
	conns     map[*conn]struct{}
	evictable ratelimit.EvictionQueue[*conn] // may be closed to make room
	backlog   backlog
	longPolls int // the number of conns that are exempt from limits
}

func newListener(ln net.Listener, l limits, c ConnMetrics) *listener {
	return &listener{Listener: ln, limits: l, connMetrics: c, conns: map[*conn]struct{}{}}
}

// Accept returns the next connection that is within the limits.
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

// isTemporary reports whether err indicates a shortage of file descriptors or memory.
func isTemporary(err error) bool {
	for _, e := range []error{syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.ENOMEM} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// admit registers a connection, or returns nil if that would exceed a limit.
func (l *listener) admit(raw net.Conn) *conn {
	peer := ratelimit.PeerOf(raw.RemoteAddr())
	c := &conn{Conn: raw, listener: l, proxied: l.limits.proxies.Trust(peer)}
	if !c.proxied {
		c.prefix = ratelimit.AddressOf(peer)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.conns)-l.longPolls >= l.limits.conns && !l.evict(l.evictable.Next()) {
		return nil
	}
	l.conns[c] = struct{}{}
	c.evictable = l.evictable.Add(c, c.prefix)
	l.connMetrics.open.Inc()
	return c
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

// evictLocked releases and closes c. The caller holds mu.
func (l *listener) evictLocked(c *conn) {
	l.connMetrics.evicted.Inc()
	l.releaseLocked(c)
	_ = c.Conn.Close() // This unblocks the connection's goroutine.
}

// release unregisters a connection. It is idempotent.
func (l *listener) release(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.releaseLocked(c)
}

// releaseLocked is like release, but the caller holds mu.
func (l *listener) releaseLocked(c *conn) {
	if _, there := l.conns[c]; !there {
		return
	}
	delete(l.conns, c)
	if c.longPoll != nil {
		l.releaseLongPoll(c)
	}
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

// MarkBusy protects the connection from eviction until MarkIdle is called.
func (c *conn) MarkBusy() {
	c.listener.mu.Lock()
	defer c.listener.mu.Unlock()
	c.listener.clearBacklog(c)
	c.removeEvictable()
}

// MarkIdle makes the connection evictable again.
func (c *conn) MarkIdle() {
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, there := l.conns[c]; there && c.evictable == nil && c.longPoll == nil {
		c.evictable = l.evictable.Add(c, c.prefix)
	}
}

// closeAll closes the listener and its connections, and returns the number of connections closed.
func (l *listener) closeAll() int {
	_ = l.Close() // Usually already closed by fasthttp.
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.conns {
		_ = c.Conn.Close() // The connection's goroutine then releases it.
	}
	return len(l.conns)
}

// conn is a connection tracked by a listener.
type conn struct {
	net.Conn
	listener  *listener
	prefix    netip.Prefix            // key in listener.evictable; zero for a trusted proxy
	proxied   bool                    // the peer is a trusted proxy
	inspector requestInspector        // inspects the current request
	evictable *ratelimit.Entry[*conn] // in listener.evictable; nil while protected by MarkBusy
	unread    atomic.Bool             // the peer may be sending data that will not be read
	longPoll  func()                  // frees the connection's slot in a LongPollBudget; if set, the listener's limits do not apply
	backlog   backlogEntry
	once      sync.Once
}

// Read implements net.Conn, and passes the data to the inspector.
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
		c.listener.release(c) // Release first, so that the client can reconnect immediately.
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
