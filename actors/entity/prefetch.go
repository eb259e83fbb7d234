package entity

import (
	"cmp"
	"iter"
	"slices"
)

// Prefetch calls fetch for the first limit items, like Each, only to cache the answers to its asks. An
// ordinary loop over the same items then needs no round trips. Use it instead of Each if that loop may stop
// early, or if its iterations depend on each other.
//
// Prefetch does nothing on a single store, so fetch must not affect the query's result. It runs inside
// View.Unlimited, so that items beyond the page cannot make the query fail.
//
// Loading a list in batches instead would change its cursors, which must not reveal hidden items, and would make
// a single store load items that the page does not show.
func Prefetch[T any](v *View, items iter.Seq[T], limit int, fetch func(T)) {
	if !v.prefetches() || limit <= 0 {
		return
	}
	v.Unlimited(func() {
		var first []T
		for item := range items {
			first = append(first, item)
			if len(first) == limit {
				break
			}
		}
		Each(v, first, func(item T) struct{} {
			fetch(item)
			return struct{}{}
		})
	})
}

// Prefetch2 is like Prefetch, for pairs such as the rows of a table.
func Prefetch2[K, V any](v *View, items iter.Seq2[K, V], limit int, fetch func(K, V)) {
	Prefetch(v, func(yield func(func()) bool) {
		items(func(key K, value V) bool { return yield(func() { fetch(key, value) }) })
	}, limit, func(fetch func()) { fetch() })
}

// PrefetchTogether is like Prefetch, for independent functions.
func PrefetchTogether(v *View, fetches ...func()) {
	Prefetch(v, slices.Values(fetches), len(fetches), func(fetch func()) { fetch() })
}

// ReadAhead yields items for a loop that skips hidden items until it has a page of pageSize. It prefetches
// twice at most: first FirstPrefetch items, and then, if the loop needs more, up to limit items. It iterates
// over items more than once.
func ReadAhead[K, V any](v *View, items iter.Seq2[K, V], pageSize, limit int, fetch func(K, V)) iter.Seq2[K, V] {
	if !v.prefetches() {
		return items
	}
	return func(yield func(K, V) bool) {
		left := min(FirstPrefetch(pageSize), limit)
		Prefetch2(v, items, left, fetch)
		for key, value := range items {
			left--
			if left == -1 {
				Prefetch2(v, items, limit, fetch)
			}
			if !yield(key, value) {
				return
			}
		}
	}
}

// FirstPrefetch returns how many candidates to prefetch for a page, assuming that few are hidden. Each
// unused candidate costs almost as much as a shown one (BenchmarkSetsPages).
func FirstPrefetch(pageSize int) int { return pageSize + pageSize/4 + 1 }

// PrefetchVisible prefetches the asks that Visible makes for the first limit events.
func (v *View) PrefetchVisible(scope ReadScope, events iter.Seq[*Event], limit int) {
	if !scope.HiddenAsks {
		return
	}
	Prefetch(v, events, limit, func(e *Event) {
		if e.Body == nil {
			return
		}
		seqs := []uint64{e.Seq}
		for _, j := range e.Type.joined {
			seqs = append(seqs, e.Body.ProtoReflect().Get(j.seq).Uint())
		}
		Each(v, seqs, scope.Allows)
	})
}

// EventsAt yields the existing events at the given seqs. It does not check who may see them.
func (v *View) EventsAt(seqs ...uint64) iter.Seq[*Event] {
	return func(yield func(*Event) bool) {
		for _, seq := range seqs {
			if e := v.Event(seq); e != nil && !yield(e) {
				return
			}
		}
	}
}

// eventsWithin yields the events after a seq that are within the scope's intervals, including hidden ones.
func (v *View) eventsWithin(scope ReadScope, after uint64) iter.Seq[*Event] {
	return func(yield func(*Event) bool) {
		more := true
		for i := 0; more && i < len(scope.Intervals); i++ {
			in := scope.Intervals[i]
			v.Events(max(in.From, after+1), cmp.Or(in.Through, v.Head().Seq), false, func(e *Event) bool {
				more = yield(e)
				return more
			})
		}
	}
}

func (v *View) prefetches() bool { return v.reg.stores != nil && v.tx == nil }

// maxCachedAnswers limits the answers from other stores that one query caches. It covers three asks for
// each post in the longest scan. Beyond it, a repeated ask takes another round trip.
const maxCachedAnswers = 1 << 15

// enqueueOnce is like enqueue, but returns the earlier ask instead of q if the query already has its answer.
func (s *queryState) enqueueOnce(q *PendingAsk) *PendingAsk {
	key := q.Method.Name + "\x00" + string(mustMarshal(q.Req)) // All asks of a query have the same caller.
	if known := s.answers[key]; known != nil && known.answered {
		return known
	}
	if s.answers == nil {
		s.answers = Answers{}
	}
	if len(s.answers) < maxCachedAnswers {
		s.answers[key] = q
	}
	s.enqueue(q)
	return q
}
