package demo

import (
	"context"
	"slices"
	"time"
)

// schedule is a list of planned actions, ordered by time.
type schedule struct {
	entries []entry
	timer   *time.Timer
}

type entry struct {
	at time.Time
	do func(context.Context) error
}

func (s *schedule) add(at time.Time, do func(context.Context) error) {
	i, _ := slices.BinarySearchFunc(s.entries, at, func(e entry, at time.Time) int {
		if e.at.After(at) {
			return 1
		}
		return -1 // Entries with equal times keep their insertion order.
	})
	s.entries = slices.Insert(s.entries, i, entry{at, do})
}

// due returns a channel that is ready when the first entry is due.
func (s *schedule) due() <-chan time.Time {
	if s.timer == nil {
		s.timer = time.NewTimer(0)
	}
	if len(s.entries) == 0 {
		return nil
	}
	s.timer.Reset(time.Until(s.entries[0].at))
	return s.timer.C
}

// next removes the first entry and returns its action.
func (s *schedule) next() func(context.Context) error {
	do := s.entries[0].do
	s.entries = slices.Delete(s.entries, 0, 1)
	return do
}
