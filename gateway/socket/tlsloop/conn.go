// Package tlsloop runs TLS connections on an event loop of gnet, with crypto/tls.
//
// A tls.Conn blocks, which an event loop must not do. But crypto/tls lets a Read be
// repeated after a temporary error, such as a timeout. So on a loop, a Read without
// data returns such an error (ErrLater). Go guarantees this for timeouts only, so the
// tests have to pass with each new version of Go. A handshake cannot be repeated; it
// needs a goroutine until it is complete.
package tlsloop

import (
	"crypto/tls"
	"net"
	"slices"

	"github.com/panjf2000/gnet/v2"
)

// RecordBytes is the largest payload of a TLS record (RFC 8446 §5.1). A Read with a
// buffer of this size returns all of one record.
const RecordBytes = 16 << 10

// A Conn is a TLS connection whose underlying connection can be replaced: a blocking
// one for the handshake, then one on an event loop, or another blocking one.
type Conn struct {
	*tls.Conn
	under *under
	begun bool // Read has been called
}

// Server returns the server side of a TLS connection.
func Server(c net.Conn, cfg *tls.Config) *Conn {
	u := &under{Conn: c, rationed: true, ration: maxHandshakeBytes}
	return &Conn{Conn: tls.Server(u, cfg), under: u}
}

// Client returns the client side of a TLS connection.
func Client(c net.Conn, cfg *tls.Config) *Conn {
	u := &under{Conn: c}
	return &Conn{Conn: tls.Client(u, cfg), under: u}
}

// Under returns the underlying connection.
func (c *Conn) Under() net.Conn { return c.under.Conn }

// Move replaces the underlying connection. early is what was already read from the new
// one.
func (c *Conn) Move(to net.Conn, early []byte) { c.under.Conn = &Ahead{to, early} }

// MoveToLoop replaces the underlying connection by one on an event loop. From then on
// the Conn may only be used on that loop, and Read returns ErrLater if there is no
// data.
func (c *Conn) MoveToLoop(to gnet.Conn, early []byte) { c.Move(onLoop{to}, early) }

// Append appends the next decrypted data to b. It returns ErrLater if there is none yet.
func (c *Conn) Append(b []byte) ([]byte, error) {
	b = slices.Grow(b, RecordBytes)
	n, err := c.Read(b[len(b):cap(b)])
	if n > 0 { // An error that comes with data is returned again by the next Read.
		err = nil
	}
	return b[:len(b)+n], err
}

// Unread takes the bytes that were received but not decrypted, so that the connection
// can be moved away from its event loop.
func (c *Conn) Unread() []byte {
	a, ok := c.under.Conn.(*Ahead)
	if !ok {
		return nil
	}
	early := a.Early
	if loop, ok := a.Conn.(onLoop); ok {
		b, _ := loop.Next(-1) // It cannot fail: it takes only buffered data.
		early = slices.Concat(early, b)
	}
	a.Early = nil
	return early
}

// Ahead is a connection from which some bytes were already read. Read returns them
// first.
type Ahead struct {
	net.Conn
	Early []byte // what to return first
}

func (a *Ahead) Read(b []byte) (n int, err error) {
	if len(a.Early) == 0 {
		a.Early = nil
		return a.Conn.Read(b)
	}
	n = copy(b, a.Early)
	a.Early = a.Early[n:]
	return n, nil
}

// onLoop adapts a gnet connection for TLS. Its Read never blocks.
type onLoop struct{ gnet.Conn }

func (o onLoop) Read(b []byte) (int, error) {
	if o.InboundBuffered() == 0 {
		return 0, ErrLater
	}
	return o.Conn.Read(b)
}

// ErrLater is returned by a Read that would block.
var ErrLater net.Error = later{}

type later struct{}

func (later) Error() string   { return "no data yet" }
func (later) Timeout() bool   { return true }
func (later) Temporary() bool { return true }
