package files

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"syscall"

	"kith.example/storage/objects"
)

// maxLosses limits the lost objects that are tracked and logged. More than this indicates a failing disk,
// and Check finds them all.
const maxLosses = 1000

// losses tracks the missing or corrupt objects detected since startup. Only an operator or another node
// can restore them.
type losses struct {
	mu      sync.Mutex // guards the fields below
	objects map[string]loss
}

// loss describes the damage to an object.
type loss struct {
	corrupt bool  // true for a checksum mismatch; false if missing or truncated
	offset  int64 // offset of the corrupt part
}

// recordLoss records that an object is damaged and returns ErrLost. In a cluster, corruption also triggers
// a repair.
func (s *Service) recordLoss(name string, l loss) error {
	s.losses.mu.Lock()
	defer s.losses.mu.Unlock()
	old, known := s.losses.objects[name]
	if !known && len(s.losses.objects) < maxLosses {
		s.Log.Error("file object is missing or corrupt; restore it from a backup", "object", name, "changed", l.corrupt)
		known = true
	}
	if known && !old.corrupt {
		s.losses.objects[name] = l
		if l.corrupt && s.clustered() {
			s.Peers.Repair()
		}
	}
	return s.metrics.problem(objectLost, ErrLost)
}

// markRepaired clears the recorded loss of an object if it equals l.
func (s *Service) markRepaired(name string, l loss) {
	s.losses.mu.Lock()
	defer s.losses.mu.Unlock()
	if s.losses.objects[name] == l {
		delete(s.losses.objects, name)
	}
}

// forgetLoss clears any recorded loss of an object.
func (s *Service) forgetLoss(name string) {
	s.losses.mu.Lock()
	defer s.losses.mu.Unlock()
	delete(s.losses.objects, name)
}

// IsCorrupt reports whether an earlier read found the object to be corrupt.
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
		return fmt.Errorf("file objects are missing or damaged (%d, such as %s); find their names in the log and restore them from a backup",
			len(names), slices.Min(names))
	}
	return nil
}

// Reread verifies an object and adds it to changed if it is corrupt. It ignores missing and truncated
// objects, which only Check can distinguish from concurrent deletions.
func (s *Service) Reread(o objects.Object, changed *Finding) error {
	if err := o.Verify(s.group.Context(), s.Store); err != nil {
		return s.reportDamage(o, err, changed)
	}
	s.forgetLoss(o.Name)
	return nil
}

// reportDamage handles an error from reading o, as Reread describes. It returns err if that is not damage.
func (s *Service) reportDamage(o objects.Object, err error, changed *Finding) error {
	switch {
	case errors.Is(err, objects.ErrCorrupt), errors.Is(err, syscall.EIO): // Checksumming file systems report corruption as EIO.
		changed.add(o.Name, o.StoredBytes())
		_ = s.recordLoss(o.Name, loss{corrupt: true}) // The returned error is meant for clients.
	case !errors.Is(err, objects.ErrNotFound) && !errors.Is(err, objects.ErrDamaged):
		return err
	}
	return nil
}
