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
	// maxStrangers bounds the connections that have not shown the key. That of a member is one of them for two round trips.
	maxStrangers = 128
	// maxApplying bounds the applications of strangers that are being decided. Each takes a member's connection to the leader.
	maxApplying = 8
)

// A porch is the listener for other nodes. It keeps strangers from using up the connections of members: it always accepts,
// and makes room by closing the oldest stranger from the address that has most. With one limit for all, whoever reached
// the port could keep the members out.
type porch struct {
	net.Listener
	members  chan struct{} // has an element for each connection that was let in
	applying chan struct{} // and for each application

	mu        sync.Mutex // guards strangers, and the field member of all guests
	strangers []*guest   // the oldest first
}

// A guest is a connection that a porch has accepted.
type guest struct {
	net.Conn
	porch  *porch
	from   netip.Addr
	member bool // it has an element in members
}

type guestKey struct{}

func newPorch(l net.Listener) *porch {
	return &porch{Listener: l, members: make(chan struct{}, maxConnections), applying: make(chan struct{}, maxApplying)}
}

// Accept implements net.Listener.
func (p *porch) Accept() (net.Conn, error) {
	conn, err := p.Listener.Accept()
	if err != nil {
		return nil, err
	}
	g := &guest{Conn: conn, porch: p, from: conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr()}
	if evicted := p.add(g); evicted != nil {
		_ = evicted.Close() // Its reader notices.
	}
	return g, nil
}

// add adds a stranger, and returns the one that has to go for it, or nil.
func (p *porch) add(g *guest) (evicted *guest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.strangers = append(p.strangers, g); len(p.strangers) <= maxStrangers {
		return nil
	}
	from, most := map[netip.Addr]int{}, 0
	for _, s := range p.strangers {
		from[s.from]++
		most = max(most, from[s.from])
	}
	evicted = p.strangers[slices.IndexFunc(p.strangers, func(s *guest) bool { return from[s.from] == most })]
	p.drop(evicted)
	return evicted
}

// drop reports whether a guest was among the strangers. mu is held.
func (p *porch) drop(g *guest) bool {
	i := slices.Index(p.strangers, g)
	if i >= 0 {
		p.strangers = slices.Delete(p.strangers, i, i+1)
	}
	return i >= 0
}

// withGuest is http.Server.ConnContext.
func withGuest(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, guestKey{}, c.(*tls.Conn).NetConn())
}

// letIn counts the connection of a request as a member's, and reports whether there was room in time. The handshake is too
// early for that: tls.Config.VerifyConnection runs before the other side has proved that the key is its own.
func (p *porch) letIn(ctx context.Context) bool {
	g := ctx.Value(guestKey{}).(*guest)
	p.mu.Lock()
	known := g.member
	p.mu.Unlock()
	if known {
		return true
	}
	select {
	case p.members <- struct{}{}:
	case <-ctx.Done():
		return false
	case <-time.After(connectFor):
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if g.member = p.drop(g); !g.member { // It was closed meanwhile.
		<-p.members
	}
	return g.member
}

// Close implements net.Conn.
func (g *guest) Close() error {
	g.porch.mu.Lock()
	if g.porch.drop(g); g.member {
		g.member = false
		<-g.porch.members
	}
	g.porch.mu.Unlock()
	return g.Conn.Close()
}

// hurry gives a stranger little time for the rest of a request, and no second one.
func hurry(w http.ResponseWriter) {
	w.Header().Set("Connection", "close")
	c := http.NewResponseController(w)
	_ = c.SetReadDeadline(time.Now().Add(connectFor)) // If that fails, so does reading.
	_ = c.SetWriteDeadline(time.Now().Add(askFor))    // Likewise.
}
