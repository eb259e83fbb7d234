package socket

import (
	"bufio"
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
)

// waitFor polls done until it returns true, and fails the test after testTimeout.
func waitFor(t testing.TB, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(testTimeout); !done(); runtime.Gosched() {
		if time.Now().After(deadline) {
			t.Fatal("this never happens: " + what)
		}
	}
}

func TestListen_EachLoopAccepts(t *testing.T) {
	const loops, connections = 2, 200
	fx := newFixture(t, func(c *Config) { c.Loops = loops })
	for range connections {
		fx.upgrade()
	}
	for _, l := range *fx.server.loops.Load() {
		if n := l.count.Load(); n < connections/loops/2 {
			t.Errorf("a loop has %d of %d connections", n, connections)
		}
	}
}

func TestListen_AddressInUse(t *testing.T) {
	fx := newFixture(t)
	// The second server must not silently share the first server's port.
	s, err := New(Config{Hub: fx.hub, Listen: []Listener{{fx.addr(), WebSocket}}})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Run(); err == nil || !strings.Contains(err.Error(), fx.addr()) {
		t.Errorf("Run = %v, want an error that names %s", err, fx.addr())
	}
	fx.hub.SetFlusher(fx.server)
}

func TestListen_AllAddressKinds(t *testing.T) {
	for listen, dial := range map[string]string{":0": "127.0.0.1", "0.0.0.0:0": "127.0.0.1", "localhost:0": "localhost", "[::1]:0": "::1"} {
		if ln, err := net.Listen("tcp", net.JoinHostPort(dial, "0")); err != nil {
			t.Logf("%s: there is no such address here: %v", dial, err)
			continue
		} else if err := ln.Close(); err != nil {
			t.Fatal(err)
		}
		fx := newFixture(t, func(c *Config) { c.Listen = []Listener{{listen, WebSocket}} })
		_, port, err := net.SplitHostPort(fx.addr())
		if err != nil || port == "0" {
			t.Fatalf("the address of %s is %s", listen, fx.addr())
		}
		c, err := net.Dial("tcp", net.JoinHostPort(dial, port))
		if err != nil {
			t.Errorf("%s: %v", listen, err)
			continue
		}
		_ = c.Close() // The test only checks that dialing works.
	}
}

func TestLimits_PerAddress(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, func(c *Config) {
		c.MaxPerAddress = 2
		c.addressOf = ratelimit.AddressOf
	})
	fx.welcome("ann", "")
	second := fx.welcome("ann", "")
	fx.dial().ends()
	if n := fx.count("connections_refused_total"); n != 1 {
		t.Errorf("%v connections were refused, want 1", n)
	}
	other, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 9)}}).Dial("tcp", fx.addr())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = other.Close() }() // No data was written, so none can be lost.
	waitFor(t, "a third connection, of another address", func() bool { return fx.server.Connections() == 3 })
	if err := second.Close(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the end of the second", func() bool { return fx.server.Connections() == 2 })
	fx.welcome("ann", "")
}

func TestLimits_LoopbackIsExempt(t *testing.T) {
	t.Parallel()
	for ip, want := range map[string]netip.Prefix{
		"127.0.0.1": {}, "127.1.2.3": {}, "::1": {},
		"192.0.2.7": netip.MustParsePrefix("192.0.2.7/32"), "2001:db8::7": netip.MustParsePrefix("2001:db8::/64"),
	} {
		if got := addressOf(netip.MustParseAddr(ip)); got != want {
			t.Errorf("%s is counted by %v, want %v", ip, got, want)
		}
	}
}

func TestUnauthenticated_AreEvicted(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, func(c *Config) { c.MaxUnauthenticated, c.Loops = 2, 1 })
	for i := range 4 {
		fx.welcome(fmt.Sprint("user", i), "") // Authenticated connections do not count.
	}
	silent := fx.dial()
	half := fx.upgrade()
	waitFor(t, "two unauthenticated connections", func() bool { return fx.server.unauthenticated.Load() == 2 })
	third := fx.dial()
	silent.ends()
	half.write(frame(wire.Text, `{"id":1,"connect":{"token":"ann"}}`))
	if _, b := half.frame(); !bytes.Contains(b, []byte(`"connect"`)) {
		t.Errorf("got %q", b)
	}
	fx.welcome("bob", "")
	if n := fx.count("connections_displaced_total"); n != 1 {
		t.Errorf("%v connections made room, want 1", n)
	}
	if err := third.Close(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "no unauthenticated connections", func() bool { return fx.server.unauthenticated.Load() == 0 })
}

// flood opens the given number of connections from each of several addresses. Every connection sends says and then
// stays idle.
func (fx *fixture) flood(to net.Addr, addresses, each int, says []byte) {
	fx.t.Helper()
	for i := range addresses * each {
		from := &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(i%addresses))}
		c, err := (&net.Dialer{LocalAddr: from}).Dial("tcp", to.String())
		if err != nil {
			fx.t.Fatal(err)
		}
		fx.t.Cleanup(func() { _ = c.Close() }) // The connection may already be closed.
		_, _ = c.Write(says)                   // The connection may already be closed.
	}
}

func TestUnauthenticated_DoNotBlockClients(t *testing.T) {
	t.Parallel()
	limits := map[string]func(*Config){
		"unauthenticated": func(c *Config) { c.MaxUnauthenticated = 40 },
		"in all":          func(c *Config) { c.MaxConnections = 40 },
		"of an address":   func(c *Config) { c.MaxPerAddress = 5 },
	}
	for name, limited := range limits {
		t.Run(name, func(t *testing.T) {
			fx := newFixture(t, limited, func(c *Config) {
				c.addressOf = ratelimit.AddressOf
				c.Loops = 1
				rawTCP(c)
				start := time.Now()
				c.Now = func() time.Time { return start } // Only eviction may close a connection, not a timeout.
			})
			fx.flood(fx.server.Addr(WebSocket), 17, 10, nil)
			slow := fx.upgrade() // This client authenticates only after two more floods.
			fx.flood(fx.server.Addr(WebSocket), 17, 10, nil)
			fx.flood(fx.server.Addr(Stream), 17, 10, nil)
			slow.write(frame(wire.Text, `{"id":1,"connect":{"token":"slow"}}`))
			if _, b := slow.frame(); !bytes.Contains(b, []byte(`"connect"`)) {
				t.Errorf("the client that needed more time got %q", b)
			}
			fx.welcome("ann", "")
			from := &net.TCPAddr{IP: net.IPv4(127, 0, 1, 3)} // The flood also uses this address.
			c, err := (&net.Dialer{LocalAddr: from}).Dial("tcp", fx.addr())
			if err != nil {
				t.Fatal(err)
			}
			beside := &rawClient{t, c, bufio.NewReader(c)}
			defer func() { _ = c.Close() }() // The test is done with this connection.
			beside.write([]byte(request + "\r\n"))
			if status := beside.response(); status != 101 {
				t.Errorf("the status is %d, want 101", status)
			}
		})
	}
}

func TestUnauthenticated_ShareMemoryBudget(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, func(c *Config) { c.MaxUnauthenticatedBytes = 10 << 10 })
	long := fmt.Sprintf(`{"id":1,"connect":{"token":"ann","data":{"app":%q}}}`, strings.Repeat("x", maxBytesUnderPressure))
	known := fx.welcome("known", "")
	hoarder := fx.upgrade()
	hoarder.write(frame(wire.Text, strings.Repeat("x", 20<<10))[:15<<10])
	waitFor(t, "the bytes of the incomplete message", func() bool { return fx.server.unauthenticatedBytes.Load() > 10<<10 })
	fx.welcome("small", "")
	refused := fx.upgrade()
	refused.write(frame(wire.Text, long))
	if code := refused.closing(); code != 4010 {
		t.Errorf("the close code is %d, want 4010", code)
	}
	known.write(frame(wire.Text, `{"id":2,"rpc":{"method":"No.Such","data":{"x":"`+strings.Repeat("x", 2*maxBytesUnderPressure)+`"}}}`))
	if _, b := known.frame(); !bytes.Contains(b, []byte(`"error"`)) {
		t.Errorf("the authenticated client got %q, want an answer", b)
	}
	if err := hoarder.Close(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "an empty budget", func() bool { return fx.server.unauthenticatedBytes.Load() == 0 })
	again := fx.upgrade()
	again.write(frame(wire.Text, long))
	if _, b := again.frame(); !bytes.Contains(b, []byte(`"connect"`)) {
		t.Errorf("when there is room again, got %q", b)
	}
	// Fragments that the decoder keeps count, too.
	part := frame(wire.Text, strings.Repeat("x", 15<<10))
	part[0] &^= 0x80
	fragments := fx.upgrade()
	fragments.write(part)
	waitFor(t, "the bytes of the fragments", func() bool { return fx.server.unauthenticatedBytes.Load() >= 15<<10 })
}

func TestUnauthenticated_HandshakesShareMemoryBudget(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, func(c *Config) { c.MaxUnauthenticatedBytes = 10 << 10 })
	incomplete := []byte(request + "Cookie: a=" + strings.Repeat("x", 12<<10))
	hoarder := fx.dial()
	hoarder.write(incomplete)
	waitFor(t, "the bytes of the incomplete handshake", func() bool { return fx.server.unauthenticatedBytes.Load() > 10<<10 })
	refused := fx.dial()
	refused.write(incomplete)
	if status := refused.response(); status != 503 {
		t.Errorf("the status is %d, want 503", status)
	}
	fx.welcome("small", "")
}

func TestWebSocket_Pings(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	t.Run("of pings that arrive together, the last is answered", func(t *testing.T) {
		r := fx.welcome("ann", "")
		var all []byte
		for i := range 50 {
			all = append(all, frame(wire.Ping, fmt.Sprint(i))...)
		}
		r.write(append(all, frame(wire.Text, `{"id":2,"ping":{}}`)...))
		pongs := 0
		for {
			op, b := r.frame()
			if op == wire.Text {
				break
			}
			pongs++
			if op != wire.Pong {
				t.Fatalf("got %d %q, want a pong", op, b)
			}
		}
		if pongs > 5 { // The server sends one pong per read.
			t.Errorf("there were %d pongs", pongs)
		}
	})
	t.Run("too many pings end the connection, but not for good", func(t *testing.T) {
		r := fx.welcome("ann", "")
		r.write(bytes.Repeat(frame(wire.Ping, ""), 300))
		if code := r.closing(); code != 4011 {
			t.Errorf("the close code is %d, want 4011", code)
		}
	})
	t.Run("so do too many pongs", func(t *testing.T) {
		r := fx.welcome("ann", "")
		r.write(append(bytes.Repeat(frame(wire.Pong, ""), 300), frame(wire.Text, `{"id":2,"ping":{}}`)...))
		if op, b := r.frame(); strings.Contains(string(b), `"id":2`) {
			t.Errorf("after 300 pongs it still answers: %d %s", op, b)
		}
	})
	t.Run("ten per second are allowed", func(t *testing.T) {
		r := fx.welcome("ann", "")
		for range 200 {
			fx.shift.Add(int64(pingInterval))
			r.write(frame(wire.Ping, ""))
			if op, b := r.frame(); op != wire.Pong {
				t.Fatalf("got %d %q, want a pong", op, b)
			}
		}
	})
}
