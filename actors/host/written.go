package host

import (
	"sync/atomic"

	"kith/actors/entity"
)

// lastWrites has, for each entity, a commit after which nothing of the entity was written.
// Entities whose numbers have the same remainder share a slot, so the answer may be too
// high, but never too low. It takes half a megabyte for any number of entities.
type lastWrites struct {
	before uint64 // the last commit before the node started
	at     [1 << 16]atomic.Uint64
}

// record is called before the commit is visible to anybody.
func (w *lastWrites) record(entityID, revision uint64) {
	w.at[entityID%uint64(len(w.at))].Store(revision)
}

func (w *lastWrites) last(ref entity.Ref) uint64 {
	return max(w.before, w.at[ref.ID%uint64(len(w.at))].Load())
}
