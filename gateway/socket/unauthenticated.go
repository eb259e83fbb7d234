package socket

import (
	"net/netip"

	"kith/gateway/ratelimit"
	"kith/gateway/session"
	"kith/gateway/wire"
)

// A connection is unauthenticated until it has sent a valid token. Unauthenticated
// connections are capped by address, by number and by the memory for their incomplete
// messages, so that they cannot keep out authenticated clients. When a cap is reached, a
// new connection replaces an older unauthenticated one, so that silent connections cannot
// keep out new clients either. Loopback has no cap by address, because all clients of a
// proxy on this machine have that address.

// maxBytesUnderPressure bounds the first message of an unauthenticated connection while
// MaxUnauthenticatedBytes is exceeded. 4 KiB: enough for a token and the channels of an
// ordinary user.
const maxBytesUnderPressure = 4 << 10

// addressOf returns the address or network to which MaxPerAddress applies. The zero
// Prefix means that there is no cap.
func addressOf(ip netip.Addr) netip.Prefix {
	if ip.IsLoopback() {
		return netip.Prefix{}
	}
	return ratelimit.AddressOf(ip)
}

// refusalFor counts a new connection, or returns why there is no room for it. To make
// room, it closes an unauthenticated connection of the same loop at once. The kernel
// distributes connections evenly among the loops, so each has its share of them.
func (l *loop) refusalFor(address netip.Prefix) (reason string) {
	s := l.server
	if s.draining.Load() {
		return "draining"
	}
	if s.unauthenticated.Load() >= int64(s.cfg.MaxUnauthenticated) {
		l.evict(l.unauthenticated.Next()) // If this loop has none, the cap is exceeded by one.
	}
	if s.open.Load() >= int64(s.cfg.MaxConnections) && !l.evict(l.unauthenticated.Next()) {
		return "all"
	}
	if !l.acquireSlot(address) {
		return "address"
	}
	// Several loops may take the last place at the same time. The cap is then exceeded by
	// at most the number of loops, and FileReserve is large enough for that.
	s.open.Add(1)
	s.unauthenticated.Add(1)
	return ""
}

// acquireSlot counts a connection of an address, if there is room or an unauthenticated
// connection of the address can be closed.
func (l *loop) acquireSlot(address netip.Prefix) bool {
	addresses := l.server.addresses
	return addresses.Take(address) || l.evict(l.unauthenticated.NextOf(address)) && addresses.Take(address)
}

// evict closes an unauthenticated connection to make room. It returns false if m is
// nil.
func (l *loop) evict(m *ratelimit.Entry[*conn]) bool {
	if m == nil {
		return false
	}
	l.server.metrics.evicted.Inc()
	m.Conn.close()
	return true
}

// setClient sets the address of the client behind a trusted proxy, and counts the
// connection for that address. It returns false if the address has too many connections.
func (c *conn) setClient(client netip.Addr) bool {
	s := c.loop.server
	if s.cfg.Proxies.Trust(client) {
		return true // The client is another trusted proxy, which may forward for others.
	}
	c.proxied = false
	address := s.cfg.addressOf(client)
	if !c.loop.acquireSlot(address) {
		s.metrics.overCap.WithLabelValues("address").Inc()
		return false
	}
	s.addresses.Release(c.address)
	c.loop.unauthenticated.Remove(c.unauthenticated)
	c.address, c.unauthenticated = address, c.loop.unauthenticated.Add(c, address)
	return true
}

// trackBuffered records how many bytes of incomplete messages the server stores for a connection.
func (c *conn) trackBuffered(left int) {
	c.partialBytes = int32(left)
	if c.unauthenticated != nil {
		held := c.partialBytes + int32(c.frames.Buffered())
		if h, ok := c.pendingHandshake(); ok {
			held += int32(h.unread())
		}
		c.loop.server.unauthenticatedBytes.Add(int64(held - c.countedBytes))
		c.countedBytes = held
	}
}

// leaveUnauthenticated removes a connection from the unauthenticated ones, because it has
// authenticated or is closed.
func (c *conn) leaveUnauthenticated() {
	if c.unauthenticated == nil {
		return
	}
	c.loop.unauthenticated.Remove(c.unauthenticated)
	c.unauthenticated = nil
	c.loop.server.unauthenticated.Add(-1)
	c.loop.server.unauthenticatedBytes.Add(-int64(c.countedBytes))
	c.countedBytes = 0
}

// overMemoryBudget reports whether the incomplete messages of unauthenticated connections exceed
// MaxUnauthenticatedBytes.
func (s *Server) overMemoryBudget() bool {
	return s.unauthenticatedBytes.Load() > int64(s.cfg.MaxUnauthenticatedBytes)
}

// maxMessage returns the maximum size of a message, and that of a larger message which is
// skipped. For unauthenticated connections both are the same: no message is skipped.
func (c *conn) maxMessage() (limit, most int) {
	s := c.loop.server
	switch {
	case c.unauthenticated == nil:
		return wire.MaxMessageBytes, wire.MaxSkippedBytes
	case s.overMemoryBudget():
		return maxBytesUnderPressure, maxBytesUnderPressure
	}
	return wire.MaxMessageBytes, wire.MaxMessageBytes
}

// failProtocol ends the session of a client that broke the protocol. limit is the maximum
// size that its message had.
func (c *conn) failProtocol(err error, limit int) {
	if limit < wire.MaxMessageBytes && session.IsTooLarge(err) {
		c.session.Disconnect(session.Overloaded)
		return
	}
	c.session.Fail(err)
}
