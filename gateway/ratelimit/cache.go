package ratelimit

import "sync"

// Recent is a map that keeps a bounded number of keys, the recently used ones. It has two
// generations. When the young one is full, it becomes the old one, and the previous old one
// is dropped. This costs two lookups, but needs no linked list. It is safe for concurrent
// use.
type Recent[K comparable, V any] struct {
	limit int // number of keys; half of them in each generation

	mu         sync.Mutex // guards the fields below
	young, old map[K]V
}

// NewRecent returns a Recent with at most limit keys.
func NewRecent[K comparable, V any](limit int) *Recent[K, V] {
	return &Recent[K, V]{limit: limit, young: map[K]V{}}
}

// Update calls f with the value of key, or with the zero value if there is none, and
// stores the result. f must be fast, because it runs under the lock.
func (r *Recent[K, V]) Update(key K, f func(V) V) { r.update(key, f, nil) }

// update is Update, but values that matter outlive their generation, up to an eighth of the limit.
func (r *Recent[K, V]) update(key K, f func(V) V, matters func(V) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	v, ok := r.young[key]
	if !ok {
		v = r.old[key]
		if len(r.young) >= max(1, r.limit/2) {
			r.old, r.young = r.young, r.survivors(matters)
		}
	}
	r.young[key] = f(v)
}

func (r *Recent[K, V]) survivors(matters func(V) bool) map[K]V {
	kept := map[K]V{}
	for key, v := range r.old {
		if matters == nil || len(kept) == r.limit/8 {
			break
		}
		if _, newer := r.young[key]; !newer && matters(v) {
			kept[key] = v
		}
	}
	return kept
}

// Get returns the value of key, or the zero value. It counts as a use of the key.
func (r *Recent[K, V]) Get(key K) (known V) {
	r.Update(key, func(v V) V { known = v; return v })
	return known
}

// Put stores v.
func (r *Recent[K, V]) Put(key K, v V) { r.Update(key, func(V) V { return v }) }
