package runner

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
	"kith.example/internal/filestore"
	"kith.example/storage"
	"kith.example/storage/keyfile"
	"kith.example/storage/objects"
)

// maxBackupNameBytes leaves room for a suffix within the 255 bytes of a file name.
const maxBackupNameBytes = 200

// Create takes a backup, and returns its path or "s3:NAME".
// It never writes outside the backup directory and bucket.
func (r *Runner) Create(name string) (location string, copied adminapi.BackupFiles, err error) {
	if name != "" {
		if name, err = r.parseBackupName(name); err != nil {
			return "", copied, err
		}
	}
	if r.isAutomatic.Load() { // The caller cannot know when the server takes a checkpoint by itself.
		r.running.Lock()
	} else if !r.running.TryLock() {
		return "", copied, errBackupInProgress
	}
	defer r.running.Unlock()
	ctx, cancel := r.Draining.Context()
	defer cancel()
	all, err := r.List(ctx)
	if err != nil {
		return "", copied, r.recordBackupResult(err)
	}
	return r.createBackup(ctx, name, all)
}

// parseBackupName validates a backup name, or a path in the backup directory, and returns the name.
func (r *Runner) parseBackupName(name string) (string, error) {
	dir := filepath.Clean(name)
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(r.Repository.Dir, dir)
	}
	name = filepath.Base(dir)
	switch {
	case filepath.Dir(dir) != r.Repository.Dir || dir == r.Repository.Dir:
		return "", errBackupPathNotAllowed.With(r.Repository.Destination())
	case strings.ContainsFunc(name, unicode.IsControl) || len(name) > maxBackupNameBytes:
		return "", errInvalidBackupName.With(maxBackupNameBytes)
	case strings.HasSuffix(name, backup.UnfinishedSuffix) || strings.HasPrefix(name, backup.S3Prefix) || name == datadir.ErasedFile || name == backup.LogDir:
		return "", errBackupNameReserved.With(name)
	}
	return name, nil
}

// createBackup creates a backup and applies retention. An empty name defaults to a timestamp. The caller
// must hold r.running.
func (r *Runner) createBackup(ctx context.Context, name string, existing []backup.Info) (location string, copied adminapi.BackupFiles, err error) {
	isTaken := func(name string) bool {
		_, err := os.Lstat(filepath.Join(r.Repository.Dir, name))
		return err == nil || slices.ContainsFunc(existing, func(b backup.Info) bool { return b.Name == name })
	}
	began := time.Now()
	b := backup.Info{Name: name, Named: name != "", At: r.node.Now().UTC(), Store: datadir.StoreID(r.DB)}
	if !b.Named {
		b.Name = b.At.Format(backup.NameLayout)
	}
	for i := 2; isTaken(b.Name); i++ {
		if b.Named {
			return "", copied, errBackupExists.With(name)
		}
		b.Name = fmt.Sprintf("%s-%d", b.At.Format(backup.NameLayout), i)
	}
	if err := r.node.CatchUp(); err != nil { // Back up anyway: this may be the last surviving node.
		r.Log.Warn("no leader; the backup may be missing writes acknowledged by other nodes")
	}
	if err = r.continueWithLog(&b); err == nil {
		location, copied, err = r.writeBackup(ctx, b, existing)
	}
	if err = r.recordBackupResult(errors.Join(err, r.SyncErasures(), datadir.CheckDamage(r.DB))); err != nil {
		return "", copied, err
	}
	r.OnBackup(b.Name, time.Since(began))
	r.Log.Info("backed up", "backup", location, "took", time.Since(began), "files", copied.Objects)
	if copied.Lost > 0 {
		r.Log.Error("backup is incomplete because uploaded files are missing or damaged; run kith files check --read", "files", copied.Lost)
	}
	if reminder := r.KeyReminder(); reminder != "" {
		r.Log.Warn("save the encryption key; the backup cannot be restored without it", "how", reminder)
	}
	r.applyRetention(ctx)
	if s := r.activeShipper(); s != nil { // Without its first segment, the log would count as missing.
		r.noteShipping(errors.Join(s.Spool.Rotate(), s.Ship(ctx, r.node.Owned().First)))
	}
	return location, copied, nil
}

// recordBackupResult reports the result of an attempt in the log and the console, and returns err.
func (r *Runner) recordBackupResult(err error) error {
	if err == nil {
		r.failedAt.Store(nil)
		return nil
	}
	r.failedAt.Store(new(r.node.Now()))
	r.Log.Error("backup failed", "error", err)
	return err
}

// writeBackup writes a backup to the bucket if there is one, and otherwise to the backup directory.
func (r *Runner) writeBackup(ctx context.Context, b backup.Info, existing []backup.Info) (location string, copied adminapi.BackupFiles, err error) {
	bucket := r.Repository.Bucket
	if bucket == nil {
		location = filepath.Join(r.Repository.Dir, b.Name)
		copied, err = r.stageBackup(ctx, &b, func(temp string) error {
			return errors.Join(os.Rename(temp, location), keyfile.SyncFolder(r.Repository.Dir))
		})
		return location, copied, err
	}
	began := time.Now()
	u, err := bucket.Begin(ctx, b, existing)
	sets := make([]backup.Set, 1)
	switch {
	case err != nil:
	case r.node.Sharded():
		copied.InS3 = true
		u.Backup.FilesInS3 = true
		sets, err = r.uploadAllSets(ctx, u)
	default:
		r.DB.PrepareCheckpoint(ctx)
		copied, err = r.stageBackup(ctx, &u.Backup, func(temp string) (err error) {
			sets[0], err = bucket.UploadSet(ctx, u, r.node.Name(), entity.AllShards, temp)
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
func (r *Runner) stageBackup(ctx context.Context, b *backup.Info, publish func(temp string) error) (copied adminapi.BackupFiles, err error) {
	if err := keyfile.MakeFolder(r.Repository.Dir); err != nil {
		return copied, fmt.Errorf("create the backup directory: %w", err)
	}
	if err := r.dropUnfinished(); err != nil {
		return copied, err
	}
	folder, err := os.Open(r.Repository.Dir)
	if err != nil {
		return copied, err
	}
	defer folder.Close()                                 //nolint:errcheck // It was only locked.
	_ = syscall.Flock(int(folder.Fd()), syscall.LOCK_SH) // Best effort: some file systems do not support locks.
	// The random suffix prevents collisions between servers that share a directory and schedule.
	began := time.Now()
	temp := filepath.Join(r.Repository.Dir, b.Name+"."+rand.Text()+backup.UnfinishedSuffix)
	defer func() { err = errors.Join(err, os.RemoveAll(temp)) }()
	if err := r.requireBackupSpace(r.checkpointBytes(temp)); err != nil {
		return copied, err
	}
	if copied, err = r.copyAll(ctx, temp); err != nil {
		return copied, err
	}
	if err := r.backUpKeys(temp); err != nil {
		return copied, err
	}
	b.Damaged = datadir.CheckDamage(r.DB) != nil
	b.LostFiles = copied.Lost
	b.FilesInS3 = copied.InS3
	b.TookMs = time.Since(began).Milliseconds()
	if err := b.WriteManifest(temp); err != nil {
		return copied, err
	}
	return copied, publish(temp)
}

// backUpKeys adds the key fingerprints to a backup, and to an encrypted one also the keyring and the signing keys.
// The keyring matches the checkpoint, because a rotation changes it only while holding r.running.
// A separate copy of the encrypted signing keys would not do, because a rotation makes it unreadable.
func (r *Runner) backUpKeys(dir string) error {
	if _, err := datadir.CopyFingerprints(r.Config.DataDir, dir); err != nil || r.Config.Keyring == nil {
		return err
	}
	return backup.WriteKeys(dir, r.Config.Keyring, r.signingKeys())
}

// signingKeys returns the signing keys that can be read, by tenant.
func (r *Runner) signingKeys() map[string][]byte {
	signing, err := r.Config.OwnKeyFiles()
	if err != nil { // A backup that signs users out is better than none.
		r.Log.Error("backup is missing signing keys; keep an older backup", "error", err)
	}
	return signing
}

// checkpointBytes estimates the disk space that a checkpoint needs. The path to must not exist.
// Hard-linked SSTables count in full, because the next purge rewrites the originals. The exception is an
// S3 backup, whose links are removed after the upload.
func (r *Runner) checkpointBytes(to string) (bytes int64) {
	store := filepath.Join(r.Config.DataDir, datadir.Store)
	entries, _ := os.ReadDir(store) // The checkpoint reports an unreadable store.
	tablesAreFree := false
	for _, e := range entries {
		ext := filepath.Ext(e.Name())
		if ext == ".sst" && r.Repository.Bucket != nil && !tablesAreFree {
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
func (r *Runner) requireBackupSpace(bytes int64) error {
	if err := backup.RequireSpace(r.Repository.Dir, bytes+2*r.Config.Storage.MinFreeBytes); err != nil {
		return fmt.Errorf("%w, including twice storage.min_free_bytes; free some space, lower backup.keep, or change backup.dir", err)
	}
	return nil
}

// dropUnfinished deletes partial backups left by crashes, since they contain user data. It does nothing
// while another server is writing a backup to the same directory.
func (r *Runner) dropUnfinished() error {
	folder, err := os.Open(r.Repository.Dir)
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
			err = errors.Join(err, os.RemoveAll(filepath.Join(r.Repository.Dir, f.Name())))
		}
	}
	if err != nil {
		return fmt.Errorf("delete unfinished backups: %w", err)
	}
	return nil
}

// DropUnfinishedAtStart calls dropUnfinished but only logs errors, because the backup directory is often
// read-only during disaster recovery.
func (r *Runner) DropUnfinishedAtStart() {
	if err := errors.Join(os.RemoveAll(r.setBackupDir()), r.dropUnfinished()); err != nil && !errors.Is(err, os.ErrNotExist) {
		r.Log.Warn("failed to delete unfinished backups", "error", err)
	}
}

// backupCacheBytes is the cache size for scanning a backup. It is small because most rows are read once.
const backupCacheBytes = 8 << 20

func (r *Runner) openCheckpoint(dir string) (*storage.DB, error) {
	return storage.Open(storage.Config{
		Dir:           dir,
		Keys:          r.DB.Keys(),
		ReadOnly:      true,
		CacheBytes:    backupCacheBytes,
		MemTableBytes: backupCacheBytes,
		Logger:        slog.New(slog.DiscardHandler),
	})
}

// copyAll writes a checkpoint and its uploaded files to a new directory. It pauses file deletions, so
// every object that the checkpoint references still exists.
func (r *Runner) copyAll(ctx context.Context, dir string) (done adminapi.BackupFiles, err error) {
	if r.Config.Files.S3.Set() || r.node.Sharded() {
		return adminapi.BackupFiles{InS3: true}, r.node.Checkpoint(ctx, dir, dir+backup.UnfinishedSuffix, r.requireBackupSpace)
	}
	err = r.WithoutDeletions(func(ctx context.Context) error {
		err := r.DB.Checkpoint(dir)
		if err == nil {
			done, err = r.copyObjects(ctx, dir)
		}
		return err
	})
	return done, err
}

// copyObjects copies the objects that the checkpoint in dir references to dir/files/objects. It excludes
// newer uploads, which a restore would leave orphaned and out of reach of erasure. A missing object is only
// reported, because otherwise no later backup could succeed.
func (r *Runner) copyObjects(ctx context.Context, dir string) (done adminapi.BackupFiles, err error) {
	mirror, err := objects.NewMirror(filepath.Join(r.Config.FilesDir(), datadir.Objects), filepath.Join(dir, datadir.Files, datadir.Objects))
	if err != nil {
		return done, err
	}
	db, err := r.openCheckpoint(dir)
	if err != nil {
		return done, err
	}
	rows := db.View()
	err = feature.Objects(r.node.Registry, rows, func(object feature.Object) error {
		o := filestore.StoredObject(object)
		name := o.Name
		want := o.StoredBytes()
		if want == 0 {
			return nil // Unfinished uploads restart after a restore.
		}
		if r.node.Clustered() {
			_, _ = r.FetchObject(ctx, o) // If this fails, the object is counted as lost below.
		}
		if err := r.requireBackupSpace(want); err != nil {
			return err
		}
		bytes, err := mirror.Add(ctx, name)
		if err == nil && bytes == want && !mirror.Linked(name) { // Verify only copies: older backups share a hard link's damage, but may hold an intact copy.
			err = o.Verify(ctx, mirror.Copies())
		}
		switch {
		case errors.Is(err, objects.ErrNotFound) || errors.Is(err, objects.ErrCorrupt) || err == nil && (bytes != want || r.IsCorrupt(name)):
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
