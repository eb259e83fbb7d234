package socket

import (
	"net/netip"

	"kith.example/gateway/ratelimit"
	"kith.example/gateway/session"
	"kith.example/gateway/wire"
)

// A connection is unauthenticated until it sends a valid token. Such connections are limited per IP
// address, in total, and by buffered bytes, so that they cannot crowd out authenticated clients. At a
// connection limit, a new connection evicts an older unauthenticated one, so silent connections cannot
// lock out new clients either. Loopback has no per-address limit, because all clients of a local proxy
// share that address.

// maxBytesUnderPressure limits an incomplete handshake or first message while MaxUnauthenticatedBytes is
// exceeded. It fits a token and a typical user's channels.
const maxBytesUnderPressure = 4 << 10

// addressOf returns the address or network to which MaxPerAddress applies. The zero
// Prefix means that there is no cap.
func addressOf(ip netip.Addr) netip.Prefix {
	if ip.IsLoopback() {
		return netip.Prefix{}
	}
	return ratelimit.AddressOf(ip)
}

// refusalFor reserves a slot for a new connection and returns "", or returns the reason for rejecting it.
// It may evict an unauthenticated connection to make room. Evicting only from this loop is sufficient,
// because the kernel balances connections across loops.
func (l *loop) refusalFor(address netip.Prefix) (reason string) {
	s := l.server
	if s.draining.Load() {
		return "draining"
	}
	if s.unauthenticated.Load() >= int64(s.cfg.MaxUnauthenticated) {
		l.evict(l.unauthenticated.Next()) // If this loop has nothing to evict, the limit is exceeded by one.
	}
	open := s.Connections() + len(s.httpListener.backlog)
	if open >= s.cfg.MaxConnections && !l.evict(l.unauthenticated.Next()) {
		return "all"
	}
	if !l.acquireSlot(address) {
		return "address"
	}
	// Loops can race for the last slot, exceeding the limit by at most one connection each. FileReserve
	// covers the excess.
	s.open.Add(1)
	s.unauthenticated.Add(1)
	return ""
}

// acquireSlot reserves a connection slot for an address, evicting one of its unauthenticated connections
// if necessary.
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
		return true // In a proxy chain, the real client's address is still to come.
	}
	c.proxied = false
	address := s.cfg.addressOf(client)
	if !c.loop.acquireSlot(address) {
		s.metrics.overCap.WithLabelValues("address").Inc()
		return false
	}
	s.addresses.Release(c.address)
	c.loop.unauthenticated.Remove(c.unauthenticated)
	c.address = address
	c.unauthenticated = c.loop.unauthenticated.Add(c, address)
	return true
}

// ClientIP implements session.RemoteConn.
func (c *conn) ClientIP() netip.Addr {
	if c.address.IsValid() || c.proxied {
		return c.address.Addr()
	}
	return netip.IPv6Loopback() // See addressOf.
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

// leaveUnauthenticated stops counting c against the limits for unauthenticated connections. It is called
// when c authenticates or closes.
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

// maxMessage returns the size of the largest message to process (limit) and the largest to skip without
// disconnecting (most). Messages from unauthenticated connections are never skipped.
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

// failProtocol closes the session after a decoding error. If a message was too large only for the reduced
// limit under memory pressure, the client is told to retry.
func (c *conn) failProtocol(err error, limit int) {
	if limit < wire.MaxMessageBytes && session.IsTooLarge(err) {
		c.session.Disconnect(session.Overloaded)
		return
	}
	c.session.Fail(err)
}
