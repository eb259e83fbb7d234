package entity_test

import (
	"testing"
	"time"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

func TestSweep_DeletesExpiredChangesAndRequestIDs(t *testing.T) {
	w := newFixture(t)
	asked := w.call(ann, &DoRequest{CounterId: 1, RequestId: "r1", Acts: []*Act{Say("stays")}})
	w.step(asked)
	w.must(Note(1), Note(1), Say("stays, too"), Note(1), Say("the last"))
	if w.rows(one, requestTable) != 1 {
		t.Fatal("the request is not remembered")
	}
	w.sweepFor(entity.RequestWindow.Of(&w.policy) + 10*time.Hour)
	if n := w.rows(one, requestTable); n != 0 {
		t.Errorf("%d request ids are left after their window", n)
	}
	wantNumbers(t, "the log within the recovery window", w.must(Log()), 1, 2, 3, 4, 5, 6)
	w.sweepFor(entity.RecoveryWindow.Of(&w.policy))
	wantNumbers(t, "the log after it", w.must(Log()), 1, 4, 6)
	if p := w.reg.Position(w.store.Rows(), one, ann, &w.policy, 1); p.Floor != 6 {
		t.Errorf("floor %d, want 6", p.Floor)
	}
	wantNumbers(t, "messages", w.ask(&LookRequest{Before: 99, Limit: 9}).Seqs, 6, 4, 1)
	if n := w.system(dueTable); n != 0 {
		t.Errorf("%d timers are left, and nothing to sweep", n)
	}
}

// Once a log has no events left before its head, no further sweep is scheduled.
func TestSweep_StopsWhenNothingIsLeft(t *testing.T) {
	w := newFixture(t)
	w.must(Say("x"))
	w.must(DropEvents(1, 1), Note(1))
	if n := w.sweepFor(entity.RecoveryWindow.Of(&w.policy) + 30*24*time.Hour); n != 1 {
		t.Errorf("it was swept %d times, want once", n)
	}
	w.must(Say("x"), Note(1), Say("y"))
	w.sweepFor(entity.RecoveryWindow.Of(&w.policy) + 2*time.Hour)
	wantNumbers(t, "the log", w.must(Log()), 3, 5)
}

// Request IDs must expire on time even if an earlier change event has scheduled a sweep for much later.
func TestSweep_DropsRequestIDsOnTimeAfterChange(t *testing.T) {
	w := newFixture(t)
	w.must(Note(1), Say("x"))
	for _, cold := range []bool{false, true} {
		if cold {
			w.restart()
		}
		w.step(w.call(ann, &DoRequest{CounterId: 1, RequestId: "r1", Acts: []*Act{Add("a")}}))
		w.sweepFor(entity.RequestWindow.Of(&w.policy) + 10*time.Hour)
		if n := w.rows(one, requestTable); n != 0 {
			t.Errorf("%d request ids are left after their window", n)
		}
	}
}

// A sweep that does not fit into one Step continues immediately in another Step.
func TestSweep_SplitsLongLogIntoBoundedSteps(t *testing.T) {
	w := newFixture(t)
	entity.StepReads.Set(&w.policy, 2000)
	entity.StepWrites.Set(&w.policy, 1000) // The lowest value that a policy allows.
	for range 60 {
		var acts []*Act
		for range 50 {
			acts = append(acts, Say("x"), Note(1))
		}
		w.must(acts...)
	}
	w.sweepFor(entity.RecoveryWindow.Of(&w.policy) - time.Hour)
	if n := w.sweepFor(3 * time.Hour); n < 6 || n > 8 {
		t.Errorf("it was swept in %d Steps, want one for each thousand of 6,000 events", n)
	}
	if n := w.rows(one, logTable); n != 3001 { // The last change stays, because no event follows it.
		t.Errorf("%d events are left, want the messages and the last change", n)
	}
}

// A thousand entities that were written at the same time must not all sweep at the same time.
func TestSweep_IsSpreadOverTime(t *testing.T) {
	w := newFixture(t)
	for i := range uint64(1000) {
		w.step(w.call(ann, &DoRequest{CounterId: i + 1, RequestId: "r", Acts: []*Act{Say("x")}}))
	}
	perMinute := map[int64]int{}
	limit := 0
	end := w.env.Now.Add(entity.RecoveryWindow.Of(&w.policy))
	for shard := range uint16(entity.Shards) {
		_, err := entity.DueTimers(w.store.Rows(), shard, end, func(d entity.DueTimer) bool {
			minute := d.At / time.Minute.Milliseconds()
			perMinute[minute]++
			limit = max(limit, perMinute[minute])
			return true
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if len(perMinute) < 55 || limit > 60 {
		t.Errorf("a thousand entities sweep in %d minutes, at most %d in one", len(perMinute), limit)
	}
}

func TestSweep_ReplacesLastChangeWithTombstone(t *testing.T) {
	w := newFixture(t)
	w.must(Say("x"), Note(1))
	w.sweepFor(entity.RecoveryWindow.Of(&w.policy) - time.Hour)
	before := w.reg.Position(w.store.Rows(), one, ann, &w.policy, 1)
	if page := w.reg.Replay(w.store.Rows(), one, ann, &w.policy, 1, 9); len(page.Events) != 1 {
		t.Fatalf("replay within the recovery window = %v, want the change", page)
	}
	w.sweepFor(3 * time.Hour)
	if e, err := w.reg.EventAt(w.store.Rows(), entity.JournalEntry{Ref: one, Seq: 2}, &w.policy); e != nil || err != nil {
		t.Errorf("EventAt = %v, %v; want no event", e, err)
	}
	if p := w.reg.Position(w.store.Rows(), one, ann, &w.policy, 1); p.Head != 2 || p.Floor != 3 || p.Revision != before.Revision {
		t.Errorf("position = %+v, want head 2, floor 3 and revision %d", p, before.Revision)
	}
	for after, recovers := range []bool{false, false, true} {
		if page := w.reg.Replay(w.store.Rows(), one, ann, &w.policy, uint64(after), 9); (page.Err == nil) != recovers {
			t.Errorf("replay after %d = %v, want success: %t", after, page.Err, recovers)
		}
	}
}

// The tombstone of a change stays until another event follows it.
func TestSweep_DeletesChangeOnceItIsNotLast(t *testing.T) {
	w := newFixture(t)
	w.must(Say("x"), Note(1))
	w.sweepFor(entity.RecoveryWindow.Of(&w.policy) + 3*time.Hour)
	wantNumbers(t, "the log while it is the last event", w.must(Log()), 1, 2)
	w.must(Say("y")) // Without a request id.
	w.sweepFor(3 * time.Hour)
	wantNumbers(t, "the log after it", w.must(Log()), 1, 3)
	if n := w.system(dueTable); n != 0 {
		t.Errorf("%d timers are left, and nothing to sweep", n)
	}
}

// Whether a Step exceeds its read limit must not depend on the cache.
func TestSweep_CostIsIndependentOfCache(t *testing.T) {
	w := newFixture(t)
	w.must(Say("x"), Note(1))
	for reads := range 30 {
		warm := entity.NewMemory(one, w.open)
		entity.StepReads.Set(&w.policy, 1000)
		if out := warm.Step(w.reg, w.call(ann, &DoRequest{CounterId: 1, Acts: []*Act{Note(1)}}), w.env); out.Err != nil {
			t.Fatal(out.Err)
		}
		entity.StepReads.Set(&w.policy, reads)
		again := w.call(ann, &DoRequest{CounterId: 1, Acts: []*Act{Note(1)}})
		out := warm.Step(w.reg, again, w.env)
		cold := entity.NewMemory(one, w.open).Step(w.reg, again, w.env)
		if (out.Err == nil) != (cold.Err == nil) {
			t.Errorf("with %d reads a warm memory says %v, a cold one %v", reads, out.Err, cold.Err)
		}
	}
}

// sweepFor advances the clock by d, an hour at a time, and fires the timers that are due. It returns how many fired.
func (w *fixture) sweepFor(d time.Duration) (fired int) {
	w.Helper()
	for end := w.env.Now.Add(d); w.env.Now.Before(end); {
		w.env.Now = w.env.Now.Add(time.Hour)
		for shard := range uint16(entity.Shards) {
			var due []entity.DueTimer
			_, err := entity.DueTimers(w.store.Rows(), shard, w.env.Now, func(d entity.DueTimer) bool {
				due = append(due, d)
				return true
			})
			if err != nil {
				w.Fatal(err)
			}
			for len(due) > 0 {
				fired++
				w.fire(due[0])
				due = w.dueAgain(due[0], due[1:])
			}
		}
	}
	return fired
}

// dueAgain appends a timer that has just fired to rest if the timer is already due again.
func (w *fixture) dueAgain(fired entity.DueTimer, rest []entity.DueTimer) []entity.DueTimer {
	w.Helper()
	_, err := entity.DueTimers(w.store.Rows(), fired.Ref.Shard(), w.env.Now, func(d entity.DueTimer) bool {
		if d.Ref == fired.Ref && d.Name() == fired.Name() {
			rest = append(rest, d)
		}
		return true
	})
	if err != nil {
		w.Fatal(err)
	}
	return rest
}
