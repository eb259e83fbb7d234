package tlsloop

import (
	"errors"
	"net"
	"sync/atomic"
	"syscall"
	"time"
)

// Close closes the connection without blocking. By contrast, tls.Conn.Close blocks for up to 5 seconds if
// the peer is not reading. It also waits for any write in progress, such as a KeyUpdate reply, which may
// have no deadline.
func (c *Conn) Close() error {
	c.transport.closing.Store(true)
	_ = c.transport.Conn.SetWriteDeadline(time.Unix(1, 0)) // Interrupt any blocked write.
	return c.Conn.Close()
}

// transport is the replaceable connection beneath a tls.Conn.
type transport struct {
	net.Conn
	closing atomic.Bool // makes Write non-blocking

	limited    bool // enforce readBudget; set on the server side
	readBudget int  // bytes that may be read without yielding plaintext; used only by the reader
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
