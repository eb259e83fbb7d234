package sim

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"kith/actors/entity"
	"kith/actors/host"
)

// While the node runs and while it does not, the machine's clock is set wrong, by hours or by
// years. It is also set right, by hand and by time servers. Sometimes an operator confirms the
// clock, not always correctly. The world keeps the real time. The node's time may be ahead of
// it only by as much as the node was told, and behind it only by the time that nobody could
// measure.

// clocks holds the machine's clock and the real time.
type clocks struct {
	now     time.Time // the time of the machine's clock
	real    time.Time // the real time
	elapsed time.Duration
	boot    uint64        // how often the machine was switched on
	up      time.Duration // the time since the last start
	synced  bool          // the clock follows time servers

	ahead, behind time.Duration // limits for the difference between the node's time and the real time
	setBack       bool          // the node's time was set back at least once
	earlier       int64         // the node's time when it last was earlier than before, in milliseconds; 0: never

	lags map[[2]int64]int64 // from when through when the node says that its time was behind, and by how much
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
	c.now, c.real, c.elapsed, c.up = c.now.Add(d), c.real.Add(d), c.elapsed+d, c.up+d
}

// maxAutoCorrection is the largest difference that a node corrects by itself.
const maxAutoCorrection = time.Hour

// set changes the clock, usually to a wrong time.
func (c *clocks) set(rng *rand.Rand) {
	c.synced = false
	c.ahead, c.behind = c.ahead+maxAutoCorrection, c.behind+maxAutoCorrection // The node follows a small difference.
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

// reboot simulates the time between two runs of the node. Usually nothing happens. Otherwise
// the machine was off, perhaps for weeks, and nothing measured that time. Sometimes its clock
// is also wrong afterwards.
func (c *clocks) reboot(rng *rand.Rand) {
	if rng.IntN(3) > 0 {
		return
	}
	off := time.Duration(rng.IntN(90)) * time.Minute
	if rng.IntN(8) == 0 {
		off = time.Duration(rng.IntN(40*24)) * time.Hour
	}
	c.advance(off)
	c.boot, c.up, c.synced = c.boot+1, 0, false
	if rng.IntN(4) == 0 {
		c.set(rng)
	}
}

// onRestart reads the time of the last commit. Time that has passed since then may be missing from
// the node's time.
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

// checkTime describes the error in the time of a Step, or returns "".
func (c *clocks) checkTime(now time.Time) string {
	if off := now.Sub(c.real); off > c.ahead || -off > c.behind {
		return fmt.Sprintf("the node's time is %v ahead of the real time; at most %v ahead or %v behind is allowed", off, c.ahead, c.behind)
	}
	return ""
}

// slack returns how many milliseconds too early a message may expire. If it was sent while the
// clock was ahead, its age counts from when the node noticed that. The oracle notices it a
// little later.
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
		w.now, w.synced = w.real, true
	case 1:
		w.acceptClock()
	default:
		w.set(w.rng)
	}
	w.sweep()
}

// acceptClock simulates an operator who confirms that the clock is right.
func (w *world) acceptClock() {
	w.settle() // Like follow, while the earlier limits still apply.
	off := w.now.Sub(w.real)
	w.ahead, w.behind = max(0, off), max(0, -off)
	w.detectSetBack(func() { w.core.AcceptClock() })
	w.settle() // The confirmation is durable.
}

func (w *world) sweep() { w.detectSetBack(w.core.Tick) }

// detectSetBack detects that the node's time was set back. Messages with a later time then count as
// sent at the new time.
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
	w.setBack, w.earlier = true, w.core.Now().UnixMilli()
	w.trace("set back from %v to %v", before, w.core.Now())
	w.core.Tick()
	w.settle()
	for _, t := range w.check.oracle.conversations {
		t.timers.setBack(w.earlier, w.core.Now().UnixMilli())
	}
}
