package entity

import (
	"kith.example/actors/policy"
)

// A ResultCache keeps values that a user's queries have derived from rows, in the memory of one node. It may drop a
// value at any time. Each query checks a value against Env.LastWrite before it uses it, so commits never touch the
// cache. Values are immutable, and the cache must be safe for concurrent use.
type ResultCache interface {
	// Get returns the value of key, or nil.
	Get(key ResultKey) any
	// Put replaces the value of key. bytes is the memory that the value retains.
	Put(key ResultKey, value any, bytes int)
}

// A ResultKey identifies a value in a ResultCache.
type ResultKey struct {
	User Ref
	Name string
}

// cachedResult is a value in a ResultCache, with the inputs that it depends on.
type cachedResult struct {
	value       any
	revisions   Revisions // the value reflects all commits up to these
	at          int64     // the query's time, in Unix milliseconds
	policy      *policy.Policy
	incarnation uint64
}

// cachedResultBytes is the memory of a cached value apart from its elements, including its key.
const cachedResultBytes = 320

// Derive returns a value that depends only on the rows of v's entity, and keeps it in the ResultCache under name. It
// calls update unless the entity is known to be unwritten. update receives the earlier value and its revision, or
// zeros, and returns the new value and its size. Neither value may be modified. Only queries may call Derive.
func Derive[T any](v *View, name string, update func(old T, since uint64) (value T, bytes int)) T {
	cached := v.cachedResult(name)
	old, _ := cached.value.(T)
	since := cached.revisions.Of(v.ref)
	switch {
	case since > v.revision(): // A concurrent query has read a newer snapshot.
		value, _ := update(*new(T), 0)
		return value
	case v.unchangedSince(v.ref, since):
		return old
	}
	value, bytes := update(old, since)
	v.cacheResult(name, value, bytes, SameRevision(v.revision()))
	return value
}

// cachedResult returns the cached value with a name, or zero if there is none that v can use.
func (v *View) cachedResult(name string) cachedResult {
	if !v.cachesResults() {
		return cachedResult{}
	}
	r, _ := v.query.Results.Get(ResultKey{v.ref, name}).(*cachedResult)
	if r == nil || r.policy != v.policy || r.incarnation != v.query.Incarnation || r.at > v.now.UnixMilli() {
		return cachedResult{}
	}
	return *r
}

func (v *View) cacheResult(name string, value any, bytes int, revisions Revisions) {
	if v.cachesResults() {
		r := &cachedResult{value: value, revisions: revisions, at: v.now.UnixMilli(), policy: v.policy, incarnation: v.query.Incarnation}
		v.query.Results.Put(ResultKey{v.ref, name}, r, cachedResultBytes+bytes)
	}
}

// cachesResults reports whether v may use the cache. Values depend on the caller's access, so each user has their own.
func (v *View) cachesResults() bool { return v.query.Results != nil && v.caller.Ref() == v.ref }

// MarkVolatile records that the running query's reply can change without a write to its entity. AskCached does not
// reuse such a reply.
func (v *View) MarkVolatile() {
	if v.query != nil {
		v.query.volatileMarks++
	}
}
