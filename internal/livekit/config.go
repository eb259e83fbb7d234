package livekit

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"strings"
)

// minSecretBytes is the smallest key size for HS256. See RFC 7518, section 3.2.
const minSecretBytes = 32

// participantCeiling bounds the key exchange, which takes about four rate-limited signals per peer.
const participantCeiling = 50

// urlPattern matches the WebSocket origins that a Content-Security-Policy can list.
var urlPattern = regexp.MustCompile(`^wss?://[A-Za-z0-9.-]+(:\d+)?/?$`)

// Config configures the LiveKit server that carries the calls of larger groups.
type Config struct {
	// URL is the LiveKit server's address, such as "wss://livekit.example.com". Both clients and Kith connect
	// to it. Default: none; group calls are limited to 4 people with video, or 8 with voice.
	URL string `toml:"url"`
	// APIKey is the name of a key in LiveKit's configuration. Do not share it with another Kith deployment,
	// because each would close the other's calls. Required if URL is set.
	APIKey string `toml:"api_key"`
	// APISecret is that key's secret, of at least 32 characters. Required if URL is set.
	APISecret string `toml:"api_secret"`
	// MaxParticipants limits the people in one call, from 2 to 50. Default 32.
	MaxParticipants int `toml:"max_participants"`
}

// DefaultConfig returns the default settings, in which LiveKit is off.
func DefaultConfig() Config { return Config{MaxParticipants: 32} }

// Validate returns an error with one line per problem. Each line starts with the name of the setting.
func (c Config) Validate() error {
	if c.URL == "" && c.APIKey == "" && c.APISecret == "" {
		return nil
	}
	var errs []error
	if u, err := url.Parse(c.URL); err != nil || !urlPattern.MatchString(c.URL) {
		errs = append(errs, errors.New(`url must be a WebSocket URL without a path, such as "wss://livekit.example.com"`))
	} else if u.Scheme == "ws" && u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback() {
		errs = append(errs, errors.New("url must start with wss://, unless its host is a loopback address"))
	}
	if c.APIKey == "" {
		errs = append(errs, errors.New("api_key is required"))
	}
	if len(c.APISecret) < minSecretBytes {
		errs = append(errs, fmt.Errorf("api_secret must have at least %d characters; create one with livekit-server generate-keys", minSecretBytes))
	}
	if c.MaxParticipants < 2 || c.MaxParticipants > participantCeiling {
		errs = append(errs, fmt.Errorf("max_participants is %d; it must be from 2 to %d", c.MaxParticipants, participantCeiling))
	}
	return errors.Join(errs...)
}

// Origins returns the WebSocket and HTTP origins that browsers connect to, or nil if URL is empty.
func (c Config) Origins() []string {
	if c.URL == "" {
		return nil
	}
	return []string{strings.TrimSuffix(c.URL, "/"), c.httpOrigin()}
}

func (c Config) httpOrigin() string {
	return "http" + strings.TrimPrefix(strings.TrimSuffix(c.URL, "/"), "ws")
}
