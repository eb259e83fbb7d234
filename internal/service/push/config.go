package push

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	"kith.example/actors/policy"
	"kith.example/internal/outbound"
	"kith.example/storage/keyfile"
)

// Config holds a tenant's push notification settings. The zero value enables only Web Push.
type Config struct {
	// Wait is how long a message can stay unread before a notification is sent. Each conversation triggers
	// at most one notification per device in this interval. Default: 3s.
	Wait time.Duration `toml:"wait"`
	// Contact is a mailto: or https: URL at which Web Push services can reach the operator. Default: the
	// first of tls.domains, or else a placeholder address.
	Contact string `toml:"contact"`
	// InsecureEndpoints allows Web Push endpoints that use plain HTTP or private addresses. Use it only in
	// tests: it lets any user make the server send requests to its internal network (SSRF). Default:
	// false.
	InsecureEndpoints bool `toml:"insecure_endpoints"`
	// FCM configures notifications for Android devices. Default: none.
	FCM FCM `toml:"fcm"`
	// APNs configures notifications for Apple devices. Default: none.
	APNs APNs `toml:"apns"`
	// Webhook receives the notifications for all other push vendors. Default: none.
	Webhook Webhook `toml:"webhook"`
}

// FCM holds the credentials for a Firebase Cloud Messaging project.
type FCM struct {
	// KeyFile is the path to a service account's JSON key. The file must be readable only by its owner
	// (mode 0600).
	KeyFile string `toml:"key_file"`
	// Key is the key itself. Stored tenants use it instead of KeyFile.
	Key string `toml:"-"`
	// URL replaces Google's address, for a load test. It must use HTTPS and a loopback
	// address. Stored tenants cannot set it. Default: https://fcm.googleapis.com.
	URL string `toml:"url"`
}

// APNs holds an app's settings for the Apple Push Notification service.
type APNs struct {
	// KeyFile is the path to the .p8 signing key. The file must be readable only by its owner (mode 0600).
	KeyFile string `toml:"key_file"`
	// Key is the key itself. Stored tenants use it instead of KeyFile.
	Key string `toml:"-"`
	// KeyID and TeamID identify the signing key and the Apple developer team that owns it.
	KeyID  string `toml:"key_id"`
	TeamID string `toml:"team_id"`
	// Topic is the app's bundle ID.
	Topic string `toml:"topic"`
	// Sandbox sends to development builds of the app. Default: false.
	Sandbox bool `toml:"sandbox"`
	// URL replaces Apple's address, with the same rules as FCM.URL. Default: selected by Sandbox.
	URL string `toml:"url"`
}

// Webhook configures a tenant's endpoint that relays notifications to devices. See outbound.Webhook for
// the fields.
type Webhook struct {
	URL                      string `toml:"url"`
	Secret                   string `toml:"secret"`
	InsecureHTTP             bool   `toml:"insecure_http"`
	InsecurePrivateAddresses bool   `toml:"insecure_private_addresses"`
}

const (
	// defaultWait gives an app that has the conversation open enough time to mark the message as read.
	defaultWait = 3 * time.Second
	// maxWait limits Config.Wait, because pending events are held in memory.
	maxWait = 30 * time.Second
	// noContact is a placeholder for Config.Contact, which some push services require.
	noContact = "mailto:nobody@example.com"
)

// Validate returns an error with one line per invalid setting. Each line starts with the setting's key.
func (c Config) Validate() error {
	var errs []error
	if c.Wait < 0 || c.Wait > maxWait {
		errs = append(errs, fmt.Errorf("wait is %s; it must be between 0 and %s", c.Wait, maxWait))
	}
	if c.Contact != "" && !strings.HasPrefix(c.Contact, "mailto:") && !strings.HasPrefix(c.Contact, "https://") {
		errs = append(errs, errors.New("contact must start with mailto: or https://"))
	}
	if a := c.APNs; a != (APNs{}) && (a.KeyFile+a.Key == "" || a.KeyID == "" || a.TeamID == "" || a.Topic == "") {
		errs = append(errs, errors.New("apns needs key_file, key_id, team_id and topic"))
	}
	if f := c.FCM; f.URL != "" && f.KeyFile+f.Key == "" {
		errs = append(errs, errors.New("fcm needs key_file"))
	}
	errs = append(errs, checkOrigin("fcm.url", c.FCM.URL), checkOrigin("apns.url", c.APNs.URL))
	if err := c.Webhook.hook().Validate(); err != nil {
		for line := range strings.Lines(err.Error()) {
			errs = append(errs, errors.New("webhook."+strings.TrimSpace(line)))
		}
	}
	return errors.Join(errs...)
}

// checkOrigin returns an error unless the setting is empty or a local HTTPS origin. Any other host would receive
// notifications without appearing in the register of processors.
func checkOrigin(key, value string) error {
	u, err := url.Parse(value)
	if value == "" || err == nil && net.ParseIP(u.Hostname()).IsLoopback() && value == "https://"+u.Host {
		return nil
	}
	return fmt.Errorf("%s must have the form https://127.0.0.1:PORT", key)
}

// CheckFiles verifies that the key files are readable and valid. Errors start with the setting's key.
func (c Config) CheckFiles() error {
	_, err := c.providers(&httpClient{})
	return err
}

// Offer returns the providers for which the tenant's devices can register tokens.
func (c Config) Offer() policy.PushProviders {
	return policy.PushProviders{FCM: c.FCM != FCM{}, APNs: c.APNs.KeyFile+c.APNs.Key != "", Webhook: c.Webhook.URL != "", PlainHTTP: c.InsecureEndpoints}
}

// readKey returns key, or the contents of file if key is empty.
func readKey(key, file string) ([]byte, error) {
	if key != "" {
		return []byte(key), nil
	}
	return keyfile.ReadPrivate(file)
}

func (w Webhook) hook() outbound.Webhook {
	return outbound.Webhook{URL: w.URL, Secret: w.Secret, InsecureHTTP: w.InsecureHTTP, InsecurePrivateAddresses: w.InsecurePrivateAddresses}
}
