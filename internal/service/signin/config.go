package signin

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/mail"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"time"

	"kith.example/actors/policy"
	"kith.example/actors/user"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/outbound"
)

// A Config configures a tenant's sign-in methods. Passwords, passkeys and QR codes need no settings.
type Config struct {
	// URL overrides public_url for a tenant with its own host name. Passkeys belong to the host
	// name, and stop working if it changes. Default: public_url.
	URL string `toml:"url"`
	// PasskeyOrigins lists additional origins that may use passkeys: subdomains of the host name, and
	// native apps. Default: none.
	PasskeyOrigins []string `toml:"passkey_origins"`
	// BreachedPasswords is the URL of a service for rejecting leaked passwords, for example
	// "https://api.pwnedpasswords.com/range/". It receives only the first five characters of a password's
	// hash. Default: none.
	BreachedPasswords string `toml:"breached_passwords"`
	// NetworkMaps lists GeoIP databases (.mmdb files), such as GeoLite2 City and ASN, or DB-IP. They are
	// used to show the city of a sign-in and to detect impossible travel, and are loaded into memory.
	// Default: none.
	NetworkMaps []string `toml:"network_maps"`
	// DataCentres lists autonomous systems, such as "AS16509", whose sign-ins are treated as unusual. It
	// requires an ASN database in network_maps. Default: only networks that a database marks as anonymous.
	DataCentres []string `toml:"data_centres"`
	// HomeRegion is the name of this server's entry in regions. It is required if there are regions.
	HomeRegion string `toml:"home_region"`
	// DefaultRegion is the name of the region for phone prefixes and countries that no region lists. Default: none,
	// so such users cannot sign up.
	DefaultRegion string `toml:"default_region"`
	// Regions lists your servers by name, and the new users that each one accepts. See /docs/configure#keep-data-in-one-region. Default: none.
	Regions map[string]Region `toml:"regions"`
	// Mail configures email for verification codes and security notices.
	Mail Mail `toml:"mail"`
	// Phone configures verification codes by SMS and phone call.
	Phone Phone `toml:"phone"`
	// Providers configures OpenID Connect providers, by name.
	Providers map[string]Provider `toml:"providers"`
}

// Mail configures the SMTP server that sends verification codes and security notices.
type Mail struct {
	// Server is the SMTP server's "host:port". Port 465 uses implicit TLS. Other ports require STARTTLS,
	// except on localhost. Default: none.
	Server string `toml:"server"`
	// From is the sender, for example "Example <codes@example.com>".
	From string `toml:"from"`
	// User and Password are the SMTP credentials, if the server requires them.
	User     string `toml:"user"`
	Password string `toml:"password"`
	// OAuth replaces the password with an access token, as Microsoft 365 requires.
	OAuth MailOAuth `toml:"oauth"`
}

// MailOAuth holds the OAuth client credentials that get access tokens for SMTP (XOAUTH2).
type MailOAuth struct {
	// TokenURL is the token endpoint, such as "https://login.microsoftonline.com/TENANT/oauth2/v2.0/token". Default: none.
	TokenURL string `toml:"token_url"`
	// ClientID and ClientSecret identify the application that may send as mail.user.
	ClientID     string `toml:"client_id"`
	ClientSecret string `toml:"client_secret"`
	// Scope is the scope to request. Default: Microsoft 365's, "https://outlook.office365.com/.default".
	Scope string `toml:"scope"`
}

// Phone configures codes by SMS and call, through either Twilio or a webhook.
type Phone struct {
	// URL receives a signed POST request for each code. It must use HTTPS, except on localhost. Default:
	// none.
	URL string `toml:"url"`
	// Secret signs the requests. It has the same format as the event webhook's secret.
	Secret string `toml:"secret"`
	// Countries lists the number prefixes that may receive codes, for example "+44". Default: all.
	Countries []string `toml:"countries"`
	// CallsFrom is the caller ID prefix for verification calls, for example "+44208". The 6-digit code
	// completes the number. Default: none, which disables calls.
	CallsFrom string `toml:"calls_from"`
	// Twilio sends SMS messages without a webhook.
	Twilio Twilio `toml:"twilio"`
}

// IsSet reports whether SMS delivery is configured.
func (p Phone) IsSet() bool { return p.Address() != "" }

// Address returns the URL of the server that receives the codes, or "" if there is none.
func (p Phone) Address() string {
	if p.Twilio.IsSet() {
		return "https://api.twilio.com"
	}
	return p.URL
}

// Twilio holds the settings for Twilio's Messaging API.
type Twilio struct {
	// AccountSID identifies the account that sends codes by SMS. It starts with "AC". Default: none.
	AccountSID string `toml:"account_sid"`
	// AuthToken is the account's auth token.
	AuthToken string `toml:"auth_token"`
	// From is the sender: a phone number such as "+15005550006", an alphanumeric sender ID, or the SID of a
	// messaging service, which starts with "MG".
	From string `toml:"from"`
}

// IsSet reports whether any setting is present.
func (t Twilio) IsSet() bool { return t != Twilio{} }

// A Provider configures an OpenID Connect identity provider.
type Provider struct {
	// Title is the name shown to users. Default: the provider's name in the configuration.
	Title string `toml:"title"`
	// Issuer is the provider's issuer URL, for example "https://accounts.google.com".
	Issuer string `toml:"issuer"`
	// ClientID and ClientSecret are the OAuth client credentials issued by the provider.
	ClientID     string `toml:"client_id"`
	ClientSecret string `toml:"client_secret"`
	// TeamID and KeyID are for Sign in with Apple. They identify the .p8 key whose text is in client_secret. Default: none.
	TeamID string `toml:"team_id"`
	KeyID  string `toml:"key_id"`
	// ReturnURLs lists the allowed redirect URLs in addition to the web client's.
	ReturnURLs []string `toml:"return_urls"`
	// AllowedDomains lists the domains whose verified email addresses may sign in, such as "example.com". These
	// users need no invitation. Default: any address, with an invitation if sign_up requires one.
	AllowedDomains []string `toml:"allowed_domains"`
	// RequiredClaims lists the claims that a user must have, such as "groups=chat". If a claim is listed with several
	// values, one of them suffices. These users need no invitation. Default: none.
	RequiredClaims []string `toml:"required_claims"`
	// SecondFactorClaims lists the claims that show that the provider checked a second factor, which staff need. One
	// of them suffices. Default: "amr=mfa" for a team's provider.
	SecondFactorClaims []string `toml:"second_factor_claims"`
	// Scopes lists additional scopes to request, such as "groups". Default: none.
	Scopes []string `toml:"scopes"`
	// MaxSessionAge is how long a user keeps access after the provider last confirmed them, or "unlimited". Default:
	// 24h for a team's provider, which is one with any setting from allowed_domains on, and otherwise unlimited.
	MaxSessionAge time.Duration `toml:"max_session_age"`
	// Roles grants staff roles by claims.
	Roles ProviderRoles `toml:"roles"`
}

// ProviderRoles lists the claims that grant each staff role, such as "groups=chat-admins". One of them suffices.
type ProviderRoles struct {
	// Support answers support requests. Default: none.
	Support []string `toml:"support"`
	// Moderator decides reports and appeals. Default: none.
	Moderator []string `toml:"moderator"`
	// Privacy handles rights requests, legal orders and incidents. Default: none.
	Privacy []string `toml:"privacy"`
	// Auditor reads the audit log. Default: none.
	Auditor []string `toml:"auditor"`
	// Admin grants roles. Default: none.
	Admin []string `toml:"admin"`
}

// LacksSignUpMethod reports whether the policy allows new accounts, but no way to create one is configured.
func (c Config) LacksSignUpMethod(p *policy.Policy) bool {
	return user.SignUpOf(p) != user.SignUpClosed && c.Mail.Server == "" && !c.Phone.IsSet() && len(c.Providers) == 0 && !passwordSignUp.Of(p)
}

var (
	numberStart   = regexp.MustCompile(`^\+[1-9][0-9]{0,8}$`)
	networkNumber = regexp.MustCompile(`^AS[1-9][0-9]*$`)
)

// safeURL describes the URLs that private accepts.
const safeURL = "an https:// URL, or an http:// URL on localhost"

// Validate returns all configuration errors, one per line. Each line starts with the setting's name.
func (c Config) Validate() error {
	var errs []error
	must := func(ok bool, key, be string) {
		if !ok {
			errs = append(errs, fmt.Errorf("%s must be %s", key, be))
		}
	}
	must(c.URL == "" || c.URL != "*" && httpapi.ValidOrigin(c.URL), "url", "a scheme and a host without a path, for example https://chat.example.com")
	must(c.BreachedPasswords == "" || private(c.BreachedPasswords), "breached_passwords", safeURL)
	for _, number := range c.DataCentres {
		must(networkNumber.MatchString(number) && len(c.NetworkMaps) > 0, "data_centres", "AS numbers such as AS16509, with an ASN database in network_maps")
	}
	if c.Mail != (Mail{}) {
		_, _, err := c.Mail.address()
		must(err == nil, "mail.server", "host:port, for example smtp.example.com:587")
		_, err = mail.ParseAddress(c.Mail.From)
		must(err == nil, "mail.from", "an email address")
	}
	if o := c.Mail.OAuth; o != (MailOAuth{}) {
		must(private(o.TokenURL), "mail.oauth.token_url", safeURL)
		must(o.ClientID != "", "mail.oauth.client_id", "set")
		must(o.ClientSecret != "", "mail.oauth.client_secret", "set")
		must(c.Mail.User != "", "mail.user", "the mailbox that sends, if mail.oauth is set")
		must(c.Mail.Password == "", "mail.password", "empty if mail.oauth is set")
	}
	if c.Phone.URL != "" || c.Phone.Secret != "" {
		must(private(c.Phone.URL), "phone.url", safeURL)
		if err := c.Phone.webhook().Validate(); err != nil && private(c.Phone.URL) {
			errs = append(errs, fmt.Errorf("phone.%w", err))
		}
	}
	if t := c.Phone.Twilio; t.IsSet() {
		must(twilioAccountSID.MatchString(t.AccountSID), "phone.twilio.account_sid", "AC followed by 32 hexadecimal digits")
		must(t.AuthToken != "", "phone.twilio.auth_token", "set")
		must(t.From != "", "phone.twilio.from", "set")
		must(c.Phone.URL == "", "phone.url", "empty if phone.twilio is set")
		must(c.Phone.CallsFrom == "", "phone.calls_from", "empty if phone.twilio is set, because calls need a webhook")
	}
	for _, country := range c.Phone.Countries {
		must(numberStart.MatchString(country), "phone.countries", "phone number prefixes, for example +44")
	}
	must(c.Phone.CallsFrom == "" || numberStart.MatchString(c.Phone.CallsFrom), "phone.calls_from", "a number without its last six digits, for example +44208")
	for _, name := range slices.Sorted(maps.Keys(c.Providers)) {
		must(private(c.Providers[name].Issuer), "providers."+name+".issuer", safeURL)
		must(c.Providers[name].ClientID != "", "providers."+name+".client_id", "set")
		c.Providers[name].validateApple("providers."+name+".", must)
		c.Providers[name].validateTeam("providers."+name+".", must)
	}
	c.validateRegions(must)
	return errors.Join(errs...)
}

// private reports whether a URL is safe from eavesdropping: HTTPS, or HTTP to a loopback address.
func private(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.Scheme == "https" && u.Host != "" || u.Scheme == "http" && ratelimit.IsLoopback(u.Hostname()))
}

func (m Mail) address() (host string, port int, err error) {
	host, digits, err := net.SplitHostPort(m.Server)
	n, notNumber := strconv.ParseUint(digits, 10, 16)
	return host, int(n), cmp.Or(err, notNumber)
}

// webhook returns the SMS webhook with its URL checks disabled, because Validate applies its own.
func (p Phone) webhook() outbound.Webhook {
	return outbound.Webhook{URL: p.URL, Secret: p.Secret, InsecureHTTP: true, InsecurePrivateAddresses: true}
}
