package turnrelay

import (
	"bytes"
	"cmp"
	"errors"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pion/turn/v5"

	"kith.example/actors/limiter"
)

const (
	// maxAllocations limits the relay's memory. Each allocation has a goroutine and a queue.
	maxAllocations = 10_000
	// maxParticipantAllocations allows for 7 peers, 2 transports and 4 network interfaces, twice during an
	// ICE restart. A further allocation replaces the least recently used one, because a device that has
	// changed networks cannot release its old ones.
	maxParticipantAllocations = 128
	// maxChannels limits the channels that one allocation binds, because pion scans them for each packet.
	maxChannels  = 256
	bytesPerMbit = 1_000_000 / 8
	// maxParticipantBytes limits what one participant sends per second. It allows for HD video to 3 peers.
	maxParticipantBytes = 10 * bytesPerMbit
	// minPacketCost is the least number of bytes that a packet counts as, so that the bandwidth limits also
	// limit CPU time.
	minPacketCost = 200
	// maxQueuedPackets limits the packets that wait for one receiver. It holds a video key frame.
	maxQueuedPackets = 128

	// Relayed ports start above the ports that browsers block.
	firstPort, portCount = 16384, 65536 - 16384
)

// relayIP is the IP address of every allocation. It is reserved for documentation (RFC 5737), so no host has it.
var relayIP = net.IPv4(192, 0, 2, 1)

func isRelayIP(_ net.Addr, peer net.IP) bool { return peer.Equal(relayIP) }

// allocator creates the in-memory sockets of allocations.
type allocator struct{ *Relay }

// Validate implements turn.RelayAddressGenerator.
func (allocator) Validate() error { return nil }

// AllocateListener rejects TCP allocations (RFC 6062), which WebRTC does not use.
func (allocator) AllocateListener(turn.AllocateListenerConfig) (net.Listener, net.Addr, error) {
	return nil, nil, errors.ErrUnsupported
}

// AllocateConn rejects outgoing TCP connections (RFC 6062).
func (allocator) AllocateConn(turn.AllocateConnConfig) (net.Conn, error) {
	return nil, errors.ErrUnsupported
}

// AllocatePacketConn implements turn.RelayAddressGenerator.
func (a allocator) AllocatePacketConn(c turn.AllocateListenerConfig) (net.PacketConn, net.Addr, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	p := a.participants[c.UserID]
	switch {
	case p == nil || c.Network != "udp4":
		return nil, nil, errors.ErrUnsupported
	case len(p.sockets) >= maxParticipantAllocations:
		slices.MinFunc(p.sockets, func(x, y *socket) int { return cmp.Compare(x.usedAt.Load(), y.usedAt.Load()) }).closeLocked()
	}
	slot, err := a.allocations.Take(p.party, 1)
	if err != nil {
		a.metrics.tooManyAllocations.Inc()
		return nil, nil, err
	}
	s := &socket{
		relay: a.Relay, owner: p, slot: slot, addr: &net.UDPAddr{IP: relayIP, Port: a.freePort()},
		queue: make(chan packet, maxQueuedPackets), closed: make(chan struct{}),
	}
	s.usedAt.Store(a.now().UnixNano())
	a.sockets[s.addr.Port] = s
	p.sockets = append(p.sockets, s)
	return s, s.addr, nil
}

// freePort always finds a port, because maxAllocations is less than portCount.
func (a allocator) freePort() int {
	for {
		port := firstPort + a.nextPort
		a.nextPort = (a.nextPort + 1) % portCount
		if a.sockets[port] == nil {
			return port
		}
	}
}

// socketAt returns the socket with a relayed address, or nil.
func (r *Relay) socketAt(addr net.Addr) *socket {
	udp, ok := addr.(*net.UDPAddr)
	if !ok || !udp.IP.Equal(relayIP) {
		return nil
	}
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.sockets[udp.Port]
}

// A socket is the relayed side of an allocation. When it closes, pion deletes the allocation.
type socket struct {
	relay    *Relay
	owner    *participant
	slot     limiter.Lease // in Relay.allocations; guarded by Relay.mu
	addr     *net.UDPAddr
	queue    chan packet
	closed   chan struct{}
	usedAt   atomic.Int64 // when it was created or last sent, in Unix nanoseconds
	channels atomic.Int32 // how many it has ever bound
}

type packet struct {
	from *net.UDPAddr
	data []byte
}

// WriteTo queues a packet for a socket of the same call. Like UDP, it never blocks and reports no loss.
func (s *socket) WriteTo(b []byte, addr net.Addr) (int, error) {
	select {
	case <-s.closed:
		return 0, net.ErrClosed
	default:
	}
	m := s.relay.metrics
	now := s.relay.now()
	cost := max(len(b), minPacketCost)
	s.usedAt.Store(now.UnixNano())
	switch to := s.relay.socketAt(addr); {
	case to == nil || to.owner.call != s.owner.call:
		m.noPeer.Inc()
	case !s.owner.bandwidth.AllowN(now, cost):
		m.participantLimit.Inc()
	case !s.relay.bandwidth.Allow(s.owner.party, int64(cost), now):
		m.relayLimit.Inc()
	default:
		select {
		case to.queue <- packet{s.addr, bytes.Clone(b)}:
			m.packets.Inc()
			m.bytes.Add(float64(len(b)))
		default:
			m.queueFull.Inc()
		}
	}
	return len(b), nil
}

// ReadFrom implements net.PacketConn.
func (s *socket) ReadFrom(b []byte) (int, net.Addr, error) {
	select {
	case p := <-s.queue:
		return copy(b, p.data), p.from, nil
	case <-s.closed:
		return 0, nil, net.ErrClosed
	}
}

// Close implements net.PacketConn. It is idempotent.
func (s *socket) Close() error {
	s.relay.mu.Lock()
	defer s.relay.mu.Unlock()
	s.closeLocked()
	return nil
}

func (s *socket) closeLocked() {
	if i := slices.Index(s.owner.sockets, s); i >= 0 {
		s.owner.sockets = slices.Delete(s.owner.sockets, i, i+1)
		delete(s.relay.sockets, s.addr.Port)
		s.slot.Release()
		close(s.closed)
	}
}

// LocalAddr implements net.PacketConn.
func (s *socket) LocalAddr() net.Addr { return s.addr }

// SetDeadline is not supported.
func (*socket) SetDeadline(time.Time) error { return errors.ErrUnsupported }

// SetReadDeadline is not supported.
func (*socket) SetReadDeadline(time.Time) error { return errors.ErrUnsupported }

// SetWriteDeadline is not supported.
func (*socket) SetWriteDeadline(time.Time) error { return errors.ErrUnsupported }
