package socket

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
)

// withHTTP makes one address accept HTTP and WebSockets.
func withHTTP(c *Config) { c.Listen = []Listener{{"127.0.0.1:0", WebSocket | HTTP}} }

// serve answers HTTP like package httpapi. A request for a WebSocket returns the
// connection to its loop.
func (fx *fixture) serve() {
	s := &http.Server{Handler: http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Upgrade") == "" {
			body, err := io.ReadAll(r.Body)
			// The client detects a failed write.
			_, _ = fmt.Fprintf(out, "%s %s %d %v", r.RemoteAddr, r.URL, len(body), err)
			return
		}
		c, _, err := http.NewResponseController(out).Hijack()
		if err != nil {
			fx.t.Error(err)
			return
		}
		err = c.(*httpConn).Upgrade([]byte(request + "\r\n"))
		if err != nil && !errors.Is(err, net.ErrClosed) { // The test may have ended the server meanwhile.
			fx.t.Error(err)
		}
		_ = c.Close() // An event loop now owns the underlying connection.
	})}
	go func() { _ = s.Serve(fx.server.HTTP()) }() // Serve returns when the server closes.
	fx.t.Cleanup(func() { _ = s.Close() })
}

// tlsModes are the ways in which a client can connect.
var tlsModes = map[string]func(testing.TB) *tls.Config{
	"in clear": func(testing.TB) *tls.Config { return nil },
	"over TLS": serverTLS,
}

func (r *rawClient) ask(head, body string) (status int, answer string) {
	r.t.Helper()
	r.write([]byte(head + " HTTP/1.1\r\nHost: x\r\nContent-Length: " + fmt.Sprint(len(body)) + "\r\n\r\n" + body))
	resp, err := http.ReadResponse(r.in, nil)
	if err != nil {
		r.t.Fatal(err)
	}
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		r.t.Fatal(err)
	}
	return resp.StatusCode, string(b)
}

func TestHTTP_SharesAddressWithWebSockets(t *testing.T) {
	t.Parallel()
	for name, config := range tlsModes {
		t.Run(name, func(t *testing.T) {
			fx := newFixture(t, withHTTP, func(c *Config) { c.TLS = config(t) })
			fx.serve()
			r := fx.dial()
			for _, size := range []int{0, 1, 5000, 3 << 20, 7} { // All requests use the same connection.
				status, answer := r.ask(fmt.Sprint("POST /", size), strings.Repeat("x", size))
				if want := fmt.Sprintf("/%d %d <nil>", size, size); status != 200 || !strings.HasSuffix(answer, want) {
					t.Fatalf("%d bytes were answered with %d %q, want 200 %q", size, status, answer, want)
				}
			}
			// A proxy can reuse an HTTP connection for another client's WebSocket upgrade.
			r.write([]byte(request + "\r\n"))
			if status := r.response(); status != 101 {
				t.Fatalf("status = %d, want 101", status)
			}
			r.write(frame(wire.Text, `{"id":1,"connect":{"token":"ann"}}`))
			if _, b := r.frame(); !bytes.Contains(b, []byte(`"connect":{`)) {
				t.Errorf("connecting was answered with %q", b)
			}
			first := fx.dial()
			first.write([]byte(request + "\r\n"))
			if status := first.response(); status != 101 {
				t.Errorf("status = %d, want 101", status)
			}
		})
	}
}

func TestHTTP_CloseReleasesResources(t *testing.T) {
	for name, config := range tlsModes {
		t.Run(name, func(t *testing.T) {
			fx := newFixture(t, withHTTP, func(c *Config) { c.TLS = config(t) })
			fx.serve()
			before := openFiles(t) + fx.server.cfg.Loops // A loop opens its parker with its first connection.
			for range 50 {
				r := fx.bare(fx.server.Addr(HTTP))
				socket := r.Conn.(*net.TCPConn)
				if fx.server.cfg.TLS != nil {
					r.encrypt(r.Conn, clientTLS)
				}
				r.write([]byte("POST / HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\n\r\n"))
				if err := errors.Join(socket.SetLinger(0), socket.Close()); err != nil {
					t.Fatal(err)
				}
			}
			waitFor(t, "the end of every file", func() bool { return openFiles(t) <= before })
		})
	}
}

func TestHTTP_UpgradedConnectionIsCounted(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, withHTTP)
	r := fx.dial()
	r.write([]byte("POST"))
	c, err := fx.server.HTTP().Accept()
	if err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the end of the connection at its first loop", func() bool { return fx.server.Connections() == 0 })
	if err := c.(*httpConn).Upgrade([]byte(request + "\r\n")); err != nil {
		t.Fatal(err)
	}
	if n := fx.server.Connections(); n != 1 {
		t.Errorf("%d connections are counted, want 1", n)
	}
}

func TestHTTP_SlowClientGetsError(t *testing.T) {
	t.Parallel()
	for name, config := range tlsModes {
		t.Run(name, func(t *testing.T) {
			fx := newFixture(t, withHTTP, func(c *Config) { c.TLS = config(t) })
			r := fx.dial()
			r.write([]byte("POST"))
			c, err := fx.server.HTTP().Accept()
			if err != nil {
				t.Fatal(err)
			}
			if err := c.SetReadDeadline(time.Now()); err != nil {
				t.Fatal(err)
			}
			if _, err := io.ReadAll(c); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Fatalf("reading ended with %v, want a timeout", err)
			}
			if _, err := io.WriteString(c, "too slow"); err != nil {
				t.Fatal(err)
			}
			if err := c.Close(); err != nil {
				t.Fatal(err)
			}
			if b, err := io.ReadAll(r.in); string(b) != "too slow" || err != nil {
				t.Errorf("the client reads %q, %v", b, err)
			}
		})
	}
}

// openFiles returns the number of open files of the process.
func openFiles(t *testing.T) int {
	t.Helper()
	files, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	return len(files)
}

func TestListen_ServesOnlyConfiguredProtocols(t *testing.T) {
	fx := newFixture(t, func(c *Config) { c.Listen = append(c.Listen, Listener{"127.0.0.1:0", HTTP}) })
	fx.serve()
	if status, _ := fx.dial().ask("GET /", ""); status != wire.StatusUpgradeRequired {
		t.Errorf("HTTP where WebSockets are is answered with %d, want 426", status)
	}
	status, answer := fx.dialAt(fx.server.Addr(HTTP)).ask("GET /a", "")
	if status != 200 || !strings.HasSuffix(answer, "/a 0 <nil>") {
		t.Errorf("HTTP is answered with %d %q", status, answer)
	}
}

func TestProxy_SetsHTTPClientAddress(t *testing.T) {
	t.Parallel()
	proxies, err := ratelimit.ParseProxies([]string{"127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	for name, config := range tlsModes {
		t.Run(name, func(t *testing.T) {
			fx := newFixture(t, withHTTP, func(c *Config) { c.TLS = config(t) }, func(c *Config) {
				c.Proxies = proxies
				c.addressOf = ratelimit.AddressOf
			})
			fx.serve()
			r := fx.bare(fx.server.Addr(HTTP))
			r.write(proxyHeader(t, "203.0.113.7"))
			if fx.server.cfg.TLS != nil {
				r.encrypt(r.Conn, clientTLS)
			}
			if _, answer := r.ask("GET /", ""); !strings.HasPrefix(answer, "203.0.113.7:") {
				t.Errorf("the request is from %q, want 203.0.113.7", answer)
			}
		})
	}
}

func TestTLS_RequiredForRemoteTokens(t *testing.T) {
	t.Parallel()
	away := func(netip.Addr) bool { return false }
	fx := newFixture(t, withHTTP, rawTCP, func(c *Config) { c.isLocal = away })
	for _, ask := range []string{"GET /", "POST /v1/Messages.Send"} {
		if status, answer := fx.dial().ask(ask, ""); status != 403 || !strings.Contains(answer, "https://") {
			t.Errorf("%s is answered with %d %q, want 403 and a hint to use https://", ask, status, answer)
		}
	}
	r := fx.dial()
	r.write([]byte(request + "\r\n"))
	if status := r.response(); status != 403 {
		t.Errorf("a WebSocket is answered with %d, want 403", status)
	}
	stream := fx.stream()
	stream.write(encoded(connectAs("ann")))
	if end := stream.reply().Push.GetDisconnect(); end.GetCode() != 4501 {
		t.Errorf("raw TCP ends with %v, want 4501", end)
	}
	for name, allowed := range map[string]func(*Config){
		"TLS":           func(c *Config) { c.TLS = serverTLS(t) },
		"the operator":  func(c *Config) { c.Insecure = true },
		"this machine":  func(c *Config) { c.isLocal = netip.Addr.IsLoopback },
		"trusted proxy": func(c *Config) { c.Proxies = ratelimit.Proxies{netip.MustParsePrefix("127.0.0.0/8")} },
	} {
		fx := newFixture(t, withHTTP, func(c *Config) { c.isLocal = away }, allowed)
		fx.serve()
		if status, _ := fx.dial().ask("GET /", ""); status != 200 {
			t.Errorf("%s: status = %d, want 200", name, status)
		}
	}
}
