package host

import (
	"cmp"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sys/unix"

	"kith/actors/entity"
	"kith/actors/mutant"
)

// The server keeps its own time: it adds the time that has passed, by a clock that cannot
// be set, to the last moment whose time was reliable. It adjusts this to the machine's
// clock as long as the two are close. If the machine's clock jumps, the server ignores it
// until an operator confirms it. So a wrong clock never timestamps an event, and never deletes
// anything too early.
//
// After a restart of the server the count continues, because the last commit contains the
// machine's uptime. After a reboot of the machine it cannot. Then the server uses the
// machine's clock if it is close to the last commit, or once it follows time servers;
// until then it continues from the last commit.

const (
	// maxClockOffset is how far the machine's clock may be from the server's time to be used. Time
	// servers correct less than this; a wrong time zone is at least as much.
	maxClockOffset = time.Hour
	// maxAutoJump is how far time servers may move the time without an operator, because that
	// deletes data. 90 d: whoever starts a machine that was off for longer is there to confirm it.
	maxAutoJump = 90 * 24 * time.Hour
	// slewDivisor is how fast the server's time is adjusted: by one second in two, so that it
	// never runs backwards.
	slewDivisor = 2
	// timeCommitInterval is the longest time without a commit. Each commit stores the time.
	timeCommitInterval = 10 * time.Minute
	// maxLate is how far the time may be set back before all timers are refired. It is how
	// late they may be otherwise.
	maxLate = time.Minute
	// minSleep is the shortest sleep of the machine that is noticed, because its clocks
	// cannot be read at the same instant.
	minSleep = time.Second
	// uncertainPeriod is how long after a reboot a clock without time servers may still turn out to be behind.
	// 1 d: a machine without a battery begins where it stopped, and finds them when it has a network.
	uncertainPeriod = 24 * time.Hour
	// maxLeaderSkew is how far the time of a node may be from that of its leader. More than a message between them takes.
	maxLeaderSkew = 200 * time.Millisecond
	// maxLags bounds the corrections that are remembered, because each commit stores them.
	maxLags = 4
)

// ClockStatus is the operating system's report on its clock.
type ClockStatus struct {
	Boot   uint64        // identifies the current boot; 0: unknown
	Uptime time.Duration // since the boot, including sleep
	Synced bool          // the clock follows time servers
}

// fastClock runs faster than real time, for development. It reports no ClockStatus.
type fastClock struct {
	base  Clock
	zero  time.Time // when slow.Elapsed was 0
	speed time.Duration
}

func newFastClock(slow Clock, speed uint16) Clock {
	if speed <= 1 {
		return slow
	}
	return fastClock{slow, slow.Now().Add(-slow.Elapsed() * time.Duration(speed)), time.Duration(speed)}
}

// Now implements Clock.
func (f fastClock) Now() time.Time { return f.zero.Add(f.Elapsed()) }

// Elapsed implements Clock.
func (f fastClock) Elapsed() time.Duration { return f.base.Elapsed() * f.speed }

// Status implements Clock.
func (fastClock) Status() ClockStatus { return ClockStatus{} }

// serverClock keeps the server's time, which does not follow jumps of the system clock.
type serverClock struct {
	clock  Clock
	boot   uint64
	anchor atomic.Pointer[clockAnchor]

	lastCommit atomic.Int64 // Clock.Elapsed when a commit last stored the time

	mu     sync.Mutex // held to replace known; guards what is below
	warned bool       // the log says that the machine's clock is not used
}

// clockAnchor pairs a trusted time with a reading of the monotonic clock. The current time is
// derived from it.
type clockAnchor struct {
	at      time.Time
	elapsed time.Duration // Clock.Elapsed at that moment
	slept   time.Duration // how long the machine had slept since the boot
	offset  time.Duration // how far the machine's clock was ahead, if it is used
	synced  bool          // the machine's clock followed time servers and was close
	guessed bool          // after a reboot: the time continues from the last commit, for lack of a reliable clock

	rejected       bool               // the machine's clock is too far off
	uncertainSince int64              // since when the time may be behind, in Unix milliseconds; 0: it is not
	lags           []*entity.ClockLag // never changed, only replaced
}

// jump sets the time, which is right from now on. What has happened while it was in doubt may be as
// much younger than it seems.
func (n *clockAnchor) jump(to time.Time) {
	var lags []*entity.ClockLag
	for _, l := range n.lags { // If an earlier jump is taken back, so is its lag.
		if by := min(l.By, to.UnixMilli()-l.Through); by > 0 {
			lags = append(lags, &entity.ClockLag{From: l.From, Through: l.Through, By: by})
		}
	}
	if by := to.Sub(n.at); by > maxClockOffset && n.uncertainSince != 0 && n.uncertainSince < n.at.UnixMilli() {
		lags = append(lags, &entity.ClockLag{From: n.uncertainSince, Through: n.at.UnixMilli(), By: by.Milliseconds()})
	}
	n.at, n.uncertainSince, n.lags = to, 0, lags[max(0, len(lags)-maxLags):]
}

// start sets the time, from the last commit or, if the operator has confirmed it, from the
// machine's clock. It returns the same as adjust.
func (k *serverClock) start(clock Clock, last entity.CommitMeta, right bool) (jumped time.Duration) {
	w := clock.Status()
	k.clock, k.boot = clock, w.Boot
	machine := clock.Now().Round(0)
	now := &clockAnchor{at: last.At, elapsed: clock.Elapsed(), uncertainSince: last.UncertainSince, lags: last.Lags}
	now.slept = w.Uptime - now.elapsed
	switch {
	case right || last.At.IsZero():
		now.jump(machine)
	case w.Boot != 0 && w.Boot == last.Boot && w.Uptime >= last.Uptime:
		now.at, now.synced = last.At.Add(w.Uptime-last.Uptime), last.Synced
	default:
		now.uncertainSince = cmp.Or(now.uncertainSince, last.At.UnixMilli())
		if now.guessed = machine.Before(last.At) || machine.Sub(last.At) > maxClockOffset; !now.guessed {
			now.at = machine
		}
	}
	k.anchor.Store(now)
	return k.adjust() // If the clock follows time servers, use it before anything gets an old time.
}

// now returns the server's time.
func (k *serverClock) now() time.Time { return k.anchor.Load().after(k.clock.Elapsed()) }

func (n *clockAnchor) after(elapsed time.Duration) time.Time {
	passed := elapsed - n.elapsed
	return n.at.Add(passed + min(max(n.offset, -passed/slewDivisor), passed/slewDivisor))
}

// offset returns how far the machine's clock is ahead of the server's time, if it is so far
// that it is not used, or else 0.
func (k *serverClock) offset() time.Duration {
	if off := k.clock.Now().Round(0).Sub(k.now()); off.Abs() > maxClockOffset {
		return off
	}
	return 0
}

// adjust adjusts the server's time to the machine's clock, if that is close or follows time
// servers. It returns the difference if it was more than maxClockOffset.
func (k *serverClock) adjust() (jumped time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	w, old := k.clock.Status(), k.anchor.Load()
	now := &clockAnchor{elapsed: k.clock.Elapsed(), slept: old.slept, synced: old.synced, guessed: old.guessed, uncertainSince: old.uncertainSince, lags: old.lags}
	now.at = old.after(now.elapsed)
	if slept := w.Uptime - now.elapsed; w.Boot != 0 && slept-old.slept >= minSleep {
		now.at, now.slept = now.at.Add(slept-old.slept), slept
	}
	off := k.clock.Now().Round(0).Sub(now.at)
	switch {
	case off.Abs() <= maxClockOffset:
		now.offset, now.synced, now.guessed = off, old.synced || w.Synced, false
		if now.synced || now.at.UnixMilli()-now.uncertainSince > uncertainPeriod.Milliseconds() {
			now.uncertainSince = 0
		}
	case w.Synced && !old.synced && off.Abs() <= maxAutoJump:
		now.jump(now.at.Add(off))
		now.synced, now.guessed, jumped = true, false, off
	default:
		now.rejected, now.uncertainSince = true, cmp.Or(now.uncertainSince, old.at.UnixMilli())
	}
	k.anchor.Store(now)
	return jumped
}

// accept sets the server's time to the machine's clock, and returns the difference.
func (k *serverClock) accept() time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	old := k.anchor.Load()
	now := &clockAnchor{elapsed: k.clock.Elapsed(), slept: old.slept, uncertainSince: old.uncertainSince, lags: old.lags}
	now.at = old.after(now.elapsed)
	now.jump(k.clock.Now().Round(0))
	k.anchor.Store(now)
	return now.at.Sub(old.after(now.elapsed))
}

// follow sets the time to that of a cluster's leader, unless they are close.
func (k *serverClock) follow(leader time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	old, elapsed := k.anchor.Load(), k.clock.Elapsed()
	if old.guessed || leader.Sub(old.after(elapsed)).Abs() > maxLeaderSkew {
		k.anchor.Store(&clockAnchor{at: leader, elapsed: elapsed, slept: k.clock.Status().Uptime - elapsed})
	}
}

// takeOver goes on from the last commit of another leader: never before it, and with what that knew about the time.
func (k *serverClock) takeOver(last entity.CommitMeta) {
	k.mu.Lock()
	defer k.mu.Unlock()
	now, elapsed := *k.anchor.Load(), k.clock.Elapsed()
	now.at, now.elapsed, now.offset = now.after(elapsed), elapsed, 0
	if now.slept = k.clock.Status().Uptime - elapsed; now.at.Before(last.At) {
		now.at = last.At
	}
	now.synced, now.uncertainSince, now.lags = last.Synced && !now.guessed, cmp.Or(last.UncertainSince, now.uncertainSince), last.Lags
	k.anchor.Store(&now)
}

// FollowClock takes the time of a cluster's leader. So a machine with a wrong clock serves the right time, also when it leads next.
func (r *Replica) FollowClock(leader time.Time) {
	if r.core.Load() == nil {
		r.time.follow(leader)
	}
}

// commitMeta returns what a commit stores about the time.
func (k *serverClock) commitMeta() entity.CommitMeta {
	n, elapsed := k.anchor.Load(), k.clock.Elapsed()
	k.lastCommit.Store(int64(elapsed))
	m := entity.CommitMeta{At: n.after(elapsed), Boot: k.boot, Uptime: elapsed + n.slept, Synced: n.synced, Lags: n.lags}
	if n.rejected { // A clock that nothing has contradicted gets the benefit of the doubt.
		m.UncertainSince = n.uncertainSince
	}
	return m
}

// Now returns the server's time, which everything uses.
func (r *Replica) Now() time.Time {
	if r.Mutant.Is(mutant.ClockTrusted) {
		return r.Clock.Now()
	}
	return r.time.now()
}

// MaxNow returns the later of the server's time and the machine's clock, which may be right
// although it is not used.
func (r *Replica) MaxNow() time.Time {
	now, clock := r.Now(), r.Clock.Now().Round(0)
	if clock.After(now) {
		return clock
	}
	return now
}

// ClockOffset returns how far the machine's clock is ahead of the server's time, or 0 if it is
// used.
func (r *Replica) ClockOffset() time.Duration { return r.time.offset() }

// ClockGuessed reports whether the time continues from the last commit after a reboot,
// because no reliable clock is known yet. If the machine was off for long, new events get
// times that are too early. So a starting server waits for time servers.
func (r *Replica) ClockGuessed() bool { return r.time.anchor.Load().guessed }

// AcceptClock sets the server's time to the machine's clock, which the operator has
// confirmed. It returns the difference.
func (c *Core) AcceptClock() time.Duration {
	by := c.time.accept()
	c.clockMoved(by, "an operator says so")
	return by
}

// clockMoved is called after the time was changed. If it was set back, all timers are refired.
func (c *Core) clockMoved(by time.Duration, why string) {
	c.logMove(by, why)
	if by < -maxLate {
		c.timers.refireAll()
	}
	c.commitTime() // So that the next start knows it.
}

func (r *Replica) logMove(by time.Duration, why string) {
	if by.Abs() > maxClockOffset {
		r.Log.Warn("the server's time was set to the machine's clock", "moved", by, "why", why)
	}
}

// commitMeta returns what a commit stores about the time.
func (c *Core) commitMeta() entity.CommitMeta {
	m := c.time.commitMeta()
	m.At, m.Refiring, m.Consumers = c.Now(), c.timers.refiring.Load(), c.consumers.progress()
	return m
}

// commitTime causes a commit, which stores the time. Sync writes the row again.
func (c *Core) commitTime() {
	c.push(0, commitItem{out: entity.Outcome{Writes: []entity.Write{entity.RevisionRow(0, c.commitMeta())}}})
}

// compareClocks adjusts the server's time, and logs once if the machine's clock is not used.
func (c *Core) compareClocks() {
	if c.time.clock.Elapsed()-time.Duration(c.time.lastCommit.Load()) >= timeCommitInterval && !c.full() {
		c.commitTime()
	}
	if by := c.time.adjust(); by != 0 {
		c.clockMoved(by, "it follows time servers")
	}
	off := c.time.offset()
	c.time.mu.Lock()
	defer c.time.mu.Unlock()
	switch {
	case off != 0 && !c.time.warned:
		c.Log.Error("the machine's clock has jumped and is not used; the server counts the time itself. Correct the clock, "+
			"or, if it is right, run: kith clock accept", "ahead", off, "time", c.time.now().UTC())
	case off == 0 && c.time.warned:
		c.Log.Info("the machine's clock is used again")
	}
	c.time.warned = off != 0
}

// systemClock is the operating system's Clock.
type systemClock struct {
	start time.Time
	boot  uint64
}

// SystemClock returns the Clock of this machine.
func SystemClock() Clock {
	m := systemClock{start: time.Now()}
	if id, err := os.ReadFile("/proc/sys/kernel/random/boot_id"); err == nil {
		m.boot = max(1, xxhash.Sum64(id))
	}
	return m
}

// Now is the time of day.
func (systemClock) Now() time.Time { return time.Now() }

// Elapsed is the time since the start, without that in which the machine slept.
func (m systemClock) Elapsed() time.Duration { return time.Since(m.start) }

// maxError is the kernel's estimated error from which on its clock does not follow a time
// server. Setting the clock by hand sets the estimate to this value.
const maxError = 16 * time.Second

// Status reads from the kernel. What cannot be read is left zero.
func (m systemClock) Status() (w ClockStatus) {
	var up unix.Timespec
	if m.boot != 0 && unix.ClockGettime(unix.CLOCK_BOOTTIME, &up) == nil {
		w.Boot, w.Uptime = m.boot, time.Duration(up.Nano())
	}
	var t unix.Timex
	_, err := unix.Adjtimex(&t)
	w.Synced = err == nil && time.Duration(t.Maxerror)*time.Microsecond < maxError
	return w
}
