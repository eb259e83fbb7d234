package backup

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"kith/storage/keyfile"
	"kith/storage/objects"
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
type blobDir string

func (d blobDir) path(key string) string { return filepath.Join(string(d), key) }

func (d blobDir) Put(_ context.Context, key string, data []byte) error {
	return keyfile.Replace(d.path(key), data)
}

func (d blobDir) PutFile(_ context.Context, key, path string) error {
	in, err := os.Open(path)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // It was only read.
	dir := filepath.Dir(d.path(key))
	if err := keyfile.MakeFolder(dir); err != nil {
		return err
	}
	// The temporary name keeps the key, so that a retry replaces a partial copy.
	temp := d.path(key) + UnfinishedSuffix
	out, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	if err = errors.Join(err, out.Sync(), out.Close()); err == nil {
		err = os.Rename(temp, d.path(key))
	}
	if err != nil {
		return errors.Join(err, os.Remove(temp))
	}
	return keyfile.SyncFolder(dir)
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
