package cluster

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	// maxUnauthenticated limits peer connections that have not finished the handshake.
	maxUnauthenticated = 128
	// maxPendingJoins bounds the join requests of unauthenticated peers that are being decided. Each takes a member's connection to the leader.
	maxPendingJoins = 8
)

// peerListener accepts connections from other nodes. Unauthenticated connections have a separate
// limit, so they cannot lock members out. At that limit it closes the oldest connection of the
// address that has the most.
type peerListener struct {
	net.Listener
	members chan struct{} // has an element for each connection that was let in
	joins   chan struct{} // and for each join request

	mu              sync.Mutex  // guards unauthenticated, and the field member of all connections
	unauthenticated []*peerConn // the oldest first
}

// peerConn is an inbound connection from another node.
type peerConn struct {
	net.Conn
	listener *peerListener
	from     netip.Addr
	member   bool // it has an element in members
}

type peerConnKey struct{}

func newPeerListener(l net.Listener) *peerListener {
	return &peerListener{Listener: l, members: make(chan struct{}, maxConnections), joins: make(chan struct{}, maxPendingJoins)}
}

// Accept implements net.Listener.
func (p *peerListener) Accept() (net.Conn, error) {
	conn, err := p.Listener.Accept()
	if err != nil {
		return nil, err
	}
	pc := &peerConn{Conn: conn, listener: p, from: conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr()}
	if evicted := p.add(pc); evicted != nil {
		_ = evicted.Close() // Its reader notices.
	}
	return pc, nil
}

// add adds an unauthenticated peer, and returns the one that has to go for it, or nil.
func (p *peerListener) add(pc *peerConn) (evicted *peerConn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.unauthenticated = append(p.unauthenticated, pc); len(p.unauthenticated) <= maxUnauthenticated {
		return nil
	}
	from, limit := map[netip.Addr]int{}, 0
	for _, s := range p.unauthenticated {
		from[s.from]++
		limit = max(limit, from[s.from])
	}
	evicted = p.unauthenticated[slices.IndexFunc(p.unauthenticated, func(s *peerConn) bool { return from[s.from] == limit })]
	p.drop(evicted)
	return evicted
}

// drop reports whether a connection was among the unauthenticated peers. mu is held.
func (p *peerListener) drop(pc *peerConn) bool {
	i := slices.Index(p.unauthenticated, pc)
	if i >= 0 {
		p.unauthenticated = slices.Delete(p.unauthenticated, i, i+1)
	}
	return i >= 0
}

// withPeerConn is http.Server.ConnContext.
func withPeerConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, peerConnKey{}, c.(*tls.Conn).NetConn())
}

// admit counts the connection of a request as a member's, and reports whether there was room in time. The handshake is too
// early for that: tls.Config.VerifyConnection runs before the other side has proved that the key is its own.
func (p *peerListener) admit(ctx context.Context) bool {
	pc := ctx.Value(peerConnKey{}).(*peerConn)
	p.mu.Lock()
	known := pc.member
	p.mu.Unlock()
	if known {
		return true
	}
	select {
	case p.members <- struct{}{}:
	case <-ctx.Done():
		return false
	case <-time.After(connectTimeout):
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if pc.member = p.drop(pc); !pc.member { // It was closed meanwhile.
		<-p.members
	}
	return pc.member
}

// Close implements net.Conn.
func (pc *peerConn) Close() error {
	pc.listener.mu.Lock()
	if pc.listener.drop(pc); pc.member {
		pc.member = false
		<-pc.listener.members
	}
	pc.listener.mu.Unlock()
	return pc.Conn.Close()
}

// limitUnauthenticated gives an unauthenticated peer little time for the rest of a request, and no second one.
func limitUnauthenticated(w http.ResponseWriter) {
	w.Header().Set("Connection", "close")
	c := http.NewResponseController(w)
	_ = c.SetReadDeadline(time.Now().Add(connectTimeout)) // If that fails, so does reading.
	_ = c.SetWriteDeadline(time.Now().Add(rpcTimeout))    // Likewise.
}
