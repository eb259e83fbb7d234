package entity

import (
	"bytes"

	"kith.example/actors/pb"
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

// DeriveFromDialogs returns a value that depends only on the Dialog rows of v's user, and keeps it in the ResultCache
// under name. It calls update unless those rows are known to be unwritten. update receives the earlier value and its
// revision, or zeros, and returns the new value and its size. Neither value may be modified. Only queries may call it.
func DeriveFromDialogs[T any](v *View, name string, update func(old T, since uint64) (value T, bytes int)) T {
	cached := v.cachedResult(name)
	old, _ := cached.value.(T)
	since := cached.revisions.Of(v.ref)
	switch {
	case since > v.revision(): // A concurrent query has read a newer snapshot.
		value, _ := update(*new(T), 0)
		return value
	case v.unchangedSince(v.ref, since), since != 0 && v.query.LastDialogWrite != nil && v.query.LastDialogWrite(v.ref) <= since:
		return old
	}
	value, size := update(old, since)
	v.cacheResult(name, value, size, SameRevision(v.revision()))
	return value
}

// DeriveFromUser returns a value that depends only on the rows of v's user, and keeps it in the ResultCache under name.
// It calls derive unless the user is known to be unwritten. derive returns the value, which must not be modified, and
// its size. Only queries may call it.
func DeriveFromUser[T any](v *View, name string, derive func() (value T, bytes int)) T {
	cached := v.cachedResult(name)
	since := cached.revisions.Of(v.ref)
	if old, ok := cached.value.(T); ok && since <= v.revision() && v.unchangedSince(v.ref, since) {
		return old
	}
	value, size := derive()
	v.cacheResult(name, value, size, SameRevision(v.revision()))
	return value
}

// dialogsTable is the table's part of a row key.
var dialogsTable = tableKey(nil, TableBy[pb.DialogKey]().core.num)

// WritesDialogs reports whether w may change the Dialog rows of a user. Nodes track these rows separately, because
// every push notification writes to the user just before it needs the badge.
func WritesDialogs(w *Write) (user Ref, ok bool) {
	user = RefOfKey(w.Key)
	if user.Kind != pb.Kind_USER || len(w.Key) < refBytes {
		return user, false
	}
	from := w.Key[refBytes:]
	inTable := bytes.HasPrefix(from, dialogsTable)
	if inTable || w.End == nil {
		return user, inTable
	}
	to, endsInUser := bytes.CutPrefix(w.End, w.Key[:refBytes])
	return user, bytes.Compare(from, dialogsTable) < 0 && (!endsInUser || bytes.Compare(to, dialogsTable) > 0)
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

func (v *View) cacheResult(name string, value any, size int, revisions Revisions) {
	if v.cachesResults() {
		r := &cachedResult{value: value, revisions: revisions, at: v.now.UnixMilli(), policy: v.policy, incarnation: v.query.Incarnation}
		v.query.Results.Put(ResultKey{v.ref, name}, r, cachedResultBytes+size)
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
