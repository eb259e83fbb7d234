package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
	"unicode"

	"kith/actors/entity"
	feature "kith/actors/feature/files"
	"kith/gateway/httpapi"
	"kith/internal/datadir"
	"kith/internal/monitor"
	"kith/internal/service/console"
	"kith/internal/service/files"
	"kith/storage"
	"kith/storage/keyfile"
	"kith/storage/objects"
)

// Backup implements httpapi.Admin. It never writes outside of the folder for backups.
func (o Operator) Backup(name string) (dir string, copied httpapi.BackupFiles, err error) {
	if strings.ContainsFunc(name, unicode.IsControl) {
		return "", copied, entity.Errorf(entity.Invalid, "the name of a backup must not have control characters")
	}
	if !o.backingUp.TryLock() {
		return "", copied, entity.Errorf(entity.Conflict, "another backup is not finished yet")
	}
	defer o.backingUp.Unlock()
	folder, dir := o.BackupDir, filepath.Clean(name)
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(folder, dir)
	}
	if filepath.Dir(dir) != folder || dir == folder {
		return "", copied, entity.Errorf(entity.Denied, "backups are only written to %s; use a name in that folder, or set another one in operator.backup_dir", folder)
	}
	if strings.HasSuffix(dir, unfinished) {
		return "", copied, entity.Errorf(entity.Invalid, "the name of a backup must not end with %s", unfinished)
	}
	if _, err := os.Lstat(dir); err == nil {
		return "", copied, entity.Errorf(entity.Conflict, "%s already exists; use another name", dir)
	}
	began := time.Now()
	if err := o.Host.CatchUp(); err != nil { // It may be the last node that is left.
		o.Log.Warn("this node has no leader, so the backup may lack what the others have acknowledged")
	}
	copied, err = o.checkpoint(dir)
	err = errors.Join(err, o.Erasures.update(), o.damage()) // A backup has the damage, too, and must not replace a good one.
	if o.backupFailed.Store(err != nil); err != nil {
		o.Log.Error("a backup has failed", "dir", dir, "error", err)
		return "", copied, err
	}
	o.Console.Monitor.Mark(monitor.Backup, filepath.Base(dir), time.Since(began))
	o.Log.Info("backed up", "dir", dir, "took", time.Since(began), "objects", copied.Objects)
	if copied.Lost > 0 {
		o.Log.Error("objects of files are missing or damaged, also in the backup; run kith files check --read", "objects", copied.Lost)
	}
	return dir, copied, nil
}

// unfinished ends the name of a backup while it is written.
const unfinished = ".unfinished"

// checkpoint writes a backup, which gets its name when it is complete.
func (o Operator) checkpoint(dir string) (copied httpapi.BackupFiles, err error) {
	if err := keyfile.MakeFolder(o.BackupDir); err != nil {
		return copied, fmt.Errorf("create the folder for backups: %w", err)
	}
	if err := o.dropUnfinished(); err != nil {
		return copied, err
	}
	folder, err := os.Open(o.BackupDir)
	if err != nil {
		return copied, err
	}
	defer folder.Close()                                 //nolint:errcheck // It was only locked.
	_ = syscall.Flock(int(folder.Fd()), syscall.LOCK_SH) // Not every file system has locks.
	if copied, err = o.copyAll(dir + unfinished); err == nil {
		_, err = datadir.CopyFingerprints(o.Config.DataDir, dir+unfinished)
	}
	if err != nil {
		return copied, errors.Join(err, os.RemoveAll(dir+unfinished))
	}
	return copied, errors.Join(os.Rename(dir+unfinished, dir), keyfile.SyncFolder(o.BackupDir))
}

// dropUnfinished deletes what crashes have left of backups, because that has people's data. It waits for another time
// while a server that shares the folder writes one.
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
		if strings.HasSuffix(f.Name(), unfinished) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(n.BackupDir, f.Name())))
		}
	}
	if err != nil {
		return fmt.Errorf("delete unfinished backups: %w", err)
	}
	return nil
}

// dropUnfinishedAtStart only warns: during a recovery backups are often read-only.
func (n *Node) dropUnfinishedAtStart() {
	if err := n.dropUnfinished(); err != nil && !errors.Is(err, os.ErrNotExist) {
		n.Log.Warn("the folder for backups may have parts of one that was not finished", "error", err)
	}
}

// A backup has its objects where a data folder has them: in files/objects.

// backupCacheBytes is the cache with which the rows of a backup are read. Most are read once.
const backupCacheBytes = 8 << 20

// copyAll writes the rows and the objects into a new folder. No object is deleted meanwhile, so each that
// the rows name is still there, also if its file is gone by now or an equal one has taken its place.
func (o Operator) copyAll(dir string) (done httpapi.BackupFiles, err error) {
	if o.Config.Files.S3.Set() {
		return httpapi.BackupFiles{InS3: true}, o.DB.Checkpoint(dir)
	}
	err = o.Files.WithoutDeletions(func(ctx context.Context) error {
		err := o.DB.Checkpoint(dir)
		if err == nil {
			done, err = o.copyObjects(ctx, dir)
		}
		return err
	})
	size := filepath.Join(dir, console.BackupFileBytes)
	if err == nil {
		err = keyfile.MakeFolder(filepath.Dir(size))
	}
	if err != nil {
		return done, err
	}
	return done, keyfile.Replace(size, fmt.Appendln(nil, done.Bytes))
}

// copyObjects copies the objects that the rows of a backup name, and no others: after a restore no erasure
// would find those of later uploads.
func (o Operator) copyObjects(ctx context.Context, dir string) (done httpapi.BackupFiles, err error) {
	mirror, err := objects.NewMirror(filepath.Join(o.Config.FilesDir(), datadir.Objects), filepath.Join(dir, datadir.Files, datadir.Objects))
	if err != nil {
		return done, err
	}
	db, err := storage.Open(storage.Config{Dir: dir, ReadOnly: true, CacheBytes: backupCacheBytes, MemTableBytes: backupCacheBytes, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return done, err
	}
	rows := db.View()
	err = feature.Objects(o.Host.Registry, rows, func(object feature.Object) error {
		name, want := files.Name(object.Tenant, object.Name), int64(object.Bytes)
		if want == 0 {
			return nil // An unfinished upload begins again after a restore.
		}
		if o.Host.Clustered() {
			_, _ = o.clusterFiles.Fetch(ctx, name, want, object.MatchesHash) // If it is still missing, it is counted.
		}
		bytes, err := mirror.Add(ctx, name)
		if err == nil && bytes == want && !mirror.Linked(name) { // Older links have the same damage, but older copies may be whole.
			err = files.Verify(ctx, mirror.Copies(), name, want, object.MatchesHash)
		}
		switch {
		case errors.Is(err, objects.ErrNotFound) || errors.Is(err, files.ErrCorrupt) || err == nil && (bytes != want || o.Files.IsCorrupt(name)):
			done.Lost++
		case err != nil:
			return err
		default:
			done.Objects, done.Bytes = done.Objects+1, done.Bytes+bytes
		}
		return nil
	})
	return done, errors.Join(err, mirror.Close(), rows.Close(), db.Close())
}
