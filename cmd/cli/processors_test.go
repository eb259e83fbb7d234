package cli

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// leadsOutside matches the settings that may name another server.
var leadsOutside = regexp.MustCompile(`url|server|issuer|endpoint|host|addr|directory|key_file|breached|proxy`)

// nobodyElse has those of them that name nobody who gets people's data, or only complete another one.
var nobodyElse = regexp.MustCompile(`^tls\.acme_directory$|sign_in\.url$|secret_key_file$|(translator|transcriber|moderation|assistants\.demo)\.key_file$`)

// eachText calls f with the key of each setting that is a text, and with a configuration in which only that is set.
func eachText(of reflect.Type, key string, build func(reflect.Value) Config, f func(key string, c Config)) {
	switch of.Kind() {
	case reflect.String:
		f(key, build(reflect.ValueOf("https://outside.example.com").Convert(of)))
	case reflect.Map:
		eachText(of.Elem(), join(key, "demo"), func(v reflect.Value) Config {
			m := reflect.MakeMap(of)
			m.SetMapIndex(reflect.ValueOf("demo"), v)
			return build(m)
		}, f)
	case reflect.Struct:
		for field := range of.Fields() {
			if name := field.Tag.Get("koanf"); name != "-" && (name != "" || field.Anonymous) {
				eachText(field.Type, join(key, name), func(v reflect.Value) Config {
					s := reflect.New(of).Elem()
					s.FieldByIndex(field.Index).Set(v)
					return build(s)
				}, f)
			}
		}
	}
}

func TestEverySettingThatNamesAnotherServerIsInTheRegister(t *testing.T) {
	found := 0
	eachText(reflect.TypeFor[Config](), "", func(v reflect.Value) Config { return v.Interface().(Config) }, func(key string, c Config) {
		if !leadsOutside.MatchString(key[strings.LastIndexByte(key, '.')+1:]) || nobodyElse.MatchString(key) {
			return
		}
		tenant := c.Tenants["demo"]
		tenant.Accounts = kithAccounts
		c.Tenants = map[string]Tenant{"demo": tenant}
		if found++; len(c.parties("demo")) != len(Config{}.parties("demo"))+1 {
			t.Errorf("%s adds nobody to the register of processors; see Config.parties", key)
		}
	})
	if found < 15 {
		t.Errorf("only %d settings were found", found)
	}
}

func TestAnybodyCanReadTheRegisterAsItIsNow(t *testing.T) {
	const base = `[tenants.other]
profile = "bench"
[tenants.acme]
profile = "bench"
run_by = "Harbour Club"
translator.url = "http://127.0.0.1:9/v1"
transcriber.url = "https://t0ken.voice.example.org/v1"
processors.transcriber = { name = "Ears <b>Ltd</b>", privacy = "https://ears.example/privacy" }
`
	hook := fmt.Sprintf("webhook = { url = %q, secret = %q", "https://t0ken.hooks.example.net/t0ken", "whsec_"+strings.Repeat("c2VjcmV0", 6))
	n, _, file := reloadableNode(t, base)
	web := sharer{t: t, url: n.httpURL()}
	page := func(query string) answer { return web.asks("GET", "/processors"+query, nil) }
	got := page("?tenant=acme").lacks(t, "t0ken", "127.0.0.1", "<script", "<b>", "example.net")
	for _, part := range []string{"Harbour Club", "Ears &lt;b&gt;Ltd", `href="https://ears.example/privacy"`, "On this server", "The language that you want", "The maker of your browser"} {
		got.want(t, 200, part)
	}
	page("?tenant=acme&language=ru").want(t, 200, "Текст сообщения")
	web.asks("GET", "/processors?tenant=acme", nil, "Accept-Language", "zh-CN").want(t, 200, "语音转文字")
	page("?tenant=other").want(t, 200, "browser").lacks(t, "Ears")
	page("?tenant=nobody").want(t, 404, "")
	page("").want(t, 404, "")

	reload := func(text string) []string {
		must(t, os.WriteFile(file, []byte(text), 0o600))
		n.reload()
		return regexp.MustCompile(`id="\w+"`).FindAllString(page("?tenant=acme").text, -1)
	}
	want := []string{`id="translator"`, `id="transcriber"`, `id="webhook"`, `id="push_web"`}
	if got := reload(base + hook + "}"); !slices.Equal(got, want) {
		t.Errorf("with a new webhook it has %v, want %v", got, want)
	}
	page("?tenant=acme").want(t, 200, "example.net").lacks(t, "t0ken")
	if got := reload(strings.Replace(base, "translator.url", "#", 1) + hook + `, check = "accept"}`); !slices.Equal(got, want) {
		t.Errorf("after changes that need a restart it has %v, want %v", got, want)
	}
}

func TestWrongSettingsOfProcessorsAreNamed(t *testing.T) {
	for setting, want := range map[string]string{
		"translator.kind=deepl":                    "translator.kind is",
		"translator.languages=Klingon":             "translator.languages has",
		"transcriber.model=whisper-1":              "transcriber.url must",
		"processors.scanner.name=Ltd":              "processors.scanner is nobody",
		"processors.push_web.privacy=javascript:1": "processors.push_web.privacy must",
	} {
		if _, err := Load(ConfigFlags{Set: []string{"tenants.demo." + setting}}, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", setting, err, want)
		}
	}
}

func TestDevTranslatesAndTranscribesOnTheStandInUnlessItIsToldWhere(t *testing.T) {
	c, err := Load(ConfigFlags{Set: []string{"tenants.demo.transcriber.url=https://ears.example.com/v1"}}, nil)
	must(t, err)
	(&standIn{url: "http://127.0.0.1:9/v1"}).fill(&c)
	must(t, c.Validate())
	var got []string
	for _, p := range c.parties("demo")[1:3] {
		got = append(got, p.Describe(func(english string) string { return english }).Name)
	}
	if want := []string{"A stand-in, which only pretends", "example.com"}; !slices.Equal(got, want) {
		t.Errorf("the translator and the transcriber are %q, want %q", got, want)
	}
}
