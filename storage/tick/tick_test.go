package tick

import (
	"testing"
	"time"
)

func TestDelay_EndsAtSharedInstant(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct{ elapsed, interval, want time.Duration }{
		{0, time.Second, time.Second},
		{7300 * ms, time.Second, 700 * ms},
		{7300 * ms, 250 * ms, 200 * ms},
		{7300 * ms, 2500 * ms, 1700 * ms},
		{7300 * ms, time.Minute, 59700 * ms},
	} {
		if got := delayAt(c.elapsed, c.interval); got != c.want {
			t.Errorf("after %v, the delay for %v is %v, want %v", c.elapsed, c.interval, got, c.want)
		}
	}
}
