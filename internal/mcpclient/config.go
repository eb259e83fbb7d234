package mcpclient

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"golang.org/x/net/http/httpguts"

	"kith.example/internal/outbound"
)

// Config configures an MCP server whose tools a tenant's assistants can call.
type Config struct {
	// URL is the server's Streamable HTTP endpoint. It must use HTTPS. Required.
	URL string `toml:"url"`
	// Token is sent as a bearer token. Default: none.
	Token string `toml:"token"`
	// Assistants lists the assistants that can use the server. Default: all of the tenant's.
	Assistants []string `toml:"assistants"`
	// Timeout limits one tool call. Default: 1m; at most 10m.
	Timeout time.Duration `toml:"timeout"`
	// InsecureHTTP allows an http:// URL. Default: false.
	InsecureHTTP bool `toml:"insecure_http"`
	// InsecurePrivateAddresses allows the URL to resolve to a loopback or private address. Default: false.
	InsecurePrivateAddresses bool `toml:"insecure_private_addresses"`
}

// MaxServers limits a tenant's MCP servers.
const MaxServers = 16

const defaultTimeout, maxTimeout = time.Minute, 10 * time.Minute

var validName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,23}$`)

// Validate checks the configuration of the named server. It returns an error with one line per problem, each starting
// with the name of the setting.
func (c Config) Validate(name string) error {
	var errs []error
	if !validName.MatchString(name) {
		errs = append(errs, errors.New("name: the section name must be 1 to 24 lowercase letters, digits or hyphens"))
	}
	address := outbound.Webhook{URL: c.URL, InsecureHTTP: c.InsecureHTTP, InsecurePrivateAddresses: c.InsecurePrivateAddresses}
	if err := address.ValidateURL(); err != nil {
		errs = append(errs, fmt.Errorf("url %w", err))
	}
	if !httpguts.ValidHeaderFieldValue(c.Token) {
		errs = append(errs, errors.New("token must not contain line breaks or control characters"))
	}
	if c.Timeout < 0 || c.Timeout > maxTimeout {
		errs = append(errs, fmt.Errorf("timeout must be from 0 to %v", maxTimeout))
	}
	return errors.Join(errs...)
}

// Serves reports whether the named assistant can use the server.
func (c Config) Serves(assistant string) bool {
	return len(c.Assistants) == 0 || slices.Contains(c.Assistants, assistant)
}
