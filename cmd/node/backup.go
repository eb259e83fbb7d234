package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unicode"

	"kith/actors/entity"
	"kith/cmd/datadir"
	"kith/gateway/console"
	"kith/gateway/httpapi"
	"kith/gateway/keyfile"
	"kith/gateway/monitor"
	"kith/storage"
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
	copied, err = o.checkpoint(dir)
	err = errors.Join(err, o.Erasures.update(), o.damage()) // A backup has the damage, too, and must not replace a good one.
	if o.backupFailed.Store(err != nil); err != nil {
		o.Log.Error("a backup has failed", "dir", dir, "error", err)
		return "", copied, err
	}
	o.Console.Monitor.Mark(monitor.Backup, filepath.Base(dir), time.Since(began))
	o.Log.Info("backed up", "dir", dir, "took", time.Since(began), "objects", copied.Objects)
	if copied.Lost > 0 {
		o.Log.Error("objects of files are missing or truncated, also in the backup; run kith files check", "objects", copied.Lost)
	}
	return dir, copied, nil
}

// unfinished ends the name of a backup while it is written.
const unfinished = ".unfinished"

// checkpoint writes a backup, which gets its name when it is complete. It first deletes what crashes have
// left of others, because that has people's data.
func (o Operator) checkpoint(dir string) (copied httpapi.BackupFiles, err error) {
	if err := keyfile.MakeFolder(o.BackupDir); err != nil {
		return copied, fmt.Errorf("create the folder for backups: %w", err)
	}
	files, err := os.ReadDir(o.BackupDir)
	for _, f := range files {
		if strings.HasSuffix(f.Name(), unfinished) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(o.BackupDir, f.Name())))
		}
	}
	if err != nil {
		return copied, fmt.Errorf("delete unfinished backups: %w", err)
	}
	if copied, err = o.copyAll(dir + unfinished); err == nil {
		_, err = datadir.CopyFingerprints(o.Config.DataDir, dir+unfinished)
	}
	if err != nil {
		return copied, errors.Join(err, os.RemoveAll(dir+unfinished))
	}
	return copied, errors.Join(os.Rename(dir+unfinished, dir), keyfile.SyncFolder(o.BackupDir))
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
	err = o.Depot.Keeping(func(ctx context.Context) error {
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
	err = o.namedObjects(rows, func(name string, want int64) error {
		if want == 0 {
			return nil // An unfinished upload begins again after a restore.
		}
		bytes, err := mirror.Add(ctx, name)
		switch {
		case errors.Is(err, objects.ErrNotFound) || err == nil && bytes != want:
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
