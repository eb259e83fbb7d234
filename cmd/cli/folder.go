package cli

import (
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kith/gateway/auth"
	"kith/gateway/keyfile"
	"kith/storage"
)

// These are in a data folder.
const (
	storeFolder        = "store"
	indexFolder        = "index" // of search
	backupsFolder      = "backups"
	certificatesFolder = "certificates"
	fingerprintsFolder = "fingerprints" // of the keys; not among them, so that it stays if they are lost
	socketFile         = "operator.sock"
	restoredFile       = "restored.txt" // the incarnation of the store, and when it was first served
	purgedFile         = "purged.txt"   // the times of the purger
)

// besideStore is all that a data folder may have without its store.
var besideStore = []string{
	"keys", fingerprintsFolder, certificatesFolder, backupsFolder, filesFolder, indexFolder, erasedFile, figuresFile, socketFile, restoredFile, purgedFile,
	storeFolder + storage.DraftSuffix, "lost+found",
}

// openStore opens the store. It creates one only in a data folder that has never had one: each start and each
// restore leaves a list of erased people there.
func (c Config) openStore(log *slog.Logger) (*storage.DB, error) {
	if is, _ := storage.IsStore(c.DataDir); is { // Open reports a folder that cannot be read.
		return nil, fmt.Errorf("%s is a backup or a store, not a data folder; kith restore makes one from it", c.DataDir)
	}
	_, unused := os.Stat(filepath.Join(c.DataDir, erasedFile))
	db, err := storage.Open(storage.Config{
		Dir: filepath.Join(c.DataDir, storeFolder), MustExist: unused == nil, CacheBytes: c.Storage.CacheBytes,
		MemTableBytes: c.Storage.MemTableBytes, MinFreeBytes: uint64(c.Storage.MinFreeBytes), Logger: log,
	})
	if errors.Is(err, storage.ErrMissing) {
		err = fmt.Errorf("%w: it was removed, or a restore was interrupted; put it back, run kith restore, or use an empty data folder", err)
	}
	if err == nil { // No other server writes here now.
		keyfile.RemoveDrafts(c.DataDir)
	}
	return db, err
}

// restoredAt returns when the store was created or last restored, in Unix seconds. If that is not
// known, it is now, which only makes some waits longer.
func (n *node) restoredAt() (at int64) {
	path, incarnation := filepath.Join(n.config.DataDir, restoredFile), uint64(0)
	text, _ := keyfile.Read(path) // Then it is not known.
	if _, err := fmt.Sscan(string(text), &incarnation, &at); err == nil && incarnation == n.db.Incarnation() {
		return at
	}
	at = time.Now().Unix()
	if err := keyfile.Replace(path, fmt.Appendln(nil, n.db.Incarnation(), at)); err != nil {
		n.log.Warn("the next start will count as a restore, which delays the deletion of accounts", "error", err)
	}
	return at
}

// ownKey returns the key that the server has made for a tenant, or makes the first one. It refuses another key than
// last time: that would sign everybody out, and a damaged key is still a valid one.
func (c Config) ownKey(tenant string) (ed25519.PrivateKey, error) {
	path, noted := auth.OwnKeyPath(c.DataDir, tenant), filepath.Join(c.DataDir, fingerprintsFolder, tenant)
	want, err := keyfile.Read(noted)
	first := errors.Is(err, fs.ErrNotExist)
	if first {
		err = auth.MakeOwnKey(path)
	}
	if err != nil {
		return nil, err
	}
	key, err := auth.ReadOwnKey(path)
	switch {
	case err == nil && first:
		return key, keyfile.Make(noted, []byte(fingerprint(key)))
	case err == nil && fingerprint(key) != string(want), errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s is missing, damaged or another key than before; put the old one back, "+
			"or delete %s to go on with a new key, which signs everybody out", path, noted)
	}
	return key, err
}

// copyFingerprints copies the fingerprints of keys between data folders and backups, and returns their tenants.
// Those that are there already stay: the operator may have changed a key since.
func copyFingerprints(from, to string) (tenants []string, err error) {
	from, to = filepath.Join(from, fingerprintsFolder), filepath.Join(to, fingerprintsFolder)
	files, err := os.ReadDir(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, f := range files {
		if strings.HasPrefix(f.Name(), keyfile.DraftPrefix) {
			continue
		}
		text, err := keyfile.Read(filepath.Join(from, f.Name()))
		if err == nil {
			err = keyfile.Make(filepath.Join(to, f.Name()), text)
		}
		if err != nil {
			return nil, err
		}
		tenants = append(tenants, f.Name())
	}
	return tenants, err
}

// fingerprint identifies a secret without revealing it.
func fingerprint(secret []byte) string {
	sum := sha256.Sum256(append([]byte("fingerprint "), secret...))
	return fmt.Sprintf("%x", sum[:8])
}

// mayRestore returns an error if a folder has other files than a data folder without a store,
// an interrupted restore, and the root of a new disk.
func mayRestore(dir string) error {
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, f := range files {
		if !slices.Contains(besideStore, f.Name()) && !strings.HasPrefix(f.Name(), keyfile.DraftPrefix) {
			return fmt.Errorf("%s is not empty, it contains %s; use another folder", dir, f.Name())
		}
	}
	return nil
}
