package host

import (
	"cmp"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
)

// timerRunner fires timers when they are due. Timers live in the store. The runner tracks only each
// shard's next due time and the timers in flight.
type timerRunner struct {
	core *Core
	next [entity.Shards]atomic.Int64 // no timer of the shard is due before this time, in Unix milliseconds

	// unknown counts the due timers with unknown methods, as of each shard's last scan.
	unknown [entity.Shards]atomic.Int64

	// oldest is the time of the oldest due timer at each shard's last scan, in Unix milliseconds, or 0.
	oldest [entity.Shards]atomic.Int64

	paused        atomic.Bool // set until BeginTimers
	refiring      atomic.Bool // all timers are being run early; see refireAll
	restartRefire atomic.Bool // refiring starts again from the first timer

	ticking sync.Mutex       // held by tick; guards the fields up to mu
	first   uint16           // the shard where the last tick ran out of capacity
	shard   uint16           // the shard being refired; entity.Shards when finished
	last    *entity.DueTimer // the last timer refired in that shard, or nil

	mu     sync.Mutex // guards the fields below
	firing map[timerKey]*timerAttempt
	waits  int  // number of entries in firing that are in backoff
	behind bool // more timers are due than may run at once
}

// A timerKey identifies a timer.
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
	// maxFiring limits the timers in flight to about 20 ms of work, at 20 µs each.
	maxFiring = 1024
	// maxFiringShard limits the timers per shard and tick, so that a busy shard does not starve the rest.
	maxFiringShard = maxFiring / 16
	// unreadableWait is the delay before the timers of a shard are read again after an
	// error. Each attempt writes a line to the log.
	unreadableWait = time.Minute
)

// noTimer is the next due time of a shard without timers.
const noTimer = math.MaxInt64

// BeginTimers starts the timers that Config.TimersPaused held back.
func (c *Core) BeginTimers() { c.timers.paused.Store(false) }

// FireOverdue fires due timers without waiting for the next Tick. It reports whether any timer due by at
// has yet to take effect. It ignores failing and unreadable timers, because waiting for them would not
// help. A server calls it before it accepts clients, because filtering expired messages in each query would miss
// their forwarded copies, pins and files.
func (c *Core) FireOverdue(at time.Time) (left bool) {
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	for shard := c.Owned().First; shard < c.Owned().End && !left; shard++ {
		_, _ = entity.DueTimers(view, shard, at, func(d entity.DueTimer) bool { // tick reports errors.
			left = c.Policy(d.Ref.Tenant) != nil && c.canFire(&d) && !c.timers.failed(&d)
			return !left
		})
	}
	if left {
		c.timers.tick()
	}
	return left
}

// failed reports whether a timer is being retried.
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
		if t.next[shard].Load() > now.UnixMilli() || !c.Owned().Has(shard) {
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
			c.Log.Error("failed to read timers; will retry", "shard", shard, "error", err)
			t.oldest[shard].CompareAndSwap(0, now.UnixMilli())
			t.noteDue(shard, now.Add(unreadableWait).UnixMilli())
		}
	}
	if t.restartRefire.Swap(false) {
		t.shard = 0
		t.last = nil
		t.refiring.Store(true)
	}
	if t.refiring.Load() {
		t.refireSome()
	}
}

// refireAll fires every timer once, regardless of its due time. It is called after the clock is set back,
// when timers set under the wrong clock would otherwise be late. A command that fires early reschedules
// itself. If the node restarts midway, the pass starts over.
func (t *timerRunner) refireAll() {
	t.refiring.Store(true) // The next commit stores it.
	t.restartRefire.Store(true)
}

// refireSome continues refireAll up to the available capacity. Timers in an unreadable shard are skipped,
// and fire at their due time.
func (t *timerRunner) refireSome() {
	c := t.core
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	room := t.capacity()
	for ; t.shard < entity.Shards && room > 0; t.shard++ {
		if !c.Owned().Has(t.shard) {
			continue
		}
		err := entity.TimersAfter(view, t.shard, t.last, func(d entity.DueTimer) bool {
			t.last = &d
			if c.Policy(d.Ref.Tenant) != nil && c.canFire(&d) && t.begin(&d) {
				c.post(d.Ref, &Job{due: &d}, 0)
				room--
			}
			return room > 0
		})
		if err != nil {
			c.metrics.unreadable.Inc()
			c.Log.Error("failed to read timers; some may fire late", "shard", t.shard, "error", err)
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

// fire starts a limited number of a shard's due timers. It skips timers with an unconfigured tenant or an
// unknown method.
func (t *timerRunner) fire(shard uint16, now time.Time, most int) error {
	c := t.core
	t.next[shard].Store(noTimer) // noteDue lowers it for timers set during the scan.
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	posted := 0
	oldest := int64(0)
	unknown := int64(0)
	yielding := map[entity.Ref]int{}
	next, err := entity.DueTimers(view, shard, now, func(d entity.DueTimer) bool {
		if c.Policy(d.Ref.Tenant) == nil {
			return true
		}
		if !c.Registry.HasTimerMethod(&d) {
			unknown++
			c.logUnknownMethod(d.Method())
			return true
		}
		if !c.canFire(&d) {
			return true // resumeAfterUpgrade scans the shard again.
		}
		oldest = cmp.Or(oldest, d.At) // Running timers still have rows, so they count.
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
	t.oldest[shard].Store(oldest)
	if oldest != 0 {
		next = now.UnixMilli()
	}
	if next != 0 {
		t.noteDue(shard, next)
	}
	return nil
}

// markBehind records that more timers are due than can run at once.
func (t *timerRunner) markBehind() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.behind = true
}

// noteDue lowers a shard's next due time to at.
func (t *timerRunner) noteDue(shard uint16, at int64) {
	for {
		old := t.next[shard].Load()
		if old <= at || t.next[shard].CompareAndSwap(old, at) {
			return
		}
	}
}

// begin marks a timer as in flight. It returns false if it already is.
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

// released updates the timer state from a durable outcome.
func (t *timerRunner) released(it *commitItem) {
	if it.out.NextTimer != 0 {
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
		t.deadLetter(d, "step limit exceeded: "+it.out.ExceededLimit)
	case it.out.Err != nil && it.out.Err.Code == entity.Unsupported && len(it.out.Writes) == 0:
		t.deadLetter(d, it.out.Err.Msg)
	case it.out.Err != nil && it.out.Err.Code == entity.Overloaded:
		t.scheduleRetry(d, it.out.Err.Msg, false)
	default:
		t.done(d)
	}
}

// done marks a timer as finished. If it was the last one running and more are due, it schedules another
// tick immediately.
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

// scheduleRetry refires a timer after a backoff, unless a retry is already scheduled. After maxTries
// panics, the timer becomes a dead letter.
func (t *timerRunner) scheduleRetry(d *entity.DueTimer, reason string, panicked bool) {
	t.mu.Lock()
	f := t.firing[keyOf(d)]
	if f == nil || f.waiting {
		t.mu.Unlock()
		return // Late duplicate.
	}
	if panicked {
		f.panics++
	}
	if f.panics >= maxTries {
		first := f.panics == maxTries && panicked
		t.mu.Unlock()
		if first { // Otherwise it is already being dead-lettered.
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
	t.core.Log.Error("timer failed; stored as a dead letter", "method", d.Method(), "reason", reason)
	t.core.post(d.Ref, &Job{due: d, deadLetterReason: reason}, 0)
}
