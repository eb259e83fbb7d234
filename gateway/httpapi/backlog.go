package httpapi

import (
	"container/list"

	"github.com/valyala/fasthttp"

	"kith/gateway/limit"
)

// A response stays in memory until its client has read it, which nobody can make them do. So all such responses have one bound.
// Beyond it the oldest loses its connection: to refuse the newest would let those who do not read keep out those who do.

const (
	// maxUnsent bounds the bytes of these responses, like those of requests in progress.
	maxUnsent = limit.MaxHeld
	// leastCounted leaves out the small ones. The kernel takes them at once.
	leastCounted = 16 << 10
)

// unsent has the connections with such a response, the oldest first. The listener's mu guards it.
type unsent struct {
	conns list.List // of *conn
	bytes int
}

// A debt is the response that a connection has not written yet.
type debt struct {
	shared bool // Its body is the same for all, and takes no memory of its own.
	left   int  // Bytes. Only the goroutine of the connection uses these two.

	bytes int           // The listener's mu guards these two.
	place *list.Element // In unsent; nil: there is no debt.
}

// owe counts a response until it is written.
func (c *conn) owe(ctx *fasthttp.RequestCtx) {
	shared := c.debt.shared
	if c.debt.shared = false; shared || ctx.IsHead() || ctx.Response.IsBodyStream() || len(ctx.Response.Body()) < leastCounted {
		return
	}
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, there := l.conns[c]; !there {
		return
	}
	l.settle(c)
	c.debt.left = len(ctx.Response.Body())
	c.debt.bytes, c.debt.place = c.debt.left, l.unsent.conns.PushBack(c)
	for l.unsent.bytes += c.debt.bytes; l.unsent.bytes > maxUnsent && l.unsent.conns.Len() > 1; {
		l.cut(l.unsent.conns.Front().Value.(*conn))
	}
}

// Write also ends the debt, with its last bytes.
func (c *conn) Write(b []byte) (n int, err error) {
	if n, err = c.Conn.Write(b); c.debt.left > 0 {
		if c.debt.left -= n; c.debt.left <= 0 {
			c.listener.mu.Lock()
			defer c.listener.mu.Unlock()
			c.listener.settle(c)
		}
	}
	return n, err
}

// settle ends the debt of a connection, if it has one. The caller holds mu.
func (l *listener) settle(c *conn) {
	if c.debt.place != nil {
		l.unsent.conns.Remove(c.debt.place)
		l.unsent.bytes, c.debt.place = l.unsent.bytes-c.debt.bytes, nil
	}
}
