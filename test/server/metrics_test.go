package server_test

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/adminapi"
	"kith.example/gateway/certs"
)

func TestMetrics_CoverDashboardAndAlerts(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.accounts=kith", "tenants.demo.policy.intrusion_detection=true")
	s.setFailingWebhook(t)
	s.SendText(t, "ann", s.OpenDirect(t), "hello")
	s.openConsole(t).await("/admin/overview", "webhook for demo")
	_, err := certs.New(certs.Config{Domains: []string{"chat.example"}}, certs.Deps{Dir: t.TempDir(), Now: time.Now, Log: s.Log, Metrics: s.Metrics})
	must(t, err) // The certificate metric exists only on a server with TLS.
	_, err = s.Host.Invite("127.0.0.1:0")
	must(t, err) // The cluster metrics exist only on a member of a cluster.
	s.openConsole(t).await("/admin/encryption", "checked_at")
	resp, err := adminapi.OperatorClient("").Get("http://" + s.InternalPort.Addr().String() + "/metrics")
	must(t, err)
	metrics, err := io.ReadAll(resp.Body)
	must(t, errors.Join(err, resp.Body.Close()))
	selector := regexp.MustCompile(`\b((?:kith|go|process)_\w+)(\{.*?\})?`)
	equal := regexp.MustCompile(`\w+="[^"]*"`)
	for _, name := range []string{"grafana.json", "alerts.yml"} {
		text, err := os.ReadFile("../../internal/monitor/" + name)
		must(t, err)
		used := selector.FindAllStringSubmatch(strings.ReplaceAll(string(text), `\"`, `"`), -1)
		if len(used) < 10 || strings.HasSuffix(name, ".json") && !json.Valid(text) {
			t.Errorf("%s is damaged; it uses %d metrics", name, len(used))
		}
		for _, m := range used {
			for _, label := range append(equal.FindAllString(m[2], -1), "") {
				if !regexp.MustCompile(`\n` + m[1] + `[ {].*` + regexp.QuoteMeta(label)).Match(metrics) {
					t.Errorf("%s uses %s %s, which /metrics does not have", name, m[1], label)
				}
			}
		}
	}
}

// The load generator scrapes the metrics every second, which adds to the measured cost per message.
func TestMetrics_BriefOmitsPerMethodSeries(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	for query, want := range map[string]bool{"": true, "?brief": false} {
		resp, err := adminapi.OperatorClient("").Get("http://" + s.InternalPort.Addr().String() + "/metrics" + query)
		must(t, err)
		text, err := io.ReadAll(resp.Body)
		must(t, errors.Join(err, resp.Body.Close()))
		if got := strings.Contains(string(text), "kith_gateway_rpc_seconds"); got != want || !strings.Contains(string(text), "kith_host_unreleased") {
			t.Errorf("/metrics%s has those of methods: %v, want %v, and those of the host", query, got, want)
		}
	}
}
