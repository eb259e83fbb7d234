package host

import "time"

// activationBytes is the memory of a loaded entity without rows, with its actor. Measured: about 6 KiB.
const activationBytes = 6 << 10

// maxEvictionProbes bounds the busy entities of a shard that one search for an idle one passes, and so the time under its lock.
const maxEvictionProbes = 8

// LoadedBytes returns about how much memory the loaded entities take.
func (c *Core) LoadedBytes() int64 { return c.loaded.Load() }

// touch notes that an entity was used, and how much memory it takes. Its job is running, and s.mu is held.
func (c *Core) touch(s *shard, a *Activation) {
	s.lru.MoveToBack(a.lruEntry)
	if bytes := activationBytes + a.memory.Bytes(); bytes != a.bytes {
		c.loaded.Add(int64(bytes - a.bytes))
		a.bytes = bytes
	}
}

// evict unloads the idle entities that were used least recently, until the others fit into MaxLoadedBytes.
// Those that are not idle are bounded by MaxUnreleased and MaxUnreleasedBytes.
func (c *Core) evict() {
	for c.loaded.Load() > c.MaxLoadedBytes {
		var from *shard
		var oldest time.Duration
		for i := range c.shards {
			s := &c.shards[i]
			s.mu.Lock()
			if a := s.evictionCandidate(); a != nil && (from == nil || a.used < oldest) {
				from, oldest = s, a.used
			}
			s.mu.Unlock()
		}
		if from == nil {
			return
		}
		from.mu.Lock()
		if a := from.evictionCandidate(); a != nil {
			c.passivate(from, a)
		}
		from.mu.Unlock()
	}
}

// evictionCandidate returns the entity that was used least recently of those that can be unloaded, or nil. s.mu is held.
func (s *shard) evictionCandidate() *Activation {
	for range min(s.lru.Len(), maxEvictionProbes) {
		a := s.lru.Front().Value.(*Activation)
		if a.queued == 0 { // No job is running, so its memory may be used here.
			if a.memory.MarkDurable(a.durable.Load()); !a.memory.Pending() {
				return a
			}
		}
		s.lru.MoveToBack(a.lruEntry)
	}
	return nil
}
