package assistants

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"kith.example/actors/limiter"
)

func TestAcquire_FewUsersCannotHoldAllStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAssistant("ask", Config{MaxStreams: 100}, nil, nil)
		var leaves []func()
		enter := func(person uint64, times int) (entered int) {
			for range times {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				if leave, err := a.Acquire(ctx, limiter.Party{Tenant: 1, Account: 1 + person}); err == nil {
					entered = entered + 1
					leaves = append(leaves, leave)
				}
				cancel()
			}
			return entered
		}
		for person, want := range []int{21, 10, 5, 3, 1, 1, 1, 1} {
			if got := enter(uint64(person), 30); got != want {
				t.Errorf("person %d holds %d streams, want %d", person, got, want)
			}
		}
		for _, leave := range leaves {
			leave()
		}
		if got := enter(0, 30); got != 21 {
			t.Errorf("after all streams have ended, a user gets %d, want 21", got)
		}
	})
}
