package certs

import (
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/caddyserver/certmagic"

	"kith.example/storage/keyring"
)

func TestStorage_EncryptsAndSurvivesWrongKeyring(t *testing.T) {
	const domain = "a.example"
	dir := t.TempDir()
	open := func(keys *keyring.Keyring) *acmeManager {
		m, err := newACMEManager(Config{Domains: []string{domain}}, Deps{Dir: dir, Keys: keys, Log: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(m.stop)
		return m
	}
	own := open(keyring.InMemory()).magic
	issuer := own.Issuers[0].IssuerKey()
	names := []string{certmagic.StorageKeys.SiteCert(issuer, domain), certmagic.StorageKeys.SitePrivateKey(issuer, domain)}
	for _, name := range names {
		if err := own.Storage.Store(t.Context(), name, []byte("secret")); err != nil || !keyring.IsSealed(filepath.Join(dir, name)) {
			t.Errorf("%s is not encrypted (%v)", name, err)
		}
	}
	open(keyring.InMemory()).load(domain)
	open(nil).load(domain)
	for _, name := range names {
		if got, err := own.Storage.Load(t.Context(), name); string(got) != "secret" {
			t.Errorf("%s = %q (%v), want it unchanged", name, got, err)
		}
	}
}
