package outbound

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	signer "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

// A Webhook says where and how a tenant receives the events of its conversations. The
// zero value means no webhook.
type Webhook struct {
	// URL receives a POST for each event. It must be https. Default: none.
	URL string `toml:"url"`
	// Secret signs the requests: "whsec_" followed by 24 to 64 bytes in base64. To
	// change it without an interruption, set several, separated by spaces; each of them
	// signs. Required with a URL.
	Secret string `toml:"secret"`
	// InsecureHTTP allows an http URL, whose events can be read by anybody on the
	// network path. Default: false.
	InsecureHTTP bool `toml:"insecure_http"`
	// InsecurePrivateAddresses allows a URL that leads to loopback, private networks and other
	// addresses that are not public. Anybody who can choose the URL can then make this server
	// send requests inside its own network. Default: false.
	InsecurePrivateAddresses bool `toml:"insecure_private_addresses"`
	// Check sends every message to the URL before it is accepted, as "message.check". The
	// answer {"refused": true, "reason": "…"} refuses it, and so do the statuses 400, 403, 413 and 422.
	// After another error, or if there is no answer within a
	// second, the value decides: accept or refuse. Default: none; messages are not checked. A
	// change needs a restart.
	Check string `toml:"check"`
}

const (
	secretPrefix = "whsec_"
	// minKeyBytes and maxKeyBytes bound a secret, as the specification does.
	minKeyBytes = 24
	maxKeyBytes = 64
	// maxSecrets bounds the number of secrets. 4: an old and a new one for each of two
	// receivers.
	maxSecrets = 4
	// maxURLBytes bounds a URL. Practically all servers accept 2,048 bytes.
	maxURLBytes = 2048
)

// Set reports whether a webhook is configured.
func (w Webhook) Set() bool { return w.URL != "" }

// Validate reports everything that is wrong, one line each. Each line begins with a
// setting.
func (w Webhook) Validate() error {
	if w == (Webhook{}) {
		return nil
	}
	var errs []error
	if err := w.validateURL(); err != nil {
		errs = append(errs, fmt.Errorf("url %w", err))
	}
	if _, err := w.signers(); err != nil {
		errs = append(errs, fmt.Errorf("secret %w", err))
	}
	if w.Check != "" && w.Check != checkAccept && w.Check != checkRefuse {
		errs = append(errs, fmt.Errorf("check is %q; it must be %s or %s", w.Check, checkAccept, checkRefuse))
	}
	return errors.Join(errs...)
}

// validateURL never includes the URL in an error, because it may contain a secret.
func (w Webhook) validateURL() error {
	if w.URL == "" {
		return errors.New("is missing")
	}
	u, err := url.Parse(w.URL)
	switch {
	case err != nil:
		return errors.New("is not a URL")
	case len(w.URL) > maxURLBytes:
		return fmt.Errorf("has %d bytes; at most %d are accepted", len(w.URL), maxURLBytes)
	case u.Scheme == "http" && !w.InsecureHTTP:
		return errors.New("is http, which anybody on the network path can read; use https, or set insecure_http to true")
	case u.Scheme != "https" && u.Scheme != "http":
		return errors.New("must begin with https://")
	case u.Hostname() == "":
		return errors.New("has no host")
	case u.User != nil || u.Fragment != "":
		return errors.New("must have no user, password or fragment: receivers authenticate deliveries by their signature")
	}
	address, err := netip.ParseAddr(u.Hostname())
	if err == nil && !w.InsecurePrivateAddresses && !isPublic(address) {
		return fmt.Errorf("leads to %s, which is not a public address; to allow this, set insecure_private_addresses to true", address)
	}
	return nil
}

// signers returns a signer for each secret. Errors never contain a secret.
func (w Webhook) signers() ([]*signer.Webhook, error) {
	secrets := strings.Fields(w.Secret)
	if len(secrets) == 0 || len(secrets) > maxSecrets {
		return nil, fmt.Errorf("has %d secrets; it must have 1 to %d, separated by spaces", len(secrets), maxSecrets)
	}
	var all []*signer.Webhook
	for i, s := range secrets {
		text, ok := strings.CutPrefix(s, secretPrefix)
		key, err := base64.StdEncoding.DecodeString(text)
		if !ok || err != nil || len(key) < minKeyBytes || len(key) > maxKeyBytes {
			return nil, fmt.Errorf("number %d must be %s followed by %d to %d bytes in base64", i+1, secretPrefix, minKeyBytes, maxKeyBytes)
		}
		one, err := signer.NewWebhookRaw(key)
		if err != nil {
			return nil, fmt.Errorf("number %d cannot sign: %w", i+1, err)
		}
		all = append(all, one)
	}
	return all, nil
}

// The values of Webhook.Check.
const (
	checkAccept = "accept"
	checkRefuse = "refuse"
)

// Checks reports whether the webhook checks messages before they are accepted, and whether a
// message is refused if the webhook does not answer.
func (w Webhook) Checks() (asked, required bool) {
	return w.Set() && w.Check != "", w.Check == checkRefuse
}

// Sign adds the headers of Standard Webhooks, with which a receiver checks a request.
func (w Webhook) Sign(h http.Header, id string, now time.Time, body []byte) error {
	signers, err := w.signers()
	if err != nil {
		return err
	}
	var signatures []string
	for _, s := range signers {
		signature, err := s.Sign(id, now, body)
		if err != nil {
			return fmt.Errorf("sign the delivery: %w", err)
		}
		signatures = append(signatures, signature)
	}
	h.Set(signer.HeaderWebhookID, id)
	h.Set(signer.HeaderWebhookTimestamp, strconv.FormatInt(now.Unix(), 10))
	h.Set(signer.HeaderWebhookSignature, strings.Join(signatures, " "))
	return nil
}
