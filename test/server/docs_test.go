package server_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestDocs_ReflectConfiguration(t *testing.T) {
	t.Parallel()
	const harmless = "data-development"
	for _, c := range []struct{ setting, has, lacks string }{
		{"web=false", harmless, "demo"},
		{"tenants.demo.policy.edit_window=7m", "7 min", "demo"},
		{"tenants.demo.profile=kaliu", "Try it", harmless},
		{"trusted_proxies=10.0.0.7", "Try it", harmless},
		{"docs=false", "path_not_found", "Try it"},
	} {
		t.Run(c.setting, func(t *testing.T) {
			s := startServer(t, t.TempDir(), "tenants.demo.profile=dev", c.setting)
			client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
			resp, err := client.Get(s.HTTPURL() + "/docs/Messages.Edit")
			must(t, err)
			defer resp.Body.Close()
			page, err := io.ReadAll(resp.Body)
			must(t, err)
			if !strings.Contains(string(page), c.has) || strings.Contains(string(page), c.lacks) {
				t.Errorf("the page is\n%s\nwant %q in it, and no %q", page, c.has, c.lacks)
			}
		})
	}
}
