package server_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kith.example/internal/config"
	"kith.example/internal/server/servertest"
)

func TestProcessors_PublicPageIsCurrent(t *testing.T) {
	t.Parallel()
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
	flags := servertest.Flags(t.TempDir())
	flags.File = servertest.ConfigFile(t, base)
	c, err := config.Load(flags, nil)
	must(t, err)
	n, err := startWithConfig(t, c)
	must(t, err)
	n.Reread = func() (config.Config, error) { return config.Load(flags, nil) }
	web := httpClient{t: t, url: n.HTTPURL()}
	page := func(query string) servertest.Response { return web.request("GET", "/processors"+query, nil) }
	got := page("?tenant=acme").WantNot(t, "t0ken", "127.0.0.1", "<script", "<b>", "example.net")
	for _, part := range []string{
		"Harbour Club",
		"Ears &lt;b&gt;Ltd",
		`href="https://ears.example/privacy"`,
		"On this server",
		"The language to translate into",
		"Your browser vendor",
	} {
		got.Want(t, 200, part)
	}
	page("?tenant=acme&language=ru").Want(t, 200, "Текст сообщения")
	web.request("GET", "/processors?tenant=acme", nil, "Accept-Language", "zh-CN").Want(t, 200, "语音转文字")
	page("?tenant=other").Want(t, 200, "browser").WantNot(t, "Ears")
	page("?tenant=nobody").Want(t, 404, "")
	page("").Want(t, 404, "")

	reload := func(text string) []string {
		must(t, os.WriteFile(flags.File, []byte(text), 0o600))
		n.Reload()
		return regexp.MustCompile(`id="\w+"`).FindAllString(page("?tenant=acme").Text, -1)
	}
	want := []string{`id="translator"`, `id="transcriber"`, `id="webhook"`, `id="bot_payments"`, `id="push_web"`}
	if got := reload(base + hook + "}"); !slices.Equal(got, want) {
		t.Errorf("with a new webhook it has %v, want %v", got, want)
	}
	page("?tenant=acme").Want(t, 200, "example.net").WantNot(t, "t0ken")
	want = slices.Insert(want, 3, `id="webhook_check"`)
	if got := reload(strings.Replace(base, "translator.url", "#", 1) + hook + `, check = "accept"}`); !slices.Equal(got, want) {
		t.Errorf("with a new check, and a translator whose removal needs a restart, it has %v, want %v", got, want)
	}
}
