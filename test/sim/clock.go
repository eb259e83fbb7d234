package sim

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// The simulation skews the system clock by hours or years, whether or not the node is running, and
// corrects it manually or through NTP. A simulated operator sometimes accepts the clock, even when it is
// wrong.
//
// The world tracks the true time. The node's time may be ahead only by an offset that it was made to
// accept, and behind only by downtime that it could not measure.

// clocks holds the simulated system clock and the true time.
type clocks struct {
	now     time.Time // the system clock
	real    time.Time // the true time
	elapsed time.Duration
	boot    uint64        // number of boots
	up      time.Duration // uptime
	synced  bool          // the clock is synchronized by NTP

	ahead, behind time.Duration // maximum allowed error of the node's time
	setBack       bool          // the node's time was set back at least once
	earlier       int64         // node time after the last backward jump, in Unix milliseconds; zero if none

	lags map[[2]int64]int64 // clock lag reported by the node, by time interval
}

func newClocks() clocks {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	return clocks{now: start, real: start, boot: 1, lags: map[[2]int64]int64{}}
}

// Now, Elapsed and Status implement the node's clock.
func (c *clocks) Now() time.Time         { return c.now }
func (c *clocks) Elapsed() time.Duration { return c.elapsed }
func (c *clocks) Status() host.ClockStatus {
	return host.ClockStatus{Boot: c.boot, Uptime: c.up, Synced: c.synced}
}

func (c *clocks) advance(d time.Duration) {
	c.now = c.now.Add(d)
	c.real = c.real.Add(d)
	c.elapsed = c.elapsed + d
	c.up = c.up + d
}

// maxAutoCorrection is the largest difference that a node corrects by itself.
const maxAutoCorrection = time.Hour

// set changes the clock, usually to a wrong time.
func (c *clocks) set(rng *rand.Rand) {
	c.synced = false
	// The node adopts small offsets automatically.
	c.ahead += maxAutoCorrection
	c.behind += maxAutoCorrection
	const day = 24 * time.Hour
	switch days := []int{-3000, -365, -30, 30, 365, 5 * 365}; rng.IntN(3) {
	case 0:
		c.now = c.real
	case 1:
		c.now = c.now.Add(time.Duration(rng.IntN(9)-4) * time.Hour)
	default:
		c.now = c.now.Add(time.Duration(days[rng.IntN(len(days))]) * day)
	}
}

// reboot simulates the downtime between two runs. Usually only the process restarts. Otherwise the machine
// is off for an unmeasured time of up to several weeks, and may boot with a wrong clock.
func (c *clocks) reboot(rng *rand.Rand) {
	if rng.IntN(3) > 0 {
		return
	}
	off := time.Duration(rng.IntN(90)) * time.Minute
	if rng.IntN(8) == 0 {
		off = time.Duration(rng.IntN(40*24)) * time.Hour
	}
	c.advance(off)
	c.boot = c.boot + 1
	c.up = 0
	c.synced = false
	if rng.IntN(4) == 0 {
		c.set(rng)
	}
}

// onRestart widens the allowed clock error, because the node may not know how much time has passed since
// its last commit.
func (w *world) onRestart() error {
	view := w.db.Snapshot()
	_, last, err := entity.ReadRevision(view)
	switch off := w.now.Sub(w.real); {
	case last.At.IsZero(): // There is no earlier time, so the node uses the machine's clock.
		w.ahead, w.behind = max(w.ahead, off), max(w.behind, -off)
	case last.Boot != w.boot:
		w.behind = max(w.behind, w.real.Sub(last.At)+maxAutoCorrection)
	}
	return errors.Join(err, view.Close())
}

// checkTime returns a failure message if a Step's time is outside the allowed error, or "" otherwise.
func (c *clocks) checkTime(now time.Time) string {
	if off := now.Sub(c.real); off > c.ahead || -off > c.behind {
		return fmt.Sprintf("the node's time is %v ahead of the real time; at most %v ahead or %v behind is allowed", off, c.ahead, c.behind)
	}
	return ""
}

// slack returns how many milliseconds early a message may expire. A message sent while the clock was ahead
// ages from the moment the node detects the error, which is slightly before the oracle does.
func (c *clocks) slack() int64 {
	if c.setBack {
		return time.Minute.Milliseconds()
	}
	return 0
}

// changeClock changes the clock while the node runs.
func (w *world) changeClock() {
	switch w.rng.IntN(4) {
	case 0:
		w.now = w.real
		w.synced = true
	case 1:
		w.acceptClock()
	default:
		w.set(w.rng)
	}
	w.sweep()
}

// acceptClock simulates an operator who confirms that the clock is right.
func (w *world) acceptClock() {
	w.settle() // Finish pending Steps under the old error limits.
	off := w.now.Sub(w.real)
	w.ahead, w.behind = max(0, off), max(0, -off)
	w.detectSetBack(func() { w.core.AcceptClock() })
	w.settle() // Make the confirmation durable.
}

func (w *world) sweep() { w.detectSetBack(w.core.Tick) }

// detectSetBack calls look and checks whether the node's time moved backward. If so, messages with future
// timestamps are treated as sent at the new time.
func (w *world) detectSetBack(look func()) {
	if w.core.ClockOffset() < 0 {
		w.settle() // Request ids that are being deleted may still exist for a moment.
	}
	before := w.core.Now()
	look()
	w.trace("clock: real %v machine %v node %v synced %v boot %d", w.real, w.now, w.core.Now(), w.synced, w.boot)
	if !w.core.Now().Before(before) {
		return
	}
	w.setBack = true
	w.earlier = w.core.Now().UnixMilli()
	w.trace("set back from %v to %v", before, w.core.Now())
	w.core.Tick()
	w.settle()
	for _, t := range w.check.oracle.conversations {
		t.timers.setBack(w.earlier, w.core.Now().UnixMilli())
	}
}
