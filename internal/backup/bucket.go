package backup

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"kith/internal/datadir"
	"kith/storage/objects"
)

// Key prefixes in the bucket, relative to the configured prefix.
const (
	manifestsDir = "kith-manifests/" // NAME.json
	dataDir      = "kith-data/"      // UPLOAD-ID/ mirrors a backup directory
	erasuresDir  = "kith-erased/"    // see SyncErasures
)

const (
	// maxTransfers limits parallel requests. Most uploaded files are small, so latency dominates.
	maxTransfers = 8
	// MaxDescriptors is the number of file descriptors that transfers can hold: a file and a socket each.
	MaxDescriptors = 2 * maxTransfers
	// uploadTimeout limits the upload of one backup.
	uploadTimeout = 24 * time.Hour
	// abandonedAfter is the age at which an upload without a manifest is considered abandoned.
	abandonedAfter = 2 * uploadTimeout
	// maxReadBytes limits the size of a manifest or erasure list. 256 MiB holds 3 million erasures.
	maxReadBytes = 256 << 20
)

// ErrIncomplete means that objects of a finished backup have disappeared from the bucket.
var ErrIncomplete = errors.New("the backup is incomplete")

// Bucket stores backups in S3. The manifest marks a backup as complete, so it is uploaded last and deleted
// first. Each upload uses a unique directory, so servers can share a bucket safely.
type Bucket struct {
	s3      *objects.Bucket
	address string
}

// OpenBucket returns the configured bucket, or nil if c is empty. It does not use the network.
func OpenBucket(c objects.S3Config) (*Bucket, error) {
	if !c.Set() {
		return nil, nil
	}
	s3, err := objects.OpenBucket(c)
	if err != nil {
		return nil, fmt.Errorf("backup.%w", err)
	}
	return &Bucket{s3, "s3://" + path.Join(c.Bucket, c.Prefix)}, nil
}

// Upload copies the backup in dir, whose manifest is b, to the bucket.
func (s *Bucket) Upload(ctx context.Context, dir string, b Info) error {
	ctx, cancel := context.WithTimeout(ctx, uploadTimeout)
	defer cancel()
	began := time.Now()
	b.UploadID = b.At.UTC().Format(NameLayout) + "_" + rand.Text()
	if err := s.uploadData(ctx, dir, b.UploadID); err != nil {
		_ = s.deleteData(ctx, b.UploadID) // DeleteAbandoned retries the cleanup.
		return err
	}
	b.TookMs += time.Since(began).Milliseconds()
	manifest, err := json.Marshal(b)
	if err != nil {
		return err
	}
	return s.s3.Put(ctx, manifestKey(b.Name), manifest)
}

// Download copies the named backup and the current erasure list into dir, which must be empty. If some
// objects are missing, it downloads the rest and returns ErrIncomplete.
func (s *Bucket) Download(ctx context.Context, name, dir string) (backupDir string, err error) {
	b, err := s.readManifest(ctx, name)
	switch {
	case errors.Is(err, objects.ErrNotFound):
		return "", fmt.Errorf("%s has no backup named %q; see kith backup list", s.address, name)
	case err != nil:
		return "", err
	case b.UploadID == "":
		return "", fmt.Errorf("the manifest of %q is damaged; use another backup", name)
	}
	if err := RequireSpace(dir, b.Bytes); err != nil {
		return "", err
	}
	backupDir = filepath.Join(dir, "backup")
	if !b.FilesInS3 { // S3 does not preserve empty directories.
		if err := os.MkdirAll(filepath.Join(backupDir, datadir.Files, datadir.Objects), 0o700); err != nil {
			return "", err
		}
	}
	count, err := s.eachObject(ctx, b.UploadID, func(ctx context.Context, key, file string) error {
		if !filepath.IsLocal(file) {
			return fmt.Errorf("the backup contains an invalid path: %q", file)
		}
		return s.downloadFile(ctx, key, filepath.Join(backupDir, file))
	})
	if err == nil {
		err = s.downloadErasures(ctx, filepath.Join(dir, datadir.ErasedFile))
	}
	if want := b.Parts + 1; err == nil && count < want {
		err = fmt.Errorf("%w: the bucket has %d of its %d objects", ErrIncomplete, count, want)
	}
	return backupDir, err
}

// DeleteAbandoned removes the data of interrupted uploads and deletions.
func (s *Bucket) DeleteAbandoned(ctx context.Context, now time.Time) error {
	all, err := s.list(ctx)
	isUsed := func(id string) bool { return slices.ContainsFunc(all, func(b Info) bool { return b.UploadID == id }) }
	if err != nil || isUsed("") { // Any directory could belong to a damaged manifest.
		return err
	}
	return s.s3.List(ctx, dataDir, false, func(folder string) error {
		id := strings.TrimSuffix(folder, "/")
		timestamp, _, _ := strings.Cut(id, "_")
		if at, err := time.Parse(NameLayout, timestamp); err == nil && now.Sub(at) > abandonedAfter && !isUsed(id) {
			return s.deleteData(ctx, id)
		}
		return nil
	})
}

func (s *Bucket) uploadData(ctx context.Context, dir, id string) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxTransfers)
	err := fs.WalkDir(os.DirFS(dir), ".", func(file string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			group.Go(func() error { return s.s3.PutFile(ctx, dataDir+id+"/"+file, filepath.Join(dir, file)) })
		}
		return cmp.Or(err, ctx.Err())
	})
	return cmp.Or(group.Wait(), err)
}

func (s *Bucket) downloadFile(ctx context.Context, key, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	body, err := s.s3.Get(ctx, key)
	if err != nil {
		return err
	}
	defer body.Close() //nolint:errcheck // It was only read.
	file, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, body)
	return errors.Join(err, file.Sync(), file.Close()) // A restore hard-links the file, so it must be durable.
}

func (s *Bucket) list(ctx context.Context) (all []Info, err error) {
	err = s.s3.List(ctx, manifestsDir, true, func(key string) error {
		b, err := s.readManifest(ctx, strings.TrimSuffix(key, ".json"))
		if err == nil {
			all = append(all, b)
		} else if errors.Is(err, objects.ErrNotFound) { // The backup was deleted during the listing.
			return nil
		}
		return err
	})
	return all, err
}

func (s *Bucket) delete(ctx context.Context, b Info) error {
	if err := s.s3.Delete(ctx, manifestKey(b.Name)); err != nil || b.UploadID == "" {
		return err
	}
	return s.deleteData(ctx, b.UploadID)
}

func (s *Bucket) deleteData(ctx context.Context, id string) error {
	_, err := s.eachObject(ctx, id, func(ctx context.Context, key, _ string) error { return s.s3.Delete(ctx, key) })
	return err
}

// eachObject calls do in parallel with the key and the relative path of each object of an upload.
func (s *Bucket) eachObject(ctx context.Context, id string, do func(ctx context.Context, key, file string) error) (count int64, err error) {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxTransfers)
	folder := dataDir + id + "/"
	err = s.s3.List(ctx, folder, true, func(file string) error {
		count++
		group.Go(func() error { return do(ctx, folder+file, file) })
		return ctx.Err()
	})
	return count, cmp.Or(group.Wait(), err)
}

func (s *Bucket) readManifest(ctx context.Context, name string) (b Info, err error) {
	text, err := s.read(ctx, manifestKey(name))
	if json.Unmarshal(text, &b) != nil {
		b = Info{Damaged: true}
	}
	return b.foundAs(name, S3Prefix+name), err
}

func (s *Bucket) read(ctx context.Context, key string) ([]byte, error) {
	body, err := s.s3.Get(ctx, key)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(body, maxReadBytes))
	return text, errors.Join(err, body.Close())
}

func manifestKey(name string) string { return manifestsDir + name + ".json" }
