package socket

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/panjf2000/gnet/v2"

	"kith.example/gateway/certs"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
)

// clientTLS accepts every certificate, because certificates are tested in package certs.
var clientTLS = &tls.Config{InsecureSkipVerify: true}

// serverTLS returns a configuration with a new certificate.
func serverTLS(t testing.TB) *tls.Config {
	t.Helper()
	cert, key, err := certs.SelfSigned(time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{pair}, DynamicRecordSizingDisabled: true}
}

// withTLS makes the server use TLS at all addresses.
func withTLS(t testing.TB, configure ...func(*Config)) *fixture {
	return newFixture(t, append(configure, func(c *Config) { c.TLS = serverTLS(t) })...)
}

// encrypt starts TLS on a client's connection.
func (r *rawClient) encrypt(on net.Conn, cfg *tls.Config) {
	r.Conn = tls.Client(on, cfg)
	r.in.Reset(r.Conn)
}

// chunkedConn is a connection that sends its data in small pieces.
type chunkedConn struct {
	net.Conn
	most int
}

func (p chunkedConn) Write(b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		var size int
		size, err = p.Conn.Write(b[n:min(len(b), n+1+mathrand.IntN(p.most))])
		n += size
	}
	return n, err
}

var versions = map[string]uint16{"1.2": tls.VersionTLS12, "1.3": tls.VersionTLS13}

func TestTLS_AnyChunkSize(t *testing.T) {
	t.Parallel()
	for name, version := range versions {
		for _, most := range []int{1, 7, 1000, 1 << 20} {
			t.Run(fmt.Sprint(name, " in pieces of ", most), func(t *testing.T) {
				t.Parallel()
				fx := withTLS(t)
				r := fx.bare(fx.server.Addr(WebSocket))
				r.encrypt(chunkedConn{r.Conn, most}, &tls.Config{InsecureSkipVerify: true, MinVersion: version, MaxVersion: version})
				r.write([]byte(request + "\r\n"))
				if status := r.response(); status != 101 {
					t.Fatalf("status = %d, want 101", status)
				}
				r.write(frame(wire.Text, `{"id":1,"connect":{"token":"ann"}}`))
				if _, b := r.frame(); !bytes.Contains(b, []byte(`"connect":{`)) {
					t.Fatalf("connecting was answered with %q", b)
				}
				for id := 2; id < 12; id++ {
					r.resetDeadline() // Writing single bytes is slow under the race detector.
					text := strings.Repeat("x", mathrand.IntN(60_000))
					r.write(frame(wire.Text, fmt.Sprintf(`{"id":%d,"rpc":{"method":"No.Such%s","data":{}}}`, id, text)))
					if _, b := r.frame(); !bytes.Contains(b, fmt.Appendf(nil, `"id":%d`, id)) {
						t.Fatalf("call %d was answered with %q", id, b)
					}
				}
			})
		}
	}
}

// An alert that follows a message may arrive in two parts.
func TestTLS_ReadsMessageBeforePartialAlert(t *testing.T) {
	t.Parallel()
	for name, version := range versions {
		t.Run(name, func(t *testing.T) {
			fx := withTLS(t)
			r := fx.bare(fx.server.Addr(WebSocket))
			socket := &corkedConn{Conn: r.Conn, sends: 9}
			r.encrypt(socket, &tls.Config{InsecureSkipVerify: true, MinVersion: version, MaxVersion: version})
			client := r.Conn.(*tls.Conn)
			if err := client.Handshake(); err != nil {
				t.Fatal(err)
			}
			socket.sends = 0
			r.write([]byte(request + "\r\n"))
			if err := client.CloseWrite(); err != nil {
				t.Fatal(err)
			}
			r.resetDeadline() // CloseWrite has set a deadline.
			if _, err := socket.Conn.Write(socket.kept.Bytes()[:socket.kept.Len()-1]); err != nil {
				t.Fatal(err)
			}
			if status := r.response(); status != 101 {
				t.Errorf("status = %d, want 101", status)
			}
		})
	}
}

func TestTLS_OverTCP(t *testing.T) {
	t.Parallel()
	fx := withTLS(t, rawTCP)
	r := fx.stream()
	r.write(encoded(connectAs("ann")))
	if r.reply().Connect == nil {
		t.Error("nobody is connected")
	}
}

func TestTLS_PlaintextClientGetsError(t *testing.T) {
	t.Parallel()
	fx := withTLS(t)
	r := fx.bare(fx.server.Addr(WebSocket))
	r.write([]byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"))
	b, err := io.ReadAll(r.in)
	if err != nil || !bytes.HasPrefix(b, []byte("HTTP/1.1 400 ")) || !bytes.Contains(b, []byte("https://")) {
		t.Errorf("the answer is %q, %v; want a refusal that names https://", b, err)
	}
}

// The TLS layer replies to some messages without involving the session. These replies must not accumulate without limit
// if the client never reads.
func TestTLS_DisconnectsClientThatDoesNotRead(t *testing.T) {
	t.Parallel()
	fx := withTLS(t, func(c *Config) { c.Loops = 1 })
	r := fx.welcome("ann", "")
	waitFor(t, "the end of a connection that does not read", func() bool {
		done := make(chan bool)
		l := (*fx.server.loops.Load())[0]
		defer l.expectGnetTask()()
		err := l.gnet.Execute(t.Context(), gnet.RunnableFunc(func(context.Context) error {
			if len(l.conns) > 0 {
				l.conns[0].send(make([]byte, 256<<10)) // Simulate the TLS layer's replies.
				l.conns[0].pinged = 0                  // Keep the pongs below from causing the disconnect.
			}
			done <- len(l.conns) == 0
			return nil
		}))
		if err != nil {
			t.Fatal(err)
		}
		_, _ = r.Write(frame(wire.Pong, "")) // The connection may already be closed.
		return <-done
	})
}

func TestHTTP_FullBacklogRefuses(t *testing.T) {
	t.Parallel()
	for name, config := range tlsModes {
		t.Run(name, func(t *testing.T) {
			fx := newFixture(t, withHTTP, func(c *Config) { c.TLS = config(t) })
			for range maxBacklog {
				fx.server.httpListener.backlog <- httpHandoff{fd: -1}
			}
			if status, answer := fx.dial().ask("GET /", ""); status != 503 {
				t.Errorf("the answer is %d %q, want 503", status, answer)
			}
		})
	}
}

func TestHTTP_BacklogIsLimitedPerAddress(t *testing.T) {
	t.Parallel()
	const burst = 4 * maxBacklogPerAddress
	fx := newFixture(t, withHTTP, func(c *Config) {
		c.addressOf = ratelimit.AddressOf
		c.MaxPerAddress = 2 * burst
	})
	fx.flood(fx.server.Addr(HTTP), 1, burst, []byte("POST")) // The HTTP server has not started yet.
	waitFor(t, "the end of the flood", func() bool { return fx.count("connections_total") == burst && fx.server.Connections() == 0 })
	if got := len(fx.server.httpListener.backlog); got != maxBacklogPerAddress {
		t.Errorf("one address has %d connections in the backlog, want %d", got, maxBacklogPerAddress)
	}
	r := fx.bare(fx.server.Addr(HTTP))
	r.write([]byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"))
	waitFor(t, "the next connection", func() bool { return fx.count("connections_total") == burst+1 && fx.server.Connections() == 0 })
	fx.serve()
	if status := r.response(); status != 200 {
		t.Errorf("status = %d, want 200", status)
	}
}
