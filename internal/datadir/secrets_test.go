package datadir

import (
	"path/filepath"
	"testing"

	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

func TestResealSecrets_ConvertsOnlyGeneratedSecrets(t *testing.T) {
	dir := t.TempDir()
	isSecret := map[string]bool{
		"keys/demo.key": true, "cluster/member.json": true, "certificates/acme/ca/user.key": true, "certificates/certificates/ca/a.key": true,
		"fingerprints/demo": false, "keys/_encryption.key": false, "keys/holder.key": false, "certificates/locks/a.lock": false, "certificates/own.pem": false,
	}
	for name := range isSecret {
		if err := keyfile.Make(filepath.Join(dir, name), []byte(name)); err != nil {
			t.Fatal(err)
		}
	}
	first, second := keyring.InMemory(), keyring.InMemory()
	for i, step := range []struct{ from, to *keyring.Keyring }{{nil, first}, {first, second}, {first, second}} {
		if err := ResealSecrets(dir, step.from, step.to); err != nil {
			t.Fatal(err)
		}
		for name, want := range isSecret {
			path := filepath.Join(dir, name)
			if text, err := step.to.ReadSecret(path); string(text) != name || keyring.IsSealed(path) != want {
				t.Errorf("step %d: %s = %q (%v), sealed = %v, want %v", i, name, text, err, keyring.IsSealed(path), want)
			}
		}
	}
}
