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
	c.under.closing.Store(true)
	_ = c.under.Conn.SetWriteDeadline(time.Unix(1, 0)) // Ends a write in progress. On a loop there is none.
	return c.Conn.Close()
}

// under is the replaceable connection that a tls.Conn reads from and writes to.
type under struct {
	net.Conn
	closing atomic.Bool // from now on, Write does not block

	rationed bool // it is a server's
	ration   int  // bytes that may be read before data has to come out; the reader's
}

func (u *under) SetWriteDeadline(t time.Time) error {
	if u.closing.Load() {
		return nil
	}
	return u.Conn.SetWriteDeadline(t)
}

func (u *under) Write(b []byte) (int, error) {
	if u.closing.Load() {
		return writeNow(u.Conn, b)
	}
	return u.Conn.Write(b)
}

// writeNow writes as much as fits into the send buffer of a socket.
func writeNow(to net.Conn, b []byte) (n int, err error) {
	if ahead, ok := to.(*Ahead); ok {
		to = ahead.Conn
	}
	socket, ok := to.(syscall.Conn)
	if !ok {
		return 0, ErrLater
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0, err
	}
	var failure error
	err = raw.Control(func(fd uintptr) { n, failure = syscall.Write(int(fd), b) })
	return max(0, n), errors.Join(err, failure)
}
