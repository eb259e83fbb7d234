package server_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"kith.example/internal/config"
	"kith.example/internal/server/servertest"
)

// inRegion returns the settings of a server in a region.
func inRegion(region string, more ...string) []string {
	return append(more, "region="+region, "processors.push_web.region="+region, "processors.bot_payments.region="+region)
}

func TestRegion_TransferNeedsConsent(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	translator := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.WriteHeader(http.StatusBadRequest)
	}))
	defer translator.Close()
	dir := t.TempDir()
	start := func(translatorRegion string) (*testServer, httpClient) {
		const label = "tenants.demo.processors.translator."
		s := startServer(t, dir, inRegion("China", "tenants.demo.policy.cross_border_consent=true", "tenants.demo.translator.url="+translator.URL,
			label+"elsewhere=true", label+"name=Words Ltd", label+"region="+translatorRegion, label+"transfer_basis=Standard contract")...)
		return s, s.clientFor(t, "ann")
	}
	s, ann := start("Japan")
	chat := s.OpenDirect(t)
	seq := s.SendText(t, "ann", chat, "hello")
	give := func(purpose string) servertest.Response {
		return ann.tryCall("Consents.Give", `{"purpose":%q,"version":1}`, purpose)
	}
	wantTransfer := func(when string, want bool) {
		t.Helper()
		got := ann.tryCall("Translations.Translate", `{"conversation_id":%s,"seq":%d,"language":"ru"}`, chat, seq)
		if sent := requests.Swap(0) > 0; sent != want || !want && !strings.Contains(got.Text, "translation_consent_required") {
			t.Errorf("%s: text sent = %v, want %v; reply: %s", when, sent, want, got.Text)
		}
	}
	wantContains(t, "the register", s.Get(t, "/processors").Text, "China", "Japan", "Standard contract")
	wantContains(t, "the privacy text", ann.call("Terms.Get", "{}").Text, "stored in this region: China", "Translation: Words Ltd, Japan")

	give("push").Want(t, 200, "")
	give("translation").Want(t, 403, "cross_border_consent_required")
	wantTransfer("without consent", false)
	give("cross_border").Want(t, 200, "")
	give("translation").Want(t, 200, "")
	wantTransfer("with consent", true)

	s.Close(t)
	_, ann = start("Korea")
	wantTransfer("after the recipient moved", false)
	give("cross_border").Want(t, 200, "")
	wantTransfer("with renewed consent", true)

	ann.call("Consents.Withdraw", `{"purpose":"cross_border"}`)
	give("cross_border").Want(t, 200, "")
	wantTransfer("after a withdrawal, which includes translation", false)
}

func TestRegion_RejectsNodeFromElsewhere(t *testing.T) {
	t.Parallel()
	const mismatch = "all nodes must be in the same region"
	a := startNode(t, t.TempDir(), "a", inRegion("EU")...)
	join := a.invite(t)
	dir := t.TempDir()
	for _, settings := range [][]string{join, inRegion("US", join...)} {
		_, err := tryStartNode(t, t.TempDir(), "b", settings...)
		servertest.WantError(t, "joining", err, mismatch)
	}
	startNode(t, dir, "b", inRegion("EU", join...)...).awaitReady(t).Close(t)
	_, err := tryStartNode(t, dir, "b", inRegion("US")...)
	servertest.WantError(t, "restarting", err, mismatch)
}

func TestRegion_ChecksChangesAtRunTime(t *testing.T) {
	t.Parallel()
	const url, label = "https://hooks.example.com", "tenants.demo.processors.webhook."
	dir := t.TempDir()
	secret := "whsec_" + strings.Repeat("c2VjcmV0", 6)
	s := startServer(t, dir, inRegion("EU")...)
	file := servertest.ConfigFile(t, `tenants.demo.webhook = { url = "`+url+`", secret = "`+secret+`" }`)
	for _, c := range []struct {
		settings []string
		applied  bool
	}{
		{inRegion("EU", label+"region=US"), false},
		{inRegion("US", label+"region=US"), false},
		{inRegion("EU", label+"region=US", label+"transfer_basis=SCC"), false},
		{inRegion("EU", label+"region=EU"), true},
	} {
		flags := servertest.Flags(dir, c.settings...)
		flags.File = file
		s.Reread = func() (config.Config, error) { return config.Load(flags, nil) }
		s.Reload()
		if got := strings.Contains(s.Get(t, "/processors").Text, `id="webhook"`); got != c.applied || s.ReloadFailed.Load() == c.applied {
			t.Errorf("%v: applied = %v, failed = %v; want applied = %v", c.settings, got, s.ReloadFailed.Load(), c.applied)
		}
	}

	s.runTenant(t, "create acme --profile bench")
	change := "set acme webhook.url=" + url + " webhook.secret=@" + servertest.ConfigFile(t, secret) + " processors.webhook.region="
	_, err := s.tryTenant(change + "US")
	servertest.WantError(t, "a stored tenant's webhook", err, "transfer_basis")
	s.runTenant(t, change+"EU")
}
