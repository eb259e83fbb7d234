package host

import (
	"sync"

	"kith/actors/entity"
)

// headCache caches the heads of conversations' logs that were read lately. Reading one takes
// five rows, and a connecting device needs those of all its user's conversations.
// Published events update the heads in the cache, and add none.
type headCache [headShards]headShard

const (
	// headShards is the number of locks, to avoid contention.
	headShards = 64
	// maxHeads bounds the heads of one shard: 128 Ki in all, about 14 MB.
	maxHeads = 2048
)

type headShard struct {
	mu sync.Mutex // guards what is below
	of map[entity.Ref]*cachedHead
}

// A cachedHead is known once it has been read from the store. Until then it only has what was
// published since get returned it. The reader keeps the pointer, and so notices if the head
// was removed from the cache meanwhile.
type cachedHead struct {
	entity.LogState
	known bool
}

func (h *headCache) shard(ref entity.Ref) *headShard {
	return &h[(ref.ID^uint64(ref.Tenant))%headShards]
}

// update updates a head before the event is published. An event does not say that a
// conversation has become large or small, so if that is possible, the head is removed and
// read again.
func (h *headCache) update(e *entity.Event) {
	s := h.shard(e.Ref)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch at := s.of[e.Ref]; {
	case at == nil:
	case e.LastFor != 0 || e.Audience != nil && at.known && at.PushToMembers == e.Audience.Subscribers:
		delete(s.of, e.Ref)
	default:
		at.Seq, at.Revision = e.Seq, e.Revision
	}
}

// get returns the head of a log, if it is known. If not, room is where put stores it.
func (h *headCache) get(ref entity.Ref) (known entity.LogState, room *cachedHead) {
	s := h.shard(ref)
	s.mu.Lock()
	defer s.mu.Unlock()
	at := s.of[ref]
	switch {
	case at != nil && at.known:
		return at.LogState, nil
	case at != nil:
		return known, at
	case s.of == nil:
		s.of = map[entity.Ref]*cachedHead{}
	}
	if len(s.of) >= maxHeads {
		for old := range s.of { // Any of them: it can be read again.
			delete(s.of, old)
			break
		}
	}
	at = &cachedHead{}
	s.of[ref] = at
	return known, at
}

// put stores a head that was read after get returned room for it, unless it was removed
// meanwhile. It returns the newer of what was read and what was published since.
func (h *headCache) put(ref entity.Ref, room *cachedHead, read entity.LogState) entity.LogState {
	s := h.shard(ref)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.of[ref] != room {
		return read
	}
	if room.Seq > read.Seq {
		read.Seq, read.Revision = room.Seq, room.Revision
	}
	room.LogState, room.known = read, true
	return read
}
