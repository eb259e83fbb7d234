package files

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"syscall"

	"kith/storage/objects"
)

// maxLosses bounds the lost objects that are remembered and logged. More mean a failing disk, which a check shows.
const maxLosses = 1000

// losses are what the Service has noticed since its start, and only an operator or another node can repair.
type losses struct {
	mu      sync.Mutex // guards the fields below
	objects map[string]loss
}

// A loss says what is wrong with an object.
type loss struct {
	corrupt bool  // a part has other bytes than it should; false: the object is missing or too short
	offset  int64 // of that part
}

// recordLoss notes the loss of an object, and returns the refusal.
func (s *Service) recordLoss(name string, l loss) error {
	s.losses.mu.Lock()
	defer s.losses.mu.Unlock()
	old, known := s.losses.objects[name]
	if !known && len(s.losses.objects) < maxLosses {
		s.Log.Error("an object of a file is lost; copy it back from a backup", "object", name, "changed", l.corrupt)
		known = true
	}
	if known && !old.corrupt {
		if s.losses.objects[name] = l; l.corrupt && s.clustered() {
			s.Peers.Repair()
		}
	}
	return s.metrics.problem(objectLost, ErrLost)
}

// markRepaired forgets a loss that an object does not have.
func (s *Service) markRepaired(name string, l loss) {
	s.losses.mu.Lock()
	defer s.losses.mu.Unlock()
	if s.losses.objects[name] == l {
		delete(s.losses.objects, name)
	}
}

// forgetLoss forgets any loss of an object.
func (s *Service) forgetLoss(name string) {
	s.losses.mu.Lock()
	defer s.losses.mu.Unlock()
	delete(s.losses.objects, name)
}

// IsCorrupt reports whether reading has found that the disk has changed an object.
func (s *Service) IsCorrupt(name string) bool {
	s.losses.mu.Lock()
	defer s.losses.mu.Unlock()
	return s.losses.objects[name].corrupt
}

// LossWarning returns an error while objects are known to be lost.
func (s *Service) LossWarning() error {
	s.losses.mu.Lock()
	defer s.losses.mu.Unlock()
	if names := slices.Collect(maps.Keys(s.losses.objects)); len(names) > 0 {
		return fmt.Errorf("objects of files are missing or damaged (%d, such as %s); the log names them: copy them back from a backup", len(names), slices.Min(names))
	}
	return nil
}

// ErrCorrupt says that an object has its size, but not its bytes.
var ErrCorrupt = errors.New("the disk has changed its bytes")

// HashMatcher reports whether a SHA-256 hash matches an object.
type HashMatcher func(hash []byte) (bool, error)

// Verify reads an object, and returns ErrCorrupt if its hash does not fit. Without fits it only has to be readable.
func Verify(ctx context.Context, store objects.Store, name string, bytes int64, fits HashMatcher) error {
	r, err := store.Open(ctx, name, 0, bytes)
	if err != nil {
		return err
	}
	hash := sha256.New()
	_, err = io.Copy(hash, r)
	if err = errors.Join(err, r.Close()); err != nil || fits == nil {
		return err
	}
	right, err := fits(hash.Sum(nil))
	if err == nil && !right {
		return ErrCorrupt
	}
	return err
}

// Reread reads an object, and notes whether the disk has changed it. If so, it adds it to changed. One that is missing or
// too short may just have been deleted: Check can tell.
func (s *Service) Reread(name string, bytes int64, fits HashMatcher, changed *Finding) error {
	switch err := Verify(s.group.Context(), s.Store, name, bytes, fits); {
	case err == nil:
		s.forgetLoss(name)
	case errors.Is(err, ErrCorrupt), errors.Is(err, syscall.EIO): // The second is how a disk with checksums says it.
		changed.add(name, bytes)
		_ = s.recordLoss(name, loss{corrupt: true}) // There is nobody to refuse.
	case !errors.Is(err, objects.ErrNotFound) && !errors.Is(err, objects.ErrDamaged):
		return err
	}
	return nil
}
