package host

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"kith/actors/entity"
	"kith/actors/mutant"
)

// The server keeps its own time: it adds the time that has passed, by a clock that cannot
// be set, to the last moment whose time was reliable. It adjusts this to the machine's
// clock as long as the two are close. If the machine's clock jumps, the server ignores it
// until an operator confirms it. So a wrong clock never stamps an event, and never deletes
// anything too early.
//
// After a restart of the server the count continues, because the last commit contains the
// machine's uptime. After a reboot of the machine it cannot. Then the server uses the
// machine's clock if it is close to the last commit, or once it follows time servers;
// until then it continues from the last commit.

const (
	// maxOff is how far the machine's clock may be from the server's time to be used. Time
	// servers correct less than this; a wrong time zone is at least as much.
	maxOff = time.Hour
	// maxBelieved is how far time servers may move the time without an operator, because that
	// deletes data. 90 d: whoever starts a machine that was off for longer is there to confirm it.
	maxBelieved = 90 * 24 * time.Hour
	// follow is how fast the server's time is adjusted: by one second in two, so that it
	// never runs backwards.
	follow = 2
	// beatEvery is the longest time without a commit. Each commit stores the time.
	beatEvery = 10 * time.Minute
	// maxLate is how far the time may be set back before all timers are recalled. It is how
	// late they may be otherwise.
	maxLate = time.Minute
	// minSleep is the shortest sleep of the machine that is noticed, because its clocks
	// cannot be read at the same instant.
	minSleep = time.Second
	// doubtFor is how long after a reboot a clock without time servers may still turn out to be behind.
	// 1 d: a machine without a battery begins where it stopped, and finds them when it has a network.
	doubtFor = 24 * time.Hour
	// maxApart is how far the time of a node may be from that of its leader. More than a message between them takes.
	maxApart = 200 * time.Millisecond
	// maxLags bounds the corrections that are remembered, because each commit stores them.
	maxLags = 4
)

// A ClockStatus is what the machine knows about its clock.
type ClockStatus struct {
	Boot   uint64        // identifies the current boot; 0: unknown
	Uptime time.Duration // since the boot, including sleep
	Synced bool          // the clock follows time servers
}

// A fast clock shows a developer in minutes what takes hours. It knows nothing of its machine.
type fast struct {
	slow  Clock
	zero  time.Time // when slow.Elapsed was 0
	speed time.Duration
}

func hurried(slow Clock, speed uint16) Clock {
	if speed <= 1 {
		return slow
	}
	return fast{slow, slow.Now().Add(-slow.Elapsed() * time.Duration(speed)), time.Duration(speed)}
}

// Now implements Clock.
func (f fast) Now() time.Time { return f.zero.Add(f.Elapsed()) }

// Elapsed implements Clock.
func (f fast) Elapsed() time.Duration { return f.slow.Elapsed() * f.speed }

// Status implements Clock.
func (fast) Status() ClockStatus { return ClockStatus{} }

// A timekeeper keeps the server's time.
type timekeeper struct {
	clock Clock
	boot  uint64
	known atomic.Pointer[known]

	beaten atomic.Int64 // Clock.Elapsed when a commit last stored the time

	mu   sync.Mutex // held to replace known; guards what is below
	told bool       // the log says that the machine's clock is not used
}

// known is a moment whose time is known. The time now follows from it.
type known struct {
	at      time.Time
	elapsed time.Duration // Clock.Elapsed at that moment
	slept   time.Duration // how long the machine had slept since the boot
	off     time.Duration // how far the machine's clock was ahead, if it is used
	vouched bool          // the machine's clock followed time servers and was close
	guessed bool          // after a reboot: the time continues from the last commit, for lack of a reliable clock

	unused  bool               // the machine's clock is too far off
	doubted int64              // since when the time may be behind, in Unix milliseconds; 0: it is not
	lags    []*entity.ClockLag // never changed, only replaced
}

// jump sets the time, which is right from now on. What has happened while it was in doubt may be as
// much younger than it seems.
func (n *known) jump(to time.Time) {
	var lags []*entity.ClockLag
	for _, l := range n.lags { // If an earlier jump is taken back, so is its lag.
		if by := min(l.By, to.UnixMilli()-l.Through); by > 0 {
			lags = append(lags, &entity.ClockLag{From: l.From, Through: l.Through, By: by})
		}
	}
	if by := to.Sub(n.at); by > maxOff && n.doubted != 0 && n.doubted < n.at.UnixMilli() {
		lags = append(lags, &entity.ClockLag{From: n.doubted, Through: n.at.UnixMilli(), By: by.Milliseconds()})
	}
	n.at, n.doubted, n.lags = to, 0, lags[max(0, len(lags)-maxLags):]
}

// start sets the time, from the last commit or, if the operator has confirmed it, from the
// machine's clock. It returns the same as look.
func (k *timekeeper) start(clock Clock, last entity.CommitMeta, right bool) (believed time.Duration) {
	w := clock.Status()
	k.clock, k.boot = clock, w.Boot
	machine := clock.Now().Round(0)
	now := &known{at: last.At, elapsed: clock.Elapsed(), doubted: last.UncertainSince, lags: last.Lags}
	now.slept = w.Uptime - now.elapsed
	switch {
	case right || last.At.IsZero():
		now.jump(machine)
	case w.Boot != 0 && w.Boot == last.Boot && w.Uptime >= last.Uptime:
		now.at, now.vouched = last.At.Add(w.Uptime-last.Uptime), last.Synced
	default:
		now.doubted = cmp.Or(now.doubted, last.At.UnixMilli())
		if now.guessed = machine.Before(last.At) || machine.Sub(last.At) > maxOff; !now.guessed {
			now.at = machine
		}
	}
	k.known.Store(now)
	return k.look() // If the clock follows time servers, use it before anything gets an old time.
}

// now returns the server's time.
func (k *timekeeper) now() time.Time { return k.known.Load().after(k.clock.Elapsed()) }

func (n *known) after(elapsed time.Duration) time.Time {
	passed := elapsed - n.elapsed
	return n.at.Add(passed + min(max(n.off, -passed/follow), passed/follow))
}

// off returns how far the machine's clock is ahead of the server's time, if it is so far
// that it is not used, or else 0.
func (k *timekeeper) off() time.Duration {
	if off := k.clock.Now().Round(0).Sub(k.now()); off.Abs() > maxOff {
		return off
	}
	return 0
}

// look adjusts the server's time to the machine's clock, if that is close or follows time
// servers. It returns the difference if it was more than maxOff.
func (k *timekeeper) look() (believed time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	w, old := k.clock.Status(), k.known.Load()
	now := &known{elapsed: k.clock.Elapsed(), slept: old.slept, vouched: old.vouched, guessed: old.guessed, doubted: old.doubted, lags: old.lags}
	now.at = old.after(now.elapsed)
	if slept := w.Uptime - now.elapsed; w.Boot != 0 && slept-old.slept >= minSleep {
		now.at, now.slept = now.at.Add(slept-old.slept), slept
	}
	off := k.clock.Now().Round(0).Sub(now.at)
	switch {
	case off.Abs() <= maxOff:
		now.off, now.vouched, now.guessed = off, old.vouched || w.Synced, false
		if now.vouched || now.at.UnixMilli()-now.doubted > doubtFor.Milliseconds() {
			now.doubted = 0
		}
	case w.Synced && !old.vouched && off.Abs() <= maxBelieved:
		now.jump(now.at.Add(off))
		now.vouched, now.guessed, believed = true, false, off
	default:
		now.unused, now.doubted = true, cmp.Or(now.doubted, old.at.UnixMilli())
	}
	k.known.Store(now)
	return believed
}

// accept sets the server's time to the machine's clock, and returns the difference.
func (k *timekeeper) accept() time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	old := k.known.Load()
	now := &known{elapsed: k.clock.Elapsed(), slept: old.slept, doubted: old.doubted, lags: old.lags}
	now.at = old.after(now.elapsed)
	now.jump(k.clock.Now().Round(0))
	k.known.Store(now)
	return now.at.Sub(old.after(now.elapsed))
}

// follow sets the time to that of a cluster's leader, unless they are close.
func (k *timekeeper) follow(leader time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	old, elapsed := k.known.Load(), k.clock.Elapsed()
	if old.guessed || leader.Sub(old.after(elapsed)).Abs() > maxApart {
		k.known.Store(&known{at: leader, elapsed: elapsed, slept: k.clock.Status().Uptime - elapsed})
	}
}

// takeOver goes on from the last commit of another leader: never before it, and with what that knew about the time.
func (k *timekeeper) takeOver(last entity.CommitMeta) {
	k.mu.Lock()
	defer k.mu.Unlock()
	now, elapsed := *k.known.Load(), k.clock.Elapsed()
	now.at, now.elapsed, now.off = now.after(elapsed), elapsed, 0
	if now.slept = k.clock.Status().Uptime - elapsed; now.at.Before(last.At) {
		now.at = last.At
	}
	now.vouched, now.doubted, now.lags = last.Synced && !now.guessed, cmp.Or(last.UncertainSince, now.doubted), last.Lags
	k.known.Store(&now)
}

// FollowClock takes the time of a cluster's leader. So a machine with a wrong clock serves the right time, also when it leads next.
func (r *Replica) FollowClock(leader time.Time) {
	if r.core.Load() == nil {
		r.time.follow(leader)
	}
}

// moment returns what a commit stores about the time.
func (k *timekeeper) moment() entity.CommitMeta {
	n, elapsed := k.known.Load(), k.clock.Elapsed()
	k.beaten.Store(int64(elapsed))
	m := entity.CommitMeta{At: n.after(elapsed), Boot: k.boot, Uptime: elapsed + n.slept, Synced: n.vouched, Lags: n.lags}
	if n.unused { // A clock that nothing has contradicted gets the benefit of the doubt.
		m.UncertainSince = n.doubted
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
func (r *Replica) ClockOffset() time.Duration { return r.time.off() }

// ClockGuessed reports whether the time continues from the last commit after a reboot,
// because no reliable clock is known yet. If the machine was off for long, new events get
// times that are too early. So a starting server waits for time servers.
func (r *Replica) ClockGuessed() bool { return r.time.known.Load().guessed }

// AcceptClock sets the server's time to the machine's clock, which the operator has
// confirmed. It returns the difference.
func (c *Core) AcceptClock() time.Duration {
	by := c.time.accept()
	c.moved(by, "an operator says so")
	return by
}

// moved is called after the time was changed. If it was set back, all timers are recalled.
func (c *Core) moved(by time.Duration, why string) {
	c.logMove(by, why)
	if by < -maxLate {
		c.timers.recall()
	}
	c.beat() // So that the next start knows it.
}

func (r *Replica) logMove(by time.Duration, why string) {
	if by.Abs() > maxOff {
		r.Log.Warn("the server's time was set to the machine's clock", "moved", by, "why", why)
	}
}

// moment returns what a commit stores about the time.
func (c *Core) moment() entity.CommitMeta {
	m := c.time.moment()
	m.At, m.Refiring, m.Consumers = c.Now(), c.timers.recalling.Load(), c.followers.progress()
	return m
}

// beat causes a commit, which stores the time. Sync writes the row again.
func (c *Core) beat() {
	c.push(0, item{out: entity.Outcome{Writes: []entity.Write{entity.RevisionRow(0, c.moment())}}})
}

// compareClocks adjusts the server's time, and logs once if the machine's clock is not used.
func (c *Core) compareClocks() {
	if c.time.clock.Elapsed()-time.Duration(c.time.beaten.Load()) >= beatEvery && !c.full() {
		c.beat()
	}
	if by := c.time.look(); by != 0 {
		c.moved(by, "it follows time servers")
	}
	off := c.time.off()
	c.time.mu.Lock()
	defer c.time.mu.Unlock()
	switch {
	case off != 0 && !c.time.told:
		c.Log.Error("the machine's clock has jumped and is not used; the server counts the time itself. Correct the clock, "+
			"or, if it is right, run: kith clock accept", "ahead", off, "time", c.time.now().UTC())
	case off == 0 && c.time.told:
		c.Log.Info("the machine's clock is used again")
	}
	c.time.told = off != 0
}
