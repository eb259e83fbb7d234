package host

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	. "kith.example/test/entitytest"
)

// dueTable is the number, in kernel.proto, of the table that indexes a shard's timers.
const dueTable = 0x0B

// in returns the current time plus d, in Unix milliseconds.
func (n *node) in(d time.Duration) int64 { return n.wall.Add(d).UnixMilli() }

// tick advances the clock by a second, and runs the work that is due.
func (n *node) tick() {
	n.t.Helper()
	n.pass(time.Second)
	n.Tick()
	n.settle()
}

// timed runs acts on a counter, and clears n.heard.
func (n *node) timed(counter uint64, acts ...*Act) {
	n.t.Helper()
	n.numbers(counter, acts...)
	n.heard = nil
}

// said returns n.heard without the flushes, and clears it.
func (n *node) said() []string {
	n.t.Helper()
	all := slices.DeleteFunc(n.heard, func(h string) bool { return h == "flush" })
	n.heard = nil
	return all
}

// wantPointers checks that the timer index and the timer rows both contain want timers, not counting sweeps.
func (n *node) wantPointers(what string, want int) {
	n.t.Helper()
	got := 0
	rows := n.store.Rows()
	for shard := range uint16(entity.Shards) {
		_, err := entity.DueTimers(rows, shard, n.wall.Add(1000*time.Hour), func(d entity.DueTimer) bool {
			if d.Method() != "" { // Skip the kernel's sweep timer.
				got++
			}
			return true
		})
		if err != nil {
			n.t.Fatal(err)
		}
	}
	set := 0
	err := rows.Scan(nil, nil, false, func(key, _ []byte) bool {
		// The key layout is shard(2) tenant(4) kind(1) id(8) table. Table 0x0A holds timers, whose keys start with the
		// method.
		if len(key) > 16 && key[6] != 0 && key[15] == 0x0A && key[16] != 0 {
			set++
		}
		return true
	})
	if err != nil {
		n.t.Fatal(err)
	}
	if got != want || set != want {
		n.t.Errorf("%s: the index has %d timers and there are %d; want %d", what, got, set, want)
	}
}

func TestTimers_FireOnceWithinTwoSeconds(t *testing.T) {
	n := newNode(t)
	n.timed(1, Later("a", n.in(90*time.Second), Say("now")))
	n.pass(89 * time.Second)
	n.tick()
	n.want("at its time", "Said 1 of 1", "flush")
	for range 5 {
		n.tick()
	}
	n.want("later")
	n.wantPointers("when it has fired", 0)
}

func TestTimers_OverdueFireAtNextTick(t *testing.T) {
	n := newNode(t)
	n.timed(1, Later("a", n.in(-time.Hour), Say("late")))
	n.tick()
	n.want("a second later", "Said 1 of 1", "flush")
}

func TestTimers_CanStartPaused(t *testing.T) {
	n := newNode(t, func(c *Config) { c.TimersPaused = true })
	n.timed(1, Later("a", n.in(-time.Hour), Say("late")))
	n.tick()
	n.want("while they wait")
	n.BeginTimers()
	n.tick()
	n.want("afterwards", "Said 1 of 1", "flush")
}

func TestTimers_ReadNothingUntilDue(t *testing.T) {
	n := newNode(t)
	n.timed(1, Later("a", n.in(time.Hour), Say("x")))
	n.tick()
	looked := 0
	storage := n.Storage
	n.Storage = snapshotCounter{storage, &looked}
	for range 60 {
		n.tick()
	}
	if looked != 0 {
		t.Errorf("it looked %d times in a minute", looked)
	}
}

// snapshotCounter counts the snapshots taken of its store.
type snapshotCounter struct {
	Storage
	snapshots *int
}

func (c snapshotCounter) Snapshot() entity.Snapshot {
	*c.snapshots++
	return c.Storage.Snapshot()
}

func TestTimers_FireOnceAfterRestart(t *testing.T) {
	// Crash after 0, 1, 2 and 3 commits.
	for crash := range 4 {
		n := newNode(t)
		n.timed(1, Later("down", n.in(time.Minute), Say("down")), Later("later", n.in(time.Hour), Say("later")))
		n.pass(time.Minute)
		n.Tick()
		for range crash {
			n.run()
			n.commit()
		}
		n.run() // The crash discards the outcomes of these Steps.
		n.start()
		n.tick()
		if got := n.texts(1); !slices.Equal(got, []string{"down"}) {
			t.Errorf("a crash after %d commits: said %q", crash, got)
		}
		n.pass(time.Hour)
		n.tick()
		if got := n.texts(1); !slices.Equal(got, []string{"down", "later"}) {
			t.Errorf("a crash after %d commits, an hour later: said %q", crash, got)
		}
		n.wantPointers("when both have fired", 0)
	}
}

func TestTimers_FireIfDueDuringDowntime(t *testing.T) {
	n := newNode(t)
	n.clockStatus.Boot = 1
	n.start()
	n.timed(1, Later("a", n.in(time.Minute), Say("x")))
	n.pass(48 * time.Hour)
	n.start()
	n.tick()
	n.want("after the start", "Said 1 of 1", "flush")
}

func TestTimers_FireInTimeOrder(t *testing.T) {
	n := newNode(t)
	var want []string
	var acts []*Act
	for i := range 40 {
		want = append(want, fmt.Sprint(i))
		place := i * 7 % 40 // Creation order, key order and time order all differ.
		acts = append(acts, Later(fmt.Sprint("k", place*3%40), n.in(time.Duration(place)*time.Minute), Say(fmt.Sprint(place))))
	}
	n.timed(1, acts...)
	n.pass(time.Hour)
	n.tick()
	if got := n.texts(1); !slices.Equal(got, want) {
		t.Errorf("they fired as %q", got)
	}
}

func TestTimers_IgnoreSystemClockJump(t *testing.T) {
	n := newNode(t)
	n.timed(1, Later("a", n.in(2*time.Hour), Say("x")))
	n.wall = n.wall.AddDate(5, 0, 0)
	for range 3 {
		n.tick()
	}
	n.want("after a jump")
	n.start()
	n.tick()
	n.want("after a start")
	n.pass(2 * time.Hour)
	n.tick()
	n.want("when it is time", "Said 1 of 1", "flush")
}

// Timers that were set while the clock was years ahead fire when the clock is corrected, instead of years later.
func TestTimers_RefireAfterClockSetBack(t *testing.T) {
	n := newNode(t)
	n.wall = n.wall.AddDate(5, 0, 0)
	n.AcceptClock()
	for id := range uint64(3 * maxFiring / 2) {
		n.timed(id+1, Later("a", n.in(time.Minute), Say("x")))
	}
	n.wall = n.wall.AddDate(-5, 0, 0)
	n.tick()
	n.want("before somebody says that the clock is right")
	n.AcceptClock()
	n.settle()
	n.start() // Refiring resumes after a restart.
	for range 3 {
		n.tick()
	}
	if got := len(n.said()); got != 3*maxFiring/2 {
		t.Errorf("%d timers were given, want %d", got, 3*maxFiring/2)
	}
	if n.Core.timers.refiring.Load() {
		t.Error("it never ends")
	}
}

// counters returns the IDs of count counters in the given shard.
func (n *node) counters(shard uint16, count int) (all []uint64) {
	for id := uint64(1); len(all) < count; id++ {
		if entity.Conversation(n.tenant("acme"), id).Shard() == shard {
			all = append(all, id)
		}
	}
	return all
}

func TestTimers_AllFireBeyondConcurrencyLimit(t *testing.T) {
	n := newNode(t)
	const each = 3 * maxFiring / entity.Shards
	at := n.in(time.Minute)
	for shard := range uint16(entity.Shards) {
		for _, counter := range n.counters(shard, each) {
			n.submit("set", counter, Later("a", at, Say("x")))
		}
	}
	n.settle()
	n.pass(time.Minute)
	n.heard = nil
	most := 0
	n.Tick()
	for more := true; more; {
		most = max(most, len(n.turns))
		n.run()
		more = n.commit()
		n.answer()
		more = more || len(n.turns) > 0
	}
	fired := 0
	for _, h := range n.heard {
		if strings.HasPrefix(h, "Said 1 of ") {
			fired++
		}
	}
	if fired != each*entity.Shards || n.rows(dueTable) != 0 {
		t.Errorf("%d fired after one look and %d are left; want %d and none", fired, n.rows(dueTable), each*entity.Shards)
	}
	if most > maxFiring {
		t.Errorf("%d were on their way at once, want at most %d", most, maxFiring)
	}
}

func TestTimers_RetriesBlockNoOthers(t *testing.T) {
	n := newNode(t)
	counter := n.counters(9, 2)
	var acts []*Act
	for i := range 2 * maxFiringShard {
		acts = append(acts, Later(fmt.Sprint(i), n.in(time.Second), Refuse(overloaded)))
	}
	n.timed(counter[0], acts...)
	n.timed(counter[1], Later("a", n.in(2*time.Second), Say("x")))
	for range 5 {
		n.tick()
	}
	if got := n.texts(counter[1]); !slices.Equal(got, []string{"x"}) {
		t.Errorf("another timer of their shard has said %q", got)
	}
}

func TestTimers_RefusalIsNotRetried(t *testing.T) {
	n := newNode(t)
	n.timed(1, Later("a", n.in(time.Second), Add("undone"), Refuse(denied)))
	n.tick()
	n.wantPointers("when it was refused", 0)
	n.wantNumbers("undone", n.numbers(1, Get("undone")), 0)
	if len(n.timers) > 0 || n.rows(deadTable) > 0 {
		t.Error("a refused timer is tried again, or is dead")
	}
}

func TestTimers_RetryOverloadWithBackoff(t *testing.T) {
	n := newNode(t)
	n.config.Observe = nil
	var tries []time.Duration
	n.Observe = func(_ *Activation, j *Job, _ entity.Env, _ *entity.Outcome) {
		if j != nil && j.due != nil {
			tries = append(tries, n.elapsed)
		}
	}
	n.timed(1, Later("a", n.in(time.Second), Refuse(overloaded)))
	for range 600 {
		n.pass(100 * time.Millisecond)
		n.Tick()
		n.settle()
	}
	for i := range tries[1:] {
		if got, want := tries[i+1]-tries[i], min(retryAfter<<i, maxRetryAfter); got != want {
			t.Errorf("wait %d = %v, want %v", i, got, want)
		}
	}
	if len(tries) < 10 {
		t.Errorf("it was tried %d times in a minute", len(tries))
	}
	n.wantPointers("while it is overloaded", 1)
	n.timed(1, Cancel("a"))
	n.pass(time.Minute)
	n.tick()
	if len(n.Core.timers.firing) != 0 {
		t.Error("what was cancelled while it waited to be tried again is still on its way")
	}
}

func TestTimers_DeadLetterAfterFivePanics(t *testing.T) {
	n := newNode(t)
	tries := 0
	n.config.Observe = func(_ *Activation, j *Job, _ entity.Env, out *entity.Outcome) {
		if j != nil && j.due != nil && j.deadLetterReason == "" && out.Panic != "" {
			tries++
		}
	}
	n.start()
	n.timed(1, Later("a", n.in(time.Second), Panic("a bug")), Later("b", n.in(time.Second), Write(1<<20)), Later("c", n.in(time.Second), Add("c")))
	for range 60 {
		n.tick()
	}
	if tries != maxTries {
		t.Errorf("it was tried %d times, want %d", tries, maxTries)
	}
	n.wantPointers("when they are parked", 0)
	n.wantRows("when they are parked", 0, 2, 0)
	n.wantNumbers("c, which is no bug", n.numbers(1, Get("c")), 1)
	count, err := n.ReplayDeadLetters()
	if err != nil || count != 2 {
		t.Fatalf("%d replayed, %v", count, err)
	}
	for range 60 {
		n.tick()
	}
	n.wantRows("when they are parked again", 0, 2, 0)
}

func TestTimers_KeepUnknownMethod(t *testing.T) {
	n := newNode(t)
	n.timed(1, Later("a", n.in(time.Second), Add("a")))
	again := n.unknowing()
	for range 60 {
		n.tick()
	}
	n.wantRows("of a method that nobody knows", 0, 0, 0)
	n.wantPointers("of a method that nobody knows", 1)
	n.wantWaiting("Counters.Told")
	again()
	n.tick()
	n.wantWaiting()
	n.wantNumbers("a", n.numbers(1, Get("a")), 1)
	n.wantRows("when it has run", 0, 0, 0)
}

func TestTimers_WaitForRemovedTenant(t *testing.T) {
	n := newNode(t)
	n.timed(1, Say("x"), Later("a", n.in(time.Second), Say("y")))
	all := n.config.Tenants
	n.config.Tenants = map[string]*policy.Policy{"zeta": all["zeta"]}
	n.start()
	for range 60 {
		n.tick()
	}
	n.want("without its tenant")
	n.wantPointers("without its tenant", 1)
	n.config.Tenants = all
	n.start()
	n.tick()
	n.want("when it is back", "Said 2 of 1", "flush")
}

func TestTimers_LateOrDuplicateFiresOnce(t *testing.T) {
	n := newNode(t)
	again := n.in(time.Hour)
	n.timed(1, Later("a", n.in(time.Second), Add("fired"), Later("a", again, Add("again"))))
	n.pass(time.Second)
	n.Tick()
	for range 3 {
		n.Redeliver(n.turns[0].job)
	}
	late := n.turns[0].job
	n.settle()
	n.wantNumbers("fired, again", n.numbers(1, Get("fired"), Get("again")), 1, 0)
	n.wantPointers("when it has set itself again", 1)
	n.Redeliver(late)
	n.settle()
	n.wantPointers("when a late copy came", 1)
	n.pass(time.Hour)
	n.tick()
	n.wantNumbers("fired, again", n.numbers(1, Get("fired"), Get("again")), 1, 1)
	n.wantPointers("when all is over", 0)
}

// TestTimers_IndexHasEachTimerOnce sets, replaces and cancels timers, within one Step and across Steps, including
// timers that are about to fire.
func TestTimers_IndexHasEachTimerOnce(t *testing.T) {
	n := newNode(t)
	at := n.in(time.Minute)
	n.submit("set", 1, Later("a", at, Add("1")), Later("a", at+1, Add("2")), Later("a", at, Add("a")), Later("b", at, Add("b")))
	n.submit("cancel", 1, Cancel("b"), Later("c", at, Add("c")), Cancel("c"), Later("d", at, Add("no")), Later("d", at, Add("d")))
	n.settle()
	n.wantPointers("when two are left", 2)
	n.pass(time.Minute)
	n.Tick()
	n.submit("put off", 1, Later("d", at+int64(time.Hour/time.Millisecond), Add("late")))
	turns := n.turns // The call gets its turn before the timers.
	n.turns = append([]turn{turns[len(turns)-1]}, turns[:len(turns)-1]...)
	n.settle()
	n.wantPointers("when one was put off at the last moment", 1)
	n.wantNumbers("a, b, c, d", n.numbers(1, Get("a"), Get("b"), Get("c"), Get("d")), 1, 0, 0, 0)
	n.pass(time.Hour)
	n.tick()
	n.wantPointers("when all is over", 0)
	n.wantNumbers("1, 2, late", n.numbers(1, Get("1"), Get("2"), Get("late")), 0, 0, 1)
}
