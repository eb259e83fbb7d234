package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"kith.example/internal/datadir"
	"kith.example/storage/objects"
)

// Download copies the named backup and the current erasure list into dir, which must be empty. It returns a backup
// directory for each replica set, or only for the set with the ID *only, unless that is nil.
//
// If some objects are missing or altered, it downloads the rest and returns ErrIncomplete.
func (s *Bucket) Download(ctx context.Context, name, dir string, only *uint16) (setDirs []string, err error) {
	b, sets, err := s.findSets(ctx, name, only)
	if err != nil {
		return nil, err
	}
	var bytes int64
	for _, set := range sets {
		bytes += set.Bytes
	}
	if err := RequireSpace(dir, bytes); err != nil {
		return nil, err
	}
	var incomplete error
	for _, set := range sets {
		setDir := filepath.Join(dir, fmt.Sprint("set-", set.Shards.First))
		setDirs = append(setDirs, setDir)
		if err := s.downloadSet(ctx, b, set, setDir); errors.Is(err, ErrIncomplete) {
			incomplete = err
		} else if err != nil {
			return nil, err
		}
	}
	if err := s.downloadErasures(ctx, filepath.Join(dir, datadir.ErasedFile)); err != nil {
		return nil, err
	}
	return setDirs, incomplete
}

// findSets returns a backup's manifest, and the sets that Download copies.
func (s *Bucket) findSets(ctx context.Context, name string, only *uint16) (Info, []Set, error) {
	b, err := s.readManifest(ctx, name)
	switch {
	case errors.Is(err, objects.ErrNotFound):
		return b, nil, fmt.Errorf("%s has no backup named %q; see kith backup list", s.address, name)
	case err != nil:
		return b, nil, err
	case b.UploadID == "":
		return b, nil, fmt.Errorf("the manifest of %q is damaged; use another backup", name)
	case only == nil:
		return b, b.sets(), nil
	}
	i := slices.IndexFunc(b.sets(), func(set Set) bool { return set.Shards.First == *only })
	if i < 0 {
		return b, nil, fmt.Errorf("the backup has no replica set %d; see the SETS column of kith backup list", *only)
	}
	return b, b.sets()[i : i+1], nil
}

func (s *Bucket) downloadSet(ctx context.Context, b Info, set Set, dir string) error {
	files, err := s.readIndex(ctx, b, set)
	if err != nil {
		return err
	}
	if !b.FilesInS3 { // S3 does not preserve empty directories.
		if err := os.MkdirAll(filepath.Join(dir, datadir.Files, datadir.Objects), 0o700); err != nil {
			return err
		}
	}
	var damaged atomic.Pointer[file]
	err = inParallel(ctx, files, func(ctx context.Context, f file) error {
		if !filepath.IsLocal(f.Path) {
			return fmt.Errorf("the backup contains an invalid path: %q", f.Path)
		}
		hash, err := downloadBlob(ctx, s.s3, f.Key, filepath.Join(dir, f.Path))
		if errors.Is(err, objects.ErrNotFound) || err == nil && f.SHA256 != "" && hash != f.SHA256 {
			damaged.Store(&f)
			return nil
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case damaged.Load() != nil:
		return fmt.Errorf("%w: %s is missing or was altered", ErrIncomplete, damaged.Load().Key)
	case int64(len(files)) < set.Files:
		return fmt.Errorf("%w: the bucket has %d of its %d objects", ErrIncomplete, len(files), set.Files)
	}
	return nil
}

// downloadBlob copies an object to a new file, and returns its SHA-256 in hex.
func downloadBlob(ctx context.Context, blobs blobStore, key, to string) (string, error) {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return "", err
	}
	body, err := blobs.Get(ctx, key)
	if err != nil {
		return "", err
	}
	defer body.Close() //nolint:errcheck // It was only read.
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return "", err
	}
	hash := sha256.New()
	_, err = io.Copy(out, io.TeeReader(body, hash))
	return hex.EncodeToString(hash.Sum(nil)), errors.Join(err, out.Sync(), out.Close()) // A restore hard-links the file, so it must be durable.
}
