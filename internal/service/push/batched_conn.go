package push

import (
	"bufio"
	"context"
	"net"
	"sync"
	"time"
)

const (
	// batchDelay is how long a write waits for others.
	batchDelay = time.Millisecond
	// batchBytes is the size at which a batch is written at once. It holds about 50 notifications.
	batchBytes = 32 << 10
)

// A batchedConn combines writes. Package net/http makes two system calls for each HTTP/2 request, which are a third of
// its cost, and a round sends many requests at once. Close discards an unwritten batch.
type batchedConn struct {
	net.Conn
	timer *time.Timer // calls flush

	mu    sync.Mutex // guards the fields below
	batch *bufio.Writer
	isDue bool // timer is running
}

// batched wraps the connections of dial in a batchedConn.
func (dial dialer) batched() dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		c := &batchedConn{Conn: conn, batch: bufio.NewWriterSize(conn, batchBytes)}
		c.timer = time.AfterFunc(batchDelay, c.flush)
		return c, nil
	}
}

// Write implements net.Conn. It may return the error of an earlier write.
func (c *batchedConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.isDue {
		c.isDue = true
		c.timer.Reset(batchDelay)
	}
	return c.batch.Write(p)
}

// flush writes the batch. If that fails, it closes the connection, so that the requests stop waiting for a response.
func (c *batchedConn) flush() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isDue = false
	if c.batch.Flush() != nil {
		_ = c.Close() // The next read or write reports the failure.
	}
}
