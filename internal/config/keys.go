package config

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"kith.example/gateway/auth"
	"kith.example/internal/datadir"
	"kith.example/storage/keyfile"
)

// Set reports whether any key file is configured.
func (f KeyFiles) Set() bool { return f != KeyFiles{} }

// Load reads the keys. Each error includes the file's path.
func (f KeyFiles) Load() ([]auth.Key, error) {
	var keys []auth.Key
	var errs []error
	for _, public := range []struct{ algorithm, path string }{{auth.EdDSA, f.EdDSA}, {auth.RS256, f.RS256}, {auth.ES256, f.ES256}} {
		if public.path != "" {
			key, err := auth.ReadPublicKey(public.algorithm, public.path)
			keys = append(keys, key)
			errs = append(errs, err)
		}
	}
	if f.HS256 != "" {
		key, err := auth.ReadSecretKey(f.HS256)
		keys = append(keys, key)
		errs = append(errs, err)
	}
	if f.JWKS != "" {
		set, err := auth.ReadJWKS(f.JWKS)
		keys = append(keys, set...)
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return keys, nil
}

// VerifierKeys returns the keys that verify a tenant's tokens. If none are configured, it returns the
// server-generated key.
func (c Config) VerifierKeys(tenant string) ([]auth.Key, error) {
	if files := c.Tenants[tenant].Keys; files.Set() {
		return files.Load()
	}
	private, err := c.OwnKey(tenant)
	if err != nil {
		return nil, err
	}
	return []auth.Key{auth.OwnKey(private)}, nil
}

// OwnKey returns a tenant's server-generated key, creating it on first use. It fails if the key does not
// match its recorded fingerprint. A corrupted key would otherwise look valid and silently sign everyone
// out.
func (c Config) OwnKey(tenant string) (ed25519.PrivateKey, error) {
	path := auth.OwnKeyPath(c.DataDir, tenant)
	noted := filepath.Join(c.DataDir, datadir.Fingerprints, tenant)
	want, err := keyfile.Read(noted)
	first := errors.Is(err, fs.ErrNotExist)
	if first {
		err = auth.MakeOwnKey(c.Keyring, path)
	}
	if err != nil {
		return nil, err
	}
	key, err := auth.ReadOwnKey(c.Keyring, path)
	switch {
	case err == nil && first:
		return key, keyfile.Make(noted, []byte(datadir.Fingerprint(key)))
	case err == nil && datadir.Fingerprint(key) != string(want), errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s is missing, damaged or was replaced; restore the original key, or delete %s to continue "+
			"with a new key, which signs everyone out", path, noted)
	}
	return key, err
}

// MasterKeyName lets the master key be managed like a tenant's own key. No tenant can have this name.
const MasterKeyName = "_master"

// MasterKey returns the secret from which the keys of stored tenants are derived, creating it on first use.
func (c Config) MasterKey() ([]byte, error) {
	key, err := c.OwnKey(MasterKeyName)
	if err != nil {
		return nil, err
	}
	return key.Seed(), nil
}

// HasHadOwnKey reports whether the tenant has ever used a server-generated key.
func (c Config) HasHadOwnKey(tenant string) bool {
	_, err := os.Lstat(filepath.Join(c.DataDir, datadir.Fingerprints, tenant))
	return err == nil
}

// KeyFileStates returns the modification times and sizes of each tenant's key files, for detecting
// changes.
func (c Config) KeyFileStates() map[string]string {
	all := map[string]string{}
	for name, t := range c.Tenants {
		for _, path := range []string{t.Keys.EdDSA, t.Keys.RS256, t.Keys.ES256, t.Keys.HS256, t.Keys.JWKS} {
			if info, err := os.Stat(path); err == nil {
				all[name] += fmt.Sprintln(path, info.ModTime().UnixNano(), info.Size())
			}
		}
	}
	return all
}
