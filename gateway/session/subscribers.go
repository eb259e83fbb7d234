package session

import (
	"sync"

	"kith/actors/entity"
)

// holders is the index from conversations to the sessions that have their channel. It is
// needed for events that go to watchers, and contains only conversations that had such an
// event. When a conversation is added, all sessions are searched once. From then on, each
// session reports when it adds or removes the channel. Nearly all conversations are small,
// and they cost nothing.
type holders [holderShards]holderShard

const (
	// holderShards is the number of locks of the index, as for the index of users.
	holderShards = 64
	// maxHolders bounds the conversations of a shard; 64 Ki in all. A conversation
	// without sessions takes about 100 bytes.
	maxHolders = 1024
)

// A holderShard is a part of the index.
type holderShard struct {
	mu sync.RWMutex // guards the fields below
	of map[entity.Ref]map[*Session]struct{}
}

func (h *holders) shard(ref entity.Ref) *holderShard {
	return &h[(ref.ID^uint64(ref.Tenant))%holderShards]
}

// hold records that a session has added a channel.
func (h *holders) hold(ref entity.Ref, s *Session) {
	h.change(ref, func(all map[*Session]struct{}) { all[s] = struct{}{} })
}

// release records that a session has removed a channel.
func (h *holders) release(ref entity.Ref, s *Session) {
	h.change(ref, func(all map[*Session]struct{}) { delete(all, s) })
}

// change changes the sessions of a conversation, if it is in the index.
func (h *holders) change(ref entity.Ref, how func(map[*Session]struct{})) {
	if !h.has(ref) {
		return // The usual case. If it is added later, search finds this session.
	}
	shard := h.shard(ref)
	shard.mu.Lock()
	defer shard.mu.Unlock()
	if all, known := shard.of[ref]; known {
		how(all)
	}
}

// has reports whether a conversation is in the index, because it had an event for
// watchers.
func (h *holders) has(ref entity.Ref) bool {
	shard := h.shard(ref)
	shard.mu.RLock()
	defer shard.mu.RUnlock()
	_, known := shard.of[ref]
	return known
}

// known adds a conversation to the index, and reports whether it was there before.
func (h *holders) known(ref entity.Ref) bool {
	if h.has(ref) {
		return true
	}
	shard := h.shard(ref)
	shard.mu.Lock()
	defer shard.mu.Unlock()
	if shard.of == nil {
		shard.of = map[entity.Ref]map[*Session]struct{}{}
	}
	if len(shard.of) >= maxHolders {
		for old := range shard.of { // Any entry can be removed, because its sessions can be searched for again.
			delete(shard.of, old)
			break
		}
	}
	shard.of[ref] = map[*Session]struct{}{}
	return false
}

// appendAll appends the sessions that hold a channel.
func (h *holders) appendAll(to []*Session, ref entity.Ref) []*Session {
	shard := h.shard(ref)
	shard.mu.RLock()
	defer shard.mu.RUnlock()
	for s := range shard.of[ref] {
		to = append(to, s)
	}
	return to
}

// watching returns the sessions that have a channel. Only the goroutine that publishes
// calls it. That goroutine clears the slice afterwards.
func (h *Hub) watching(ref entity.Ref) []*Session {
	if !h.holders.known(ref) {
		// From now on, a session that adds the channel is added to the index by hold.
		h.metrics.searches.Inc()
		h.search(ref)
	}
	h.watchers = h.holders.appendAll(h.watchers[:0], ref)
	return h.watchers
}

// search adds all sessions that have a channel to the index. It takes about 0.5 µs for
// each session (BenchmarkSearch), once per conversation.
func (h *Hub) search(ref entity.Ref) { h.each(func(s *Session) { s.declare(ref) }) }

// declare adds the session to the index if it has the channel.
func (s *Session) declare(ref entity.Ref) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.caller.Tenant != ref.Tenant {
		return
	}
	if s.find(ref) != nil || s.quietAt(ref) >= 0 {
		s.hub.holders.hold(ref, s)
	}
}
