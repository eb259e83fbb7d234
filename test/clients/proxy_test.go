package clients

import (
	"errors"
	"net"
	"sync"
	"testing"
)

// proxy is a TCP proxy that simulates a bad network. When a connection breaks, bytes that were read
// but not yet written are lost.
type proxy struct {
	server   *server
	listener net.Listener

	condition // guards the fields below
	pairs     map[*proxyConn]bool
	paused    [2]bool      // by direction: bytes are held back
	refusing  bool         // new connections are closed at once
	thin      bool         // new connections have small buffers
	always    func() fault // returns the fault of each new connection; nil for none
	over      bool
}

type direction int

const (
	up   direction = iota // from the client to the server
	down                  // from the server to the client
)

// closeMode is the way a connection ends.
type closeMode string

const (
	rst closeMode = "rst" // TCP reset, which drops data in flight
	fin closeMode = "fin" // orderly TCP close, possibly in the middle of a frame
)

// A fault ends one connection after a number of bytes in one direction, usually in the middle of a frame. The zero
// value means no fault.
type fault struct {
	in    direction
	after int64 // 0 means never
	how   closeMode
}

// thinBuffer is the size in bytes of the upstream receive buffer when proxy.thin is set. It is small so that the
// server's socket fills quickly while the proxy is paused.
const thinBuffer = 16 << 10

// proxyTo starts a proxy to a server.
func proxyTo(t testing.TB, s *server) *proxy {
	t.Helper()
	l, err := openProxy(s)
	must(t, err)
	t.Cleanup(func() { must(t, l.close()) })
	return l
}

func openProxy(s *server) (*proxy, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	l := &proxy{server: s, listener: listener, pairs: map[*proxyConn]bool{}}
	go l.accept()
	return l, nil
}

// webSocket returns the WebSocket URL that reaches the server through the proxy.
func (px *proxy) webSocket() string { return px.server.webSocket(px.listener.Addr().String()) }

// close closes the proxy and all of its connections.
func (px *proxy) close() error {
	px.change(func() { px.over = true })
	err := px.listener.Close()
	px.cut(rst)
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// cut ends all current connections.
func (px *proxy) cut(how closeMode) {
	var all []*proxyConn
	px.change(func() {
		for p := range px.pairs {
			all = append(all, p)
		}
	})
	for _, p := range all {
		p.end(how)
	}
}

// breakEvery gives each connection a fault, or none if make is nil.
func (px *proxy) breakEvery(make func() fault) { px.change(func() { px.always = make }) }

// refuse starts or stops refusing new connections.
func (px *proxy) refuse(yes bool) { px.change(func() { px.refusing = yes }) }

// pause holds back the bytes of a direction, or lets them continue.
func (px *proxy) pause(d direction, yes bool) { px.change(func() { px.paused[d] = yes }) }

// swallow pauses or resumes both directions. While they are paused, clients can connect
// but get no answer.
func (px *proxy) swallow(yes bool) {
	px.pause(up, yes)
	px.pause(down, yes)
}

func (px *proxy) accept() {
	for {
		client, err := px.listener.Accept()
		if err != nil {
			return // The proxy was closed.
		}
		var refused bool
		px.read(func() { refused = px.refusing || px.over })
		if refused {
			hangUp(client, rst)
			continue
		}
		go px.connect(client)
	}
}

func (px *proxy) connect(client net.Conn) {
	address, _, _ := px.server.address()
	upstream, err := net.Dial("tcp", address)
	if err != nil {
		hangUp(client, rst) // The server is down. A direct connection would be reset too.
		return
	}
	p := &proxyConn{proxy: px, client: client, upstream: upstream}
	var over, thin bool
	px.change(func() {
		if px.always != nil {
			p.fault = px.always()
		}
		over, thin = px.over, px.thin
		px.pairs[p] = true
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

// proxyConn joins a client's connection to one with the server.
type proxyConn struct {
	proxy            *proxy
	client, upstream net.Conn
	fault            fault
	once             sync.Once
}

func (p *proxyConn) end(how closeMode) {
	p.once.Do(func() {
		hangUp(p.client, how)
		hangUp(p.upstream, how)
		p.proxy.change(func() { delete(p.proxy.pairs, p) })
	})
}

// hangUp closes a connection. Errors do not matter, because it is no longer needed.
func hangUp(c net.Conn, how closeMode) {
	if how == rst {
		_ = c.(*net.TCPConn).SetLinger(0)
	}
	_ = c.Close()
}

// pump copies bytes in one direction until either side ends.
func (p *proxyConn) pump(d direction, to, from net.Conn) {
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
func (p *proxyConn) gate(d direction) bool {
	going := true
	ended := p.proxy.await(func() bool {
		going = p.proxy.pairs[p]
		return !p.proxy.paused[d] || !going
	})
	if !ended {
		p.end(rst)
	}
	return ended && going
}

// carry writes bytes, but not more than the fault allows.
func (p *proxyConn) carry(d direction, to net.Conn, b []byte) bool {
	if !p.gate(d) {
		return false
	}
	broken := false
	if f := &p.fault; f.in == d && f.after > 0 {
		broken = int64(len(b)) >= f.after
		if broken {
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
