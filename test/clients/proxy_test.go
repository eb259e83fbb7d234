package clients

import (
	"errors"
	"net"
	"sync"
	"testing"
)

// A link is a TCP proxy in front of a server that simulates a bad network.
//
// When a connection breaks, bytes that were read but not yet written are lost, as in a
// real network.
type link struct {
	server   *server
	listener net.Listener

	changing // guards what is below
	pairs    map[*pair]bool
	paused   [2]bool      // by direction: bytes are held back
	refusing bool         // new connections are closed at once
	thin     bool         // new connections have small buffers
	always   func() fault // returns the fault of each new connection; nil for none
	over     bool
}

// A direction is the direction in which bytes flow.
type direction int

const (
	up   direction = iota // from the client to the server
	down                  // from the server to the client
)

// A manner is how a connection ends.
type manner string

const (
	rst manner = "rst" // with a reset: what is in flight is lost
	fin manner = "fin" // with an end in good order, in the middle of whatever there was
)

// A fault ends one connection after a number of bytes in one direction, usually in the
// middle of a frame. The zero value never does.
type fault struct {
	in    direction
	after int64 // 0 means never
	how   manner
}

// thinBuffer is the receive buffer of a thin link on the server's side, in bytes. It is
// small, so that the server's socket is soon full when the link is paused.
const thinBuffer = 16 << 10

// linkTo opens a link to a server.
func linkTo(t testing.TB, s *server) *link {
	t.Helper()
	l, err := openLink(s)
	must(t, err)
	t.Cleanup(func() { must(t, l.close()) })
	return l
}

func openLink(s *server) (*link, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	l := &link{server: s, listener: listener, pairs: map[*pair]bool{}}
	go l.accept()
	return l, nil
}

// webSocket returns the server's address through the link.
func (l *link) webSocket() string { return l.server.webSocket(l.listener.Addr().String()) }

// close closes the link and all of its connections.
func (l *link) close() error {
	l.change(func() { l.over = true })
	err := l.listener.Close()
	l.cut(rst)
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// cut ends all current connections.
func (l *link) cut(how manner) {
	var all []*pair
	l.change(func() {
		for p := range l.pairs {
			all = append(all, p)
		}
	})
	for _, p := range all {
		p.end(how)
	}
}

// breakEvery gives each connection a fault, or none if make is nil.
func (l *link) breakEvery(make func() fault) { l.change(func() { l.always = make }) }

// refuse starts or stops refusing new connections.
func (l *link) refuse(yes bool) { l.change(func() { l.refusing = yes }) }

// pause holds back the bytes of a direction, or lets them continue.
func (l *link) pause(d direction, yes bool) { l.change(func() { l.paused[d] = yes }) }

// swallow pauses or resumes both directions. While they are paused, clients can connect
// but get no answer.
func (l *link) swallow(yes bool) {
	l.pause(up, yes)
	l.pause(down, yes)
}

func (l *link) accept() {
	for {
		client, err := l.listener.Accept()
		if err != nil {
			return // The link was closed.
		}
		var refused bool
		l.read(func() { refused = l.refusing || l.over })
		if refused {
			hangUp(client, rst)
			continue
		}
		go l.connect(client)
	}
}

func (l *link) connect(client net.Conn) {
	address, _, _ := l.server.address()
	upstream, err := net.Dial("tcp", address)
	if err != nil {
		hangUp(client, rst) // The server is down. A client would see the same without the link.
		return
	}
	p := &pair{link: l, client: client, upstream: upstream}
	var over, thin bool
	l.change(func() {
		if l.always != nil {
			p.fault = l.always()
		}
		over, thin = l.over, l.thin
		l.pairs[p] = true
	})
	if thin {
		_ = upstream.(*net.TCPConn).SetReadBuffer(thinBuffer) // If this fails, the test only takes longer.
	}
	if over {
		p.end(rst)
		return
	}
	go p.pump(up, upstream, client)
	p.pump(down, client, upstream)
}

// A pair is one connection: from the client and to the server.
type pair struct {
	link             *link
	client, upstream net.Conn
	fault            fault
	once             sync.Once
}

func (p *pair) end(how manner) {
	p.once.Do(func() {
		hangUp(p.client, how)
		hangUp(p.upstream, how)
		p.link.change(func() { delete(p.link.pairs, p) })
	})
}

// hangUp closes a connection. Errors do not matter, because it is no longer needed.
func hangUp(c net.Conn, how manner) {
	if how == rst {
		_ = c.(*net.TCPConn).SetLinger(0)
	}
	_ = c.Close()
}

// pump copies bytes in one direction until either side ends.
func (p *pair) pump(d direction, to, from net.Conn) {
	// The buffer is small, so that a pause takes effect quickly.
	buffer := make([]byte, 8<<10)
	for {
		if !p.gate(d) {
			return
		}
		n, err := from.Read(buffer)
		if n > 0 && !p.carry(d, to, buffer[:n]) {
			return
		}
		if err != nil {
			p.end(fin)
			return
		}
	}
}

// gate waits while a direction is paused. It returns false if the connection has ended.
func (p *pair) gate(d direction) bool {
	going := true
	ended := p.link.await(func() bool {
		going = p.link.pairs[p]
		return !p.link.paused[d] || !going
	})
	if !ended {
		p.end(rst)
	}
	return ended && going
}

// carry writes bytes, but not more than the fault allows.
func (p *pair) carry(d direction, to net.Conn, b []byte) bool {
	if !p.gate(d) {
		return false
	}
	broken := false
	if f := &p.fault; f.in == d && f.after > 0 {
		if broken = int64(len(b)) >= f.after; broken {
			b = b[:f.after]
		}
		f.after -= int64(len(b))
	}
	if _, err := to.Write(b); err != nil {
		p.end(fin)
		return false
	}
	if broken {
		p.end(p.fault.how)
	}
	return !broken
}
