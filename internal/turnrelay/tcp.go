package turnrelay

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"kith.example/actors/limiter"
	"kith.example/gateway/ratelimit"
)

const (
	// MaxConnections limits the relay's TCP connections, and so its file descriptors.
	MaxConnections = 1000
	// maxConnectionsPerAddress allows for a call of 8 behind one NAT, during an ICE restart.
	maxConnectionsPerAddress = 128
	// allocateTimeout is how long a connection stays open without an allocation.
	allocateTimeout = 10 * time.Second
	// writeTimeout disconnects a client that has stopped reading.
	writeTimeout = 10 * time.Second
	// acceptRetryDelay is the pause after an error such as EMFILE.
	acceptRetryDelay = 100 * time.Millisecond
)

// tcpListener limits the number and lifetime of TCP connections, which pion does not.
type tcpListener struct {
	net.Listener
	addresses *ratelimit.Addresses
	kept      *limiter.Pool // connections with an allocation
	metrics   *metrics

	mu sync.Mutex // guards the fields below, tcpConn.pending and tcpConn.slot
	// conns is nil after Close. Its keys are the pointers that RemoteAddr returns, which pion passes to event
	// handlers.
	conns   map[net.Addr]*tcpConn
	pending ratelimit.EvictionQueue[*tcpConn] // connections without an allocation
}

func newTCPListener(l net.Listener, limits *limiter.Limiter, m *metrics) *tcpListener {
	kept := limits.NewPool(limiter.Config{Name: "relay_connections", Capacity: MaxConnections})
	return &tcpListener{Listener: l, kept: kept, addresses: ratelimit.NewAddresses(maxConnectionsPerAddress), metrics: m, conns: map[net.Addr]*tcpConn{}}
}

// Accept returns the next connection within the limits. It fails only after Close, because pion stops
// accepting at the first error.
func (l *tcpListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil, err
		}
		if err != nil {
			time.Sleep(acceptRetryDelay)
			continue
		}
		if c := l.add(conn); c != nil {
			return c, nil
		}
		l.metrics.tooManyConnections.Inc()
		_ = conn.Close() // Nothing was written.
	}
}

// add registers a connection, or returns nil if there is no room. A full listener first evicts a connection
// that has no allocation, so that clients without credentials cannot fill it.
func (l *tcpListener) add(conn net.Conn) *tcpConn {
	c := &tcpConn{Conn: conn, listener: l, reader: bufio.NewReader(conn)}
	if ip := ratelimit.PeerOf(conn.RemoteAddr()); !ip.IsLoopback() {
		c.address = ratelimit.AddressOf(ip)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.conns) >= MaxConnections {
		oldest := l.pending.Next()
		if oldest == nil {
			return nil
		}
		oldest.Conn.closeLocked()
	}
	if l.conns == nil || !l.addresses.Take(c.address) {
		return nil
	}
	l.conns[conn.RemoteAddr()] = c
	c.setPendingLocked(true)
	return c
}

// keep lets a client's connection stay open, because it has an allocation, if that fits the party's share. It ignores
// UDP clients.
func (l *tcpListener) keep(client net.Addr, party limiter.Party) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.conns[client]
	if c == nil || c.pending == nil {
		return
	}
	slot, err := l.kept.Take(party, 1)
	if err == nil {
		c.setPendingLocked(false)
		c.slot = slot
	}
}

// release undoes keep.
func (l *tcpListener) release(client net.Addr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c := l.conns[client]; c != nil {
		c.setPendingLocked(true)
	}
}

func (l *tcpListener) count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.conns)
}

// Close closes the listener and its connections.
func (l *tcpListener) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.conns {
		c.closeLocked()
	}
	l.conns = nil
	return l.Listener.Close()
}

// tcpConn is a client's TCP connection.
type tcpConn struct {
	net.Conn
	listener *tcpListener
	reader   *bufio.Reader
	address  netip.Prefix               // zero for loopback
	pending  *ratelimit.Entry[*tcpConn] // nil while it has an allocation
	slot     limiter.Lease              // in tcpListener.kept, while pending is nil
}

func (c *tcpConn) setPendingLocked(pending bool) {
	c.slot.Release()
	if c.pending != nil {
		c.listener.pending.Remove(c.pending)
		c.pending = nil
	}
	var deadline time.Time
	if pending {
		c.pending = c.listener.pending.Add(c, c.address)
		deadline = time.Now().Add(allocateTimeout)
	}
	_ = c.SetReadDeadline(deadline) // It fails only if the connection is closed.
}

// Read returns one whole STUN or ChannelData message. pion recurses for each partial read, so a client that
// sends single bytes could otherwise grow a stack by megabytes.
func (c *tcpConn) Read(b []byte) (int, error) {
	const magicCookie, stunHeaderBytes, channelHeaderBytes = 0x2112A442, 20, 4
	header, err := c.reader.Peek(8)
	if err != nil {
		return 0, err
	}
	size := int(binary.BigEndian.Uint16(header[2:]))
	if binary.BigEndian.Uint32(header[4:]) == magicCookie {
		size += stunHeaderBytes
	} else {
		size = channelHeaderBytes + (size+3)&^3
	}
	if size > len(b) {
		return 0, io.ErrShortBuffer
	}
	return io.ReadFull(c.reader, b[:size])
}

// Write closes the connection after an error, because a partial message would corrupt the stream.
func (c *tcpConn) Write(b []byte) (int, error) {
	_ = c.SetWriteDeadline(time.Now().Add(writeTimeout)) // It fails only if the connection is closed.
	n, err := c.Conn.Write(b)
	if err != nil {
		err = errors.Join(err, c.Close())
	}
	return n, err
}

// Close implements net.Conn. It is idempotent.
func (c *tcpConn) Close() error {
	c.listener.mu.Lock()
	defer c.listener.mu.Unlock()
	c.closeLocked()
	return nil
}

func (c *tcpConn) closeLocked() {
	if l := c.listener; l.conns[c.RemoteAddr()] == c {
		delete(l.conns, c.RemoteAddr())
		l.addresses.Release(c.address)
		c.setPendingLocked(false)
		_ = c.Conn.Close() // Unsent media may be lost.
	}
}
