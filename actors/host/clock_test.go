package host

import (
	"testing"
	"time"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

// wantTime emits an event and checks its timestamp.
func (n *node) wantTime(what string, want time.Time) {
	n.t.Helper()
	seq := n.numbers(1, Say("x"))[0]
	n.Replay(n.caller("acme", "ann"), nil, entity.Conversation(n.tenant("acme"), 1), seq-1, 1, func(p entity.Page) {
		if got := time.UnixMilli(p.Events[0].At); !got.Equal(want) {
			n.t.Errorf("%s it is %v, want %v", what, got.UTC(), want)
		}
	})
	n.answer()
}

func (n *node) wantOff(what string, want time.Duration) {
	n.t.Helper()
	if got := n.ClockOffset(); got != want {
		n.t.Errorf("%s the clock is off by %v, want %v", what, got, want)
	}
}

func TestClock_IgnoresSystemClockJump(t *testing.T) {
	const year = 365 * 24 * time.Hour
	for name, jump := range map[string]time.Duration{"hours": 2 * time.Hour, "back": -2 * time.Hour, "years": 5 * year, "an age": -100 * year} {
		n := newNode(t)
		n.pass(30 * 24 * time.Hour)
		right := n.wall
		n.wantTime("at first", right)
		n.wall = n.wall.Add(jump)
		n.wantTime(name+", before anybody looked,", right)
		n.Tick()
		n.wantTime(name+", noticed,", right)
		n.wantOff(name, jump)
		n.pass(time.Hour)
		n.Tick()
		n.wantTime(name+", an hour later,", right.Add(time.Hour))
		n.wall = n.wall.Add(-jump)
		n.wantTime(name+", set right,", right.Add(time.Hour))
		n.wantOff("set right", 0)
	}
}

// The node adopts a small change of the system clock gradually, so its time never jumps or runs backward.
func TestClock_FollowsSmallOffset(t *testing.T) {
	n := newNode(t)
	for _, off := range []time.Duration{40 * time.Minute, -40 * time.Minute} {
		right := n.wall
		n.wall = n.wall.Add(off)
		n.wantTime("at first", right)
		before := n.Core.Now()
		for range 60 {
			n.pass(time.Minute)
			n.Tick()
			if now := n.Core.Now(); now.Sub(before) < 30*time.Second || now.Sub(before) > 90*time.Second {
				t.Fatalf("in a minute it went from %v to %v", before, now)
			}
			before = n.Core.Now()
		}
		n.pass(30 * time.Minute)
		n.Tick()
		n.wantTime("later", n.wall)
	}
}

func TestClock_OperatorAcceptsSystemClock(t *testing.T) {
	n := newNode(t)
	right := n.wall
	n.wall = n.wall.AddDate(1, 0, 0)
	n.Tick()
	if by := n.AcceptClock(); by != n.wall.Sub(right) {
		t.Errorf("it moved the time by %v", by)
	}
	n.wantTime("then", n.wall)
	n.settle()
	n.start()
	n.wantTime("and after a start", n.wall)
	n.wall = right
	n.wantTime("the next jump is another one:", right.AddDate(1, 0, 0))
	n.AcceptClock()
	n.wantTime("back", right)
}

// The cases cover the time that a node uses after a restart, and whether it treats that time as a guess.
func TestClock_StartContinuesOrNeedsConfirmation(t *testing.T) {
	const month = 30 * 24 * time.Hour
	for name, c := range map[string]struct {
		off     time.Duration // for how long the node was down
		wrong   time.Duration // how far ahead the system clock is at the restart
		reboots bool
		synced  bool
		right   bool          // the operator confirms the system clock
		behind  time.Duration // the expected lag of the node's time
		guesses bool          // whether the node should treat its time as a guess
	}{
		"soon":                          {off: time.Minute},
		"later":                         {off: month},
		"later, with a wrong clock":     {off: month, wrong: 12 * month},
		"after a reboot":                {off: time.Minute, reboots: true},
		"after a month without power":   {off: month, reboots: true, behind: month, guesses: true},
		"a little behind":               {off: time.Minute, wrong: -time.Hour / 2, reboots: true, behind: time.Minute},
		"and with time servers":         {off: month, reboots: true, synced: true},
		"and time servers, years ahead": {off: time.Minute, wrong: 60 * month, reboots: true, synced: true, behind: time.Minute, guesses: true},
		"and time servers, years back":  {off: time.Minute, wrong: -60 * month, reboots: true, synced: true, behind: time.Minute, guesses: true},
		"and an operator":               {off: month, reboots: true, right: true},
		"after a reboot, a year ahead":  {off: time.Minute, wrong: 12 * month, reboots: true, behind: time.Minute, guesses: true},
		"after a reboot, a year behind": {off: time.Minute, wrong: -12 * month, reboots: true, behind: time.Minute, guesses: true},
	} {
		n := newNode(t)
		n.clockStatus.Boot = 1
		n.start()
		n.wantTime("at first", n.wall)
		n.pass(c.off)
		right := n.wall
		n.wall = n.wall.Add(c.wrong)
		if c.reboots {
			n.clockStatus = ClockStatus{Boot: 2, Synced: c.synced}
		}
		n.config.TrustClock = c.right
		n.start()
		if got := n.ClockGuessed(); got != c.guesses {
			t.Errorf("%s the time is guessed: %v, want %v", name, got, c.guesses)
		}
		n.wantTime(name+", at once,", right.Add(-c.behind))
		n.Tick()
		n.wantTime(name, right.Add(-c.behind))
	}
}

// A node that is unsure of the time accepts it from time servers. After that, it ignores their jumps.
func TestClock_TrustsTimeServersOnce(t *testing.T) {
	n := newNode(t)
	n.wantTime("at first", n.wall)
	right := n.wall.AddDate(0, 2, 0)
	n.wall = right
	n.clockStatus.Boot = 2
	n.start()
	if !n.ClockGuessed() {
		t.Error("the time is known before they are found")
	}
	n.clockStatus.Synced = true // The machine reaches its time servers only after booting.
	n.Tick()
	n.wantTime("when they were found", right)
	if n.ClockGuessed() {
		t.Error("the time is guessed when they were found")
	}
	n.Tick()
	n.wall = n.wall.AddDate(1, 0, 0)
	n.Tick()
	n.wantTime("when they jump", right)
}

func TestClock_CorrectAfterSuspend(t *testing.T) {
	n := newNode(t)
	n.clockStatus.Boot = 1
	n.start()
	n.wall = n.wall.Add(9 * time.Hour)
	n.clockStatus.Uptime = n.clockStatus.Uptime + 9*time.Hour
	n.Tick()
	n.wantTime("in the morning", n.wall)
	n.wantOff("in the morning", 0)
}

// An idle node records the time periodically, so that it does not mistake idle time for downtime after a reboot.
func TestClock_IdleNodeCommitsTime(t *testing.T) {
	n := newNode(t)
	n.numbers(1, Say("x"))
	commits := n.commits
	for range 24 * 60 {
		n.pass(time.Minute)
		n.Tick()
		n.settle()
	}
	if got := n.commits - commits; got != 24*6 {
		t.Errorf("%d commits a day, want one every ten minutes", got)
	}
	n.start()
	n.wantTime("after a reboot", n.wall)
}

// The machine was off for two months, and the server runs for two hours before its time is corrected.
func TestClock_LagCausesNoEarlyDeletion(t *testing.T) {
	const off = 60 * aDay
	for name, c := range map[string]struct {
		knows   bool // the machine's clock keeps running without power
		correct func(*node)
	}{
		"an operator": {true, func(n *node) { n.AcceptClock() }},
		"a restart": {true, func(n *node) {
			n.start()
			n.AcceptClock()
		}},
		"a flag": {true, func(n *node) {
			n.config.TrustClock = true
			n.start()
			n.config.TrustClock = false
		}},
		"time servers": {false, func(n *node) {
			n.wall = n.wall.Add(off)
			n.clockStatus.Synced = true
			n.Tick()
		}},
	} {
		n := newNode(t)
		n.clockStatus.Boot = 1
		n.keepChanges(aDay)
		n.numbers(1, Note(1), Say("before"))
		if c.knows {
			n.wall = n.wall.Add(off)
		}
		n.clockStatus = ClockStatus{Boot: 2}
		n.start()
		n.pass(2 * time.Hour)
		n.numbers(1, Note(1), Say("meanwhile"))
		c.correct(n)
		n.numbers(2, Say("x")) // Forces a commit.
		n.start()
		n.pass(aDay - time.Minute)
		n.tick()
		n.wantNumbers(name+": the log after nearly a day", n.numbers(1, Log()), 2, 3, 4)
		n.pass(2 * time.Hour)
		n.tick()
		n.wantNumbers(name+": the log after a day", n.numbers(1, Log()), 2, 4)
	}
}

func TestClock_RevertedJumpExtendsNoRetention(t *testing.T) {
	n := newNode(t)
	n.keepChanges(aDay)
	n.wall = n.wall.AddDate(5, 0, 0)
	n.Tick()
	n.pass(time.Minute)
	n.numbers(1, Note(1), Say("meanwhile"))
	n.AcceptClock()
	n.tick()
	n.wall = n.wall.AddDate(-5, 0, 0)
	n.AcceptClock()
	n.tick()
	n.pass(aDay + time.Hour)
	n.tick()
	n.wantNumbers("the log", n.numbers(1, Log()), 2)
}
