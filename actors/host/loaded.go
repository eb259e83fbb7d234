package host

import "time"

// boxBytes is the memory of a loaded entity without rows, with its actor. Measured: about 6 KiB.
const boxBytes = 6 << 10

// maxBusyLooks bounds the busy entities of a shard that one search for an idle one passes, and so the time under its lock.
const maxBusyLooks = 8

// LoadedBytes returns about how much memory the loaded entities take.
func (c *Core) LoadedBytes() int64 { return c.loaded.Load() }

// weigh notes that an entity was used, and how much memory it takes. Its job is running, and s.mu is held.
func (c *Core) weigh(s *shard, b *Activation) {
	s.byUse.MoveToBack(b.place)
	if bytes := boxBytes + b.memory.Bytes(); bytes != b.bytes {
		c.loaded.Add(int64(bytes - b.bytes))
		b.bytes = bytes
	}
}

// shed unloads the idle entities that were used least recently, until the others fit into MaxLoadedBytes.
// Those that are not idle are bounded by MaxUnreleased and MaxUnreleasedBytes.
func (c *Core) shed() {
	for c.loaded.Load() > c.MaxLoadedBytes {
		var from *shard
		var oldest time.Duration
		for i := range c.shards {
			s := &c.shards[i]
			s.mu.Lock()
			if b := s.idlest(); b != nil && (from == nil || b.used < oldest) {
				from, oldest = s, b.used
			}
			s.mu.Unlock()
		}
		if from == nil {
			return
		}
		from.mu.Lock()
		if b := from.idlest(); b != nil {
			c.putAway(from, b)
		}
		from.mu.Unlock()
	}
}

// idlest returns the entity that was used least recently of those that can be unloaded, or nil. s.mu is held.
func (s *shard) idlest() *Activation {
	for range min(s.byUse.Len(), maxBusyLooks) {
		b := s.byUse.Front().Value.(*Activation)
		if b.queued == 0 { // No job is running, so its memory may be used here.
			if b.memory.MarkDurable(b.durable.Load()); !b.memory.Pending() {
				return b
			}
		}
		s.byUse.MoveToBack(b.place)
	}
	return nil
}
