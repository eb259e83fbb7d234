package config

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/nodedir"
	"kith.example/internal/backup"
	"kith.example/internal/datadir"
	"kith.example/storage"
	"kith.example/storage/keyfile"
	"kith.example/storage/objects"
)

var errKeyringChanged = errors.New("another process changed the keyring after it was unlocked; try again")

// rowCacheShare sizes the row cache at 1/rowCacheShare of the block cache.
const rowCacheShare = 16

// OpenStore opens the store. It creates a new store only if the data directory has never been used, which
// it detects by the absence of the erasure list that every start and restore writes.
func (c Config) OpenStore(log *slog.Logger) (*storage.DB, error) {
	if is, _ := storage.IsStore(c.DataDir); is { // Open reports an unreadable directory.
		return nil, fmt.Errorf("%s is a backup or a store, not a data directory; use kith restore to create a data directory from it", c.DataDir)
	}
	if err := c.UnlockOrCreate(context.Background()); err != nil {
		return nil, err
	}
	_, unused := os.Stat(filepath.Join(c.DataDir, datadir.ErasedFile))
	db, err := storage.Open(storage.Config{
		Dir: filepath.Join(c.DataDir, datadir.Store), Keys: c.Keyring, MustExist: unused == nil, CacheBytes: c.Storage.CacheBytes,
		MemTableBytes: c.Storage.MemTableBytes, MinFreeBytes: uint64(c.Storage.MinFreeBytes), Logger: log,
		RowCacheBytes: c.Storage.CacheBytes / rowCacheShare,
	})
	if errors.Is(err, storage.ErrMissing) {
		err = fmt.Errorf("%w: it was removed, or a restore was interrupted; put it back, run kith restore, or use an empty data directory", err)
	} else if err != nil && c.Keyring != nil && c.Keyring.IsOutdated() {
		err = errors.Join(errKeyringChanged, err)
	}
	if err != nil {
		return nil, err
	}
	// The store's lock guarantees that no other server is writing temporary files or the keyring.
	keyfile.RemoveTempFiles(c.DataDir)
	if c.Keyring == nil {
		return db, nil
	}
	if c.Keyring.IsOutdated() {
		return nil, errors.Join(errKeyringChanged, db.Close())
	}
	if err := c.Keyring.Repair(); err != nil { // A full disk must not prevent startup.
		log.Warn("only one copy of the keyring is valid, and repairing the other failed", "error", err)
	}
	return db, nil
}

// rehearseIfMarked isolates a rehearsal from the production server by resetting the backup, socket and
// cluster settings. If the rehearsal has its own copy of the uploaded files, it also resets the file
// storage settings.
func (c *Config) rehearseIfMarked() {
	c.Rehearsal = datadir.IsRehearsal(c.DataDir)
	if !c.Rehearsal {
		return
	}
	c.Backup = backup.DefaultConfig()
	c.Operator.Socket = ""
	c.Cluster = membership.DefaultSettings()
	c.Calls.Listen, c.Calls.PublicAddress = "127.0.0.1:0", ""
	c.Calls.LiveKit = Default().Calls.LiveKit // A rehearsal would close the real server's rooms.
	if _, err := os.Stat(filepath.Join(c.DataDir, datadir.Files, datadir.Objects)); err == nil {
		c.Files.Dir = ""
		c.Files.S3 = objects.S3Config{}
	}
}

// ClusterFolders returns the directories that a cluster node uses.
func (c Config) ClusterFolders() nodedir.Folders {
	return nodedir.Folders{
		Data: c.DataDir, Store: filepath.Join(c.DataDir, datadir.Store), Keys: c.Keyring,
		Shared: []string{datadir.Fingerprints, datadir.RestoredFile}, SecretDir: datadir.Keys, SharedSecrets: datadir.SigningKeys,
	}
}

// OperatorSocket returns the absolute path of the operator's socket.
func (c Config) OperatorSocket() (string, error) {
	return filepath.Abs(cmp.Or(c.Operator.Socket, filepath.Join(c.DataDir, datadir.SocketFile)))
}

// BackupDir returns the absolute path of the backup directory.
func (c Config) BackupDir() (string, error) {
	return filepath.Abs(cmp.Or(c.Backup.Dir, filepath.Join(c.DataDir, datadir.Backups)))
}

// Backups opens the backup repository. It does not use the network.
func (c Config) Backups() (r backup.Repository, err error) {
	if r.Dir, err = c.BackupDir(); err == nil {
		r.Bucket, err = backup.OpenBucket(c.Backup.S3)
	}
	return r, err
}

// FilesDir returns the directory for uploaded files.
func (c Config) FilesDir() string {
	return cmp.Or(c.Files.Dir, filepath.Join(c.DataDir, datadir.Files))
}

// Objects opens the object store for uploaded files. It is an *objects.Moving if files.s3 is set but some files are
// still on the disk.
func (c Config) Objects() (objects.Store, error) {
	dir := filepath.Join(c.FilesDir(), datadir.Objects)
	if !c.Files.S3.Set() {
		return objects.Folder(dir)
	}
	bucket, err := objects.S3(c.Files.S3)
	if err == nil && datadir.HasAnyFile(dir) {
		return objects.NewMoving(dir, bucket), nil
	}
	return bucket, err
}

// RequireNoStrayObjects returns an error if objects remain in a directory that is no longer configured.
// Such files could be neither downloaded nor erased.
func (c Config) RequireNoStrayObjects() error {
	used := filepath.Join(c.FilesDir(), datadir.Objects)
	dir := filepath.Join(c.DataDir, datadir.Files, datadir.Objects)
	if !datadir.SameFolder(dir, used) && datadir.HasAnyFile(dir) {
		return fmt.Errorf("%s contains uploaded files, but files.dir points elsewhere; move the files there (see docs/configure.md#limit-disk-usage)", dir)
	}
	return nil
}

// MaxTransfers returns the limit on concurrent file transfers, reserving half of the HTTP connections for
// API calls. With S3, it is also capped at the number of S3 readers, so that the file service can allocate
// them fairly.
func (c Config) MaxTransfers() int {
	most := max(1, min(c.Files.MaxTransfers, c.HTTP.MaxConns/2))
	if c.Files.S3.Set() {
		return min(most, objects.MaxS3Readers)
	}
	return most
}
