package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"kith.example/internal/backup"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/storage"
	"kith.example/storage/keyring"
)

// UnlockFlags supply the keys of an encrypted backup or store.
type UnlockFlags struct {
	KeyFiles []string `name:"key-file" sep:"none" placeholder:"FILE" help:"Saved encryption key. Repeat for each key holder. Default: the configured key holders, or the key in the data directory."`
}

// An unlockedStore is a backup or a stopped server's store, with its open keyring if it is encrypted.
type unlockedStore struct {
	storage.Location

	isBackup bool
	dataDir  string          // the data directory that contains it, or ""
	holders  keyring.Holders // the holders that opened Keys

	lostFiles []string // objects that are known to be missing, and are not reported again
}

// unlock opens the keyring of the store or backup in dir, and writes nothing. It looks for the default key file
// in the data directory around dir, in dest, which may be empty, and in cfg.DataDir. It looks for the keyring in
// the same places, except that a backup has its own.
func (f UnlockFlags) unlock(cfg config.Config, dir, dest string) (s unlockedStore, err error) {
	if dir, err = storeDir(dir); err != nil {
		return s, err
	}
	meta := filepath.Join(dir, backup.MetaDir)
	s.Dir = dir
	s.isBackup = pathExists(meta)
	s.dataDir = dataDirAround(dir)
	if encrypted, err := storage.IsEncrypted(dir); !encrypted {
		return s, err
	}
	dataDirs := slices.DeleteFunc([]string{s.dataDir, dest, cfg.DataDir}, func(dir string) bool { return dir == "" })
	keyringDir := dataDirs[0]
	if s.isBackup {
		keyringDir = meta
	} else if s.dataDir == "" { // The store was moved out of its data directory.
		keyringDir = dataDirs[max(0, slices.IndexFunc(dataDirs, keyring.Exists))]
	}
	s.holders = f.holders(cfg, dataDirs)
	s.Keys, err = keyring.Open(context.Background(), keyringDir, s.holders)
	switch {
	case !errors.As(err, new(*keyring.LockedError)):
		return s, err
	case len(s.holders.ByName) == 0:
		return s, fmt.Errorf("the data is encrypted, but no key was found; pass your copy of %s/%s with --key-file, or the "+
			"server's key holders with --config", datadir.Keys, datadir.EncryptionKeyFile)
	}
	return s, fmt.Errorf("%w; use --key-file or --config to pass the keys that the server had when it wrote this data", err)
}

// holders returns the key files on the command line, or else the configured holders, or else the default key
// files that exist in dataDirs.
func (f UnlockFlags) holders(cfg config.Config, dataDirs []string) keyring.Holders {
	files := f.KeyFiles
	if len(files) == 0 {
		if len(cfg.Encryption.Holders) > 0 {
			return cfg.KeyHolders()
		}
		for _, cfg.DataDir = range dataDirs {
			if file := cfg.DefaultKeyFile(); pathExists(file) && !slices.Contains(files, file) {
				files = append(files, file)
			}
		}
	}
	holders := keyring.Holders{ByName: map[string]keyring.Holder{}}
	for i, file := range files {
		holders.ByName[fmt.Sprint("#", i+1)] = keyring.FileHolder(file) // A holder with an unknown name tries every share.
	}
	return holders
}

// signingKeys returns the decrypted signing keys that belong to the store, by tenant. It may return some keys
// along with an error.
func (s unlockedStore) signingKeys() (map[string][]byte, error) {
	switch {
	case s.isBackup:
		return backup.ReadSigningKeys(s.Dir, s.Keys)
	case s.dataDir != "":
		return config.Config{DataDir: s.dataDir, Keyring: s.Keys}.OwnKeyFiles()
	}
	return nil, nil
}

// dataDirAround returns the data directory in which dir is a store or a backup, or "".
func dataDirAround(dir string) string {
	around, err := filepath.Abs(filepath.Join(dir, ".."))
	if filepath.Base(around) == datadir.Backups {
		around = filepath.Dir(around)
	}
	if err == nil && (keyring.Exists(around) || pathExists(filepath.Join(around, datadir.Fingerprints))) {
		return around
	}
	return ""
}

func pathExists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
