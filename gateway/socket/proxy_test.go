package socket

import (
	"bytes"
	"net"
	"testing"

	"github.com/pires/go-proxyproto"

	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
)

// behindProxy starts a server that trusts some proxies and allows two connections for each
// address.
func behindProxy(t *testing.T, trusted ...string) *fixture {
	proxies, err := ratelimit.ParseProxies(trusted)
	if err != nil {
		t.Fatal(err)
	}
	return newFixture(t, rawTCP, func(c *Config) {
		c.Loops = 1
		c.MaxPerAddress = 2
		c.Proxies = proxies
		c.addressOf = ratelimit.AddressOf
	})
}

// proxyHeader returns a proxy's PROXY protocol header for a client.
func proxyHeader(t *testing.T, client string) []byte {
	from := &net.TCPAddr{IP: net.ParseIP(client), Port: 1}
	to := &net.TCPAddr{IP: net.ParseIP("192.0.2.1"), Port: 2}
	b, err := proxyproto.HeaderProxyFromAddrs(2, from, to).Format()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// proxyDialers are the ways in which a client connects through a proxy. Each returns whether
// the client was accepted.
var proxyDialers = map[string]func(fx *fixture, t *testing.T, client string) bool{
	"PROXY and WebSocket": func(fx *fixture, t *testing.T, client string) bool {
		return fx.tryConnect(append(proxyHeader(t, client), request+"\r\n"...))
	},
	"X-Forwarded-For": func(fx *fixture, _ *testing.T, client string) bool {
		return fx.tryConnect([]byte(request + "X-Forwarded-For: 198.51.100.7\r\nX-Forwarded-For: " + client + ", 127.0.0.1\r\n\r\n"))
	},
	"PROXY and X-Forwarded-For": func(fx *fixture, t *testing.T, client string) bool {
		return fx.tryConnect(append(proxyHeader(t, "127.0.0.1"), request+"X-Forwarded-For: "+client+"\r\n\r\n"...))
	},
	"PROXY, whatever the client adds": func(fx *fixture, t *testing.T, client string) bool {
		return fx.tryConnect(append(proxyHeader(t, client), request+"X-Forwarded-For: 198.51.100.7\r\n\r\n"...))
	},
	"PROXY and raw TCP": func(fx *fixture, t *testing.T, client string) bool {
		r := fx.stream()
		for _, b := range append(proxyHeader(t, client), encoded(connectAs("ann"))...) {
			if _, err := r.Write([]byte{b}); err != nil {
				return false
			}
		}
		_, err := r.in.Peek(1)
		return err == nil && r.reply().Connect != nil
	},
}

// tryConnect sends a handshake and, if that is accepted, a token.
func (fx *fixture) tryConnect(handshake []byte) bool {
	r := fx.dial()
	r.write(handshake)
	if _, err := r.in.Peek(1); err != nil || r.response() != 101 {
		return false
	}
	r.write(frame(wire.Text, `{"id":1,"connect":{"token":"ann"}}`))
	_, b := r.frame()
	return bytes.Contains(b, []byte(`"connect"`))
}

func TestProxy_SetsClientAddress(t *testing.T) {
	t.Parallel()
	for name, comes := range proxyDialers {
		t.Run(name, func(t *testing.T) {
			fx := behindProxy(t, "127.0.0.1")
			for i, c := range []struct {
				client string
				want   bool
			}{
				{"203.0.113.1", true},
				{"203.0.113.1", true},
				{"203.0.113.1", false},
				{"203.0.113.2", true},
				{"2001:db8::1", true},
				{"2001:db8::2", true},
				{"2001:db8::3", false},
			} {
				if got := comes(fx, t, c.client); got != c.want {
					t.Errorf("connection %d, of %s: accepted = %v, want %v", i, c.client, got, c.want)
				}
			}
		})
	}
}

func TestProxy_UntrustedIsIgnored(t *testing.T) {
	t.Parallel()
	for name, comes := range proxyDialers {
		t.Run(name, func(t *testing.T) {
			fx := behindProxy(t, "192.0.2.0/24")
			ignored := name == "X-Forwarded-For"
			for i, client := range []string{"203.0.113.1", "203.0.113.2", "203.0.113.3"} {
				if got, want := comes(fx, t, client), ignored && i < 2; got != want {
					t.Errorf("connection %d: accepted = %v, want %v", i, got, want)
				}
			}
		})
	}
}

// Idle, unauthenticated connections are evicted even if they come through a proxy.
func TestProxy_EvictsIdleConnectionOfSameClient(t *testing.T) {
	t.Parallel()
	fx := behindProxy(t, "127.0.0.1")
	silent := func(client string) *rawClient {
		r := fx.dial()
		r.write(append(proxyHeader(t, client), request+"\r\n"...))
		if status := r.response(); status != 101 {
			t.Fatalf("the handshake's status is %d", status)
		}
		return r
	}
	silent("203.0.113.2")
	first := silent("203.0.113.1")
	silent("203.0.113.1")
	if !proxyDialers["PROXY and WebSocket"](fx, t, "203.0.113.1") {
		t.Error("the new connection was not accepted")
	}
	first.ends()
	if n := fx.server.Connections(); n != 3 {
		t.Errorf("%d connections are open, want 3", n)
	}
}

func TestProxy_HealthChecks(t *testing.T) {
	t.Parallel()
	fx := behindProxy(t, "127.0.0.1")
	local := []byte("\r\n\r\n\x00\r\nQUIT\n\x20\x00\x00\x00")
	for range 5 { // The proxy itself has no limit.
		if !fx.tryConnect(append(bytes.Clone(local), request+"\r\n"...)) || !fx.tryConnect([]byte(request+"\r\n")) {
			t.Fatal("the proxy itself was not accepted")
		}
	}
	broken := fx.dial()
	broken.write([]byte("\r\n\r\n\x00\r\nQUIT\n\x21\x11\x00\x01x"))
	broken.ends()
}
