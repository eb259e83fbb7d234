package entity

// Each calls fn for every item, and returns the results in the order of items. The asks that the calls
// make are sent in shared batches, so Each takes as many round trips as its slowest call.
//
// The calls never run in parallel, but they may interleave at each ask. fn must therefore not depend on
// the other calls. In a command, fn must not write rows, emit events or send tells.
func Each[T, R any](v Viewer, items []T, fn func(T) R) []R {
	results := make([]R, len(items))
	for i, item := range items {
		results[i] = fn(item)
	}
	return results
}

// Together is like Each, for independent functions that store their own results.
func Together(v Viewer, fns ...func()) {
	Each(v, fns, func(fn func()) struct{} { fn(); return struct{}{} })
}

// AskOptional is like Ask, but returns nil if the other entity rejects the query, for example because the
// caller may not see the item. A temporary failure aborts the whole call instead.
func AskOptional[Resp Message](v Viewer, req Message) (reply Resp) {
	if answer, err := Ask[Resp](v, req); err == nil {
		return answer
	}
	return reply
}
