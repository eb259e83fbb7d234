package demo

import (
	"context"
	"slices"
	"time"
)

// An agenda is a list of planned actions, ordered by time.
type agenda struct {
	entries []entry
	timer   *time.Timer
}

type entry struct {
	at time.Time
	do func(context.Context) error
}

func (a *agenda) add(at time.Time, do func(context.Context) error) {
	i, _ := slices.BinarySearchFunc(a.entries, at, func(e entry, at time.Time) int {
		if e.at.After(at) {
			return 1
		}
		return -1 // Of entries with the same time, the one added first comes first.
	})
	a.entries = slices.Insert(a.entries, i, entry{at, do})
}

// due returns a channel that is ready when the first entry is due.
func (a *agenda) due() <-chan time.Time {
	if a.timer == nil {
		a.timer = time.NewTimer(0)
	}
	if len(a.entries) == 0 {
		return nil
	}
	a.timer.Reset(time.Until(a.entries[0].at))
	return a.timer.C
}

// next removes the first entry and returns its action.
func (a *agenda) next() func(context.Context) error {
	do := a.entries[0].do
	a.entries = slices.Delete(a.entries, 0, 1)
	return do
}
