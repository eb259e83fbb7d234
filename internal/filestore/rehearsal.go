package filestore

import (
	"context"
	"errors"

	"kith.example/internal/config"
	"kith.example/storage/objects"
)

// IsBorrowed reports whether cfg is of a rehearsal that may share file storage with the production server.
func IsBorrowed(cfg config.Config) bool {
	return cfg.Rehearsal && (cfg.Files.Dir != "" || cfg.Files.S3.Set())
}

// readOnlyStore is an object store that is never modified.
type readOnlyStore struct{ objects.Store }

var errBorrowed = errors.New("a rehearsal does not change the files in files.dir or S3")

// Put implements objects.Store.
func (readOnlyStore) Put(context.Context, string, string) error { return errBorrowed }

// Delete implements objects.Store.
func (readOnlyStore) Delete(context.Context, string) error { return errBorrowed }

// DeleteTenants implements objects.Store. It leaves the objects to the production server.
func (readOnlyStore) DeleteTenants(context.Context, func(string) bool) error { return nil }
