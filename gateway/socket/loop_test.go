package socket

import (
	"sync/atomic"
	"testing"
	"time"

	"kith.example/gateway/wire"
)

func TestLoop_ReadsWhileAlwaysBusy(t *testing.T) {
	var busy atomic.Pointer[Server]
	var runs atomic.Int32
	fx := newFixture(t, func(c *Config) {
		c.Loops = 1
		c.Now = func() time.Time { // Each Run reads the clock, and so receives more work before it ends.
			if s := busy.Load(); s != nil {
				runs.Add(1)
				s.tickLoops()
				time.Sleep(longRun)
			}
			return time.Now()
		}
	})
	ann := fx.welcome("ann", "")
	busy.Store(fx.server)
	defer busy.Store(nil)
	for runs.Load() < 10 {
		time.Sleep(longRun)
	}
	ann.write(frame(wire.Ping, ""))
	if op, b := ann.frame(); op != wire.Pong {
		t.Errorf("got frame %v %q, want a pong", op, b)
	}
}

func TestLoop_RebalancesDownToTarget(t *testing.T) {
	var target, ticks atomic.Int64
	fx := newFixture(t, func(c *Config) {
		c.Loops = 1
		c.TargetConnections = func() int {
			ticks.Add(1)
			return int(target.Load())
		}
	})
	for _, user := range []string{"ann", "bob", "cat", "dan", "eve"} {
		fx.welcome(user, "")
	}
	for _, step := range []struct{ target, want int }{{0, 5}, {6, 5}, {2, 2}} {
		target.Store(int64(step.target))
		before := ticks.Load()
		waitFor(t, "ten ticks", func() bool {
			fx.server.tickLoops()
			return ticks.Load() > before+10
		})
		if got := fx.hub.Sessions(); got != step.want {
			t.Errorf("with a target of %d, %d sessions remain, want %d", step.target, got, step.want)
		}
	}
}

func TestLoop_ParksWhileIdle(t *testing.T) {
	fx := newFixture(t, func(c *Config) { c.Loops = 1 })
	ann := fx.welcome("ann", "")
	l := (*fx.server.loops.Load())[0]
	parked := func() bool { return l.state.Load() == loopParked }
	for range 20 {
		waitFor(t, "the loop to park", parked)
		ann.write(frame(wire.Ping, ""))
		if op, b := ann.frame(); op != wire.Pong {
			t.Fatalf("got frame %v %q, want a pong", op, b)
		}
		waitFor(t, "the loop to park after a read", parked)
		l.ticked.Store(true)
		l.wake()
		waitFor(t, "the loop to tick", func() bool { return !l.ticked.Load() })
	}
}
