// Package processors is the register of third parties that can receive personal data.
//
// uses.go declares the fields that each kind of recipient gets, with descriptions for users.
// Senders pass their data to Use.Admit first, so an undeclared field is never sent. The exceptions
// send a single value: a file to S3, and a hash prefix to the breached-password check. The list of
// recipients is derived from the running configuration (internal/config/processors.go).
//
// A handwritten list would be outdated as soon as the configuration changes.
package processors

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"

	"golang.org/x/net/publicsuffix"

	"kith.example/actors/pb"
	"kith.example/gateway/ratelimit"
)

// Path is the URL path of the "Third-party services" page.
const Path = "/processors"

// TranslatorID and TranscriberID are the party IDs that Translations.Capabilities returns.
const TranslatorID, TranscriberID = "translator", "transcriber"

// MCPServerPrefix and the name of an MCP server form its party ID.
const MCPServerPrefix = "mcp_"

// A Field is a category of personal data. Name is its identifier, and About is its English description for
// users.
type Field struct{ Name, About string }

type key struct {
	name string
	is   Field
}

// A Use is a purpose for sharing data with a third party, and the allowlist of fields for that purpose.
type Use struct {
	title, purpose string
	keys           []key
}

// uses lists every declared Use. It is read-only after package initialization.
var uses []*Use

func declare(title, purpose string, keys ...key) *Use {
	u := &Use{title, purpose, keys}
	uses = append(uses, u)
	return u
}

// Title returns the English name of the service, such as "Translation".
func (u *Use) Title() string { return u.title }

// Admit returns an error if data contains a field that u does not declare. data must be a struct, a
// pointer to a struct, a map with string keys or a slice of names. Struct fields are matched by JSON name
// and are checked even when empty, so any test that sends the struct catches an undeclared field.
//
// It checks field names, not values, so a whole event counts as one field.
func (u *Use) Admit(data any) error {
	for _, name := range namesIn(reflect.Indirect(reflect.ValueOf(data))) {
		if !slices.ContainsFunc(u.keys, func(k key) bool { return k.name == name }) {
			return fmt.Errorf("request not sent: field %q is not in the register of processors under %q", name, u.title)
		}
	}
	return nil
}

func namesIn(data reflect.Value) (names []string) {
	switch data.Kind() {
	case reflect.Map:
		for _, name := range data.MapKeys() {
			names = append(names, name.String())
		}
		return names
	case reflect.Slice:
		for _, name := range data.Seq2() {
			names = append(names, fmt.Sprint(name))
		}
		return names
	}
	return jsonFields(data.Type())
}

// jsonFieldCache maps a struct type to the result of jsonFields.
var jsonFieldCache sync.Map

func jsonFields(t reflect.Type) (names []string) {
	if cached, ok := jsonFieldCache.Load(t); ok {
		return cached.([]string)
	}
	for f := range t.Fields() {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); (f.IsExported() || f.Anonymous) && name != "-" {
			names = append(names, cmp.Or(name, f.Name))
		}
	}
	jsonFieldCache.Store(t, names)
	return names
}

// Fields returns the distinct categories of personal data that u shares.
func (u *Use) Fields() (fields []Field) {
	for _, k := range u.keys {
		if k.is != impersonal && !slices.Contains(fields, k.is) {
			fields = append(fields, k.is)
		}
	}
	return fields
}

// A Label is the operator's public description of a processor.
type Label struct {
	// Name is the name shown to users, such as "Example Ltd, Ireland". Default: the domain of the
	// processor's URL.
	Name string `toml:"name"`
	// Privacy is the URL of the processor's privacy policy. Default: none.
	Privacy string `toml:"privacy"`
	// Elsewhere marks a loopback address as a proxy or tunnel to an external service. Default: false.
	Elsewhere bool `toml:"elsewhere"`
	// Region is where the processor handles data. Default: the server's region for a service on this
	// machine, and otherwise none.
	Region string `toml:"region"`
	// TransferBasis is the legal basis for sending data out of the server's region, as shown to users, such
	// as "Standard contractual clauses". Default: none.
	TransferBasis string `toml:"transfer_basis"`
}

// These limits keep a name to one line and a URL to a length that browsers accept.
const maxNameBytes, maxLinkBytes = 200, 2048

// Validate returns an error with one line per invalid setting. Each line starts with the setting's key.
func (l Label) Validate() error {
	var errs []error
	if len(l.Name) > maxNameBytes {
		errs = append(errs, fmt.Errorf("name is %d bytes long; the limit is %d", len(l.Name), maxNameBytes))
	}
	for _, s := range []struct{ key, value string }{{"region", l.Region}, {"transfer_basis", l.TransferBasis}} {
		if len(s.value) > maxNameBytes || s.value != strings.Join(strings.Fields(s.value), " ") {
			errs = append(errs, fmt.Errorf("%s must be one line of at most %d bytes, without extra spaces", s.key, maxNameBytes))
		}
	}
	if u, err := url.Parse(l.Privacy); l.Privacy != "" &&
		(err != nil || u.Scheme != "https" && u.Scheme != "http" ||
			u.Host == "" || u.User != nil || len(l.Privacy) > maxLinkBytes) {
		errs = append(errs, errors.New("privacy must be an HTTP or HTTPS URL, such as https://example.com/privacy"))
	}
	return errors.Join(errs...)
}

// WithDefaults returns l with its unset fields filled in from usual.
func (l Label) WithDefaults(usual Label) Label {
	return Label{
		Name: cmp.Or(l.Name, usual.Name), Privacy: cmp.Or(l.Privacy, usual.Privacy), Elsewhere: l.Elsewhere || usual.Elsewhere,
		Region: cmp.Or(l.Region, usual.Region), TransferBasis: cmp.Or(l.TransferBasis, usual.TransferBasis),
	}
}

// IsOutside reports whether the server has a region and the processor is not in it.
func (l Label) IsOutside(serverRegion string) bool {
	return serverRegion != "" && l.Region != serverRegion
}

// A Party is a service that receives data for one Use.
type Party struct {
	ID      string
	Use     *Use
	Address string // URL or host:port, or empty if it varies; users see at most the domain
	Called  string // distinguishes parties with the same Use, such as an assistant's name
	Label
}

// These are the default names for parties without a configured name or a public domain.
const (
	// Browsers is the collective name of the Web Push services.
	Browsers = "Your browser vendor"
	// FakeName is the name of the simulated translator and transcriber in kith dev.
	FakeName = "Demo service (simulated)"
	ownName  = "A service of the operator"
)

// DisplayName returns the party's user-facing name, and whether it runs on this machine.
func (p Party) DisplayName() (name string, local bool) {
	host := hostOf(p.Address)
	return cmp.Or(p.Name, domainOf(host), ownName), host != "" && ratelimit.IsLoopback(host) && !p.Elsewhere
}

// Identity returns the party's name and public location, such as "Example Ltd (example.com)". Consents are
// bound to this string, so users must consent again if it changes.
func (p Party) Identity() string {
	switch name, local := p.DisplayName(); {
	case local:
		return name + " (on this server)"
	case p.Name == "" || domainOf(hostOf(p.Address)) == "":
		return name
	default:
		return name + " (" + domainOf(hostOf(p.Address)) + ")"
	}
}

// Describe returns the party's user-facing description, translated with say.
func (p Party) Describe(say func(string) string) *pb.Processor {
	name, local := p.DisplayName()
	shown := &pb.Processor{
		Id: p.ID, Name: say(name), Title: say(p.Use.title), Purpose: say(p.Use.purpose),
		Privacy: p.Privacy, Local: local, Region: p.Region,
	}
	if p.Called != "" {
		shown.Title += " · " + p.Called
	}
	for _, f := range p.Use.Fields() {
		shown.Fields = append(shown.Fields, &pb.Processor_Field{Name: f.Name, About: say(f.About)})
	}
	return shown
}

func hostOf(address string) string {
	if !strings.Contains(address, "://") {
		address = "//" + address
	}
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return strings.ToLower(u.Hostname())
}

// domainOf returns the registered domain of host, or "" for IP addresses and internal names. It drops
// subdomains because they may be secret.
func domainOf(host string) string {
	if _, err := netip.ParseAddr(host); err == nil {
		return ""
	}
	suffix, official := publicsuffix.PublicSuffix(host)
	if !official && strings.Contains(suffix, ".") { // A private suffix, such as a cloud provider's domain.
		return suffix
	}
	if domain, err := publicsuffix.EffectiveTLDPlusOne(host); err == nil && official {
		return domain
	}
	return ""
}
