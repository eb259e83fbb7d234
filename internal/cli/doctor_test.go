package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"strings"
	"testing"

	"kith.example/internal/server/servertest"
)

// wantFindings runs one check, and expects each text in its output. The command must fail if and only if the first text
// starts with "failed".
func wantFindings(t *testing.T, s *testServer, check string, texts ...string) {
	t.Helper()
	var out strings.Builder
	err := (&DoctorCmd{AdminFlags: s.adminFlags(), Checks: []string{check}}).Execute(&out)
	for _, want := range texts {
		if got := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(got, want) || (err != nil) != strings.HasPrefix(texts[0], "failed") {
			t.Errorf("kith doctor %s = %q, %v; want %q", check, got, err, want)
		}
	}
}

func TestDoctor_AcceptsLocalServer(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	wantFindings(t, s, "server", "ok server")
	wantFindings(t, s, "tls", "skipped tls")
	wantFindings(t, s, "proxy", "ok proxy")
	wantFindings(t, s, "relay", "udp accepts calls", "tcp accepts calls")
	wantFindings(t, s, "keys", "warning keys Save the encryption key")
	wantFindings(t, s, "backups", "failed backups Backups are off")
}

func TestDoctor_ReportsBrokenServices(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.accounts=kith", "tenants.demo.sign_in.mail.server=127.0.0.1:1",
		"tenants.demo.sign_in.mail.from=codes@example.com", "calls.public_address=127.0.0.1:1")
	wantFindings(t, s, "mail", "failed mail", "Fix: Check server")
	wantFindings(t, s, "relay", "failed relay", "cannot use turn:127.0.0.1:1?transport=udp", "cannot use turn:127.0.0.1:1?transport=tcp")
	must(t, os.Remove(s.Config.DefaultKeyFile()))
	wantFindings(t, s, "keys", "failed keys Too few key holders")
	s.Close(t)
	wantFindings(t, s, "keys", "failed server", "Fix: Start the server")
}

func TestDoctor_FindsProxyMistakes(t *testing.T) {
	t.Parallel()
	const forwardedFor = "X-Forwarded-For"
	for _, c := range []struct {
		want, trusted string
		mistake       func(in, out *http.Request)
	}{
		{"ok proxy", "127.0.0.1", func(_, _ *http.Request) {}},
		{"failed proxy All clients share", "10.0.0.1", func(_, _ *http.Request) {}},
		{"failed proxy The proxy does not forward", "127.0.0.1", func(in, out *http.Request) { out.Header[forwardedFor] = in.Header[forwardedFor] }},
		{"failed proxy Browsers cannot", "127.0.0.1", func(_, out *http.Request) { out.Host = "" }},
		{"failed proxy Browsers cannot", "127.0.0.1", func(_, out *http.Request) { out.Header.Del("Upgrade") }},
		{"failed proxy http://", "127.0.0.1", func(_, out *http.Request) { out.URL.Path = "/" }},
		{"failed proxy An upload", "127.0.0.1", func(in, _ *http.Request) {
			if in.ContentLength > 1<<20 {
				panic(http.ErrAbortHandler)
			}
		}},
	} {
		proxy := httptest.NewUnstartedServer(nil)
		s := startServer(t, t.TempDir(), "public_url=http://"+proxy.Listener.Addr().String(), "trusted_proxies="+c.trusted)
		proxy.Config.Handler = &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme = "http"
			r.Out.URL.Host = s.WebSocketAddr()
			r.Out.Header.Set(forwardedFor, "203.0.113.7")
			c.mistake(r.In, r.Out)
		}}
		proxy.Start()
		wantFindings(t, s, "proxy", c.want)
		proxy.Close()
	}
}

func TestDoctor_WarnsOfMissingClusterSection(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	outputOf(t, &ClusterInviteCmd{ClusterFlags: ClusterFlags{AdminFlags: s.adminFlags()}, Listen: "127.0.0.1:0"})
	servertest.Eventually(t, "the node is ready", func() bool {
		return (&DoctorCmd{AdminFlags: s.adminFlags(), Checks: []string{"server"}}).Execute(io.Discard) == nil
	})
	wantFindings(t, s, "server", "ok server", "Fix: Add a [cluster] section")
}
