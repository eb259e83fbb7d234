package config

import (
	"cmp"
	"net"
	"net/url"
	"strings"

	"kith.example/gateway/ratelimit"
	"kith.example/gateway/socket"
	"kith.example/internal/service/calls"
)

// ConnectionsCeiling is the upper limit for max_connections. By default (fs.nr_open), Linux allows
// 1,048,576 open files per process.
const ConnectionsCeiling = 1_000_000

// IsPublic reports whether clients on other machines can reach the server, directly or through a proxy.
// A public server shows no sign-in codes or demo links. Its tenants' rules do not depend on this.
func (c Config) IsPublic() bool {
	for name := range c.Tenants {
		if link := c.ConfiguredURL(name); link != "" && !isLoopbackURL(link) {
			return true
		}
	}
	return c.publicListener() != "" || len(c.TrustedProxies) > 0 || len(c.TLS.Domains) > 0
}

func isLoopbackURL(link string) bool {
	u, err := url.Parse(link)
	return err == nil && ratelimit.IsLoopback(u.Hostname())
}

// publicListener returns the key and address of the first non-loopback client listener, or "".
func (c Config) publicListener() string {
	listeners := []struct{ key, address string }{{"listen.ws", c.Listen.WS}, {"listen.tcp", c.Listen.TCP}, {"listen.http", c.Listen.ForHTTP()}}
	for _, d := range listeners {
		host, _, err := net.SplitHostPort(d.address)
		if err == nil && !ratelimit.IsLoopback(host) {
			return d.key + " " + d.address
		}
	}
	return ""
}

// DefaultRelayListen returns the call relay's address if calls.listen is not set. Only a public server with a
// fixed port takes the standard TURN port, so that many test servers can share a machine.
func (c Config) DefaultRelayListen() string {
	switch {
	case !c.IsPublic():
		return "127.0.0.1:0"
	case strings.HasSuffix(c.Listen.WS, ":0"):
		return c.Listen.WS
	}
	return calls.DefaultListen
}

// ForHTTP returns the HTTP address, which defaults to the WebSocket address.
func (l Listen) ForHTTP() string { return cmp.Or(l.HTTP, l.WS) }

// Listeners returns the client listeners and the protocols that each one accepts.
func (l Listen) Listeners() []socket.Listener {
	all := []socket.Listener{{Addr: l.WS, Protocols: socket.WebSocket}}
	if l.ForHTTP() == l.WS {
		all[0].Protocols |= socket.HTTP
	} else { // The web client opens its WebSocket on the address that served the page.
		all = append(all, socket.Listener{Addr: l.HTTP, Protocols: socket.HTTP | socket.WebSocket})
	}
	if l.TCP != "" {
		all = append(all, socket.Listener{Addr: l.TCP, Protocols: socket.Stream})
	}
	return all
}

// URLOf returns the URL for a client listener. scheme is "http", "ws" or "tcp". If TLS is configured, the
// URL uses the secure scheme and the certificate's host name.
func (c Config) URLOf(scheme, address string) string {
	if !c.TLS.Set() {
		return scheme + "://" + OnThisMachine(address)
	}
	scheme = map[string]string{"http": "https", "ws": "wss", "tcp": "tls"}[scheme]
	host, port, err := net.SplitHostPort(address)
	name := c.TLS.Name()
	if err != nil || name == "" || ratelimit.IsLoopback(host) {
		return scheme + "://" + OnThisMachine(address)
	}
	if port == "443" && scheme != "tls" {
		return scheme + "://" + strings.TrimSuffix(net.JoinHostPort(name, port), ":443") // IPv6 addresses need brackets.
	}
	return scheme + "://" + net.JoinHostPort(name, port)
}

// PublicURLOf returns the base of all links for a tenant, such as "https://chat.example.com".
func (c Config) PublicURLOf(tenant string) string {
	if link := c.ConfiguredURL(tenant); link != "" {
		return link
	}
	return c.URLOf("http", c.Listen.ForHTTP())
}

// ConfiguredURL returns the tenant's sign_in.url, or else public_url, or "" if neither is set.
func (c Config) ConfiguredURL(tenant string) string {
	return cmp.Or(c.Tenants[tenant].SignIn.URL, c.publicOrigin())
}

// IsHTTPS reports whether public_url is HTTPS. Without that setting, it reports whether the server obtains its own certificate.
func (c Config) IsHTTPS() bool {
	return strings.HasPrefix(c.publicOrigin(), "https://") || c.PublicURL == "" && len(c.TLS.Domains) > 0
}

// publicOrigin returns public_url in lower case and without a trailing slash.
func (c Config) publicOrigin() string { return strings.ToLower(strings.TrimSuffix(c.PublicURL, "/")) }

// OnThisMachine converts a listen address to an address that a local client can dial, by replacing a
// wildcard host with 127.0.0.1.
func OnThisMachine(address string) string {
	host, port, err := net.SplitHostPort(address)
	if ip := net.ParseIP(host); err == nil && (host == "" || ip.IsUnspecified()) {
		return "127.0.0.1:" + port
	}
	return address
}
