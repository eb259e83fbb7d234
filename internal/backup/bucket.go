package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"kith.example/storage/objects"
)

// Key prefixes in the bucket, relative to the configured prefix.
const (
	manifestsDir = "kith-backups/" // NAME.json
	objectsDir   = "kith-objects/" // UPLOAD-ID/SET.index lists a set's files, and UPLOAD-ID/SET/ has the new ones
	uploadsDir   = "kith-uploads/" // UPLOAD-ID marks an upload in progress
	erasuresDir  = "kith-erased/"  // see SyncErasures

	// The full-copy format has no index, and is only read. Its writers delete whole directories, so backups that
	// share files have other prefixes.
	fullManifestsDir = "kith-manifests/" // NAME.json
	fullDataDir      = "kith-data/"      // UPLOAD-ID/ mirrors a backup directory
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

// ErrIncomplete means that objects of a finished backup have disappeared from the bucket, or were altered.
var ErrIncomplete = errors.New("the backup is incomplete")

// Bucket stores backups in S3. The manifest marks a backup as complete, so it is uploaded last and deleted
// first. Each upload writes to a unique directory, so servers can share a bucket safely. A backup refers to the
// objects of an earlier one for its unchanged files.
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

// DeleteUnused removes the objects that no backup needs, such as those of deleted backups and interrupted uploads.
//
// The order of its three listings matters. An upload is marked before it has objects, and has its manifest before the
// mark is removed, so one of the two protects every listed object that is needed. See also Upload.Finish.
func (s *Bucket) DeleteUnused(ctx context.Context, now time.Time) error {
	stored, objectsErr := s.listKeys(ctx, objectsDir, fullDataDir)
	uploads, uploadsErr := s.listKeys(ctx, uploadsDir)
	all, err := s.list(ctx)
	if err = errors.Join(objectsErr, uploadsErr, err); err != nil {
		return err
	}
	for _, b := range all {
		files, err := s.allFiles(ctx, b)
		if err != nil {
			return fmt.Errorf("cannot tell which files the backup %q needs: %w; remove it with kith backup delete", b.Name, err)
		}
		for _, f := range files {
			delete(stored, f.Key)
		}
		for _, set := range b.Sets {
			delete(stored, indexKey(b.UploadID, set.Shards.First))
		}
	}
	var unused []string
	for key := range stored {
		dir, rest, _ := strings.Cut(key, "/")
		id, _, _ := strings.Cut(rest, "/")
		mayBeUploading := uploads[uploadsDir+id] || dir+"/" == fullDataDir
		if !mayBeUploading || isAbandoned(id, now) {
			unused = append(unused, key)
		}
	}
	for key := range uploads {
		if isAbandoned(strings.TrimPrefix(key, uploadsDir), now) {
			unused = append(unused, key)
		}
	}
	return inParallel(ctx, unused, s.s3.Delete)
}

func isAbandoned(uploadID string, now time.Time) bool {
	timestamp, _, _ := strings.Cut(uploadID, "_")
	at, err := time.Parse(NameLayout, timestamp)
	return err == nil && now.Sub(at) > abandonedAfter
}

// allFiles returns the files of all sets of a backup.
func (s *Bucket) allFiles(ctx context.Context, b Info) (all []file, err error) {
	if b.UploadID == "" {
		return nil, errors.New("its manifest is damaged")
	}
	for _, set := range b.sets() {
		files, err := s.readIndex(ctx, b, set)
		if err != nil {
			return nil, err
		}
		all = append(all, files...)
	}
	return all, nil
}

func (s *Bucket) list(ctx context.Context) (all []Info, err error) {
	keys, err := s.listKeys(ctx, manifestsDir, fullManifestsDir)
	for key := range keys {
		b, readErr := s.readManifestAt(ctx, key)
		if readErr == nil {
			all = append(all, b)
		} else if !errors.Is(readErr, objects.ErrNotFound) { // Otherwise the backup was deleted during the listing.
			return all, readErr
		}
	}
	return all, err
}

// listKeys returns the set of keys in some directories.
func (s *Bucket) listKeys(ctx context.Context, dirs ...string) (map[string]bool, error) {
	keys := map[string]bool{}
	for _, dir := range dirs {
		err := s.s3.List(ctx, dir, true, func(name string) error {
			keys[dir+name] = true
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// delete removes a backup. DeleteUnused removes the objects that it may share.
func (s *Bucket) delete(ctx context.Context, b Info) error {
	if err := s.s3.Delete(ctx, b.manifestKey); err != nil || b.Sets != nil || b.UploadID == "" {
		return err
	}
	return s.deleteDir(ctx, fullDataDir+b.UploadID+"/")
}

func (s *Bucket) deleteDir(ctx context.Context, dir string) error {
	keys, err := s.listKeys(ctx, dir)
	if err != nil {
		return err
	}
	return inParallel(ctx, slices.Collect(maps.Keys(keys)), s.s3.Delete)
}

// inParallel calls do for each item, with at most maxTransfers calls at a time, until one fails.
func inParallel[T any](ctx context.Context, items []T, do func(context.Context, T) error) error {
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(maxTransfers)
	for i := 0; i < len(items) && running.Err() == nil; i++ {
		group.Go(func() error { return do(running, items[i]) })
	}
	return cmp.Or(group.Wait(), ctx.Err())
}

// readManifest returns the manifest of the named backup, or objects.ErrNotFound.
func (s *Bucket) readManifest(ctx context.Context, name string) (Info, error) {
	b, err := s.readManifestAt(ctx, manifestKey(name))
	if errors.Is(err, objects.ErrNotFound) {
		return s.readManifestAt(ctx, fullManifestsDir+name+".json")
	}
	return b, err
}

func (s *Bucket) readManifestAt(ctx context.Context, key string) (b Info, err error) {
	text, err := s.read(ctx, key)
	if json.Unmarshal(text, &b) != nil || strings.HasPrefix(key, manifestsDir) != (len(b.Sets) > 0) {
		b = Info{Damaged: true}
	}
	b.manifestKey = key
	_, file, _ := strings.Cut(key, "/")
	name := strings.TrimSuffix(file, ".json")
	return b.foundAs(name, S3Prefix+name), err
}

func (s *Bucket) read(ctx context.Context, key string) ([]byte, error) {
	return readBlob(ctx, s.s3, key, maxReadBytes)
}

func manifestKey(name string) string { return manifestsDir + name + ".json" }
