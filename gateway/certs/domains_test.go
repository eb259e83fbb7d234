package certs_test

import (
	"strings"
	"testing"
	"time"

	"github.com/caddyserver/certmagic"

	"kith.example/gateway/certs"
)

// nowhere is the URL of an unreachable ACME server. The tests with a real ACME server are in test/clients.
const nowhere = "https://127.0.0.1:1/directory"

// Health checks accept any certificate, so they must succeed while the server waits for its first ACME certificate.
func TestDomains_ReachableBeforeFirstCertificate(t *testing.T) {
	log := &logBuffer{}
	s, err := certs.New(certs.Config{Domains: []string{"a.example"}, ACMEDirectory: nowhere}, certs.Deps{Dir: t.TempDir(), Log: log.logger()})
	must(t, err)
	if got := servedName(t, s, "a.example"); got != "localhost" {
		t.Errorf("%s is shown", got)
	}
	if err := s.Warning(); err == nil || !strings.Contains(err.Error(), "there is no certificate yet (a.example): an order is in progress") {
		t.Errorf("the warning is %v", err)
	}
	s.Reload(certs.Config{Domains: []string{"a.example", "b.example"}, ACMEDirectory: nowhere})
	go s.Run(t.Context())
	text := ""
	for end := time.Now().Add(20 * time.Second); strings.Count(text, "trusts its certificate") < 2; time.Sleep(time.Millisecond) {
		text += log.take()
		if time.Now().After(end) {
			t.Fatalf("the log does not say for both domains what to do, but\n%s", text)
		}
	}
}

// A stored certificate is used from the start, unless it is for another domain or unreadable.
func TestDomains_ReuseCertificateAfterRestart(t *testing.T) {
	dir := t.TempDir()
	log := &logBuffer{}
	store := &certmagic.FileStorage{Path: dir}
	keys := certmagic.StorageKeys
	issuer := (&certmagic.ACMEIssuer{CA: nowhere}).IssuerKey()
	for domain, p := range map[string]pair{"a.example": goodPair(t, "a.example"), "b.example": goodPair(t, "elsewhere.example"), "c.example": {}} {
		must(t, store.Store(t.Context(), keys.SiteCert(issuer, domain), p.cert))
		must(t, store.Store(t.Context(), keys.SitePrivateKey(issuer, domain), p.key))
		must(t, store.Store(t.Context(), keys.SiteMeta(issuer, domain), []byte("{}")))
	}
	config := certs.Config{Domains: []string{"a.example", "b.example", "c.example"}, ACMEDirectory: nowhere}
	s, err := certs.New(config, certs.Deps{Dir: dir, Log: log.logger()})
	must(t, err)
	for _, domain := range config.Domains {
		if got := servedName(t, s, domain); got != "a.example" {
			t.Errorf("%s is shown for %s", got, domain)
		}
	}
	if text := log.take(); strings.Count(text, "ordering a new one") != 2 {
		t.Errorf("the log says\n%s", text)
	}
}

// When the configuration switches between certificate files and ACME domains, the server keeps its current certificate
// until the new source provides one.
func TestDomains_KeepCertificateWhenSourceChanges(t *testing.T) {
	files := newFiles(t)
	goodPair(t, "a.example").write(t, files)
	s, err := certs.New(files, certs.Deps{Dir: t.TempDir()})
	must(t, err)
	s.Reload(certs.Config{Domains: []string{"a.example"}, ACMEDirectory: nowhere})
	if got := servedName(t, s, "a.example"); got != "a.example" || s.Warning() == nil {
		t.Errorf("%s is shown, and the warning is %v", got, s.Warning())
	}
	s.Reload(newFiles(t))
	if got := servedName(t, s, "a.example"); got != "a.example" || s.Warning() != nil {
		t.Errorf("%s is shown, and the warning is %v", got, s.Warning())
	}
	goodPair(t, "b.example").write(t, files)
	s.Reload(files)
	if got := servedName(t, s, "a.example"); got != "b.example" {
		t.Errorf("%s is shown", got)
	}
}
