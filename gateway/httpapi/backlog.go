package httpapi

import (
	"container/list"

	"github.com/valyala/fasthttp"

	"kith/gateway/ratelimit"
)

// A body stays in memory until its client has sent all of it, and a response until they have read it. Nobody can make them do
// either. So all of these have one bound. Beyond it the oldest loses its connection: to refuse the newest would let those who
// stall keep out those who do not.

const (
	// maxBacklog bounds their bytes, like those of requests in progress.
	maxBacklog = ratelimit.MaxInFlightBytes
	// minBacklogBytes leaves out the small ones. The kernel takes them at once.
	minBacklogBytes = 16 << 10
)

// backlog has the connections with such a body or response, the oldest first. The listener's mu guards it.
type backlog struct {
	conns list.List // of *conn
	bytes int
}

// backlogEntry is one connection's share of the backlog.
type backlogEntry struct {
	shared bool // The body of its response is the same for all, and takes no memory of its own.
	left   int  // Bytes of the response that are not written. Only the goroutine of the connection uses these two.

	bytes   int           // The listener's mu guards these two.
	element *list.Element // In the backlog; nil: there is no backlog entry.
}

// setBacklog sets the bytes that a connection has in the backlog.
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
		c.backlog.bytes, c.backlog.element = 0, l.backlog.conns.PushBack(c)
	}
	l.backlog.bytes, c.backlog.bytes = l.backlog.bytes+bytes-c.backlog.bytes, bytes
	for l.backlog.bytes > maxBacklog && l.backlog.conns.Len() > 1 {
		l.evictLocked(l.backlog.conns.Front().Value.(*conn))
	}
}

// trackResponse counts a response until it is written.
func (c *conn) trackResponse(ctx *fasthttp.RequestCtx) {
	if !c.backlog.shared && !ctx.IsHead() && !ctx.Response.IsBodyStream() && len(ctx.Response.Body()) >= minBacklogBytes {
		c.backlog.left = len(ctx.Response.Body())
		c.setBacklog(c.backlog.left)
	}
	c.backlog.shared = false
}

// Write also ends the backlog entry, with its last bytes.
func (c *conn) Write(b []byte) (n int, err error) {
	if n, err = c.Conn.Write(b); c.backlog.left > 0 {
		if c.backlog.left -= n; c.backlog.left <= 0 {
			c.listener.mu.Lock()
			defer c.listener.mu.Unlock()
			c.listener.clearBacklog(c)
		}
	}
	return n, err
}

// clearBacklog ends the backlog entry of a connection, if it has one. The caller holds mu.
func (l *listener) clearBacklog(c *conn) {
	if c.backlog.element != nil {
		l.backlog.conns.Remove(c.backlog.element)
		l.backlog.bytes, c.backlog.element = l.backlog.bytes-c.backlog.bytes, nil
	}
}
