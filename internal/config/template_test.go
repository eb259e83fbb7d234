package config

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"reflect"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"kith.example/actors/policy"
)

var rewrite = flag.Bool("rewrite", false, "write template.toml from the comments and the defaults of the code")

// configSources are the files in which the structs of the configuration are
// declared.
var configSources = []string{
	"config.go", "app.go",
	"../../gateway/certs/config.go",
	"../service/calls/config.go",
	"../service/files/config.go",
	"../../gateway/httpapi/config.go",
	"../outbound/webhook.go",
	"../service/signin/config.go", "../service/translate/config.go", "../service/assistants/config.go", "../llm/moderation/config.go",
	"../service/premium/config.go", "plans.go", "../livekit/config.go", "../../storage/keyring/config.go",
	"../llm/client.go", "../../storage/objects/s3.go", "../../actors/cluster/membership/settings.go", "../backup/config.go", "../../gateway/httpapi/tiles.go",
}

// documented returns each field's doc comment, keyed by "package.Type.Field".
func documented(t *testing.T) map[string]string {
	t.Helper()
	comments := map[string]string{}
	for _, path := range configSources {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments|parser.SkipObjectResolution)
		must(t, err)
		ast.Inspect(file, func(n ast.Node) bool {
			spec, ok := n.(*ast.TypeSpec)
			if !ok {
				return true
			}
			fields, ok := spec.Type.(*ast.StructType)
			if !ok {
				return false
			}
			for _, f := range fields.Fields.List {
				if f.Tag == nil || !strings.Contains(f.Tag.Value, "toml:") {
					continue
				}
				for _, name := range f.Names {
					comments[file.Name.Name+"."+spec.Name.Name+"."+name.Name] = f.Doc.Text()
				}
			}
			return false
		})
	}
	return comments
}

// template writes the file that `kith config init` prints.
func template(t *testing.T) string {
	var b strings.Builder
	b.WriteString(`# Kith server configuration. Every setting is listed with its default value;
# uncomment a line to change it. Run "kith config check FILE" to validate it.
#
# Environment variables override this file, and flags override both. For
# example, KITH_LISTEN__WS sets ws in the [listen] section.
#
# A public server needs only two settings:
#
#     listen.ws = ":443"
#     tls.domains = ["chat.example.com"]
#
# In this file, set ws under [listen] and domains under [tls].
#
# To add an AI assistant, add a section like this (see /docs/assistants):
#
#     [assistants.ask]
#     url = "http://127.0.0.1:11434/v1"
#     model = "llama3.2"
#
# To define a plan with quotas for tenants (see /docs/tenants#set-quotas-with-plans):
#
#     [plans.free]
#     policy.tenant_users = 100
#
# To add a callback in Easemob's format (see /docs/easemob#add-a-callback):
#
#     [tenants.demo.callbacks.1]
#     kind = "pre"
#     url = "https://acme.example/check"
#     secret = "whsec_…"
#
# To keep the encryption key off the data disk (see /docs/backups#encryption-at-rest):
#
#     [encryption.holders.main]
#     file = "/etc/kith/encryption.key"
#
# Write durations as "30s", "5m", "24h" or "30d", or "unlimited" where allowed.
# Settings that end in _bytes accept a number or a size such as "256MiB".

`)
	w := templateWriter{&b, documented(t)}
	w.section(reflect.TypeFor[Config](), sectionOf(reflect.ValueOf(Default()), ""))
	return b.String()
}

type templateWriter struct {
	b        *strings.Builder
	comments map[string]string
}

// goName matches a possible field name, and the words that mark it as one.
var goName = regexp.MustCompile(`\b([A-Z][A-Za-z0-9]+)\b(\s+is\s+set)?`)

// about writes the comment on a field of a struct as a TOML comment. It replaces the names of that struct's fields with
// their TOML keys.
func (w templateWriter) about(of reflect.Type, text string) {
	text = goName.ReplaceAllStringFunc(text, func(found string) string {
		parts := goName.FindStringSubmatch(found)
		name, isSet := parts[1], parts[2]
		field, _ := of.FieldByName(name)
		key := field.Tag.Get("toml")
		if key == "" || key == "-" || plainWords[name] && isSet == "" {
			return found
		}
		return key + isSet
	})
	for _, line := range WrapText(text, commentWidth) {
		fmt.Fprintf(w.b, "# %s\n", line)
	}
}

// plainWords lists the field names that comments also use as ordinary words. They name a field only before "is set".
var plainWords = map[string]bool{
	"HTTP": true,
	"ID":   true,
	"JWKS": true,
	"S3":   true,
	"TCP":  true,
	"TLS":  true,
	"URL":  true,
	"Web":  true,
	"WS":   true,
}

// section writes a section and its subsections. Policy keys are written by policyTemplate.
func (w templateWriter) section(of reflect.Type, s section) {
	if of == reflect.TypeFor[policy.Policy]() {
		return
	}
	for _, v := range s.values {
		if text := w.comments[of.String()+"."+v.field.Name]; text != "" {
			w.b.WriteByte('\n')
			w.about(of, strings.Replace(text, v.field.Name+" ", v.name+" ", 1))
		}
		fmt.Fprintf(w.b, "#%s = %s\n", v.name, v.toml())
	}
	for _, below := range s.below {
		fmt.Fprintf(w.b, "\n[%s]\n", below.key)
		w.section(typeOfSection(of, below.key), below)
	}
}

// typeOfSection returns the struct type of the section with the given key.
func typeOfSection(of reflect.Type, key string) reflect.Type {
	last := key[strings.LastIndexByte(key, '.')+1:]
	for i := range of.NumField() {
		switch f := of.Field(i); {
		case f.Tag.Get("toml") == last:
			return f.Type
		case f.Type == reflect.TypeFor[map[string]Tenant]() && strings.HasPrefix(key, "tenants."):
			return reflect.TypeFor[Tenant]()
		}
	}
	panic("no section " + key)
}

func TestTemplate_MatchesCode(t *testing.T) {
	want := template(t)
	if *rewrite {
		must(t, os.WriteFile("template.toml", []byte(want), 0o644))
		return
	}
	if configInit != want {
		t.Error("template.toml is not what the comments and defaults of the code say: go test ./internal/config -run TestTemplate -rewrite")
	}
}

func TestTemplate_KeepsCaseOfOrdinaryWords(t *testing.T) {
	prose := strings.ReplaceAll(configInit, "\n# ", " ")
	lowered := regexp.MustCompile(`(?i:\b(the|a|an) )(url|s3|livekit|key id)\b|[a-z]\. (from|operator) |JSON web`)
	if found := lowered.FindAllString(prose, -1); found != nil {
		t.Errorf("the template has lowercased words: %q", found)
	}
}

// uncomment removes the leading # from each commented-out setting.
func uncomment(text string) string {
	return regexp.MustCompile(`(?m)^#([a-z])`).ReplaceAllString(text, "$1")
}

func TestTemplate_IsValidAndHasAllDefaults(t *testing.T) {
	for name, text := range map[string]string{"as it is": Template(), "with every setting": uncomment(Template())} {
		c, err := Load(Flags{File: write(t, text)}, nil)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		c.fitToCores(runtime.GOMAXPROCS(0)) // The template shows the value for a large machine.
		if !reflect.DeepEqual(normal(c), normal(defaultsOnThisMachine())) {
			t.Errorf("%s it is\n%+v, want\n%+v", name, c, Default())
		}
	}
	lines := keyLines(uncomment(Template()))
	all := sectionOf(reflect.ValueOf(Default()), "")
	for todo := []section{all}; len(todo) > 0; todo = todo[1:] {
		for _, v := range todo[0].values {
			if key := join(todo[0].key, v.name); lines[key] == 0 {
				t.Errorf("%s is not in it", key)
			}
		}
		todo = append(todo, todo[0].below...)
	}
}

// normal replaces empty lists with nil, so that configurations can be compared.
func normal(c Config) Config {
	none := func(lists ...*[]string) {
		for _, list := range lists {
			if len(*list) == 0 {
				*list = nil
			}
		}
	}
	none(&c.Origins, &c.TLS.Domains, &c.Operator.Names, &c.TrustedProxies, &c.Cluster.Join, &c.LinkPreviews.PrivateHosts, &c.Calls.TURNURLs)
	none(&c.App.AndroidFingerprints, &c.AbandonStores)
	for name, t := range c.Tenants {
		none(&t.SignIn.PasskeyOrigins, &t.SignIn.NetworkMaps, &t.SignIn.DataCentres, &t.SignIn.Phone.Countries, &t.Translator.Languages)
		none(&t.Calendar.Holidays, &t.Calendar.Workdays)
		c.Tenants[name] = t
	}
	return c
}

func TestText_RoundTrips(t *testing.T) {
	path := write(t, full)
	c, err := Load(Flags{File: path}, nil)
	must(t, err)
	shown := Text(c)
	again, err := Load(Flags{File: write(t, shown)}, nil)
	if err != nil || !reflect.DeepEqual(normal(again), normal(c)) {
		t.Errorf("it was shown as\n%s\nwhich is %+v (%v), want %+v", shown, again, err, c)
	}
}

func TestText_HidesSecrets(t *testing.T) {
	for _, c := range []struct{ name, value, want string }{
		{"webhook_secret", "hunter2", redacted},
		{"password", "hunter2", redacted},
		{"secret", "", ""},
		{"url", "https://ann:hunter2@example.org/x", "https://not-shown@example.org/x"},
		{"url", "https://example.org/x?key=hunter2", "https://example.org/x?not-shown"},
		{"url", "https://example.org/x", "https://example.org/x"},
		{"hs256", "/etc/kith/secret", "/etc/kith/secret"},
	} {
		if got := withoutSecret(c.name, c.value); got != c.want {
			t.Errorf("%s = %q is shown as %q, want %q", c.name, c.value, got, c.want)
		}
	}
}

func TestDurationText(t *testing.T) {
	for _, d := range []time.Duration{
		0, -1, time.Millisecond, 1500 * time.Millisecond, time.Second, 90 * time.Second, time.Hour, 36 * time.Hour,
		720 * time.Hour, time.Second + 1,
	} {
		if got, ok := ParseDuration(DurationText(d)); !ok || got != d {
			t.Errorf("%v is written %q, which is %v (%v)", d, DurationText(d), got, ok)
		}
	}
}
