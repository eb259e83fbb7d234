package filestore

import (
	"slices"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	feature "kith.example/actors/feature/messaging/files"
	"kith.example/internal/service/files"
)

// All replica sets share one bucket, and any node can hold any user's unfinished upload. Code that looks for
// unreferenced files must therefore read all shards, and never only Deps.DB.

// fileScans holds the scans that every node runs in the background.
type fileScans struct {
	uploads   func() ([][]string, error)
	plaintext func() ([]fileCount, error)
}

type fileCount struct{ Files, Bytes uint64 }

func (s *Store) registerFileScans() {
	s.fileScans.uploads = cluster.ScanShards(s.Host, unfinishedUploadsMethod, s.scanUploads)
	s.fileScans.plaintext = cluster.ScanShards(s.Host, plaintextFilesMethod, s.scanPlaintext)
}

func (s *Store) unfinishedUploads(keep func(name string)) error {
	all, err := s.fileScans.uploads()
	for _, name := range slices.Concat(all...) {
		keep(name)
	}
	return err
}

func (s *Store) scanUploads(rows entity.Reader) (all []string, err error) {
	err = feature.UnfinishedUploads(s.Host.Registry, rows, func(t entity.Tenant, names []string) error {
		for _, name := range names {
			all = append(all, files.Name(t, name))
		}
		return s.Draining.Err()
	})
	return all, err
}

// PlaintextObjects returns the number and total size of the objects that are not encrypted at rest.
func (s *Store) PlaintextObjects() (objects, bytes uint64, err error) {
	if !s.Host.Sharded() {
		return feature.PlaintextObjects(s.Host.Registry, s.DB)
	}
	all, err := s.fileScans.plaintext()
	for _, c := range all {
		objects = objects + c.Files
		bytes = bytes + c.Bytes
	}
	return objects, bytes, err
}

func (s *Store) scanPlaintext(shard entity.Reader) (c fileCount, err error) {
	err = feature.Objects(s.Host.Registry, shard, func(o feature.Object) error {
		if o.IsPlaintext() && o.Replace != nil { // Skip the owner's row, because the blob index in another shard has the key.
			c.Files = c.Files + 1
			c.Bytes = c.Bytes + o.Bytes
		}
		return s.Draining.Err()
	})
	return c, err
}

// unpinnedReader reads all shards, and holds no snapshot between reads.
type unpinnedReader struct{ node *cluster.Node }

// Get implements entity.Reader.
func (r unpinnedReader) Get(key []byte) ([]byte, bool, error) {
	rows := r.node.ClusterView()
	defer rows.Close() //nolint:errcheck // A view that was only read has no error.
	return rows.Get(key)
}

// Scan implements entity.Reader.
func (r unpinnedReader) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	rows := r.node.ClusterView()
	defer rows.Close() //nolint:errcheck // A view that was only read has no error.
	return rows.Scan(lower, upper, reverse, yield)
}
