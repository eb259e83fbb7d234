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

// A Webhook configures the endpoint that receives a tenant's conversation events. The zero value disables
// the webhook.
type Webhook struct {
	// URL receives a POST request for each event. It must use HTTPS. Default: none.
	URL string `toml:"url"`
	// Secret is the signing secret: "whsec_" followed by 24 to 64 bytes in base64. To rotate it without
	// downtime, list up to 4 secrets separated by spaces; each request is signed with all of them.
	// Required if URL is set.
	Secret string `toml:"secret"`
	// InsecureHTTP allows an http:// URL. Anyone on the network path can then read the events. Default:
	// false.
	InsecureHTTP bool `toml:"insecure_http"`
	// InsecurePrivateAddresses allows the URL to resolve to a loopback, private or other non-public
	// address. Anyone who controls the URL can then send requests into the server's internal network.
	// Default: false.
	InsecurePrivateAddresses bool `toml:"insecure_private_addresses"`
	// Check enables a "message.check" request, with which the endpoint accepts, refuses or rewrites each
	// message, name and other shared text (see /docs/backend#check-messages). The value, "accept" or "refuse",
	// decides what happens to the text after an error or a 1-second timeout. Default: none; nothing is checked.
	Check string `toml:"check"`
}

const (
	secretPrefix = "whsec_"
	// minKeyBytes and maxKeyBytes are the secret sizes allowed by the Standard Webhooks specification.
	minKeyBytes = 24
	maxKeyBytes = 64
	// maxSecrets allows an old and a new secret for each of two receivers.
	maxSecrets = 4
	// maxURLBytes is the longest URL that practically all servers accept.
	maxURLBytes = 2048
)

// Set reports whether a webhook is configured.
func (w Webhook) Set() bool { return w.URL != "" }

// Validate returns an error with one line per problem. Each line starts with the name of the setting.
func (w Webhook) Validate() error {
	if w == (Webhook{}) {
		return nil
	}
	var errs []error
	if err := w.ValidateURL(); err != nil {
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

// ValidateURL checks only the URL. It never includes the URL in an error, because it may contain a secret.
func (w Webhook) ValidateURL() error {
	if w.URL == "" {
		return errors.New("is missing")
	}
	u, err := url.Parse(w.URL)
	switch {
	case err != nil:
		return errors.New("is not a valid URL")
	case len(w.URL) > maxURLBytes:
		return fmt.Errorf("is %d bytes long; the limit is %d", len(w.URL), maxURLBytes)
	case u.Scheme == "http" && !w.InsecureHTTP:
		return errors.New("uses unencrypted http; use https, or set insecure_http to true")
	case u.Scheme != "https" && u.Scheme != "http":
		return errors.New("must start with https://")
	case u.Hostname() == "":
		return errors.New("has no host")
	case u.User != nil || u.Fragment != "":
		return errors.New("must not contain credentials or a fragment; use the secret or token to authenticate requests")
	}
	address, err := netip.ParseAddr(u.Hostname())
	if err == nil && !w.InsecurePrivateAddresses && !isPublic(address) {
		return fmt.Errorf("points to %s, which is not a public address; to allow this, set insecure_private_addresses to true", address)
	}
	return nil
}

// signers returns a signer for each secret. Errors never contain a secret.
func (w Webhook) signers() ([]*signer.Webhook, error) {
	secrets := strings.Fields(w.Secret)
	if len(secrets) == 0 || len(secrets) > maxSecrets {
		return nil, fmt.Errorf("contains %d secrets; provide 1 to %d, separated by spaces", len(secrets), maxSecrets)
	}
	var all []*signer.Webhook
	for i, s := range secrets {
		text, ok := strings.CutPrefix(s, secretPrefix)
		key, err := base64.StdEncoding.DecodeString(text)
		if !ok || err != nil || len(key) < minKeyBytes || len(key) > maxKeyBytes {
			return nil, fmt.Errorf("entry %d must be %s followed by %d to %d bytes in base64", i+1, secretPrefix, minKeyBytes, maxKeyBytes)
		}
		one, err := signer.NewWebhookRaw(key)
		if err != nil {
			return nil, fmt.Errorf("entry %d is invalid: %w", i+1, err)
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

// Checks reports whether messages are sent to the webhook for approval (asked), and whether they are
// rejected when the webhook is unavailable (required).
func (w Webhook) Checks() (asked, required bool) {
	return w.Set() && w.Check != "", w.Check == checkRefuse
}

// Sign sets the Standard Webhooks ID, timestamp and signature headers in h, with one signature per secret.
// See https://www.standardwebhooks.com.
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
