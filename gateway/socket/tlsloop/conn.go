// Package tlsloop runs crypto/tls connections on a gnet event loop.
//
// An event loop must not block, so when no data is available, the underlying Read returns [ErrWouldBlock].
// crypto/tls treats that error as a timeout and allows the Read to be retried. Go guarantees this only for
// real timeouts, so run the tests with every new Go version. A handshake cannot be retried, and needs its
// own goroutine until it completes.
package tlsloop

import (
	"crypto/tls"
	"errors"
	"net"
	"slices"

	"github.com/panjf2000/gnet/v2"
)

// RecordBytes is the largest payload of a TLS record (RFC 8446 §5.1). A Read with a
// buffer of this size returns all of one record.
const RecordBytes = 16 << 10

// A Conn is a TLS connection with a replaceable transport. After the handshake, it can move between
// blocking I/O and an event loop.
type Conn struct {
	*tls.Conn
	transport *transport
	borrowed  *readBuffer // nil while the connection is idle
	begun     bool        // Read has been called
}

// Server returns the server side of a TLS connection.
func Server(c net.Conn, cfg *tls.Config) *Conn {
	tr := &transport{Conn: c, limited: true, readBudget: maxHandshakeBytes}
	return &Conn{Conn: tls.Server(tr, cfg), transport: tr}
}

// Client returns the client side of a TLS connection.
func Client(c net.Conn, cfg *tls.Config) *Conn {
	tr := &transport{Conn: c}
	return &Conn{Conn: tls.Client(tr, cfg), transport: tr}
}

// Transport returns the underlying connection.
func (c *Conn) Transport() net.Conn { return c.transport.Conn }

// SetTransport replaces the underlying connection. early holds any bytes already read from the new
// connection, which are consumed first.
func (c *Conn) SetTransport(to net.Conn, early []byte) { c.transport.Conn = &PrefixConn{to, early} }

// MoveToLoop replaces the underlying connection by one on an event loop. From then on
// the Conn may only be used on that loop, and Read returns ErrWouldBlock if there is no
// data.
func (c *Conn) MoveToLoop(to gnet.Conn, early []byte) { c.SetTransport(loopConn{to}, early) }

// Append appends the next decrypted data to b. It returns ErrWouldBlock if there is none yet.
func (c *Conn) Append(b []byte) ([]byte, error) {
	b = slices.Grow(b, RecordBytes)
	c.borrowBuffer()
	n, err := c.Read(b[len(b):cap(b)])
	if n > 0 { // An error that comes with data is returned again by the next Read.
		err = nil
	}
	if errors.Is(err, ErrWouldBlock) {
		c.releaseBuffers()
	}
	return b[:len(b)+n], err
}

// Unread removes and returns the buffered ciphertext, for passing to SetTransport when the connection
// changes transports.
func (c *Conn) Unread() []byte {
	p, ok := c.transport.Conn.(*PrefixConn)
	if !ok {
		return nil
	}
	early := p.Prefix
	if loop, ok := p.Conn.(loopConn); ok {
		b, _ := loop.Next(-1) // Cannot fail, because it reads only buffered data.
		early = slices.Concat(early, b)
	}
	p.Prefix = nil
	return early
}

// PrefixConn is a connection whose Read returns Prefix before it reads from Conn.
type PrefixConn struct {
	net.Conn
	Prefix []byte
}

// Read implements io.Reader.
func (p *PrefixConn) Read(b []byte) (n int, err error) {
	if len(p.Prefix) == 0 {
		p.Prefix = nil
		return p.Conn.Read(b)
	}
	n = copy(b, p.Prefix)
	p.Prefix = p.Prefix[n:]
	return n, nil
}

// loopConn adapts a gnet connection for TLS. Its Read never blocks.
type loopConn struct{ gnet.Conn }

func (o loopConn) Read(b []byte) (int, error) {
	if o.InboundBuffered() == 0 {
		return 0, ErrWouldBlock
	}
	return o.Conn.Read(b)
}

// ErrWouldBlock is returned by a Read that would block.
var ErrWouldBlock net.Error = wouldBlockError{}

type wouldBlockError struct{}

func (wouldBlockError) Error() string { return "no data yet" }

// Timeout implements net.Error.
func (wouldBlockError) Timeout() bool { return true }

// Temporary implements net.Error. Returning true lets crypto/tls retry the read.
func (wouldBlockError) Temporary() bool { return true }
