package conversation

import (
	"slices"
	"sort"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// minImportedAt is the earliest time of an imported message, in 1973. Any time in Unix seconds is smaller.
const minImportedAt = 100_000_000_000

// ValidateImportedTimes returns an error unless a message's times are plausible as Unix milliseconds.
func ValidateImportedTimes(m *pb.ImportMessage) error {
	const unit = "must be in Unix milliseconds, not seconds"
	switch {
	case m.At == 0:
		return entity.ErrFieldRequired.With("at")
	case m.At < minImportedAt:
		return entity.ErrFieldInvalid.With("at", unit)
	case m.EditedAt > 0 && m.EditedAt < minImportedAt:
		return entity.ErrFieldInvalid.With("edited_at", unit)
	case m.OriginalAt < 0:
		return entity.ErrFieldInvalid.With("original_at", "must not be negative")
	}
	return nil
}

// FitTimes returns a copy of times that never decreases and lies between earliest and now, with as few changes as
// possible. earliest is the time of the preceding message, or 0. A changed time equals that of a neighbor, so a time in
// the future never raises later ones. If earliest is 0 and all times are in the future, the result is all zeros.
//
// The original time becomes the event's own time, because date searches and retention do not read the body.
func FitTimes(times []int64, earliest, now int64) []int64 {
	earliest = min(earliest, now)
	kept := longestOrderedRun(times, earliest, now)
	fitted := make([]int64, len(times))
	previous := earliest
	for i, at := range times {
		if at > now {
			at = previous
		}
		if len(kept) > 0 {
			next := times[kept[0]]
			if at > next || previous == 0 && at == 0 {
				at = next
			}
			if kept[0] == i {
				kept = kept[1:]
			}
		}
		previous = max(at, previous)
		fitted[i] = previous
	}
	return fitted
}

// longestOrderedRun returns the indexes of a longest non-decreasing subsequence of the times between earliest and
// latest. Among several, it picks one that ends earliest, which leaves the most room for later messages.
func longestOrderedRun(times []int64, earliest, latest int64) []int {
	ends := make([]int, 0, len(times)) // ends[n] is the index of the lowest time that ends a subsequence of length n+1.
	before := make([]int, len(times))
	for i, at := range times {
		if at < earliest || at > latest {
			continue
		}
		n := sort.Search(len(ends), func(n int) bool { return times[ends[n]] > at })
		if n > 0 {
			before[i] = ends[n-1]
		}
		if n == len(ends) {
			ends = append(ends, i)
		}
		ends[n] = i
	}
	for n := range slices.Backward(ends) {
		if n > 0 {
			ends[n-1] = before[ends[n]]
		}
	}
	return ends
}
