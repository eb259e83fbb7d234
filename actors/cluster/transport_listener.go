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
	// maxPendingJoins limits concurrent join requests from unauthenticated peers, because each request
	// uses one of the leader's member connections.
	maxPendingJoins = 8
)

// peerListener accepts connections from other nodes. Unauthenticated connections have a separate
// limit, so they cannot lock members out. At that limit it closes the oldest connection of the
// address that has the most.
type peerListener struct {
	net.Listener
	members chan struct{} // semaphore for authenticated connections
	joins   chan struct{} // semaphore for join requests

	mu              sync.Mutex  // guards unauthenticated and peerConn.member
	unauthenticated []*peerConn // oldest first
}

// peerConn is an inbound connection from another node.
type peerConn struct {
	net.Conn
	listener *peerListener
	from     netip.Addr
	member   bool // holds a slot in listener.members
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
		_ = evicted.Close() // Closing unblocks the reader.
	}
	return pc, nil
}

// add tracks a new unauthenticated connection. If that exceeds the limit, it returns the connection to
// evict.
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

// drop removes pc from the unauthenticated list and reports whether it was there. The caller must hold
// p.mu.
func (p *peerListener) drop(pc *peerConn) bool {
	i := slices.Index(p.unauthenticated, pc)
	if i >= 0 {
		p.unauthenticated = slices.Delete(p.unauthenticated, i, i+1)
	}
	return i >= 0
}

// withPeerConn implements http.Server.ConnContext.
func withPeerConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, peerConnKey{}, c.(*tls.Conn).NetConn())
}

// admit marks a request's connection as authenticated. It returns false if no slot becomes free in time.
// This cannot be done in tls.Config.VerifyConnection, which runs before the peer has proved possession of
// its key.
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
	if pc.member = p.drop(pc); !pc.member { // The connection was closed in the meantime.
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

// limitUnauthenticated sets short deadlines and disables keep-alive for an unauthenticated request.
func limitUnauthenticated(w http.ResponseWriter) {
	w.Header().Set("Connection", "close")
	c := http.NewResponseController(w)
	_ = c.SetReadDeadline(time.Now().Add(connectTimeout)) // If this fails, so does the read.
	_ = c.SetWriteDeadline(time.Now().Add(rpcTimeout))    // If this fails, so does the write.
}
