package server

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
	"unicode"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/messaging/files"
	"kith.example/gateway/adminapi"
	"kith.example/internal/backup"
	"kith.example/internal/datadir"
	"kith.example/internal/monitor"
	"kith.example/storage"
	"kith.example/storage/keyfile"
	"kith.example/storage/objects"
)

// maxBackupNameBytes leaves room for a suffix within the 255 bytes of a file name.
const maxBackupNameBytes = 200

// Backup implements adminapi.Admin. It never writes outside the backup directory and bucket.
func (o Operator) Backup(name string) (location string, copied adminapi.BackupFiles, err error) {
	if name != "" {
		if name, err = o.parseBackupName(name); err != nil {
			return "", copied, err
		}
	}
	if o.backups.isAutomatic.Load() { // The caller cannot know when the server takes a checkpoint by itself.
		o.backups.running.Lock()
	} else if !o.backups.running.TryLock() {
		return "", copied, errBackupInProgress
	}
	defer o.backups.running.Unlock()
	ctx, cancel := o.untilDraining()
	defer cancel()
	all, err := o.listBackups(ctx)
	if err != nil {
		return "", copied, o.recordBackupResult(err)
	}
	return o.createBackup(ctx, name, all)
}

// KeyReminder implements adminapi.Admin.
func (o Operator) KeyReminder() string { return o.backupWarning() }

// parseBackupName validates a backup name, or a path in the backup directory, and returns the name.
func (n *Node) parseBackupName(name string) (string, error) {
	dir := filepath.Clean(name)
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(n.BackupDir, dir)
	}
	name = filepath.Base(dir)
	switch {
	case filepath.Dir(dir) != n.BackupDir || dir == n.BackupDir:
		return "", errBackupPathNotAllowed.With(n.backups.Destination())
	case strings.ContainsFunc(name, unicode.IsControl) || len(name) > maxBackupNameBytes:
		return "", errInvalidBackupName.With(maxBackupNameBytes)
	case strings.HasSuffix(name, backup.UnfinishedSuffix) || strings.HasPrefix(name, backup.S3Prefix) || name == datadir.ErasedFile || name == backup.LogDir:
		return "", errBackupNameReserved.With(name)
	}
	return name, nil
}

// createBackup creates a backup and applies retention. An empty name defaults to a timestamp. The caller
// must hold backups.running.
func (n *Node) createBackup(ctx context.Context, name string, existing []backup.Info) (location string, copied adminapi.BackupFiles, err error) {
	isTaken := func(name string) bool {
		_, err := os.Lstat(filepath.Join(n.BackupDir, name))
		return err == nil || slices.ContainsFunc(existing, func(b backup.Info) bool { return b.Name == name })
	}
	began := time.Now()
	b := backup.Info{Name: name, Named: name != "", At: n.Host.Now().UTC(), Store: n.StoreID()}
	if !b.Named {
		b.Name = b.At.Format(backup.NameLayout)
	}
	for i := 2; isTaken(b.Name); i++ {
		if b.Named {
			return "", copied, errBackupExists.With(name)
		}
		b.Name = fmt.Sprintf("%s-%d", b.At.Format(backup.NameLayout), i)
	}
	if err := n.Host.CatchUp(); err != nil { // Back up anyway: this may be the last surviving node.
		n.Log.Warn("no leader; the backup may be missing writes acknowledged by other nodes")
	}
	if err = n.continueWithLog(&b); err == nil {
		location, copied, err = n.writeBackup(ctx, b, existing)
	}
	n.Erasures.recheckBucket.Store(true)
	if err = n.recordBackupResult(errors.Join(err, n.Erasures.update(), n.damage())); err != nil {
		return "", copied, err
	}
	n.Console.Monitor.Mark(monitor.Backup, b.Name, time.Since(began))
	n.Log.Info("backed up", "backup", location, "took", time.Since(began), "files", copied.Objects)
	if copied.Lost > 0 {
		n.Log.Error("backup is incomplete because uploaded files are missing or damaged; run kith files check --read", "files", copied.Lost)
	}
	if reminder := n.keyConfig().KeyReminder(); reminder != "" {
		n.Log.Warn("save the encryption key; the backup cannot be restored without it", "how", reminder)
	}
	n.applyRetention(ctx)
	if s := n.activeShipper(); s != nil { // Without its first segment, the log would count as missing.
		n.noteShipping(errors.Join(s.Spool.Rotate(), s.Ship(ctx, n.Host.Owned().First)))
	}
	return location, copied, nil
}

// recordBackupResult reports the result of an attempt in the log and the console, and returns err.
func (n *Node) recordBackupResult(err error) error {
	if err == nil {
		n.backups.failedAt.Store(nil)
		return nil
	}
	n.backups.failedAt.Store(new(n.Host.Now()))
	n.Log.Error("backup failed", "error", err)
	return err
}

// writeBackup writes a backup to the bucket if there is one, and otherwise to the backup directory.
func (n *Node) writeBackup(ctx context.Context, b backup.Info, existing []backup.Info) (location string, copied adminapi.BackupFiles, err error) {
	bucket := n.backups.Bucket
	if bucket == nil {
		location = filepath.Join(n.BackupDir, b.Name)
		copied, err = n.stageBackup(ctx, &b, func(temp string) error {
			return errors.Join(os.Rename(temp, location), keyfile.SyncFolder(n.BackupDir))
		})
		return location, copied, err
	}
	began := time.Now()
	u, err := bucket.Begin(ctx, b, existing)
	sets := make([]backup.Set, 1)
	switch {
	case err != nil:
	case n.Host.Sharded():
		copied.InS3 = true
		u.Backup.FilesInS3 = true
		sets, err = n.uploadAllSets(ctx, u)
	default:
		n.DB.PrepareCheckpoint(ctx)
		copied, err = n.stageBackup(ctx, &u.Backup, func(temp string) (err error) {
			sets[0], err = bucket.UploadSet(ctx, u, n.Host.Name(), entity.AllShards, temp)
			return err
		})
	}
	if err == nil {
		u.Backup.TookMs = time.Since(began).Milliseconds()
		err = bucket.Finish(ctx, u, sets)
	}
	if err != nil {
		bucket.Abort(u)
	}
	return backup.S3Prefix + b.Name, copied, err
}

// stageBackup builds a backup of all shards in a temporary directory, completes b, and calls publish.
func (n *Node) stageBackup(ctx context.Context, b *backup.Info, publish func(temp string) error) (copied adminapi.BackupFiles, err error) {
	if err := keyfile.MakeFolder(n.BackupDir); err != nil {
		return copied, fmt.Errorf("create the backup directory: %w", err)
	}
	if err := n.dropUnfinished(); err != nil {
		return copied, err
	}
	folder, err := os.Open(n.BackupDir)
	if err != nil {
		return copied, err
	}
	defer folder.Close()                                 //nolint:errcheck // It was only locked.
	_ = syscall.Flock(int(folder.Fd()), syscall.LOCK_SH) // Best effort: some file systems do not support locks.
	// The random suffix prevents collisions between servers that share a directory and schedule.
	began := time.Now()
	temp := filepath.Join(n.BackupDir, b.Name+"."+rand.Text()+backup.UnfinishedSuffix)
	defer func() { err = errors.Join(err, os.RemoveAll(temp)) }()
	if err := n.requireBackupSpace(n.checkpointBytes(temp)); err != nil {
		return copied, err
	}
	if copied, err = n.copyAll(ctx, temp); err != nil {
		return copied, err
	}
	if err := n.backUpKeys(temp); err != nil {
		return copied, err
	}
	b.Damaged = n.damage() != nil
	b.LostFiles = copied.Lost
	b.FilesInS3 = copied.InS3
	b.TookMs = time.Since(began).Milliseconds()
	if err := b.WriteManifest(temp); err != nil {
		return copied, err
	}
	return copied, publish(temp)
}

// backUpKeys adds the key fingerprints to a backup, and to an encrypted one also the keyring and the signing keys.
// The keyring matches the checkpoint, because a rotation changes it only while holding backups.running.
// A separate copy of the encrypted signing keys would not do, because a rotation makes it unreadable.
func (n *Node) backUpKeys(dir string) error {
	if _, err := datadir.CopyFingerprints(n.Config.DataDir, dir); err != nil || n.Config.Keyring == nil {
		return err
	}
	return backup.WriteKeys(dir, n.Config.Keyring, n.signingKeys())
}

// signingKeys returns the signing keys that can be read, by tenant.
func (n *Node) signingKeys() map[string][]byte {
	signing, err := n.Config.OwnKeyFiles()
	if err != nil { // A backup that signs users out is better than none.
		n.Log.Error("backup is missing signing keys; keep an older backup", "error", err)
	}
	return signing
}

// checkpointBytes estimates the disk space that a checkpoint needs. The path to must not exist.
// Hard-linked SSTables count in full, because the next purge rewrites the originals. The exception is an
// S3 backup, whose links are removed after the upload.
func (n *Node) checkpointBytes(to string) (bytes int64) {
	store := filepath.Join(n.Config.DataDir, datadir.Store)
	entries, _ := os.ReadDir(store) // The checkpoint reports an unreadable store.
	tablesAreFree := false
	for _, e := range entries {
		ext := filepath.Ext(e.Name())
		if ext == ".sst" && n.backups.Bucket != nil && !tablesAreFree {
			tablesAreFree = os.Link(filepath.Join(store, e.Name()), to) == nil && os.Remove(to) == nil
		}
		if file, err := e.Info(); err == nil && (ext == ".log" || ext == ".sst" && !tablesAreFree) {
			bytes += file.Size()
		}
	}
	return bytes
}

// requireBackupSpace returns an error if writing bytes to the backup directory would leave less than twice
// storage.min_free_bytes free, which is the threshold for rejecting uploads.
func (n *Node) requireBackupSpace(bytes int64) error {
	if err := backup.RequireSpace(n.BackupDir, bytes+2*n.Config.Storage.MinFreeBytes); err != nil {
		return fmt.Errorf("%w, including twice storage.min_free_bytes; free some space, lower backup.keep, or change backup.dir", err)
	}
	return nil
}

// dropUnfinished deletes partial backups left by crashes, since they contain user data. It does nothing
// while another server is writing a backup to the same directory.
func (n *Node) dropUnfinished() error {
	folder, err := os.Open(n.BackupDir)
	if err != nil {
		return err
	}
	defer folder.Close() //nolint:errcheck // It was only read.
	if errors.Is(syscall.Flock(int(folder.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK) {
		return nil
	}
	all, err := folder.ReadDir(0)
	for _, f := range all {
		if strings.HasSuffix(f.Name(), backup.UnfinishedSuffix) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(n.BackupDir, f.Name())))
		}
	}
	if err != nil {
		return fmt.Errorf("delete unfinished backups: %w", err)
	}
	return nil
}

// dropUnfinishedAtStart calls dropUnfinished but only logs errors, because the backup directory is often
// read-only during disaster recovery.
func (n *Node) dropUnfinishedAtStart() {
	if err := errors.Join(os.RemoveAll(n.setBackupDir()), n.dropUnfinished()); err != nil && !errors.Is(err, os.ErrNotExist) {
		n.Log.Warn("failed to delete unfinished backups", "error", err)
	}
}

// backupCacheBytes is the cache size for scanning a backup. It is small because most rows are read once.
const backupCacheBytes = 8 << 20

func (n *Node) openCheckpoint(dir string) (*storage.DB, error) {
	return storage.Open(storage.Config{
		Dir:           dir,
		Keys:          n.DB.Keys(),
		ReadOnly:      true,
		CacheBytes:    backupCacheBytes,
		MemTableBytes: backupCacheBytes,
		Logger:        slog.New(slog.DiscardHandler),
	})
}

// copyAll writes a checkpoint and its uploaded files to a new directory. It pauses file deletions, so
// every object that the checkpoint references still exists.
func (n *Node) copyAll(ctx context.Context, dir string) (done adminapi.BackupFiles, err error) {
	if n.Config.Files.S3.Set() || n.Host.Sharded() {
		return adminapi.BackupFiles{InS3: true}, n.Host.Checkpoint(ctx, dir, dir+backup.UnfinishedSuffix, n.requireBackupSpace)
	}
	err = n.Files.WithoutDeletions(func(ctx context.Context) error {
		err := n.DB.Checkpoint(dir)
		if err == nil {
			done, err = n.copyObjects(ctx, dir)
		}
		return err
	})
	return done, err
}

// copyObjects copies the objects that the checkpoint in dir references to dir/files/objects. It excludes
// newer uploads, which a restore would leave orphaned and out of reach of erasure. A missing object is only
// reported, because otherwise no later backup could succeed.
func (n *Node) copyObjects(ctx context.Context, dir string) (done adminapi.BackupFiles, err error) {
	mirror, err := objects.NewMirror(filepath.Join(n.Config.FilesDir(), datadir.Objects), filepath.Join(dir, datadir.Files, datadir.Objects))
	if err != nil {
		return done, err
	}
	db, err := n.openCheckpoint(dir)
	if err != nil {
		return done, err
	}
	rows := db.View()
	err = feature.Objects(n.Host.Registry, rows, func(object feature.Object) error {
		o := StoredObject(object)
		name := o.Name
		want := o.StoredBytes()
		if want == 0 {
			return nil // Unfinished uploads restart after a restore.
		}
		if n.Host.Clustered() {
			_, _ = n.clusterFiles.Fetch(ctx, o) // If this fails, the object is counted as lost below.
		}
		if err := n.requireBackupSpace(want); err != nil {
			return err
		}
		bytes, err := mirror.Add(ctx, name)
		if err == nil && bytes == want && !mirror.Linked(name) { // Verify only copies: older backups share a hard link's damage, but may hold an intact copy.
			err = o.Verify(ctx, mirror.Copies())
		}
		switch {
		case errors.Is(err, objects.ErrNotFound) || errors.Is(err, objects.ErrCorrupt) || err == nil && (bytes != want || n.Files.IsCorrupt(name)):
			done.Lost++
		case err != nil:
			return err
		default:
			done.Objects = done.Objects + 1
			done.Bytes = done.Bytes + bytes
		}
		return nil
	})
	return done, errors.Join(err, mirror.Close(), rows.Close(), db.Close())
}
