package session

import (
	"sync"

	"kith/actors/entity"
)

// subscriberIndex maps a conversation to the sessions that have its channel. A conversation is
// indexed on its first event for watchers, by one scan of all sessions; after that, sessions update
// the index themselves. Small conversations have no such events and cost nothing.
type subscriberIndex [subscriberShards]subscriberShard

const (
	// subscriberShards is the number of locks of the index, as for the index of users.
	subscriberShards = 64
	// maxIndexedChannels bounds the conversations of a shard; 64 Ki in all. A conversation
	// without sessions takes about 100 bytes.
	maxIndexedChannels = 1024
)

// subscriberShard is one lock stripe of a subscriberIndex.
type subscriberShard struct {
	mu sync.RWMutex // guards the fields below
	of map[entity.Ref]map[*Session]struct{}
}

func (x *subscriberIndex) shard(ref entity.Ref) *subscriberShard {
	return &x[(ref.ID^uint64(ref.Tenant))%subscriberShards]
}

// add records that a session has added a channel.
func (x *subscriberIndex) add(ref entity.Ref, s *Session) {
	x.change(ref, func(all map[*Session]struct{}) { all[s] = struct{}{} })
}

// remove records that a session has removed a channel.
func (x *subscriberIndex) remove(ref entity.Ref, s *Session) {
	x.change(ref, func(all map[*Session]struct{}) { delete(all, s) })
}

// change changes the sessions of a conversation, if it is in the index.
func (x *subscriberIndex) change(ref entity.Ref, how func(map[*Session]struct{})) {
	if !x.has(ref) {
		return // The usual case. If it is added later, search finds this session.
	}
	shard := x.shard(ref)
	shard.mu.Lock()
	defer shard.mu.Unlock()
	if all, known := shard.of[ref]; known {
		how(all)
	}
}

// has reports whether a conversation is in the index, because it had an event for
// watchers.
func (x *subscriberIndex) has(ref entity.Ref) bool {
	shard := x.shard(ref)
	shard.mu.RLock()
	defer shard.mu.RUnlock()
	_, known := shard.of[ref]
	return known
}

// ensure adds a conversation to the index, and reports whether it was there before.
func (x *subscriberIndex) ensure(ref entity.Ref) bool {
	if x.has(ref) {
		return true
	}
	shard := x.shard(ref)
	shard.mu.Lock()
	defer shard.mu.Unlock()
	if shard.of == nil {
		shard.of = map[entity.Ref]map[*Session]struct{}{}
	}
	if len(shard.of) >= maxIndexedChannels {
		for old := range shard.of { // Any entry can be removed, because its sessions can be searched for again.
			delete(shard.of, old)
			break
		}
	}
	shard.of[ref] = map[*Session]struct{}{}
	return false
}

// appendAll appends the sessions that hold a channel.
func (x *subscriberIndex) appendAll(to []*Session, ref entity.Ref) []*Session {
	shard := x.shard(ref)
	shard.mu.RLock()
	defer shard.mu.RUnlock()
	for s := range shard.of[ref] {
		to = append(to, s)
	}
	return to
}

// subscribersOf returns the sessions that have a channel. Only the goroutine that publishes
// calls it. That goroutine clears the slice afterwards.
func (h *Hub) subscribersOf(ref entity.Ref) []*Session {
	if !h.subscribers.ensure(ref) {
		// From now on, a session that adds the channel is added to the index by subscriberIndex.add.
		h.metrics.searches.Inc()
		h.buildIndex(ref)
	}
	h.watchers = h.subscribers.appendAll(h.watchers[:0], ref)
	return h.watchers
}

// buildIndex adds all sessions that have a channel to the index. It takes about 0.5 µs for
// each session (BenchmarkSearch), once per conversation.
func (h *Hub) buildIndex(ref entity.Ref) { h.each(func(s *Session) { s.indexChannel(ref) }) }

// indexChannel adds the session to the index if it has the channel.
func (s *Session) indexChannel(ref entity.Ref) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.caller.Tenant != ref.Tenant {
		return
	}
	if s.find(ref) != nil || s.compactIndex(ref) >= 0 {
		s.hub.subscribers.add(ref, s)
	}
}
