package socket

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"runtime"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/gateway/ratelimit"
	"kith.example/gateway/session"
)

// Config configures a Server. Only Hub is required.
type Config struct {
	Hub *session.Hub

	// Listen lists the addresses to listen on. Default: WebSocket on 127.0.0.1:8000.
	Listen []Listener
	// Shared lets other servers run by the same OS user listen on the same addresses. The kernel balances
	// new connections among them.
	Shared bool
	// TLS, if not nil, enables TLS on all listeners. Its GetCertificate must not block.
	TLS *tls.Config
	// Insecure allows unencrypted connections from remote clients, which exposes their tokens. Loopback
	// clients and trusted proxies never need TLS.
	Insecure bool
	// Origins lists the allowed values of the Origin header, such as "https://chat.example.com", or "*"
	// for all. Pages on the server's own host and non-browser clients, which send no Origin, are always
	// allowed.
	Origins []string

	// MaxConnections limits the total connections across all listeners. Excess connections are closed
	// immediately. Default: the open file limit minus FileReserve.
	MaxConnections int
	// TargetConnections returns the number of sessions above which the server gradually asks clients to reconnect, so
	// that they reach other servers. Zero means no limit, which is the default.
	TargetConnections func() int
	// FileReserve is the number of file descriptors reserved for the store and the other listeners.
	// Running out of descriptors would drop every connection. Default: 2,000.
	FileReserve int
	// MaxPerAddress limits the connections from one IPv4 address or IPv6 /64 network. An IPv6 /48 network gets
	// four times as many. Loopback is exempt. Default: 200, enough for an office behind NAT.
	MaxPerAddress int
	// Proxies lists the proxies that are trusted to report a client's IP address. MaxPerAddress applies to
	// the reported address instead of the proxy's.
	Proxies ratelimit.Proxies
	// MaxUnauthenticated limits the connections that have not yet sent a valid token. At the limit, a new
	// connection evicts an older one. Default: 3,000, ample for 10,000 clients reconnecting within 10
	// seconds.
	MaxUnauthenticated int
	// MaxUnauthenticatedBytes limits the memory that buffers partial messages from unauthenticated
	// connections. While it is exceeded, a connection can buffer only 4 KiB of its handshake or first
	// message. Default: 64 MiB.
	MaxUnauthenticatedBytes int
	// MaxHeaderBytes limits the size of a WebSocket handshake request. It should match the HTTP server's
	// limit, because a browser sends the same cookies to both. Default: 64 KiB.
	MaxHeaderBytes int
	// Loops is the number of event loops. Default: GOMAXPROCS, or 1 on macOS.
	Loops int

	// HandshakeTimeout is the time allowed for the TLS handshake, and again for the first request after
	// it. Default: 5 seconds.
	HandshakeTimeout time.Duration
	// SendBufferBytes sets each connection's kernel send buffer, which could otherwise grow to 4 MB.
	// Default: 64 KiB.
	SendBufferBytes int

	Now     func() time.Time
	Log     *slog.Logger
	Metrics prometheus.Registerer

	addressOf func(netip.Addr) netip.Prefix // returns the key for MaxPerAddress; replaced in tests
	isLocal   func(netip.Addr) bool         // whether an address is on this machine; replaced in tests
}

const (
	defaultListen                  = "127.0.0.1:8000"
	defaultFileReserve             = 2000
	defaultMaxPerAddress           = 200
	defaultMaxUnauthenticated      = 3000
	defaultMaxUnauthenticatedBytes = 64 << 20
	defaultMaxHeaderBytes          = 64 << 10
	defaultHandshakeTimeout        = 5 * time.Second
	defaultSendBufferBytes         = 64 << 10
)

// withDefaults fills in the defaults and checks MaxConnections against the limit of open
// files.
func (c Config) withDefaults() (Config, error) {
	if c.Hub == nil {
		return c, errors.New("a socket server needs a hub")
	}
	if len(c.Listen) == 0 {
		c.Listen = []Listener{{defaultListen, WebSocket}}
	}
	c.FileReserve = cmp.Or(c.FileReserve, defaultFileReserve)
	c.MaxPerAddress = cmp.Or(c.MaxPerAddress, defaultMaxPerAddress)
	c.MaxUnauthenticated = cmp.Or(c.MaxUnauthenticated, defaultMaxUnauthenticated)
	c.MaxUnauthenticatedBytes = cmp.Or(c.MaxUnauthenticatedBytes, defaultMaxUnauthenticatedBytes)
	c.MaxHeaderBytes = cmp.Or(c.MaxHeaderBytes, defaultMaxHeaderBytes)
	if c.addressOf == nil {
		c.addressOf = addressOf
	}
	if c.isLocal == nil {
		c.isLocal = netip.Addr.IsLoopback
	}
	if runtime.GOOS == "darwin" { // With several loops, gnet would turn off SO_REUSEPORT, which portReservation needs.
		c.Loops = cmp.Or(c.Loops, 1)
	}
	c.Loops = cmp.Or(c.Loops, runtime.GOMAXPROCS(0))
	c.HandshakeTimeout = cmp.Or(c.HandshakeTimeout, defaultHandshakeTimeout)
	c.SendBufferBytes = cmp.Or(c.SendBufferBytes, defaultSendBufferBytes)
	if c.TargetConnections == nil {
		c.TargetConnections = func() int { return 0 }
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Metrics == nil {
		c.Metrics = prometheus.NewRegistry()
	}
	var err error
	c.MaxConnections, err = capConnections(c.MaxConnections, c.FileReserve)
	return c, err
}

// capConnections returns the maximum number of connections. If the process ran out of
// file descriptors, the engine would stop and close every connection.
func capConnections(wanted, reserve int) (int, error) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 0, fmt.Errorf("read the open file limit: %w", err)
	}
	files := int(min(limit.Cur, 1<<30))
	room := files - reserve
	switch {
	case room < 1:
		return 0, fmt.Errorf("the open file limit is %d, and other parts of the server may need %d; raise it (ulimit -n)", files, reserve)
	case wanted > room:
		return 0, fmt.Errorf("max connections is %d, but the open file limit is %d and %d are reserved for other parts of the server; "+
			"lower it to at most %d, or raise the limit (ulimit -n)", wanted, files, reserve, room)
	case wanted == 0:
		return room, nil
	}
	return wanted, nil
}
