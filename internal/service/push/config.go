package push

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"kith/actors/policy"
	"kith/internal/outbound"
)

// Config says how a tenant sends notifications. The zero value has Web Push.
type Config struct {
	// Wait is how long a message may stay unread before it is pushed. A conversation pushes at most once in this time.
	// Default: 3s.
	Wait time.Duration `toml:"wait"`
	// Contact tells the services of Web Push whom to turn to: a mailto: or https: address. Default: the first of
	// tls.domains, or an address that leads to nobody.
	Contact string `toml:"contact"`
	// InsecureEndpoints allows endpoints of Web Push that are http, or that are not public. Every user can then make
	// this server send requests inside its own network, so it is for tests. Default: false.
	InsecureEndpoints bool `toml:"insecure_endpoints"`
	// FCM reaches Android. Default: none.
	FCM FCM `toml:"fcm"`
	// APNs reaches Apple's devices. Default: none.
	APNs APNs `toml:"apns"`
	// Webhook gets the notifications for all other vendors. Default: none.
	Webhook Webhook `toml:"webhook"`
}

// FCM is a project of Firebase Cloud Messaging.
type FCM struct {
	// KeyFile is the JSON key of a service account, which only its owner can read (mode 0600).
	KeyFile string `toml:"key_file"`
}

// APNs is an app at the Apple Push Notification service.
type APNs struct {
	// KeyFile is the .p8 file with the signing key, which only its owner can read (mode 0600).
	KeyFile string `toml:"key_file"`
	// KeyID and TeamID are those of the key.
	KeyID  string `toml:"key_id"`
	TeamID string `toml:"team_id"`
	// Topic is the bundle id of the app.
	Topic string `toml:"topic"`
	// Sandbox sends to development builds of the app. Default: false.
	Sandbox bool `toml:"sandbox"`
}

// Webhook is a server of the tenant that passes notifications on. Its settings are those of outbound.Webhook.
type Webhook struct {
	URL                      string `toml:"url"`
	Secret                   string `toml:"secret"`
	InsecureHTTP             bool   `toml:"insecure_http"`
	InsecurePrivateAddresses bool   `toml:"insecure_private_addresses"`
}

const (
	// defaultWait is long enough for an app that shows the conversation to mark a message as read.
	defaultWait = 3 * time.Second
	// maxWait bounds it, because the events wait in memory.
	maxWait = 30 * time.Second
	// noContact is there because some services refuse a request without any.
	noContact = "mailto:nobody@example.com"
)

// Validate reports everything that is wrong, one line each. Each line begins with a setting.
func (c Config) Validate() error {
	var errs []error
	if c.Wait < 0 || c.Wait > maxWait {
		errs = append(errs, fmt.Errorf("wait is %s; it must be at most %s", c.Wait, maxWait))
	}
	if c.Contact != "" && !strings.HasPrefix(c.Contact, "mailto:") && !strings.HasPrefix(c.Contact, "https://") {
		errs = append(errs, errors.New("contact must begin with mailto: or https://"))
	}
	if a := c.APNs; a != (APNs{}) && (a.KeyFile == "" || a.KeyID == "" || a.TeamID == "" || a.Topic == "") {
		errs = append(errs, errors.New("apns needs key_file, key_id, team_id and topic"))
	}
	if err := c.Webhook.hook().Validate(); err != nil {
		for line := range strings.Lines(err.Error()) {
			errs = append(errs, errors.New("webhook."+strings.TrimSpace(line)))
		}
	}
	return errors.Join(errs...)
}

// CheckFiles reads the files with keys. An error begins with a setting.
func (c Config) CheckFiles() error {
	_, err := c.providers(&httpClient{})
	return err
}

// Offer returns what the tenant's devices can register.
func (c Config) Offer() policy.PushProviders {
	return policy.PushProviders{FCM: c.FCM.KeyFile != "", APNs: c.APNs.KeyFile != "", Webhook: c.Webhook.URL != "", PlainHTTP: c.InsecureEndpoints}
}

func (w Webhook) hook() outbound.Webhook {
	return outbound.Webhook{URL: w.URL, Secret: w.Secret, InsecureHTTP: w.InsecureHTTP, InsecurePrivateAddresses: w.InsecurePrivateAddresses}
}
