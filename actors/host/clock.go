package host

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"

	"kith.example/actors/entity"
)

// The server keeps its own time, by adding monotonic elapsed time to the last trusted time. While the
// system clock is close, the server slews toward it. If the system clock jumps, the server ignores it
// until an operator accepts it. A wrong clock therefore cannot misdate events or expire data early.
//
// The time survives a process restart, because each commit stores the machine's uptime. After a reboot,
// the server adopts the system clock if it is close to the last commit, or once it is synchronized with
// time servers. Until then, time continues from the last commit.

const (
	// maxClockOffset is the largest offset at which the system clock is still trusted. NTP corrections are
	// smaller, and a wrong time zone is at least this large.
	maxClockOffset = time.Hour
	// maxAutoJump is the largest jump accepted from time servers without an operator, since a jump can
	// expire data. If a machine was off for longer, the operator who starts it can confirm the time.
	maxAutoJump = 90 * 24 * time.Hour
	// slewDivisor limits clock adjustment to half of the elapsed time, so that time never runs backward.
	slewDivisor = 2
	// timeCommitInterval is how often an idle server commits in order to store the time.
	timeCommitInterval = 10 * time.Minute
	// maxLate is the largest backward correction that does not refire all timers. Timers can be late by
	// this much.
	maxLate = time.Minute
	// minSleep is the shortest detectable system suspend. Smaller differences are noise from reading two
	// clocks at different instants.
	minSleep = time.Second
	// uncertainPeriod is how long after a reboot an unsynchronized clock is treated as possibly behind. A
	// machine without a clock battery resumes from its shutdown time until it reaches a time server.
	uncertainPeriod = 24 * time.Hour
	// maxLeaderSkew is the tolerated difference between a node's time and its leader's. It exceeds the
	// network latency between them.
	maxLeaderSkew = 200 * time.Millisecond
	// maxLags limits the recorded clock lags, because every commit stores them.
	maxLags = 4
)

// ClockStatus is the operating system's report on its clock.
type ClockStatus struct {
	Boot   uint64        // boot id; 0 if unknown
	Uptime time.Duration // since the boot, including sleep
	Synced bool          // the clock is synchronized with time servers
}

// fastClock runs faster than real time, for development. It reports no ClockStatus.
type fastClock struct {
	base  Clock
	zero  time.Time // the time at which base.Elapsed was 0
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

	mu     sync.Mutex // serializes updates of anchor, and guards the fields below
	warned bool       // the rejected system clock has been logged
}

// clockAnchor pairs a trusted time with a reading of the monotonic clock. The current time is
// derived from it.
type clockAnchor struct {
	at      time.Time
	elapsed time.Duration // Clock.Elapsed at that moment
	slept   time.Duration // how long the machine had slept since the boot
	offset  time.Duration // how far the system clock was ahead, if it is trusted
	synced  bool          // the system clock was synchronized and within maxClockOffset
	guessed bool          // time continues from the last commit, because no clock is trusted after a reboot

	rejected       bool               // the machine's clock is too far off
	uncertainSince int64              // Unix milliseconds since which the time may be behind, or 0
	lags           []*entity.ClockLag // copy on write
}

// jump sets a new trusted time. A large forward jump records a lag, because events from the uncertain
// period may be that much newer than their timestamps.
func (n *clockAnchor) jump(to time.Time) {
	var lags []*entity.ClockLag
	for _, l := range n.lags { // Undoing an earlier jump also reduces its lag.
		if by := min(l.By, to.UnixMilli()-l.Through); by > 0 {
			lags = append(lags, &entity.ClockLag{From: l.From, Through: l.Through, By: by})
		}
	}
	if by := to.Sub(n.at); by > maxClockOffset && n.uncertainSince != 0 && n.uncertainSince < n.at.UnixMilli() {
		lags = append(lags, &entity.ClockLag{From: n.uncertainSince, Through: n.at.UnixMilli(), By: by.Milliseconds()})
	}
	n.at = to
	n.uncertainSince = 0
	n.lags = lags[max(0, len(lags)-maxLags):]
}

// start initializes the time from the last commit, or from the system clock if the operator has confirmed
// it (right). It returns the result of adjust.
func (k *serverClock) start(clock Clock, last entity.CommitMeta, right bool) (jumped time.Duration) {
	w := clock.Status()
	k.clock = clock
	k.boot = w.Boot
	machine := clock.Now().Round(0)
	now := &clockAnchor{at: last.At, elapsed: clock.Elapsed(), uncertainSince: last.UncertainSince, lags: last.Lags}
	now.slept = w.Uptime - now.elapsed
	switch {
	case right || last.At.IsZero():
		now.jump(machine)
	case w.Boot != 0 && w.Boot == last.Boot && w.Uptime >= last.Uptime:
		now.at = last.At.Add(w.Uptime - last.Uptime)
		now.synced = last.Synced
	default:
		now.uncertainSince = cmp.Or(now.uncertainSince, last.At.UnixMilli())
		now.guessed = machine.Before(last.At) || machine.Sub(last.At) > maxClockOffset
		if !now.guessed {
			now.at = machine
		}
	}
	k.anchor.Store(now)
	return k.adjust() // Adopt a synchronized clock before anything is timestamped.
}

// now returns the server's time.
func (k *serverClock) now() time.Time { return k.anchor.Load().after(k.clock.Elapsed()) }

func (n *clockAnchor) after(elapsed time.Duration) time.Time {
	passed := elapsed - n.elapsed
	return n.at.Add(passed + min(max(n.offset, -passed/slewDivisor), passed/slewDivisor))
}

// offset returns how far the system clock is ahead of the server's time, or 0 if it is within
// maxClockOffset.
func (k *serverClock) offset() time.Duration {
	if off := k.clock.Now().Round(0).Sub(k.now()); off.Abs() > maxClockOffset {
		return off
	}
	return 0
}

// adjust slews toward the system clock if it is close, or jumps to it if it has just become synchronized.
// It returns the size of the jump, or 0.
func (k *serverClock) adjust() (jumped time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	w := k.clock.Status()
	old := k.anchor.Load()
	now := &clockAnchor{
		elapsed:        k.clock.Elapsed(),
		slept:          old.slept,
		synced:         old.synced,
		guessed:        old.guessed,
		uncertainSince: old.uncertainSince,
		lags:           old.lags,
	}
	now.at = old.after(now.elapsed)
	if slept := w.Uptime - now.elapsed; w.Boot != 0 && slept-old.slept >= minSleep {
		now.at = now.at.Add(slept - old.slept)
		now.slept = slept
	}
	off := k.clock.Now().Round(0).Sub(now.at)
	switch {
	case off.Abs() <= maxClockOffset:
		now.offset = off
		now.synced = old.synced || w.Synced
		now.guessed = false
		if now.synced || now.at.UnixMilli()-now.uncertainSince > uncertainPeriod.Milliseconds() {
			now.uncertainSince = 0
		}
	case w.Synced && !old.synced && off.Abs() <= maxAutoJump:
		now.jump(now.at.Add(off))
		now.synced = true
		now.guessed = false
		jumped = off
	default:
		now.rejected = true
		now.uncertainSince = cmp.Or(now.uncertainSince, old.at.UnixMilli())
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

// follow adopts the cluster leader's time, unless the difference is within maxLeaderSkew.
func (k *serverClock) follow(leader time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	old := k.anchor.Load()
	elapsed := k.clock.Elapsed()
	if old.guessed || leader.Sub(old.after(elapsed)).Abs() > maxLeaderSkew {
		k.anchor.Store(&clockAnchor{at: leader, elapsed: elapsed, slept: k.clock.Status().Uptime - elapsed})
	}
}

// takeOver inherits the clock state from the previous leader's last commit, and ensures that the time is
// not earlier than that commit.
func (k *serverClock) takeOver(last entity.CommitMeta) {
	k.mu.Lock()
	defer k.mu.Unlock()
	now := *k.anchor.Load()
	elapsed := k.clock.Elapsed()
	now.at = now.after(elapsed)
	now.elapsed = elapsed
	now.offset = 0
	now.slept = k.clock.Status().Uptime - elapsed
	if now.at.Before(last.At) {
		now.at = last.At
	}
	now.synced = last.Synced && !now.guessed
	now.uncertainSince = cmp.Or(last.UncertainSince, now.uncertainSince)
	now.lags = last.Lags
	k.anchor.Store(&now)
}

// FollowClock adopts the cluster leader's time, so that a node with a wrong clock uses the right time even
// if it becomes the leader.
func (r *Replica) FollowClock(leader time.Time) {
	if r.core.Load() == nil {
		r.time.follow(leader)
	}
}

// commitMeta returns the metadata to store with a commit.
func (k *serverClock) commitMeta() entity.CommitMeta {
	n := k.anchor.Load()
	elapsed := k.clock.Elapsed()
	k.lastCommit.Store(int64(elapsed))
	m := entity.CommitMeta{At: n.after(elapsed), Boot: k.boot, Uptime: elapsed + n.slept, Synced: n.synced, Lags: n.lags}
	if n.rejected { // Persist the uncertainty only if the clocks actually disagree.
		m.UncertainSince = n.uncertainSince
	}
	return m
}

// Now returns the server's time. Use it instead of the system clock.
func (r *Replica) Now() time.Time {
	return r.time.now()
}

// MaxNow returns the later of the server's time and the system clock, since an untrusted clock may still
// be correct.
func (r *Replica) MaxNow() time.Time {
	now := r.Now()
	clock := r.Clock.Now().Round(0)
	if clock.After(now) {
		return clock
	}
	return now
}

// ClockOffset returns how far an untrusted system clock is ahead of the server's time, or 0 if the clock
// is trusted.
func (r *Replica) ClockOffset() time.Duration { return r.time.offset() }

// ClockGuessed reports whether the time continues from the last commit because no clock has been trusted
// since a reboot. New events would then be dated too early, so a starting server waits for time servers.
func (r *Replica) ClockGuessed() bool { return r.time.anchor.Load().guessed }

// AcceptClock sets the server's time to the machine's clock, which the operator has
// confirmed. It returns the difference.
func (c *Core) AcceptClock() time.Duration {
	by := c.time.accept()
	c.clockMoved(by, "accepted by operator")
	return by
}

// clockMoved logs and persists a time jump, and refires all timers after a backward jump.
func (c *Core) clockMoved(by time.Duration, why string) {
	c.logMove(by, why)
	if by < -maxLate {
		c.timers.refireAll()
	}
	c.commitTime()
}

func (r *Replica) logMove(by time.Duration, why string) {
	if by.Abs() > maxClockOffset {
		r.Log.Warn("server time set to the system clock", "moved", by, "why", why)
	}
}

// commitMeta returns the metadata to store with a commit.
func (c *Core) commitMeta() entity.CommitMeta {
	m := c.time.commitMeta()
	m.At = c.Now()
	m.Refiring = c.timers.refiring.Load()
	m.Consumers = c.consumers.progress()
	return m
}

// commitTime triggers a commit in order to store the time. Sync overwrites the placeholder row.
func (c *Core) commitTime() {
	c.push(0, commitItem{out: entity.Outcome{Writes: []entity.Write{entity.RevisionRow(0, c.commitMeta())}}})
}

// compareClocks adjusts the server's time, and logs when the system clock is rejected or trusted again.
func (c *Core) compareClocks() {
	if c.time.clock.Elapsed()-time.Duration(c.time.lastCommit.Load()) >= timeCommitInterval && !c.full() {
		c.commitTime()
	}
	if by := c.time.adjust(); by != 0 {
		c.clockMoved(by, "synchronized with time servers")
	}
	off := c.time.offset()
	c.time.mu.Lock()
	defer c.time.mu.Unlock()
	switch {
	case off != 0 && !c.time.warned:
		c.Log.Error("system clock jumped and is being ignored; correct the clock "+
			"or, if it is right, run: kith clock accept", "ahead", off, "time", c.time.now().UTC())
	case off == 0 && c.time.warned:
		c.Log.Info("system clock is trusted again")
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
	if id, err := bootID(); err == nil {
		m.boot = max(1, xxhash.Sum64(id))
	}
	return m
}

// Now returns the wall clock time.
func (systemClock) Now() time.Time { return time.Now() }

// Elapsed returns the monotonic time since startup, excluding system suspend.
func (m systemClock) Elapsed() time.Duration { return time.Since(m.start) }
