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

	"kith/gateway/ratelimit"
	"kith/gateway/session"
)

// Config has the settings of a Server. Hub is required.
type Config struct {
	Hub *session.Hub

	// Listen are the addresses to listen on; default 127.0.0.1:8000, for WebSockets.
	Listen []Listener
	// Shared allows other servers of the same user at these addresses. The kernel spreads
	// new connections over all of them.
	Shared bool
	// TLS is used at all of these addresses; nil: no TLS. Its GetCertificate must not
	// block.
	TLS *tls.Config
	// Insecure allows clients to send their token unencrypted over a network: without
	// TLS, from another machine, and not through one of Proxies.
	Insecure bool
	// Origins are the websites whose pages may connect, in the form of the header Origin
	// ("https://chat.example.com"); "*" allows all. Pages from the server's own host are
	// always allowed, and so are clients that send no Origin, because they are not
	// browsers.
	Origins []string

	// MaxConnections caps the connections at all addresses together; 0: the limit of open
	// files minus FileReserve. Excess connections are closed at once and counted.
	MaxConnections int
	// FileReserve is the number of open files reserved for the store and the other
	// listeners at their limits; default 2,000. A process that runs out of open files
	// loses every connection.
	FileReserve int
	// MaxPerAddress caps the connections from one IPv4 address or one IPv6 network of 64
	// bits; default 200, enough for an office behind one address. Loopback has no cap.
	MaxPerAddress int
	// Proxies are trusted to tell the client's address, which is then used for
	// MaxPerAddress. The proxies themselves have no cap.
	Proxies ratelimit.Proxies
	// MaxUnauthenticated caps the connections that have not sent a valid token yet;
	// default 3,000: when 10,000 clients reconnect within 10 s, far fewer are
	// unauthenticated at any moment. Above the cap, a new connection replaces an older
	// one.
	MaxUnauthenticated int
	// MaxUnauthenticatedBytes bounds the memory for incomplete messages of
	// unauthenticated connections; default 64 MiB. Above it, their first message may have
	// at most 4 KiB.
	MaxUnauthenticatedBytes int
	// Loops is the number of event loops; default one per core.
	Loops int

	// HandshakeTimeout bounds the TLS handshake, and then the time until the first
	// request; default 5 s.
	HandshakeTimeout time.Duration
	// SendBufferBytes is the size of the kernel's send buffer of a connection; default
	// 64 KiB. By itself the kernel would use up to 4 MB.
	SendBufferBytes int

	Now     func() time.Time
	Log     *slog.Logger
	Metrics prometheus.Registerer

	addressOf func(netip.Addr) netip.Prefix // the address or network to which MaxPerAddress applies; replaced in tests
	isLocal   func(netip.Addr) bool         // whether an address is on this machine; replaced in tests
}

const (
	defaultListen                  = "127.0.0.1:8000"
	defaultFileReserve             = 2000
	defaultMaxPerAddress           = 200
	defaultMaxUnauthenticated      = 3000
	defaultMaxUnauthenticatedBytes = 64 << 20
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
	if c.addressOf == nil {
		c.addressOf = addressOf
	}
	if c.isLocal == nil {
		c.isLocal = netip.Addr.IsLoopback
	}
	c.Loops = cmp.Or(c.Loops, runtime.GOMAXPROCS(0))
	c.HandshakeTimeout = cmp.Or(c.HandshakeTimeout, defaultHandshakeTimeout)
	c.SendBufferBytes = cmp.Or(c.SendBufferBytes, defaultSendBufferBytes)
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
		return 0, fmt.Errorf("read the limit of open files: %w", err)
	}
	files := int(min(limit.Cur, 1<<30))
	room := files - reserve
	switch {
	case room < 1:
		return 0, fmt.Errorf("the limit of open files is %d, and the store and the other listeners may need %d; raise it (ulimit -n)", files, reserve)
	case wanted > room:
		return 0, fmt.Errorf("max connections is %d, but the limit of open files is %d and %d are reserved for the store and the other listeners; "+
			"at most %d are possible; lower it, or raise the limit (ulimit -n)", wanted, files, reserve, room)
	case wanted == 0:
		return room, nil
	}
	return wanted, nil
}
