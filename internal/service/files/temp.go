package files

import (
	"errors"
	"os"
)

// CreateTemp returns a temporary file on the disk for uploads, if that has room for the given bytes. The file
// has no name, so closing it deletes it, and so does a crash.
func (s *Service) CreateTemp(bytes uint64) (*os.File, error) {
	if err := s.requireDiskSpace(bytes); err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(s.Dir, "temp-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
