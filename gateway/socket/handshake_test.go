package socket

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"net"
	"runtime"
	"testing"
	"time"

	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
)

// firstMessage returns the first message of a TLS client.
func firstMessage(t testing.TB) []byte {
	t.Helper()
	here, there := net.Pipe()
	defer func() { _ = there.Close() }()
	// The handshake fails when the other end of the pipe closes.
	go func() { _ = tls.Client(here, clientTLS).Handshake() }()
	b := make([]byte, maxHelloBytes)
	n, err := there.Read(b)
	if err != nil {
		t.Fatal(err)
	}
	return b[:n]
}

func TestTLS_AbortedHandshakesDoNotBlockClients(t *testing.T) {
	hello := firstMessage(t)
	for name, says := range map[string][]byte{"at once": nil, "in the first message": hello[:len(hello)/2], "after it": hello} {
		t.Run(name, func(t *testing.T) {
			fx := withTLS(t, func(c *Config) {
				c.MaxUnauthenticated = 40
				c.Loops = 1
				c.addressOf = ratelimit.AddressOf
			})
			before := runtime.NumGoroutine()
			fx.flood(fx.server.Addr(WebSocket), 17, 20, says)
			slow := fx.upgrade()
			fx.flood(fx.server.Addr(WebSocket), 17, 10, says)
			slow.write(frame(wire.Text, `{"id":1,"connect":{"token":"slow"}}`))
			if _, b := slow.frame(); !bytes.Contains(b, []byte(`"connect"`)) {
				t.Errorf("the client that needed more time got %q", b)
			}
			waitFor(t, "the end of the handshakes that made room", func() bool { return runtime.NumGoroutine() <= before+40 })
		})
	}
}

// corkedConn is a connection that sends the given number of writes and buffers all others.
type corkedConn struct {
	net.Conn
	sends int
	kept  bytes.Buffer
}

func (c *corkedConn) Write(b []byte) (int, error) {
	c.sends--
	if c.sends < 0 {
		return c.kept.Write(b)
	}
	return c.Conn.Write(b)
}

// occupyHandshakeSlots makes every handshake wait for the CPU until the test ends.
func (fx *fixture) occupyHandshakeSlots(t *testing.T) {
	for range cap(fx.server.handshakeSlots) {
		fx.server.handshakeSlots <- struct{}{}
	}
	t.Cleanup(func() {
		for range cap(fx.server.handshakeSlots) {
			<-fx.server.handshakeSlots
		}
	})
}

func TestTLS_LargeRequestRightAfterHandshake(t *testing.T) {
	t.Parallel()
	for name, budget := range map[string]int{"enough memory": defaultMaxUnauthenticatedBytes, "memory pressure": 1} {
		t.Run(name, func(t *testing.T) {
			fx := newFixture(t, withHTTP, func(c *Config) {
				c.TLS = serverTLS(t)
				c.MaxUnauthenticatedBytes = budget
			})
			fx.serve()
			r := fx.bare(fx.server.Addr(HTTP))
			socket := &corkedConn{Conn: r.Conn, sends: 1}
			r.encrypt(socket, clientTLS)
			const size = 3 * wire.MaxSkippedBytes
			r.write(fmt.Appendf(nil, "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s", size, make([]byte, size)))
			fx.occupyHandshakeSlots(t)
			if _, err := socket.kept.WriteTo(socket.Conn); err != nil {
				t.Fatal(err)
			}
			if status := r.response(); status != 200 {
				t.Errorf("status = %d, want 200", status)
			}
		})
	}
}

func TestTLS_ExcessDataDoesNotSkipQueueForKeyExchange(t *testing.T) {
	t.Parallel()
	for name, retry := range map[string]bool{"first ClientHello": false, "after a HelloRetryRequest": true} {
		t.Run(name, func(t *testing.T) {
			fx := newFixture(t, func(c *Config) {
				c.HandshakeTimeout = time.Hour
				c.TLS = serverTLS(t).Clone()
				c.TLS.CurvePreferences = []tls.CurveID{tls.CurveP521} // Clients send no key share for it at first.
			})
			r := fx.bare(fx.server.Addr(WebSocket))
			if !retry {
				fx.occupyHandshakeSlots(t)
			}
			r.write(firstMessage(t))
			if retry {
				if _, err := r.in.Peek(1); err != nil {
					t.Fatal(err)
				}
				fx.occupyHandshakeSlots(t)
			}
			waitFor(t, "the connection", func() bool { return fx.server.Connections() == 1 })
			r.write(make([]byte, maxHandshakeBuffer+1))
			waitFor(t, "the connection to close", func() bool { return fx.server.Connections() == 0 })
			if n := fx.count("tls_handshakes_failed_total"); n != 0 {
				t.Error("the handshake read the data without a slot")
			}
		})
	}
}

// BenchmarkHalfHandshake measures the memory for a client that begins a TLS handshake and
// does not continue it.
func BenchmarkHalfHandshake(b *testing.B) {
	const connections = 2900
	fx := withTLS(b, func(c *Config) { c.HandshakeTimeout = time.Hour })
	hello := firstMessage(b)
	heap, resident := memory(b)
	for range connections {
		c := fx.bare(fx.server.Addr(WebSocket))
		c.write(hello)
		if _, err := c.in.Peek(1); err != nil {
			b.Fatal(err)
		}
		c.in.Reset(nil)
	}
	heapThen, residentThen := memory(b)
	for b.Loop() { // As in BenchmarkIdleConnection.
	}
	b.ReportMetric(float64(heapThen-heap)/connections, "heap-B/conn")
	b.ReportMetric(float64(residentThen-resident)/connections, "rss-B/conn")
}
