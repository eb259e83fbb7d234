package outbound

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strings"
	"time"
)

// CallbackIDs lists the IDs that a tenant's callbacks can have, in the order in which they run.
var CallbackIDs = [...]string{"1", "2", "3", "4"}

// The values of Callback.Kind.
const (
	PreSend  = "pre"
	PostSend = "post"
)

const (
	// Easemob documents the same default and maximum for pre-send callbacks.
	defaultPreSendTimeout = 200 * time.Millisecond
	maxPreSendTimeout     = 3 * time.Second
	maxPostSendTimeout    = headerTimeout
)

// A Callback configures an endpoint that receives messages in Easemob's format. See docs/easemob.md.
type Callback struct {
	// Kind is PreSend or PostSend.
	Kind string `toml:"kind"`
	// URL and Secret are as in Webhook, but there is only one secret.
	URL    string `toml:"url"`
	Secret string `toml:"secret"`
	// Timeout limits each request.
	Timeout time.Duration `toml:"timeout"`
	// OnFailure, "accept" or "refuse", applies when a pre-send callback gives no valid response in time.
	OnFailure string `toml:"on_failure"`
	// Offline makes a post-send callback also receive an event for each offline recipient.
	Offline bool `toml:"offline"`
	// InsecureURLs allows http and private addresses. Only the operator may set it.
	InsecureURLs bool `toml:"insecure_urls"`
}

// NewSecret returns a random signing secret.
func NewSecret() string {
	key := make([]byte, minKeyBytes)
	rand.Read(key)
	return secretPrefix + base64.StdEncoding.EncodeToString(key)
}

// WithDefaults returns c with the defaults for its kind.
func (c Callback) WithDefaults() Callback {
	if c.Kind == PreSend {
		c.Timeout = cmp.Or(c.Timeout, defaultPreSendTimeout)
		c.OnFailure = cmp.Or(c.OnFailure, checkAccept)
	}
	c.Timeout = cmp.Or(c.Timeout, maxPostSendTimeout)
	return c
}

// Required reports whether a message is refused when the callback fails.
func (c Callback) Required() bool { return c.OnFailure == checkRefuse }

// Webhook returns the settings for connecting to the endpoint and signing requests.
func (c Callback) Webhook() Webhook {
	return Webhook{URL: c.URL, Secret: c.Secret, InsecureHTTP: c.InsecureURLs, InsecurePrivateAddresses: c.InsecureURLs}
}

// Redirect returns c with a URL that the tenant chose. The operator's InsecureURLs applies only to the
// original host.
func (c Callback) Redirect(target string) (Callback, error) {
	c.InsecureURLs = c.InsecureURLs && hostOf(target) == hostOf(c.URL)
	c.URL = target
	return c, c.validateURL()
}

// Validate returns the first problem. The error starts with the name of the setting.
func (c Callback) Validate() error {
	most, known := map[string]time.Duration{PreSend: maxPreSendTimeout, PostSend: maxPostSendTimeout}[c.Kind]
	switch {
	case !known:
		return errors.New("kind must be pre or post")
	case c.Timeout < 0 || c.Timeout > most:
		return fmt.Errorf("timeout must be positive and at most %s", most)
	case c.OnFailure != "" && c.OnFailure != checkAccept && c.OnFailure != checkRefuse:
		return errors.New("on_failure must be accept or refuse")
	case c.Required() && c.Kind != PreSend:
		return errors.New("on_failure applies only to pre-send callbacks")
	case c.Offline && c.Kind != PostSend:
		return errors.New("offline applies only to post-send callbacks")
	}
	if err := c.validateURL(); err != nil {
		return fmt.Errorf("url %w", err)
	}
	if signers, err := c.Webhook().signers(); err != nil || len(signers) > 1 {
		return fmt.Errorf("secret must be %s followed by %d to %d bytes in base64", secretPrefix, minKeyBytes, maxKeyBytes)
	}
	return nil
}

// validateURL rejects the obviously private hosts early. The transport checks all others when it dials.
func (c Callback) validateURL() error {
	if err := (Webhook{URL: c.URL, InsecureHTTP: true, InsecurePrivateAddresses: true}).ValidateURL(); err != nil || c.InsecureURLs {
		return err
	}
	host := hostOf(c.URL)
	if address, err := netip.ParseAddr(host); err == nil && !isPublic(address) || strings.HasSuffix("."+host, ".localhost") {
		return errors.New("points to a private address; use a public one, or ask the operator to allow it with --insecure-urls")
	}
	if !strings.HasPrefix(strings.ToLower(c.URL), "https:") {
		return errors.New("uses unencrypted http; use https, or ask the operator to allow it with --insecure-urls")
	}
	return nil
}

func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
}
