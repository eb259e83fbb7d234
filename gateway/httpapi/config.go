package httpapi

import (
	"errors"
	"fmt"
	"net/url"
	"time"

	"kith/gateway/ratelimit"
)

// A Config has the limits of the HTTP API. The comments of the fields name the defaults
// and their reasons; DefaultConfig returns them.
type Config struct {
	// MaxHeaderBytes bounds a request's first line and header fields. 8 KiB: the usual
	// limit of proxies. Each connection that is sending a request has a buffer of this
	// size.
	MaxHeaderBytes int `toml:"max_header_bytes"`

	// HeaderTimeout bounds the time until the header and the first byte of the body have
	// arrived. It starts with a new connection, and on an idle connection with the first
	// byte of a request. 5 s.
	HeaderTimeout time.Duration `toml:"header_timeout"`
	// BodyTimeout is how long the body may take after the header. 15 s.
	BodyTimeout time.Duration `toml:"body_timeout"`
	// IdleTimeout is how long a connection may wait for its next request. 60 s.
	IdleTimeout time.Duration `toml:"idle_timeout"`
	// WriteTimeout is how long the client may take to read the response. 15 s.
	WriteTimeout time.Duration `toml:"write_timeout"`
	// CallTimeout is how long a call may take. 10 s: a result waits for only a few
	// fsyncs, so a longer wait means that the disk has a problem, and the client should
	// try again.
	CallTimeout time.Duration `toml:"call_timeout"`
	// UploadStallTimeout is how long an upload may stand still. Zero means 30 s. It is not a setting: tests shorten it.
	UploadStallTimeout time.Duration `toml:"-"`

	// MaxConns bounds the open connections. 2,048: each takes up to 48 KiB, and
	// larger bodies and responses 64 MiB together. They count towards the process's limit of open files.
	MaxConns int `toml:"max_conns"`
	// MaxConnsPerIP bounds the connections from one IPv4 address or one IPv6 network of
	// 64 bits, which is what one customer has. 200. Behind a trusted proxy it bounds the
	// simultaneous requests of one client.
	MaxConnsPerIP int `toml:"max_conns_per_ip"`

	// Origins are the websites whose pages may call the API ("https://app.example.com");
	// "*" allows all. None by default. No cookie works by itself, so a page of another
	// website can do no more than anybody without a token. The setting also applies to
	// WebSockets, so it is not a key of this section.
	Origins []string `toml:"-"`
	// Proxies are trusted to tell the address of a client, which is then used for
	// MaxConnsPerIP. Like Origins, the setting also applies to WebSockets.
	Proxies ratelimit.Proxies `toml:"-"`
}

// DefaultConfig returns the defaults.
func DefaultConfig() Config {
	return Config{
		MaxHeaderBytes: 8 << 10,
		HeaderTimeout:  5 * time.Second,
		BodyTimeout:    15 * time.Second,
		IdleTimeout:    60 * time.Second,
		WriteTimeout:   15 * time.Second,
		CallTimeout:    10 * time.Second,
		MaxConns:       2048,
		MaxConnsPerIP:  200,
	}
}

// The bounds of every Config. A timeout of zero would mean no timeout.
const (
	minHeaderBytes = 1 << 10 // An EdDSA token has 300 bytes.
	maxHeaderBytes = 64 << 10
	maxConns       = 1 << 20
	maxTimeout     = 10 * time.Minute
	maxOrigins     = 1000
)

// Validate reports everything that is wrong with c. Each line begins with a key.
func (c Config) Validate() error {
	var errs []error
	number := func(key string, v, floor, ceiling int) {
		if v < floor || v > ceiling {
			errs = append(errs, fmt.Errorf("%s is %d; it must be from %d to %d", key, v, floor, ceiling))
		}
	}
	timeout := func(key string, v time.Duration) {
		if v <= 0 || v > maxTimeout {
			errs = append(errs, fmt.Errorf("%s is %v; it must be more than 0 and at most %v", key, v, maxTimeout))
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

// ValidOrigin reports whether o is what browsers send as an Origin, or "*".
func ValidOrigin(o string) bool {
	if o == anyOrigin {
		return true
	}
	u, err := url.Parse(o)
	return err == nil && u.Scheme != "" && u.Host != "" && u.Scheme+"://"+u.Host == o
}
