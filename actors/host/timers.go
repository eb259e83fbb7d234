package host

import (
	"cmp"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"kith/actors/entity"
	"kith/actors/mutant"
)

// timerRunner runs the commands of timers when they are due. Timers stay in the store; in memory
// are only the time of the next one of each shard, and those that are running.
type timerRunner struct {
	core *Core
	next [entity.Shards]atomic.Int64 // no timer of the shard is due before this time, in Unix milliseconds

	// Timers that are due but have unknown methods, when the shard was last read.
	unknown [entity.Shards]atomic.Int64

	// The time of the oldest timer that was due when the shard was last read, in Unix milliseconds; 0: none was.
	oldest [entity.Shards]atomic.Int64

	paused        atomic.Bool // for BeginTimers
	refiring      atomic.Bool // all timers are being run early; see refireAll
	restartRefire atomic.Bool // refiring starts again from the first timer

	ticking sync.Mutex       // held by tick; guards the fields up to mu
	first   uint16           // the shard that tick reads first: one that had to wait last time
	shard   uint16           // the shard whose timers are being refired; entity.Shards: all have been
	last    *entity.DueTimer // the last refired timer of that shard; nil: none yet

	mu     sync.Mutex // guards what is below
	firing map[timerKey]*timerAttempt
	waits  int  // how many of these wait for another attempt
	behind bool // more timers are due than may run at once
}

// A timerKey names a timer.
type timerKey struct {
	ref  entity.Ref
	name string
}

// timerAttempt is a timer that is running or waiting for a retry.
type timerAttempt struct {
	panics  int
	tries   int
	waiting bool
}

const (
	// maxFiring bounds the timers that run at once; the others wait in the store. At 20 µs
	// each, 1,024 take a fiftieth of a second.
	maxFiring = 1024
	// maxFiringShard bounds those of one shard in one tick, so that a busy shard does not
	// delay the others.
	maxFiringShard = maxFiring / 16
	// unreadableWait is the delay before the timers of a shard are read again after an
	// error. Each attempt writes a line to the log.
	unreadableWait = time.Minute
)

// noTimer is the time of the next timer where there is none.
const noTimer = math.MaxInt64

// BeginTimers ends what Config.TimersPaused has asked for.
func (c *Core) BeginTimers() { c.timers.paused.Store(false) }

// FireOverdue runs the timers that are due, without waiting for the next Tick, and reports whether
// any that was due at a time has yet to take effect. Timers that have failed or cannot be read do not
// count: waiting would not help.
func (c *Core) FireOverdue(at time.Time) (left bool) {
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	for shard := uint16(0); shard < entity.Shards && !left; shard++ {
		_, _ = entity.DueTimers(view, shard, at, func(d entity.DueTimer) bool { // tick reports errors.
			left = c.policies[d.Ref.Tenant] != nil && c.Registry.HasTimerMethod(&d) && !c.timers.failed(&d)
			return !left
		})
	}
	if left {
		c.timers.tick()
	}
	return left
}

// failed reports whether a timer needs more than one attempt.
func (t *timerRunner) failed(d *entity.DueTimer) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	f := t.firing[keyOf(d)]
	return f != nil && f.tries > 0
}

// tick runs the timers that are due.
func (t *timerRunner) tick() {
	if t.paused.Load() {
		return
	}
	t.ticking.Lock()
	defer t.ticking.Unlock()
	c := t.core
	now := c.Now()
	first := t.first
	for i := range uint16(entity.Shards) {
		shard := (first + i) % entity.Shards
		if t.next[shard].Load() > now.UnixMilli() {
			continue
		}
		room := t.capacity()
		if room == 0 {
			t.first = shard
			t.oldest[shard].CompareAndSwap(0, now.UnixMilli())
			return
		}
		if err := t.fire(shard, now, min(room, maxFiringShard)); err != nil {
			c.metrics.unreadable.Inc()
			c.Log.Error("the timers of a shard cannot be read; they are tried again", "shard", shard, "error", err)
			t.oldest[shard].CompareAndSwap(0, now.UnixMilli())
			t.noteDue(shard, now.Add(unreadableWait).UnixMilli())
		}
	}
	if t.restartRefire.Swap(false) {
		t.shard, t.last = 0, nil
		t.refiring.Store(true)
	}
	if t.refiring.Load() {
		t.refireSome()
	}
}

// refireAll runs every timer once, whenever it is due. It is called when the time was set
// back: timers that were set while the clock was ahead would be late. A command that comes
// too early sets its timer again. If the node stops before all have run, it starts again
// from the first one.
func (t *timerRunner) refireAll() {
	t.refiring.Store(true) // The next commit stores it.
	t.restartRefire.Store(true)
}

// refireSome refires as many timers as may run now. If the timers of a shard cannot be
// read, they run when they are due.
func (t *timerRunner) refireSome() {
	c := t.core
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	room := t.capacity()
	for ; t.shard < entity.Shards && room > 0; t.shard++ {
		err := entity.TimersAfter(view, t.shard, t.last, func(d entity.DueTimer) bool {
			t.last = &d
			if c.policies[d.Ref.Tenant] != nil && c.Registry.HasTimerMethod(&d) && t.begin(&d) {
				c.post(d.Ref, &Job{due: &d}, 0)
				room--
			}
			return room > 0
		})
		if err != nil {
			c.metrics.unreadable.Inc()
			c.Log.Error("the timers of a shard cannot be read; some may come late", "shard", t.shard, "error", err)
		}
		if room == 0 {
			t.markBehind()
			return
		}
		t.last = nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.shard == entity.Shards && len(t.firing) == 0 {
		t.refiring.Store(false)
	}
}

// capacity returns how many more timers may run now. If it is 0, tick is called again when the
// running ones are done.
func (t *timerRunner) capacity() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	room := max(0, maxFiring-len(t.firing))
	t.behind = t.behind || room == 0
	return room
}

// fire runs at most the given number of timers of a shard that are due. It skips timers of
// tenants that are not configured, and those with unknown methods.
func (t *timerRunner) fire(shard uint16, now time.Time, most int) error {
	c := t.core
	t.next[shard].Store(noTimer) // Timers that are set from now on lower it again.
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	posted, oldest, unknown, yielding := 0, int64(0), int64(0), map[entity.Ref]int{}
	next, err := entity.DueTimers(view, shard, now, func(d entity.DueTimer) bool {
		if c.policies[d.Ref.Tenant] == nil {
			return true
		}
		if !c.Registry.HasTimerMethod(&d) {
			unknown++
			c.logUnknownMethod(d.Method())
			return true
		}
		oldest = cmp.Or(oldest, d.At) // Its row stays until it is done.
		if posted == most {
			t.markBehind()
			return false
		}
		if !c.outbox.defersTimer(&d, yielding) && t.begin(&d) {
			posted++
			c.post(d.Ref, &Job{due: &d}, 0)
		}
		return true
	})
	if err != nil {
		return fmt.Errorf("read the timers of shard %d: %w", shard, err)
	}
	t.unknown[shard].Store(unknown)
	if t.oldest[shard].Store(oldest); oldest != 0 {
		next = now.UnixMilli()
	}
	if next != 0 {
		t.noteDue(shard, next)
	}
	return nil
}

// markBehind notes that more timers are due than may run at once.
func (t *timerRunner) markBehind() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.behind = true
}

// noteDue notes that a timer of a shard is due at a time.
func (t *timerRunner) noteDue(shard uint16, at int64) {
	for {
		old := t.next[shard].Load()
		if old <= at || t.next[shard].CompareAndSwap(old, at) {
			return
		}
	}
}

// begin reports whether a timer is to be run now. It returns false if it is running.
func (t *timerRunner) begin(d *entity.DueTimer) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.firing == nil {
		t.firing = map[timerKey]*timerAttempt{}
	}
	k := keyOf(d)
	if t.firing[k] != nil {
		return false
	}
	t.firing[k] = &timerAttempt{}
	return true
}

func keyOf(d *entity.DueTimer) timerKey { return timerKey{d.Ref, d.Name()} }

// released handles what a durable outcome says about timers.
func (t *timerRunner) released(it *commitItem) {
	if it.out.NextTimer != 0 && !t.core.Mutant.Is(mutant.TimerDropped) {
		t.noteDue(it.activation.Ref().Shard(), it.out.NextTimer)
	}
	if it.out.NextTimer != 0 && time.UnixMilli(it.at).Sub(t.core.Now()) > maxLate {
		t.restartRefire.Store(true) // The timer was not in the store yet when the time was set back.
	}
	if it.job == nil || it.job.due == nil {
		return
	}
	d := it.job.due
	switch {
	case it.out.Panic != "", it.out.Fault != nil:
		t.scheduleRetry(d, it.out.Err.Msg, true)
	case it.out.ExceededLimit != "":
		t.deadLetter(d, "it exceeds the limits of one step: "+it.out.ExceededLimit)
	case it.out.Err != nil && it.out.Err.Code == entity.Unsupported && len(it.out.Writes) == 0:
		t.deadLetter(d, it.out.Err.Msg)
	case it.out.Err != nil && it.out.Err.Code == entity.Overloaded:
		t.scheduleRetry(d, it.out.Err.Msg, false)
	default:
		t.done(d)
	}
}

// done removes a timer that has run. After the last one it reads the next ones at once, if
// there are more.
func (t *timerRunner) done(d *entity.DueTimer) {
	t.mu.Lock()
	k := keyOf(d)
	if f := t.firing[k]; f != nil && f.waiting {
		t.waits--
	}
	delete(t.firing, k)
	goOn := t.behind && len(t.firing) == t.waits
	if goOn {
		t.behind = false
	}
	t.mu.Unlock()
	if goOn {
		t.core.Scheduler.Query(t.tick) // If the pool is full, Core.Tick does it.
	}
}

// scheduleRetry runs a timer once more, after a delay. One that panics too often becomes a dead
// letter. If several copies of it fail, it is retried once.
func (t *timerRunner) scheduleRetry(d *entity.DueTimer, reason string, panicked bool) {
	t.mu.Lock()
	f := t.firing[keyOf(d)]
	if f == nil || f.waiting {
		t.mu.Unlock()
		return // A copy that came late.
	}
	if panicked {
		f.panics++
	}
	if f.panics >= maxTries {
		first := f.panics == maxTries && panicked
		t.mu.Unlock()
		if first { // If there are more, it is being dead-lettered already.
			t.deadLetter(d, reason)
		}
		return
	}
	wait := min(retryAfter<<min(f.tries, 30), maxRetryAfter)
	f.tries++
	f.waiting = true
	t.waits++
	t.mu.Unlock()
	t.core.Scheduler.After(wait, func() {
		t.mu.Lock()
		still := t.firing[keyOf(d)] == f
		if still {
			f.waiting = false
			t.waits--
		}
		t.mu.Unlock()
		if still {
			t.core.post(d.Ref, &Job{due: d}, 0)
		}
	})
}

// deadLetter moves a timer that cannot be run to the dead letters. Its row belongs to the entity,
// so this is a job of the entity.
func (t *timerRunner) deadLetter(d *entity.DueTimer, reason string) {
	t.core.metrics.parked.Inc()
	t.core.Log.Error("a timer became a dead letter", "method", d.Method(), "reason", reason)
	t.core.post(d.Ref, &Job{due: d, deadLetterReason: reason}, 0)
}
