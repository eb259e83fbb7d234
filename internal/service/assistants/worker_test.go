package assistants

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"kith/actors/entity"
)

func TestAcquire_FewUsersCannotHoldAllStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAssistant("ask", Config{MaxStreams: 100}, nil)
		var leaves []func()
		enter := func(person uint64, times int) (entered int) {
			for range times {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				if leave, err := a.Acquire(ctx, entity.Ref{ID: person}); err == nil {
					entered, leaves = entered+1, append(leaves, leave)
				}
				cancel()
			}
			return entered
		}
		for person, want := range []int{25, 25, 3, 1, 1, 1, 1, 1} {
			if got := enter(uint64(person), 30); got != want {
				t.Errorf("person %d holds %d streams, want %d", person, got, want)
			}
		}
		for _, leave := range leaves {
			leave()
		}
		if held := len(a.streams) + len(a.further) + len(a.shares); held != 0 {
			t.Errorf("%d places are still held, want none", held)
		}
	})
}
