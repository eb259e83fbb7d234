package socket

import (
	"sync/atomic"
	"testing"
	"time"
)

func TestServer_TicksLoopsOncePerSecond(t *testing.T) {
	t.Parallel()
	var ticks atomic.Int64
	began := time.Now()
	fx := newFixture(t, func(c *Config) {
		c.TargetConnections = func() int { // Each tick of a loop calls it.
			ticks.Add(1)
			return 0
		}
	})
	fx.welcome("ann", "")
	waitFor(t, "two ticks", func() bool { return ticks.Load() >= 2 })
	if took := time.Since(began); took < loopTick {
		t.Errorf("the loop had two ticks within %v", took)
	}
}
