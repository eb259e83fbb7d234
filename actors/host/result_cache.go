package host

import (
	"context"
	"sync"
	"time"

	"kith.example/actors/entity"
)

const (
	// resultShare limits each generation of the resultCache to 1/resultShare of Config.MaxLoadedBytes.
	resultShare = 8
	// resultGenerationTTL is the interval between rotations. A value is dropped after two rotations without use, which
	// also limits how long data that was derived from erased rows stays in memory.
	resultGenerationTTL = time.Hour
)

// resultCache implements entity.ResultCache with two generations. When the young one is full, the old one is dropped.
type resultCache struct {
	generationBytes int

	mu         sync.Mutex // guards the fields below
	young, old map[entity.ResultKey]sizedResult
	youngBytes int
}

type sizedResult struct {
	value any
	bytes int
}

// Get implements entity.ResultCache.
func (c *resultCache) Get(key entity.ResultKey) any {
	c.mu.Lock()
	defer c.mu.Unlock()
	if r, ok := c.young[key]; ok {
		return r.value
	}
	r, ok := c.old[key]
	if ok {
		c.store(key, r)
	}
	return r.value
}

// Put implements entity.ResultCache.
func (c *resultCache) Put(key entity.ResultKey, value any, bytes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.store(key, sizedResult{value, bytes})
}

// store puts a value into the young generation. c.mu must be held.
func (c *resultCache) store(key entity.ResultKey, r sizedResult) {
	if c.young == nil {
		c.young = map[entity.ResultKey]sizedResult{}
	}
	delete(c.old, key)
	c.youngBytes += r.bytes - c.young[key].bytes
	c.young[key] = r
	if c.youngBytes > c.generationBytes {
		c.rotate()
	}
}

// rotate drops the old generation. c.mu must be held.
func (c *resultCache) rotate() {
	c.old = c.young
	c.young = nil
	c.youngBytes = 0
}

// expire rotates the generations every resultGenerationTTL, until ctx is done.
func (c *resultCache) expire(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(resultGenerationTTL):
		}
		c.mu.Lock()
		c.rotate()
		c.mu.Unlock()
	}
}
