package transport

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

	// Each node and gateway opens two connections. Nodes have a reserve for connections that are closing.
	maxNodeConnections, maxGatewayConnections = 4 * MaxMembers, 2 * MaxGateways
	// maxOtherSetConnections allows for five nodes in each of the other replica sets.
	maxOtherSetConnections = 2 * 5 * entity.Shards

	// Descriptors estimates the file descriptors that a node needs for its connections.
	Descriptors = 2*maxNodeConnections + maxGatewayConnections + maxUnauthenticated
)

// Listener accepts connections from nodes and gateways. Each role has a separate limit, so that
// neither unauthenticated peers nor gateways can lock nodes out. At maxUnauthenticated, it closes the
// oldest connection of the address that has the most.
type Listener struct {
	net.Listener
	roleOf func(KeyPin) Role

	mu    sync.Mutex                // guards conns, and peerConn.pin and role
	conns [RoleNode + 1][]*peerConn // by role, oldest first
}

// peerConn is an inbound connection.
type peerConn struct {
	net.Conn
	listener *Listener
	from     netip.Addr
	pin      KeyPin
	role     Role

	expiry        *time.Timer // closes the connection unless it authenticates
	authenticated atomic.Bool
	received      int // bytes read while unauthenticated
}

// NewListener limits the connections of l. roleOf returns the current role of a key.
func NewListener(l net.Listener, roleOf func(KeyPin) Role) *Listener {
	return &Listener{Listener: l, roleOf: roleOf}
}

// Accept implements net.Listener.
func (p *Listener) Accept() (net.Conn, error) {
	conn, err := p.Listener.Accept()
	if err != nil {
		return nil, err
	}
	pc := &peerConn{Conn: conn, listener: p, from: conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr()}
	pc.expiry = time.AfterFunc(RPCTimeout, func() { _ = conn.Close() }) // gRPC then closes pc.
	if evicted := p.add(pc); evicted != nil {
		_ = evicted.Close() // Closing unblocks the reader.
	}
	return pc, nil
}

// add tracks a new unauthenticated connection. If that exceeds the limit, it returns the connection to
// evict.
func (p *Listener) add(pc *peerConn) (evicted *peerConn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := append(p.conns[RoleUnauthenticated], pc)
	p.conns[RoleUnauthenticated] = all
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
func (p *Listener) drop(pc *peerConn) bool {
	i := slices.Index(p.conns[pc.role], pc)
	if i >= 0 {
		p.conns[pc.role] = slices.Delete(p.conns[pc.role], i, i+1)
	}
	return i >= 0
}

// CloseOutdated closes the connections whose key has been revoked or added since their handshake.
func (p *Listener) CloseOutdated() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, pc := range slices.Concat(p.conns[RoleUnauthenticated], p.conns[RoleGateway]) {
		if p.roleOf(pc.pin) != pc.role {
			_ = pc.Conn.Close() // gRPC then closes pc.
		}
	}
}

// authenticate records the key that the peer has proved, and returns its role.
func (pc *peerConn) authenticate(pin KeyPin) (Role, error) {
	p := pc.listener
	p.mu.Lock()
	defer p.mu.Unlock()
	pc.pin = pin
	role := p.roleOf(pin)
	switch open := len(p.conns[role]); {
	case role == RoleUnauthenticated:
		return role, nil
	case role == RoleNode && open >= maxNodeConnections+maxOtherSetConnections, role == RoleGateway && open >= maxGatewayConnections:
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

const (
	// MaxMembers limits the size of a replica set, because the leader sends every entry to every member.
	MaxMembers = 16
)

const (
	// MaxGateways limits the gateways that are connected to a node.
	MaxGateways = 128
)
