package backup

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kith.example/storage"
	"kith.example/storage/keyfile"
)

// Repository holds backups in a directory and, optionally, an S3 bucket. Several servers may share the
// directory or the bucket.
type Repository struct {
	Dir    string  // absolute path
	Bucket *Bucket // nil without backup.s3

	KeepFree int64 // bytes that the log leaves free on the disk of Dir, which may be the data disk
}

// Destination returns the directory or s3:// URL that new backups are written to.
func (r Repository) Destination() string {
	if r.Bucket != nil {
		return r.Bucket.address
	}
	return r.Dir
}

// List returns the finished backups in the directory and the bucket, newest first. It may return partial
// results along with an error.
func (r Repository) List(ctx context.Context) ([]Info, error) {
	all, err := r.listFolder()
	if r.Bucket != nil {
		remote, bucketErr := r.Bucket.list(ctx)
		all = append(all, remote...)
		err = errors.Join(err, bucketErr)
	}
	slices.SortFunc(all, func(a, b Info) int { return b.At.Compare(a.At) })
	return all, err
}

// Delete removes a backup that List returned. An interrupted deletion leaves an unfinished backup.
// Call Bucket.DeleteUnused afterward to free the space in a bucket.
func (r Repository) Delete(ctx context.Context, b Info) error {
	if b.InBucket() {
		return r.Bucket.delete(ctx, b)
	}
	if err := os.Rename(b.Location, b.Location+UnfinishedSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return errors.Join(keyfile.SyncFolder(r.Dir), os.RemoveAll(b.Location+UnfinishedSuffix))
}

func (r Repository) listFolder() ([]Info, error) {
	all := []Info{}
	entries, err := os.ReadDir(r.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	}
	for _, e := range entries {
		dir := filepath.Join(r.Dir, e.Name())
		isStore, _ := storage.IsStore(dir) // An unreadable directory is not a usable backup.
		if isStore && e.IsDir() && !strings.HasSuffix(dir, UnfinishedSuffix) {
			all = append(all, ReadDirectory(dir))
		}
	}
	return all, err
}

// ReadDirectory describes the backup in dir. Without a readable manifest, it is Damaged, and has the directory's time.
func ReadDirectory(dir string) Info {
	b, err := ReadManifest(dir)
	if err != nil {
		b = Info{Damaged: true}
		if folder, err := os.Stat(dir); err == nil {
			b.At = folder.ModTime().UTC()
		}
	}
	return b.foundAs(filepath.Base(dir), dir)
}

// foundAs returns b with the name and location where it was found. A renamed backup becomes Named.
func (b Info) foundAs(name, location string) Info {
	b.Named = b.Named || b.Name != name
	b.Name = name
	b.Location = location
	return b
}
