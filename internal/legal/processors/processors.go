// Package processors is the register of third parties that can receive personal data.
//
// uses.go declares the fields that each kind of recipient gets, with descriptions for users.
// Senders pass their data to Use.Admit first, so an undeclared field is never sent. The exceptions
// send a single value: a file to S3, and a hash prefix to the breached-password check. The list of
// recipients is derived from the running configuration (internal/config/processors.go).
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

	"golang.org/x/net/publicsuffix"

	"kith/actors/pb"
	"kith/gateway/ratelimit"
)

// Path is that of the page with the register.
const Path = "/processors"

// The ids of the parties that Translations.Capabilities names.
const TranslatorID, TranscriberID = "translator", "transcriber"

// A Field is a kind of data.
type Field struct{ Name, About string }

type key struct {
	name string
	is   Field
}

// A Use is a purpose for which data leaves, with all that may leave for it.
type Use struct {
	title, purpose string
	keys           []key
}

// uses has all that are declared. It does not change after the start.
var uses []*Use

func declare(title, purpose string, keys ...key) *Use {
	u := &Use{title, purpose, keys}
	uses = append(uses, u)
	return u
}

// Admit returns an error if data has a field that was not declared. data is a struct, a pointer to one, a map with
// strings as keys, or a list of names. The fields of a struct have their names in JSON, and count also while they are empty, so the first test
// that sends one finds it.
func (u *Use) Admit(data any) error {
	for _, name := range namesIn(reflect.Indirect(reflect.ValueOf(data))) {
		if !slices.ContainsFunc(u.keys, func(k key) bool { return k.name == name }) {
			return fmt.Errorf("the field %q is not in the register of processors under %q, so nothing is sent", name, u.title)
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
	for f := range data.Type().Fields() {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); (f.IsExported() || f.Anonymous) && name != "-" {
			names = append(names, cmp.Or(name, f.Name))
		}
	}
	return names
}

// Fields returns what leaves, each once.
func (u *Use) Fields() (fields []Field) {
	for _, k := range u.keys {
		if k.is != impersonal && !slices.Contains(fields, k.is) {
			fields = append(fields, k.is)
		}
	}
	return fields
}

// A Label is what the operator says about a processor.
type Label struct {
	// Name says who it is, for example "Example Ltd, Ireland". Default: the domain of its address.
	Name string `toml:"name"`
	// Privacy is the address of its privacy policy. Default: none.
	Privacy string `toml:"privacy"`
	// Elsewhere says that an address on this machine is only a proxy or a tunnel. Default: false.
	Elsewhere bool `toml:"elsewhere"`
}

// maxNameBytes bounds a name to a line, and maxLinkBytes a link to what browsers accept.
const maxNameBytes, maxLinkBytes = 200, 2048

// Validate reports what is wrong with l. Each line begins with a key.
func (l Label) Validate() error {
	var errs []error
	if len(l.Name) > maxNameBytes {
		errs = append(errs, fmt.Errorf("name has %d bytes; it may have at most %d", len(l.Name), maxNameBytes))
	}
	if u, err := url.Parse(l.Privacy); l.Privacy != "" && (err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || u.User != nil || len(l.Privacy) > maxLinkBytes) {
		errs = append(errs, errors.New("privacy must be the address of a web page, such as https://example.com/privacy"))
	}
	return errors.Join(errs...)
}

// WithDefaults returns l, with what it lacks from another label.
func (l Label) WithDefaults(usual Label) Label {
	return Label{cmp.Or(l.Name, usual.Name), cmp.Or(l.Privacy, usual.Privacy), l.Elsewhere || usual.Elsewhere}
}

// A Party is one who gets data for one use.
type Party struct {
	ID      string
	Use     *Use
	Address string // a URL or host:port, of which people see at most the domain; empty: there are many
	Called  string // tells several of one use apart: the name of an assistant
	Label
}

// The names of parties for which the operator has given none, and whose addresses say nothing to people.
const (
	// Browsers is the name of the services of Web Push.
	Browsers = "The maker of your browser"
	// FakeName is the name of the translator and the transcriber of kith dev.
	FakeName = "A stand-in, which only pretends"
	ownName  = "A service of the operator"
)

// DisplayName returns what people are told that the party is called, and whether it runs on this machine.
func (p Party) DisplayName() (name string, local bool) {
	host := hostOf(p.Address)
	return cmp.Or(p.Name, domainOf(host), ownName), host != "" && ratelimit.IsLoopback(host) && !p.Elsewhere
}

// Identity returns what a consent is bound to: the name, and where the data goes, as far as people may know that.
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

// Describe returns a party for people. say translates a text.
func (p Party) Describe(say func(string) string) *pb.Processor {
	name, local := p.DisplayName()
	shown := &pb.Processor{
		Id: p.ID, Name: say(name), Title: say(p.Use.title), Purpose: say(p.Use.purpose),
		Privacy: p.Privacy, Local: local,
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

// domainOf returns the domain that somebody has registered, or "". The rest of a name may be a secret, and the names
// and addresses in the operator's own network are nobody's business.
func domainOf(host string) string {
	if _, err := netip.ParseAddr(host); err == nil {
		return ""
	}
	suffix, official := publicsuffix.PublicSuffix(host)
	if !official && strings.Contains(suffix, ".") { // A company lets its customers have names there.
		return suffix
	}
	if domain, err := publicsuffix.EffectiveTLDPlusOne(host); err == nil && official {
		return domain
	}
	return ""
}
