package backup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"kith.example/internal/datadir"
	"kith.example/storage/objects"
)

// maxListAttempts limits retries when another server replaces the erasure list during a read.
const maxListAttempts = 5

// SyncErasures adds entries to the bucket's erasure list and returns the whole list.
//
// The list is the union of all objects under erasuresDir. A writer stores the union in an object named by
// its hash, then deletes only the objects that it read. Concurrent writers therefore never lose entries,
// even on S3 services without conditional writes.
func (s *Bucket) SyncErasures(ctx context.Context, entries []datadir.Erasure) ([]datadir.Erasure, error) {
	all, keys, err := s.readErasures(ctx)
	if err != nil {
		return nil, err
	}
	all = datadir.Deduplicate(append(all, entries...))
	text := []byte(datadir.FormatErased(all))
	union := fmt.Sprintf("%s%x.txt", erasuresDir, sha256.Sum256(text))
	if !slices.Contains(keys, union) {
		if err := s.s3.Put(ctx, union, text); err != nil {
			return nil, err
		}
	}
	for _, key := range keys {
		if key != union {
			_ = s.s3.Delete(ctx, key) // A leftover subset is harmless.
		}
	}
	return all, nil
}

// downloadErasures writes the erasure list to a file, unless the bucket has no list.
func (s *Bucket) downloadErasures(ctx context.Context, file string) error {
	all, keys, err := s.readErasures(ctx)
	if err != nil || len(keys) == 0 {
		return err
	}
	return datadir.WriteErased(file, datadir.FormatErased(datadir.Deduplicate(all)))
}

func (s *Bucket) readErasures(ctx context.Context) (all []datadir.Erasure, keys []string, err error) {
	for range maxListAttempts {
		all = nil
		keys = nil
		err = s.s3.List(ctx, erasuresDir, true, func(name string) error {
			key := erasuresDir + name
			text, err := s.read(ctx, key)
			if err != nil {
				return err
			}
			entries, err := datadir.ParseErased(string(text))
			if err != nil {
				return fmt.Errorf("%s/%s is damaged: %w; replace it with the server's %s", s.address, key, err, datadir.ErasedFile)
			}
			all = append(all, entries...)
			keys = append(keys, key)
			return nil
		})
		if !errors.Is(err, objects.ErrNotFound) {
			break
		}
	}
	return all, keys, err
}
