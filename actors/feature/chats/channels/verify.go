package channels

import (
	"fmt"
	"maps"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// check verifies the view counters. Each level's deltas must sum to the level above, and every post's view
// count must be between 0 and the number of viewers.
func check(v *entity.View, say func(sentence string)) {
	report := func(format string, args ...any) { say(fmt.Sprintf(format, args...)) }
	viewers := int64(0)
	head := v.Head().Seq
	for key, row := range viewed.Scan(v, nil) {
		viewers++
		if row.Seq == 0 || row.Seq > head {
			report("member %d has viewed up to %d, but the last event is %d", key.Member, row.Seq, head)
		}
	}
	below := map[uint64]int64{}
	for level := range uint32(levels) {
		here := map[uint64]int64{}
		for key, row := range changes.Scan(v, pb.ViewChangeByLevel(level)) {
			here[key.Place] = row.By
		}
		if level == 0 {
			checkSums(here, viewers, report)
		} else if !maps.Equal(here, parentLevel(below)) {
			report("the views of level %d do not add up to those of level %d", level-1, level)
		}
		below = here
	}
}

// parentLevel computes the expected deltas of the next level up. It omits zeros, which are not stored.
func parentLevel(level map[uint64]int64) map[uint64]int64 {
	above := map[uint64]int64{}
	for place, by := range level {
		above[place>>levelBits] += by
	}
	maps.DeleteFunc(above, func(_ uint64, by int64) bool { return by == 0 })
	return above
}

// checkSums accumulates the deltas from newest to oldest, and reports any view count that is out of range.
func checkSums(changes map[uint64]int64, viewers int64, report func(format string, args ...any)) {
	sum := int64(0)
	for _, seq := range slices.Backward(slices.Sorted(maps.Keys(changes))) {
		sum += changes[seq]
		if sum < 0 || sum > viewers {
			report("event %d has %d views by %d viewers", seq, sum, viewers)
		}
	}
	if sum != 0 {
		report("view deltas sum to %d instead of 0", sum)
	}
}
