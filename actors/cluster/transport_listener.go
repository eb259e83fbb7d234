package cluster

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
)

const (
	// maxUnauthenticated limits inbound connections that have not proved a known key.
	maxUnauthenticated = 128
	// maxUnauthenticatedBytes limits what such a connection can send. It fits the handshakes and a few
	// join requests.
	maxUnauthenticatedBytes = 64 << 10
	// maxPendingJoins limits concurrent join requests from unauthenticated peers, because each request
	// makes a call to the leader.
	maxPendingJoins = 8

	// Each node and gateway opens two connections. Nodes have a reserve for connections that are closing.
	maxNodeConnections, maxGatewayConnections = 4 * maxMembers, 2 * maxGateways
	// maxOtherSetConnections allows for five nodes in each of the other replica sets.
	maxOtherSetConnections = 2 * 5 * entity.Shards
)

// peerListener accepts connections from nodes and gateways. Each role has a separate limit, so that
// neither unauthenticated peers nor gateways can lock nodes out. At maxUnauthenticated, it closes the
// oldest connection of the address that has the most.
type peerListener struct {
	net.Listener
	roleOf func(keyPin) role
	joins  chan struct{} // semaphore for join requests

	mu    sync.Mutex                // guards conns, and peerConn.pin and role
	conns [roleNode + 1][]*peerConn // by role, oldest first
}

// peerConn is an inbound connection.
type peerConn struct {
	net.Conn
	listener *peerListener
	from     netip.Addr
	pin      keyPin
	role     role

	expiry        *time.Timer // closes the connection unless it authenticates
	authenticated atomic.Bool
	received      int // bytes read while unauthenticated
}

func newPeerListener(l net.Listener, roleOf func(keyPin) role) *peerListener {
	return &peerListener{Listener: l, roleOf: roleOf, joins: make(chan struct{}, maxPendingJoins)}
}

// Accept implements net.Listener.
func (p *peerListener) Accept() (net.Conn, error) {
	conn, err := p.Listener.Accept()
	if err != nil {
		return nil, err
	}
	pc := &peerConn{Conn: conn, listener: p, from: conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr()}
	pc.expiry = time.AfterFunc(rpcTimeout, func() { _ = conn.Close() }) // gRPC then closes pc.
	if evicted := p.add(pc); evicted != nil {
		_ = evicted.Close() // Closing unblocks the reader.
	}
	return pc, nil
}

// add tracks a new unauthenticated connection. If that exceeds the limit, it returns the connection to
// evict.
func (p *peerListener) add(pc *peerConn) (evicted *peerConn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := append(p.conns[roleUnauthenticated], pc)
	p.conns[roleUnauthenticated] = all
	if len(all) <= maxUnauthenticated {
		return nil
	}
	from := map[netip.Addr]int{}
	most := 0
	for _, c := range all {
		from[c.from]++
		most = max(most, from[c.from])
	}
	evicted = all[slices.IndexFunc(all, func(c *peerConn) bool { return from[c.from] == most })]
	p.drop(evicted)
	return evicted
}

// drop stops tracking pc, and reports whether it was tracked. The caller must hold p.mu.
func (p *peerListener) drop(pc *peerConn) bool {
	i := slices.Index(p.conns[pc.role], pc)
	if i >= 0 {
		p.conns[pc.role] = slices.Delete(p.conns[pc.role], i, i+1)
	}
	return i >= 0
}

// closeOutdated closes the connections whose key has been revoked or added since their handshake.
func (p *peerListener) closeOutdated() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, pc := range slices.Concat(p.conns[roleUnauthenticated], p.conns[roleGateway]) {
		if p.roleOf(pc.pin) != pc.role {
			_ = pc.Conn.Close() // gRPC then closes pc.
		}
	}
}

// authenticate records the key that the peer has proved, and returns its role.
func (pc *peerConn) authenticate(pin keyPin) (role, error) {
	p := pc.listener
	p.mu.Lock()
	defer p.mu.Unlock()
	pc.pin = pin
	role := p.roleOf(pin)
	switch open := len(p.conns[role]); {
	case role == roleUnauthenticated:
		return role, nil
	case role == roleNode && open >= maxNodeConnections+maxOtherSetConnections, role == roleGateway && open >= maxGatewayConnections:
		return role, errors.New("too many connections")
	case !p.drop(pc):
		return role, net.ErrClosed
	}
	pc.role = role
	p.conns[role] = append(p.conns[role], pc)
	pc.expiry.Stop()
	pc.authenticated.Store(true)
	return role, nil
}

// Read implements net.Conn.
func (pc *peerConn) Read(b []byte) (int, error) {
	n, err := pc.Conn.Read(b)
	if !pc.authenticated.Load() {
		pc.received += n
		if pc.received > maxUnauthenticatedBytes {
			return 0, errors.New("too much data from an unauthenticated peer")
		}
	}
	return n, err
}

// Close implements net.Conn.
func (pc *peerConn) Close() error {
	pc.expiry.Stop()
	pc.listener.mu.Lock()
	pc.listener.drop(pc)
	pc.listener.mu.Unlock()
	return pc.Conn.Close()
}
