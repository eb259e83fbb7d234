package tlsloop

import (
	"errors"
	"net"
	"sync/atomic"
	"syscall"
	"time"
)

// Close closes the connection without blocking. The Close of a tls.Conn blocks for up to
// 5 s if the client does not read. It also waits for a write in progress, and that may
// have no deadline: crypto/tls answers a KeyUpdate while it reads.
func (c *Conn) Close() error {
	c.transport.closing.Store(true)
	_ = c.transport.Conn.SetWriteDeadline(time.Unix(1, 0)) // Ends a write in progress. On a loop there is none.
	return c.Conn.Close()
}

// transport is the replaceable connection beneath a tls.Conn.
type transport struct {
	net.Conn
	closing atomic.Bool // from now on, Write does not block

	limited    bool // it is a server's
	readBudget int  // bytes that may be read before data has to come out; the reader's
}

func (tr *transport) SetWriteDeadline(t time.Time) error {
	if tr.closing.Load() {
		return nil
	}
	return tr.Conn.SetWriteDeadline(t)
}

func (tr *transport) Write(b []byte) (int, error) {
	if tr.closing.Load() {
		return writeNow(tr.Conn, b)
	}
	return tr.Conn.Write(b)
}

// writeNow writes as much as fits into the send buffer of a socket.
func writeNow(to net.Conn, b []byte) (n int, err error) {
	if ahead, ok := to.(*PrefixConn); ok {
		to = ahead.Conn
	}
	socket, ok := to.(syscall.Conn)
	if !ok {
		return 0, ErrWouldBlock
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0, err
	}
	var failure error
	err = raw.Control(func(fd uintptr) { n, failure = syscall.Write(int(fd), b) })
	return max(0, n), errors.Join(err, failure)
}
