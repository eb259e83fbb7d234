package httpapi

import (
	"github.com/valyala/fasthttp"

	"kith.example/gateway/ratelimit"
)

// A request body stays in memory until the client finishes sending it, and a response until the client has
// read it. Because clients can stall, these buffers share one memory limit, the backlog. When it is
// exceeded, the network with the most such connections loses its oldest one. Rejecting the newest instead would
// let stalled clients lock out healthy ones.

const (
	// maxBacklog limits the total bytes of buffered request and response bodies.
	maxBacklog = ratelimit.MaxInFlightBytes
	// minBacklogBytes is the smallest body that is tracked. Smaller bodies fit in the kernel's socket
	// buffers.
	minBacklogBytes = 16 << 10
)

// backlog lists the connections that hold a large request or response body. It is guarded by listener.mu.
type backlog struct {
	conns ratelimit.EvictionQueue[*conn]
	bytes int
}

// backlogEntry is one connection's share of the backlog.
type backlogEntry struct {
	shared bool // the response body is shared, so it uses no extra memory
	left   int  // unwritten response bytes; only the connection's goroutine uses shared and left

	bytes   int                     // guarded by listener.mu, as is element
	element *ratelimit.Entry[*conn] // nil if the connection is not in the backlog
}

// SetBuffered records how many bytes of a streamed request body the route holds in memory, so that they count
// toward the limit for stalled clients until Conn.MarkBusy.
func (x *Exchange) SetBuffered(bytes int) { x.Ctx.Conn().(*conn).setBacklog(bytes) }

// setBacklog records how many bytes c has buffered, and evicts connections if the total exceeds
// maxBacklog.
func (c *conn) setBacklog(bytes int) {
	if bytes < minBacklogBytes {
		return
	}
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, there := l.conns[c]; !there {
		return
	}
	if c.backlog.element == nil {
		c.backlog.bytes = 0
		c.backlog.element = l.backlog.conns.Add(c, c.prefix)
	}
	l.backlog.bytes += bytes - c.backlog.bytes
	c.backlog.bytes = bytes
	for l.backlog.bytes > maxBacklog && l.backlog.bytes > bytes { // A single body may exceed the limit.
		l.evict(l.backlog.conns.Next())
	}
}

// trackResponse adds a large response to the backlog until it has been written.
func (c *conn) trackResponse(ctx *fasthttp.RequestCtx) {
	if !c.backlog.shared && !ctx.IsHead() && !ctx.Response.IsBodyStream() && len(ctx.Response.Body()) >= minBacklogBytes {
		c.backlog.left = len(ctx.Response.Body())
		c.setBacklog(c.backlog.left)
	}
	c.backlog.shared = false
}

// Write implements net.Conn. It removes c from the backlog once the response is fully written.
func (c *conn) Write(b []byte) (n int, err error) {
	if n, err = c.Conn.Write(b); c.backlog.left > 0 {
		c.backlog.left -= n
		if c.backlog.left <= 0 {
			c.listener.mu.Lock()
			defer c.listener.mu.Unlock()
			c.listener.clearBacklog(c)
		}
	}
	return n, err
}

// clearBacklog removes c from the backlog, if present. The caller holds mu.
func (l *listener) clearBacklog(c *conn) {
	if c.backlog.element != nil {
		l.backlog.conns.Remove(c.backlog.element)
		l.backlog.bytes = l.backlog.bytes - c.backlog.bytes
		c.backlog.element = nil
	}
}
