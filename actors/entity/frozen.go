package entity

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
)

// CheckFrozen returns an error if a row in memory was modified after it was read or put, and
// so differs from the stored one. It encodes every row, so only the simulation calls it,
// after each Step.
func (m *Memory) CheckFrozen() error {
	for _, key := range slices.Sorted(maps.Keys(m.rows)) {
		s := m.rows[key]
		if s.msg == nil {
			continue
		}
		val, err := s.msg.MarshalVT()
		if err != nil {
			return err
		}
		stored := s.val
		if s.hasRevision {
			stored = stored[revisionBytes:]
		}
		if !bytes.Equal(val, stored) {
			return fmt.Errorf("a row of %s was modified in memory; rows from Get and Scan, and those given to Put, must not be. "+
				"It is {%v}, and stored is %x", s.msg.ProtoReflect().Descriptor().Name(), s.msg, s.val)
		}
	}
	return nil
}
