package session

import (
	"sync"

	"kith.example/actors/entity"
)

// subscriberIndex maps a conversation to the sessions that hold its channel. A conversation is indexed
// lazily, by scanning all sessions when it first publishes to subscribers. After that, sessions keep the
// index up to date. Small conversations address their members directly and are never indexed.
type subscriberIndex [subscriberShards]subscriberShard

const (
	// subscriberShards is the number of lock stripes. See userShards.
	subscriberShards = 64
	// maxIndexedChannels limits the conversations indexed per shard. An entry without sessions uses about
	// 100 bytes.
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

// change applies how to a conversation's session set, if the conversation is indexed.
func (x *subscriberIndex) change(ref entity.Ref, how func(map[*Session]struct{})) {
	if !x.has(ref) {
		return // If the conversation is indexed later, buildIndex finds this session.
	}
	shard := x.shard(ref)
	shard.mu.Lock()
	defer shard.mu.Unlock()
	if all, known := shard.of[ref]; known {
		how(all)
	}
}

// has reports whether a conversation is indexed.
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
		for old := range shard.of { // Evict an arbitrary entry. It is rebuilt on demand.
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

// subscribersOf returns the sessions that hold a channel. The result aliases h.watchers, so only the
// publishing goroutine may call it, and must clear the slice afterward.
func (h *Hub) subscribersOf(ref entity.Ref) []*Session {
	if !h.subscribers.ensure(ref) {
		h.drainInboxes() // Earlier events may add the channel to sessions.
		// Sessions that subscribe during the scan add themselves, because the entry now exists.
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
