package httpapi

import (
	"errors"
	"fmt"
	"net/url"
	"time"

	"kith.example/gateway/ratelimit"
)

// A Config contains the limits and timeouts of the HTTP API. Start from DefaultConfig.
type Config struct {
	// MaxHeaderBytes limits the combined size of the request line and headers, also in a WebSocket
	// handshake. Each HTTP connection allocates a buffer of this size while receiving a request. Default:
	// 64 KiB, because sign-in proxies set large cookies, and some bot libraries send whole messages in the
	// query string.
	MaxHeaderBytes int `toml:"max_header_bytes"`

	// HeaderTimeout is the time allowed for the headers and the first byte of the body to arrive. It
	// starts when the connection opens or, on a reused connection, at the request's first byte. Default: 5
	// seconds.
	HeaderTimeout time.Duration `toml:"header_timeout"`
	// BodyTimeout is the time allowed for the body to arrive after the headers. Default: 15 seconds.
	BodyTimeout time.Duration `toml:"body_timeout"`
	// IdleTimeout is how long a connection stays open between requests. Default: 60 seconds.
	IdleTimeout time.Duration `toml:"idle_timeout"`
	// WriteTimeout is the time allowed for the client to read the response. Default: 15 seconds.
	WriteTimeout time.Duration `toml:"write_timeout"`
	// CallTimeout is the time allowed for a call to complete. A call normally waits for only a few fsyncs,
	// so a timeout suggests a disk problem. Default: 10 seconds.
	CallTimeout time.Duration `toml:"call_timeout"`

	// MaxConns limits the number of open connections. Each uses a file descriptor and up to 48 KiB, and
	// large bodies share another 64 MiB. Default: 2,048.
	MaxConns int `toml:"max_conns"`
	// MaxConnsPerIP limits the connections with a request in progress from one IPv4 address or IPv6 /64
	// network, also behind a trusted proxy. An IPv6 /48 network gets four times as many. Further requests get
	// status 429. Default: 200.
	MaxConnsPerIP int `toml:"max_conns_per_ip"`

	// Origins lists the origins allowed by CORS, such as "https://app.example.com", or "*" for all.
	// Cookies alone never authenticate a request, so another site gains no access without a token. The
	// setting is shared with WebSockets, so it is configured outside this section. Default: none.
	Origins []string `toml:"-"`
	// Proxies lists the proxies that are trusted to report a client's IP address. Like Origins, it is
	// shared with WebSockets.
	Proxies ratelimit.Proxies `toml:"-"`
	// HTTPS means that clients reach the server over HTTPS, so that responses include Strict-Transport-Security.
	HTTPS bool `toml:"-"`
}

// DefaultConfig returns the default configuration.
func DefaultConfig() Config {
	return Config{
		MaxHeaderBytes: 64 << 10,
		HeaderTimeout:  5 * time.Second,
		BodyTimeout:    15 * time.Second,
		IdleTimeout:    60 * time.Second,
		WriteTimeout:   15 * time.Second,
		CallTimeout:    10 * time.Second,
		MaxConns:       2048,
		MaxConnsPerIP:  200,
	}
}

// Limits enforced by Config.Validate.
const (
	minHeaderBytes = 1 << 10 // An EdDSA token is about 300 bytes.
	maxHeaderBytes = 64 << 10
	maxConns       = 1 << 20
	maxTimeout     = 10 * time.Minute
	maxOrigins     = 1000
)

// Validate returns all configuration errors, one per line. Each line starts with the name of the setting.
func (c Config) Validate() error {
	var errs []error
	number := func(key string, v, floor, ceiling int) {
		if v < floor || v > ceiling {
			errs = append(errs, fmt.Errorf("%s is %d; it must be from %d to %d", key, v, floor, ceiling))
		}
	}
	timeout := func(key string, v time.Duration) {
		if v <= 0 || v > maxTimeout {
			errs = append(errs, fmt.Errorf("%s is %v; it must be greater than 0 and at most %v", key, v, maxTimeout))
		}
	}
	number("max_header_bytes", c.MaxHeaderBytes, minHeaderBytes, maxHeaderBytes)
	timeout("header_timeout", c.HeaderTimeout)
	timeout("body_timeout", c.BodyTimeout)
	timeout("idle_timeout", c.IdleTimeout)
	timeout("write_timeout", c.WriteTimeout)
	timeout("call_timeout", c.CallTimeout)
	number("max_conns", c.MaxConns, 1, maxConns)
	number("max_conns_per_ip", c.MaxConnsPerIP, 1, maxConns)
	number("the length of origins", len(c.Origins), 0, maxOrigins)
	for _, o := range c.Origins {
		if !ValidOrigin(o) {
			errs = append(errs, fmt.Errorf("origins contains %q; use a scheme and a host, such as https://app.example.com, or *", o))
		}
	}
	return errors.Join(errs...)
}

// ValidOrigin reports whether o is "*" or has the form scheme://host[:port].
func ValidOrigin(o string) bool {
	if o == anyOrigin {
		return true
	}
	u, err := url.Parse(o)
	return err == nil && u.Scheme != "" && u.Host != "" && u.Scheme+"://"+u.Host == o
}
