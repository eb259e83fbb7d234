package filestore

import (
	"errors"
	"time"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/messaging/files"
	"kith.example/gateway/adminapi"
	"kith.example/internal/service/files"
)

// Check compares the stored objects with the rows that reference them. It returns a files.CheckResult.
func (s *Store) Check(req adminapi.FilesCheckRequest) (any, error) {
	if req.Encrypt && !s.Files.EncryptAtRest {
		return nil, entity.ErrFieldInvalid.With("encrypt", "requires an encrypted store; see kith restore --encrypt")
	}
	if !s.checking.TryLock() {
		return nil, errFilesCheckInProgress
	}
	defer s.checking.Unlock()
	if err := s.Host.CatchUp(); err != nil {
		return nil, err
	}
	done, err := s.checkFiles(req.Delete, time.Time{})
	if err == nil && (req.Read || req.Encrypt) {
		err = s.readObjects(req, &done)
	}
	if done.Missing.Objects > 0 && s.Host.Clustered() {
		s.Peers.Repair()
	}
	s.Log.Info("file check finished", "objects", done.Objects, "missing", done.Missing.Objects, "truncated", done.Truncated.Objects,
		"changed", done.Changed.Objects, "unnamed", done.Unnamed.Objects, "deleted", done.Deleted, "encrypted", done.Encrypted, "complete", err == nil)
	return done, err
}

// readObjects verifies or encrypts objects. This can take hours, so it avoids a snapshot, which would pin
// deleted rows.
func (s *Store) readObjects(req adminapi.FilesCheckRequest, done *files.CheckResult) error {
	err := feature.Objects(s.Host.Registry, unpinnedReader{s.Host}, func(o feature.Object) error {
		switch {
		case req.Encrypt && o.IsPlaintext() && o.Replace != nil && s.Tenants.Get(o.Tenant) != nil:
			return s.Files.EncryptObject(o.Tenant, StoredObject(o), o.Replace, done)
		case req.Read && o.Bytes > 0:
			return s.Files.Reread(StoredObject(o), &done.Changed)
		}
		return nil
	})
	if err != nil || !req.Encrypt {
		return err
	}
	if err := s.Host.CatchUp(); err != nil {
		return err
	}
	left, _, err := s.CountPlaintext()
	done.Plaintext = int64(left)
	return err
}

func (s *Store) checkFiles(deleteUnnamed bool, settled time.Time) (files.CheckResult, error) {
	ctx, cancel := s.Draining.Context()
	defer cancel()
	return s.Files.Check(func(yield func(string, int64) error) error {
		rows, err := s.Host.ConsistentView(ctx) // ClusterView could miss a reference while a tell moves it to another set.
		if err != nil {
			return err
		}
		return errors.Join(s.namedObjects(rows, yield), rows.Close())
	}, deleteUnnamed, settled)
}

// namedObjects calls yield for each object that rows reference. See files.ObjectLister.
func (s *Store) namedObjects(rows entity.Reader, yield func(name string, bytes int64) error) error {
	return feature.Objects(s.Host.Registry, rows, func(o feature.Object) error {
		return yield(files.Name(o.Tenant, o.Name), StoredObject(o).StoredBytes())
	})
}
