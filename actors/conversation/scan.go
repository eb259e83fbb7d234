package conversation

import (
	"iter"
	"slices"

	"kith.example/actors/entity"
)

// ScanIntervals yields the messages below the seq before that are within the scope's intervals, newest
// first. It includes messages that the scope hides, so check each one before showing it.
func ScanIntervals(v *entity.View, scope entity.ReadScope, before uint64) iter.Seq[*entity.Event] {
	return func(yield func(*entity.Event) bool) {
		for _, in := range slices.Backward(scope.Intervals) {
			start := before
			more := true
			if in.Through != 0 {
				start = min(before, in.Through+1)
			}
			v.MessagesBefore(start, func(e *entity.Event) bool {
				if e.Seq < in.From {
					return false
				}
				more = yield(e)
				return more
			})
			if !more {
				return
			}
		}
	}
}
