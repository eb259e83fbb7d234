package config

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"kith.example/internal/datadir"
	"kith.example/storage"
	"kith.example/storage/keyring"
)

// Unlock opens the data directory's keyring and sets c.Keyring, unless it is set already. It leaves c.Keyring
// nil if the directory is unused or not encrypted. It writes nothing, and asks each key holder once. If too few
// answer, the error is a *keyring.LockedError.
func (c *Config) Unlock(ctx context.Context) (err error) {
	if c.Keyring != nil || !c.isEncrypted() {
		return nil
	}
	c.Keyring, err = keyring.Open(ctx, c.DataDir, c.KeyHolders())
	return err
}

// UnlockOrCreate is like Unlock, but first creates the keyring of a new data directory if encryption is enabled.
func (c *Config) UnlockOrCreate(ctx context.Context) (err error) {
	if c.Keyring == nil && c.Encryption.Enabled && c.isUnused() {
		if c.Keyring, err = c.createKeyring(ctx); !errors.Is(err, fs.ErrExist) { // Otherwise, another process was faster.
			return err
		}
	}
	return c.Unlock(ctx)
}

// isEncrypted asks the store. If the store is missing or unreadable, the presence of a keyring decides.
func (c Config) isEncrypted() bool {
	store := filepath.Join(c.DataDir, datadir.Store)
	exists, _ := storage.IsStore(store) // IsEncrypted fails as well.
	if encrypted, err := storage.IsEncrypted(store); exists && err == nil {
		return encrypted
	}
	return keyring.Exists(c.DataDir)
}

// isUnused reports whether the data directory has no keyring, and no trace of a store, a Raft log or a restore.
func (c Config) isUnused() bool {
	store := filepath.Join(c.DataDir, datadir.Store)
	for _, dir := range []string{c.DataDir, store, c.ClusterFolders().Log()} {
		if is, err := storage.IsStore(dir); is || err != nil {
			return false
		}
	}
	for _, path := range []string{filepath.Join(c.DataDir, datadir.ErasedFile), store + storage.TempSuffix, filepath.Clean(c.DataDir) + storage.TempSuffix} {
		if _, err := os.Lstat(path); err == nil {
			return false
		}
	}
	return !keyring.Exists(c.DataDir)
}

// createKeyring writes the default key file, if it is needed, and then the keyring. Each step is atomic and
// never replaces a file, so an interrupted first start can be repeated.
func (c Config) createKeyring(ctx context.Context) (*keyring.Keyring, error) {
	secrets, err := datadir.Secrets(c.DataDir)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(secrets, keyring.IsSealed); i >= 0 {
		return nil, fmt.Errorf("%s is encrypted, but %w", secrets[i], keyring.ErrMissing)
	}
	if len(c.Encryption.Holders) == 0 {
		if err := keyring.MakeKeyFile(c.DefaultKeyFile()); err != nil {
			return nil, fmt.Errorf("create the encryption key: %w", err)
		}
	}
	keys, err := keyring.Create(ctx, c.DataDir, c.KeyHolders())
	if err != nil {
		return nil, fmt.Errorf("set up encryption, which requires all key holders: %w", err)
	}
	return keys, nil
}
