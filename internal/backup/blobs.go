package backup

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"kith.example/storage/keyfile"
	"kith.example/storage/objects"
)

// blobStore is the part of objects.Bucket that the log uses. Keys are slash-separated paths, and writes are atomic.
type blobStore interface {
	Put(ctx context.Context, key string, data []byte) error
	PutFile(ctx context.Context, key, path string) error
	Get(ctx context.Context, key string) (io.ReadCloser, error)
	Delete(ctx context.Context, key string) error
	// List yields keys in ascending order. The log never lists recursively.
	List(ctx context.Context, dir string, recursive bool, yield func(key string) error) error
}

// blobDir is a blobStore in a directory.
type blobDir struct {
	dir      string
	keepFree int64 // bytes that writes leave free
}

func (d blobDir) path(key string) string { return filepath.Join(d.dir, key) }

// prepare creates the directory of a key, and checks that a blob of some size fits.
func (d blobDir) prepare(key string, bytes int64) error {
	if err := keyfile.MakeFolder(filepath.Dir(d.path(key))); err != nil {
		return err
	}
	return RequireSpace(d.dir, bytes+d.keepFree)
}

func (d blobDir) Put(_ context.Context, key string, data []byte) error {
	if err := d.prepare(key, int64(len(data))); err != nil {
		return err
	}
	return keyfile.Replace(d.path(key), data)
}

func (d blobDir) PutFile(ctx context.Context, key, path string) error {
	info, err := os.Stat(path)
	if err == nil {
		err = d.prepare(key, info.Size())
	}
	if err == nil {
		err = objects.LinkOrCopy(ctx, d.path(key), path, info.Size())
	}
	if err != nil {
		return err
	}
	return keyfile.SyncFolder(filepath.Dir(d.path(key)))
}

func (d blobDir) Get(_ context.Context, key string) (io.ReadCloser, error) {
	file, err := os.Open(d.path(key))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, objects.ErrNotFound
	}
	return file, err
}

// Delete also removes the directories that it leaves empty, as S3 does.
func (d blobDir) Delete(_ context.Context, key string) error {
	if err := os.RemoveAll(d.path(key)); err != nil {
		return err
	}
	dir := filepath.Dir(key)
	for dir != "." && os.Remove(d.path(dir)) == nil {
		dir = filepath.Dir(dir)
	}
	return nil
}

func (d blobDir) List(_ context.Context, dir string, _ bool, yield func(key string) error) error {
	entries, err := os.ReadDir(d.path(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for i := 0; i < len(entries) && err == nil; i++ {
		name := entries[i].Name()
		if entries[i].IsDir() {
			name += "/"
		}
		err = yield(name)
	}
	return err
}

// errStopListing ends a listing early.
var errStopListing = errors.New("stop listing")

// listWhile calls yield with each name in dir, in ascending order, until it returns false.
func listWhile(ctx context.Context, blobs blobStore, dir string, yield func(name string) bool) error {
	err := blobs.List(ctx, dir, false, func(name string) error {
		if yield(name) {
			return nil
		}
		return errStopListing
	})
	if errors.Is(err, errStopListing) {
		return nil
	}
	return err
}

// listNames returns the names in dir. Those of subdirectories end with a slash.
func listNames(ctx context.Context, blobs blobStore, dir string) (names []string, err error) {
	err = listWhile(ctx, blobs, dir, func(name string) bool {
		names = append(names, name)
		return true
	})
	return names, err
}

// deleteTree deletes everything below dir.
func deleteTree(ctx context.Context, blobs blobStore, dir string) error {
	names, err := listNames(ctx, blobs, dir)
	if err != nil {
		return err
	}
	return inParallel(ctx, names, func(ctx context.Context, name string) error {
		if strings.HasSuffix(name, "/") {
			return deleteTree(ctx, blobs, dir+name)
		}
		return blobs.Delete(ctx, dir+name)
	})
}

// readBlob returns a whole blob of at most maxBytes.
func readBlob(ctx context.Context, blobs blobStore, key string, maxBytes int64) ([]byte, error) {
	body, err := blobs.Get(ctx, key)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(body, maxBytes))
	return data, errors.Join(err, body.Close())
}
