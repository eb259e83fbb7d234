package simclient

import (
	"testing"
	"time"
)

func TestSlidingWindow_FindsWorstTenSeconds(t *testing.T) {
	const fast, slow, perSecond = 10, 100, 100
	for name, c := range map[string]struct {
		slowBySecond map[int]int
		want         int64
	}{
		"under 1% of the first window": {map[int]int{0: 8}, fast},
		"two stalls in one window":     {map[int]int{15: 8, 24: 8}, slow},
		"two stalls too far apart":     {map[int]int{15: 8, 25: 8}, fast},
		"a stall at the end":           {map[int]int{59: 16}, slow},
	} {
		w := NewSlidingWindow(0)
		for n := range 60 * perSecond {
			latency := fast * time.Microsecond
			if n%perSecond < c.slowBySecond[n/perSecond] {
				latency = slow * time.Microsecond
			}
			w.Record(int64(n)*int64(time.Second/perSecond), int64(latency))
		}
		if got := w.WorstP99(); got != c.want {
			t.Errorf("%s: WorstP99 = %d, want %d", name, got, c.want)
		}
	}
}
