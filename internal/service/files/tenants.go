package files

import (
	"errors"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"kith.example/actors/entity"
)

// DeleteTenants deletes this node's unfinished uploads and all objects of the tenants that deleted selects.
// It interrupts their uploads in progress. The tenants' rows must already be gone, so that no upload can
// start and no backup needs the objects.
func (s *Service) DeleteTenants(deleted func(entity.Tenant) bool) error {
	selected := func(name string) bool { // name is a tenant number or an object name.
		number, _, _ := strings.Cut(name, "/")
		t, err := strconv.ParseUint(number, 10, 32)
		return err == nil && deleted(entity.Tenant(t))
	}
	uploads := s.locks.names() // A request may hold the lock and have no file yet.
	all, err := os.ReadDir(s.Dir)
	for _, e := range all {
		uploads = append(uploads, strings.Replace(uploadFile.FindString(e.Name()), "-", "/", 1))
	}
	for _, name := range slices.Compact(uploads) {
		if selected(name) {
			err = errors.Join(err, s.deleteUpload(name))
		}
	}
	s.losses.mu.Lock()
	maps.DeleteFunc(s.losses.objects, func(name string, _ loss) bool { return selected(name) })
	s.losses.mu.Unlock()
	s.deletionMu.RLock()
	defer s.deletionMu.RUnlock()
	return errors.Join(err, s.recordStoreResult(s.Store.DeleteTenants(s.group.Context(), selected)))
}

// names returns the names of the locks that are held.
func (l *locks) names() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Keys(l.held))
}
