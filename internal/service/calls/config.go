package calls

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"

	"github.com/pion/stun/v4"

	"kith.example/internal/livekit"
)

// Config configures the servers that carry the media of calls.
type Config struct {
	// Listen is the address of the built-in TURN relay, for both UDP and TCP. Clients must reach it directly,
	// because HTTP proxies do not carry TURN. Default ":3478" on a public server, and otherwise a free
	// loopback port.
	Listen string `toml:"listen"`
	// PublicAddress is the host name or IP address at which clients reach this node's relay, with an optional
	// port, such as "203.0.113.7" or "a.example.com:3478". Set it on each node of a cluster, and behind a CDN
	// or a load balancer. Default: the IP address in listen, or else the host name that the client used.
	PublicAddress string `toml:"public_address"`
	// MaxMbit limits the traffic that this node's relay forwards, in Mbit/s. The relay drops packets above the
	// limit. Default 200.
	MaxMbit int `toml:"max_mbit"`
	// TURNURLs lists the URLs of an external TURN server that replaces the built-in relay, such as
	// "turns:turn.example.com:443?transport=tcp". They must all have the same host. Default: none.
	TURNURLs []string `toml:"turn_urls"`
	// TURNSecretFile is a file containing the external TURN server's shared secret (static-auth-secret in
	// coturn). It must have mode 0600, and is read at startup.
	TURNSecretFile string `toml:"turn_secret_file"`
	// LiveKit configures an optional LiveKit server, which carries the calls of groups with more than 4 members.
	LiveKit livekit.Config `toml:"livekit"`
}

// DefaultListen is the relay's address on a public server. It has the standard TURN port.
const DefaultListen = ":3478"

// maxMbitCeiling only catches typos.
const maxMbitCeiling = 10_000

var hostName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9.-]*$`)

// DefaultConfig returns the default settings.
func DefaultConfig() Config { return Config{MaxMbit: 200, LiveKit: livekit.DefaultConfig()} }

// IsExternal reports whether an external TURN server replaces the built-in relay.
func (c Config) IsExternal() bool { return len(c.TURNURLs) > 0 }

// ExternalAddress returns the external TURN server's host:port, or "" if there is none.
func (c Config) ExternalAddress() string {
	for _, link := range c.TURNURLs {
		if u, err := stun.ParseURI(link); err == nil {
			return net.JoinHostPort(u.Host, strconv.Itoa(u.Port))
		}
	}
	return ""
}

// Validate returns an error with one line per invalid setting.
func (c Config) Validate() error {
	var errs []error
	refuse := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if _, port := splitAddress(c.Listen); c.Listen != "" && !isPort(port) {
		refuse("listen is %q; it must be host:port, for example :3478", c.Listen)
	}
	if host, port := splitAddress(c.PublicAddress); c.PublicAddress != "" && (!isHost(host) || port == "0" || port != "" && !isPort(port)) {
		refuse("public_address is %q; it must be a host name or an IP address, with an optional port", c.PublicAddress)
	}
	if c.MaxMbit < 1 || c.MaxMbit > maxMbitCeiling {
		refuse("max_mbit is %d; it must be from 1 to %d", c.MaxMbit, maxMbitCeiling)
	}
	external, _ := splitAddress(c.ExternalAddress())
	for _, link := range c.TURNURLs {
		if u, err := stun.ParseURI(link); err != nil || !strings.HasPrefix(link, "turn") {
			refuse("turn_urls contains %q; use a URL such as turn:turn.example.com:3478?transport=udp", link)
		} else if u.Host != external { // The register of data processors lists one host.
			refuse("turn_urls has the hosts %s and %s; use one host", external, u.Host)
		}
	}
	if c.IsExternal() != (c.TURNSecretFile != "") {
		refuse("turn_urls and turn_secret_file must be set together")
	}
	return errors.Join(errs...)
}

// splitAddress splits "host" or "host:port", and removes the brackets of an IPv6 address.
func splitAddress(address string) (host, port string) {
	if host, port, err := net.SplitHostPort(address); err == nil {
		return host, port
	}
	return strings.Trim(address, "[]"), ""
}

func isHost(host string) bool {
	if ip, err := netip.ParseAddr(host); err == nil {
		return !ip.IsUnspecified()
	}
	return hostName.MatchString(host)
}

func isPort(port string) bool {
	_, err := strconv.ParseUint(port, 10, 16)
	return err == nil
}
