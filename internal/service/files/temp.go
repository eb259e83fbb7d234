package files

import (
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"

	"kith.example/actors/entity"
	"kith.example/storage/objects"
)

// CreateTemp returns a temporary file on the disk for uploads, if that has room for the given bytes and who is
// within their share of it. The file has no name, so closing it deletes it, and so does a crash. Its key exists only in memory.
func (s *Service) CreateTemp(who entity.Caller, bytes uint64) (*objects.Draft, error) {
	if err := s.requireDiskSpace(bytes); err != nil {
		return nil, err
	}
	c, err := s.diskUserOf(who, 0, false)
	if err != nil {
		return nil, err
	}
	if err := s.requireShare(c, 0); err != nil {
		return nil, err
	}
	f, err := objects.OpenDraft(filepath.Join(s.Dir, "temp-"+rand.Text()), s.newKey(), 0)
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	s.usage.addTemp(c, f)
	return f, nil
}

// newKey returns the key for a new file, or nil if the server is not encrypted.
func (s *Service) newKey() objects.Key {
	if !s.EncryptAtRest {
		return nil
	}
	return objects.NewKey()
}

// stage encrypts the output of write into a file for Store.Put. The caller must remove the file, even on error.
func (s *Service) stage(path string, key objects.Key, write func(io.Writer) error) error {
	if err := remove(path); err != nil { // It may be hard-linked to the object from an earlier attempt.
		return err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(key.Encrypt(&stagingWriter{service: s, file: f}, write), f.Close())
}

// A stagingWriter syncs its file after every checkpointBytes. It fails if the disk fills up or the service stops.
type stagingWriter struct {
	service  *Service
	file     *os.File
	unsynced int
}

func (w *stagingWriter) Write(p []byte) (int, error) {
	w.unsynced += len(p)
	if w.unsynced > checkpointBytes {
		w.unsynced = len(p)
		if err := errors.Join(w.service.group.Context().Err(), w.service.requireDiskSpace(0), w.file.Sync()); err != nil {
			return 0, err
		}
	}
	return w.file.Write(p)
}
