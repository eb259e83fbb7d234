package server_test

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/host"
	"kith.example/gateway/adminapi"
	"kith.example/internal/server/servertest"
)

func (s *testServer) wantAlerts(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for _, a := range s.Intrusions.Alerts() {
		got = append(got, a.Name)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("alerts = %v, want %v", got, want)
	}
}

func TestIntrusion_AttackRaisesEachAlert(t *testing.T) {
	t.Parallel()
	const number, password = "+31612345678", "correct horse"
	set := []string{
		"trusted_proxies=127.0.0.1", "tenants.demo.accounts=kith", "tenants.demo.policy.intrusion_detection=true",
		"tenants.demo.policy.alert_failed_passwords=2", "tenants.demo.policy.alert_exports=2", "tenants.demo.policy.alert_staff_reads=2",
	}
	s := startServer(t, t.TempDir(), set...)
	key := s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: allScopes}, "")
	from := func(address string, as ...string) []string {
		return append(bearer(key, as...), "X-Forwarded-For", address)
	}
	s.Post(t, "Users.Create", `{"user_id":"dan"}`, from("192.0.2.1")...).Want(t, 200, "")
	s.Post(t, "Credentials.Add", `{"verified":"`+number+`"}`, from("192.0.2.2", "dan")...).Want(t, 200, "")
	s.Post(t, "Credentials.SetPassword", `{"password":"`+password+`"}`, from("192.0.2.3", "dan")...).Want(t, 200, "")
	id := s.clientFor(t, "ann").call("Cases.Open", `{"request_id":"1","kind":"SUPPORT","text":"My secret"}`).Field("case_id")
	for range 2 {
		s.Post(t, "Cases.Claim", `{"case_id":`+id+`}`, from("192.0.2.1")...).Want(t, 200, "")
	}
	s.openConsole(t).request("/admin/user", `{"user":"dan"}`) // Another actor has their own threshold.
	s.Post(t, "Cases.Claim", `{"case_id":`+id+`}`, from("192.0.2.1")...).Want(t, 200, "")
	s.wantAlerts(t)
	s.AwaitSettled()
	s.Close(t)

	// The restart skips the delay of the audit log's checkpoint, and shows that the key's network is remembered.
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must(t, err)
	t.Cleanup(func() { must(t, log.Close()) })
	cfg := servertest.Config(t, s.Dir, set...)
	cfg.Clock = servertest.Later(host.SystemClock(), time.Minute)
	restarted, err := servertest.StartWithLog(t, cfg, slog.New(slog.NewJSONHandler(log, nil)))
	must(t, err)
	s = &testServer{Server: restarted}
	servertest.Eventually(t, "the staff reads raise an alert", func() bool { return len(s.Intrusions.Alerts()) > 0 })
	s.Post(t, "Users.Create", `{"user_id":"eve"}`, from("203.0.113.7")...).Want(t, 200, "")

	signIn := func(name, answer string) servertest.Response {
		return s.Post(t, "SignIn.Finish", fmt.Sprintf(`{%s,"proof":{"name":%q,"answer":%q}}`, installation, name, answer), "X-Forwarded-For", "203.0.113.7")
	}
	for _, name := range []string{"ann@example.org", "bob@example.org", number} {
		s.wantAlerts(t, "mass_staff_read", "key_new_network")
		signIn(name, "leaked password").Want(t, 403, "password_incorrect")
	}
	token := signIn(number, password).Want(t, 200, "").Field("refresh_token")
	for i, status := range []int{200, 401} {
		s.Post(t, "SignIn.Refresh", fmt.Sprintf(`{%s,"request_id":"%d","refresh_token":%q}`, installation, i, token)).Want(t, status, "")
	}
	for _, user := range []string{"ann", "bob", "eve"} {
		s.MustCall(t, user, "Accounts.Export", `{"request_id":"export"}`, &struct{}{})
		s.downloadExport(t, user)
	}

	all := []string{"mass_staff_read", "key_new_network", "credential_stuffing", "token_reuse", "mass_export"}
	s.wantAlerts(t, all...)
	overview := s.openConsole(t).request("/admin/overview", "{}")
	wantContains(t, "the overview", overview, "staff reads", "new network", "credential stuffing", "token was reused", "data exports", "key shop")
	var stream string
	for line := range strings.Lines(string(servertest.ReadFile(t, log.Name()))) {
		if _, event, ok := strings.Cut(line, `"msg":"security event"`); ok {
			stream += event
		}
	}
	stolen := regexp.MustCompile(`"event":"token_reused".*"user":("u:\d+")`).FindStringSubmatch(stream)[1]
	wantContains(t, "the user of the event", s.openConsole(t).request("/admin/user", `{"user":`+stolen+`}`), `"dan"`)
	for _, alert := range all {
		wantContains(t, "the stream", stream, `"event":"alert","alert":"`+alert+`"`)
		if s.metric(t, "kith_security_alert_timestamp_seconds", alert) == 0 {
			t.Errorf("Prometheus does not see the alert %s", alert)
		}
	}
	if got := s.metric(t, "kith_security_events_total", "staff_read"); got != 4 {
		t.Errorf("%v staff reads, want 4", got)
	}
	for _, secret := range []string{number[1:], "password\"", "example.org", "203.0.113", "My secret", `"dan"`, token, key} {
		if strings.Contains(stream, secret) {
			t.Errorf("the stream has %q:\n%s", secret, stream)
		}
	}
}
