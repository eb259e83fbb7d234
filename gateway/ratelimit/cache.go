package ratelimit

import "sync"

// Cache is a bounded map with approximate LRU eviction. It has two generations: when the young one
// is full, it replaces the old one. This costs two lookups but needs no linked list. It is safe for
// concurrent use.
type Cache[K comparable, V any] struct {
	limit int // maximum number of keys, split evenly between the generations

	mu         sync.Mutex // guards the fields below
	young, old map[K]V
}

// NewCache returns a Cache with at most limit keys.
func NewCache[K comparable, V any](limit int) *Cache[K, V] {
	return &Cache[K, V]{limit: limit, young: map[K]V{}}
}

// Update calls f with the value of key, or with the zero value if there is none, and
// stores the result. f must be fast, because it runs under the lock.
func (c *Cache[K, V]) Update(key K, f func(V) V) { c.update(key, f, nil) }

// update is like Update, but spares entries from eviction if matters returns true for them. At most
// limit/8 entries are spared.
func (c *Cache[K, V]) update(key K, f func(V) V, matters func(V) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	v, ok := c.young[key]
	if !ok {
		v = c.old[key]
		if len(c.young) >= max(1, c.limit/2) {
			c.old, c.young = c.young, c.survivors(matters)
		}
	}
	c.young[key] = f(v)
}

func (c *Cache[K, V]) survivors(matters func(V) bool) map[K]V {
	kept := map[K]V{}
	for key, v := range c.old {
		if matters == nil || len(kept) == c.limit/8 {
			break
		}
		if _, newer := c.young[key]; !newer && matters(v) {
			kept[key] = v
		}
	}
	return kept
}

// Get returns the value for key, or the zero value, and marks key as recently used.
func (c *Cache[K, V]) Get(key K) (known V) {
	c.Update(key, func(v V) V {
		known = v
		return v
	})
	return known
}

// Put sets the value for key.
func (c *Cache[K, V]) Put(key K, v V) { c.Update(key, func(V) V { return v }) }
