package host

import (
	"cmp"
	"sync"
	"sync/atomic"

	"kith.example/actors/entity"
)

// lastWrites tracks the revision of each entity's last write, so that a query can skip the chats that have not changed.
// For an entity that it has forgotten, it returns an upper bound.
type lastWrites struct {
	generationSize int // entities per generation of a stripe
	stripes        [lastWriteStripes]lastWriteStripe

	// slots holds the last write to any entity whose number selects the slot. It answers most checks without a lock, but
	// cannot replace the stripes, because a busy server overwrites it within minutes. Each stripe's lock guards the writes
	// to its slots.
	slots   [lastWriteSlots]atomic.Uint64
	started uint64 // the last commit before the node started
}

const (
	lastWriteStripes = 64
	// lastWriteSlots is a multiple of lastWriteStripes. The slots take 256 KiB, which fits into a core's cache.
	lastWriteSlots = 1 << 15
	// lastWriteBytes is the memory per tracked entity.
	lastWriteBytes = 32
	// lastWriteShare limits lastWrites to 1/lastWriteShare of Config.MaxLoadedBytes.
	lastWriteShare = 16
)

// A lastWriteStripe has two generations. When the young one is full, the old one is forgotten.
type lastWriteStripe struct {
	mu         sync.Mutex        // guards the fields below
	young, old map[uint64]uint64 // revisions by entity number
	oldUntil   uint64            // no revision in old is higher
	forgotten  uint64            // no other entity was written after this revision
}

// init sets the last commit before the node started, and the memory limit in bytes.
func (w *lastWrites) init(revision uint64, maxBytes int64) {
	w.started = revision
	w.generationSize = max(1, int(maxBytes/lastWriteBytes/lastWriteStripes/2))
	for i := range w.stripes {
		w.stripes[i] = lastWriteStripe{young: map[uint64]uint64{}, oldUntil: revision, forgotten: revision}
	}
}

// record must be called before the commit becomes visible.
func (w *lastWrites) record(entityID, revision uint64) {
	s := &w.stripes[entityID%lastWriteStripes]
	s.mu.Lock()
	defer s.mu.Unlock()
	if slot := &w.slots[entityID%lastWriteSlots]; slot.Load() < revision {
		slot.Store(revision)
	}
	s.young[entityID] = revision
	if len(s.young) >= w.generationSize {
		s.forgotten = s.oldUntil
		s.old = s.young
		s.oldUntil = revision
		s.young = map[uint64]uint64{}
	}
}

// recordDialogs records the writes to users' Dialog rows, under the complement of the user's number. It must be called
// before the commit becomes visible.
func (w *lastWrites) recordDialogs(writes []entity.Write, revision uint64) {
	for i := range writes {
		if user, ok := entity.WritesDialogs(&writes[i]); ok {
			w.record(^user.ID, revision)
		}
	}
}

// lastOfDialogs is like last for the Dialog rows of a user.
func (w *lastWrites) lastOfDialogs(user entity.Ref) uint64 { return w.last(entity.Ref{ID: ^user.ID}) }

func (w *lastWrites) last(ref entity.Ref) uint64 {
	s := &w.stripes[ref.ID%lastWriteStripes]
	s.mu.Lock()
	defer s.mu.Unlock()
	return cmp.Or(s.young[ref.ID], s.old[ref.ID], s.forgotten)
}

// bound is like last, but faster and less exact.
func (w *lastWrites) bound(ref entity.Ref) uint64 {
	return max(w.slots[ref.ID%lastWriteSlots].Load(), w.started)
}
