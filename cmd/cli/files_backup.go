package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"kith/actors/entity"
	feature "kith/actors/feature/files"
	"kith/gateway/console"
	"kith/gateway/files"
	"kith/gateway/httpapi"
	"kith/gateway/keyfile"
	"kith/storage"
	"kith/storage/objects"
)

// A backup has its objects where a data folder has them: in files/objects.

// backupCacheBytes is the cache with which the rows of a backup are read. Most are read once.
const backupCacheBytes = 8 << 20

// copyAll writes the rows and the objects into a new folder. No object is deleted meanwhile, so each that
// the rows name is still there, also if its file is gone by now or an equal one has taken its place.
func (o operator) copyAll(dir string) (done httpapi.BackupFiles, err error) {
	if o.config.Files.S3.Set() {
		return httpapi.BackupFiles{InS3: true}, o.db.Checkpoint(dir)
	}
	err = o.depot.Keeping(func(ctx context.Context) error {
		err := o.db.Checkpoint(dir)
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
func (o operator) copyObjects(ctx context.Context, dir string) (done httpapi.BackupFiles, err error) {
	mirror, err := objects.NewMirror(filepath.Join(o.config.filesDir(), objectsFolder), filepath.Join(dir, filesFolder, objectsFolder))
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

// backupFilesText says what a backup has of the files.
func backupFilesText(f httpapi.BackupFiles) string {
	if f.InS3 {
		return "It has no files, because they are in S3: back up the bucket, too. A file that is deleted there is missing after a restore.\n"
	}
	text := fmt.Sprintf("It has %d objects of files, %d bytes.\n", f.Objects, f.Bytes)
	if f.Lost > 0 {
		text += fmt.Sprintf("The server has lost %d more: keep your older backups, and run kith files check.\n", f.Lost)
	}
	return text
}

// verifyObjects reports each object that the rows of a store need, and that is missing beside it or too short.
// It returns false if they need some that are kept in another place: in S3, or in the files.dir of a server.
func verifyObjects(registry *entity.Registry, rows entity.Reader, store, filesDir string, problem func(entity.Problem)) (checked bool, err error) {
	dir, err := objectsBeside(store, filesDir)
	if err != nil {
		return false, err
	}
	_, unnoted := os.Stat(filepath.Join(store, console.BackupFileBytes))
	here := unnoted == nil || filesDir != "" || dir != "" && hasAnyFile(dir)
	var source objects.Store
	if dir != "" {
		if source, err = objects.Folder(dir); err != nil {
			return false, err
		}
	}
	checked, reported := true, map[string]bool{}
	err = feature.Objects(registry, rows, func(o feature.Object) error {
		switch name := files.Name(o.Tenant, o.Name); {
		case o.Bytes == 0 || reported[name]:
		case !here:
			checked = false
		default:
			if err := requireObject(source, name, int64(o.Bytes)); err != nil {
				reported[name] = true
				problem(entity.Problem{Text: fmt.Sprintf("the object %s of a file is lost: %v", name, err)})
			}
		}
		return nil
	})
	return checked && err == nil, err
}

// requireObject returns an error unless a store, which may be nil, has so many bytes of an object.
func requireObject(source objects.Store, name string, bytes int64) error {
	if source == nil {
		return errors.New("there is no folder with objects")
	}
	r, err := source.Open(context.Background(), name, 0, bytes)
	if err != nil {
		return err
	}
	return r.Close()
}

// restoreFiles copies the objects that lie beside a store.
func (c *RestoreCmd) restoreFiles(store string, terminal io.Writer) (done httpapi.BackupFiles, err error) {
	from, err := objectsBeside(store, c.FilesFrom)
	if err != nil {
		return done, err
	}
	if from == "" {
		fmt.Fprintln(terminal, "There are no files to restore. If the server kept them in S3 or in files.dir, give the new one the same settings. "+checkAfterRestore)
		return done, nil
	}
	to := filepath.Join(cmp.Or(c.FilesDir, filepath.Join(c.Dest, filesFolder)), objectsFolder)
	if earlier, _ := os.ReadDir(to); len(earlier) > 0 { // NewMirror reports a folder that cannot be used.
		fmt.Fprintf(terminal, "%s has files already. %s\n", to, checkAfterRestore)
	}
	source, err := objects.Folder(from)
	if err != nil {
		return done, err
	}
	mirror, err := objects.NewMirror(from, to)
	if err != nil {
		return done, err
	}
	far, ctx := &progress{out: terminal}, context.Background()
	defer far.clear()
	var failed error
	err = source.List(ctx, func(name string, bytes int64, _ time.Time) bool {
		switch _, err := mirror.Add(ctx, name); {
		case err == nil:
			done.Objects, done.Bytes = done.Objects+1, done.Bytes+bytes
		case c.Salvage && unreadable(source, name, bytes):
			done.Lost++
		default:
			failed = err
		}
		far.show("%d objects of files, %d MiB", done.Objects, done.Bytes>>20)
		return failed == nil
	})
	return done, errors.Join(err, failed, mirror.Close())
}

const checkAfterRestore = "When the server runs, kith files check shows which are missing, and which are newer than the store: no erasure would find those."

// unreadable tells damage of the old disk from a problem of the new one.
func unreadable(source objects.Store, name string, bytes int64) bool {
	r, err := source.Open(context.Background(), name, 0, bytes)
	if err != nil {
		return true
	}
	_, err = io.Copy(io.Discard, r)
	return errors.Join(err, r.Close()) != nil
}

// objectsBeside returns the folder with the objects of a backup or of a data folder's store, or "" if it has none.
// filesDir is the folder for files, if the operator has named one.
func objectsBeside(store, filesDir string) (string, error) {
	if filesDir != "" {
		dir := filepath.Join(filesDir, objectsFolder)
		_, err := os.Stat(dir)
		return dir, err
	}
	places := []string{store}
	if filepath.Base(store) == storeFolder {
		places = append(places, filepath.Dir(filepath.Clean(store)))
	}
	for _, place := range places {
		dir := filepath.Join(place, filesFolder, objectsFolder)
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
			return dir, err
		}
	}
	return "", nil
}
