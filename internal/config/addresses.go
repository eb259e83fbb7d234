package config

import (
	"cmp"
	"net"

	"kith/gateway/ratelimit"
	"kith/gateway/socket"
)

// ConnectionsCeiling bounds max_connections. Linux allows a process 1,048,576 open files, unless fs.nr_open is raised.
const ConnectionsCeiling = 1_000_000

// PublicListener returns the first address for clients that other machines can reach, or "".
func (c Config) PublicListener() string {
	listeners := []struct{ key, address string }{{"listen.ws", c.Listen.WS}, {"listen.tcp", c.Listen.TCP}, {"listen.http", c.Listen.ForHTTP()}}
	for _, d := range listeners {
		host, _, err := net.SplitHostPort(d.address)
		if err == nil && !ratelimit.IsLoopback(host) {
			return d.key + " " + d.address
		}
	}
	return ""
}

// ForHTTP returns the address for HTTP.
func (l Listen) ForHTTP() string { return cmp.Or(l.HTTP, l.WS) }

// Listeners returns the addresses for clients.
func (l Listen) Listeners() []socket.Listener {
	all := []socket.Listener{{Addr: l.WS, Protocols: socket.WebSocket}}
	if l.ForHTTP() == l.WS {
		all[0].Protocols |= socket.HTTP
	} else { // A page connects to the address that it came from.
		all = append(all, socket.Listener{Addr: l.HTTP, Protocols: socket.HTTP | socket.WebSocket})
	}
	if l.TCP != "" {
		all = append(all, socket.Listener{Addr: l.TCP, Protocols: socket.Stream})
	}
	return all
}

// URLOf returns the URL of an address for clients. scheme is the one without TLS. With TLS,
// the host is the name in the certificate.
func (c Config) URLOf(scheme, address string) string {
	if !c.TLS.Set() {
		return scheme + "://" + address
	}
	scheme = map[string]string{"http": "https", "ws": "wss", "tcp": "tls"}[scheme]
	host, port, err := net.SplitHostPort(address)
	name := c.TLS.Name()
	if err != nil || name == "" || ratelimit.IsLoopback(host) {
		return scheme + "://" + address
	}
	if port == "443" && scheme != "tls" {
		return scheme + "://" + name
	}
	return scheme + "://" + net.JoinHostPort(name, port)
}

// PageURL returns the address of the web client: a name of the server, or else this machine.
func (c Config) PageURL() string {
	if c.TLS.Name() != "" {
		return c.URLOf("http", c.Listen.ForHTTP())
	}
	return c.URLOf("http", OnThisMachine(c.Listen.ForHTTP()))
}

// OnThisMachine returns the address for connecting to a server on this machine that listens
// on an address, which may mean all addresses.
func OnThisMachine(address string) string {
	host, port, err := net.SplitHostPort(address)
	if ip := net.ParseIP(host); err == nil && (host == "" || ip.IsUnspecified()) {
		return "127.0.0.1:" + port
	}
	return address
}
