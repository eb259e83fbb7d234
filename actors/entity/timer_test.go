package entity_test

import (
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

// due returns the stored timers that are due now, ordered by time.
func (w *fixture) due() (all []entity.DueTimer) {
	w.Helper()
	for shard := range uint16(entity.Shards) {
		_, err := entity.DueTimers(w.store.Rows(), shard, w.env.Now, func(d entity.DueTimer) bool {
			if d.Method() != "" { // Skip the kernel's sweep timer, which has its own tests.
				all = append(all, d)
			}
			return true
		})
		if err != nil {
			w.Fatal(err)
		}
	}
	slices.SortFunc(all, func(a, b entity.DueTimer) int { return int(a.At - b.At) })
	return all
}

func (w *fixture) fire(d entity.DueTimer) entity.Outcome {
	w.Helper()
	m := w.memory(d.Ref)
	return w.take(m, m.Fire(w.reg, &d, w.env))
}

// in returns the current time plus d, in Unix milliseconds.
func (w *fixture) in(d time.Duration) int64 { return w.env.Now.Add(d).UnixMilli() }

func TestTimer_FiresOnce(t *testing.T) {
	w := newFixture(t)
	w.must(Later("a", w.in(time.Minute), Add("fired")))
	if got := w.due(); len(got) != 0 {
		t.Fatalf("due before its time: %v", got)
	}
	w.restart()
	w.env.Now = w.env.Now.Add(time.Minute)
	due := w.due()
	if len(due) != 1 || due[0].Ref != one || due[0].Method() != "Counters.Told" {
		t.Fatalf("due = %v, want one of counter 1", due)
	}
	if out := w.fire(due[0]); out.Err != nil || out.Duplicate {
		t.Fatalf("it did not fire: %s", spell(out))
	}
	if out := w.fire(due[0]); !out.Duplicate { // A late or duplicate firing.
		t.Errorf("it fired again: %s", spell(out))
	}
	wantNumbers(t, "fired", w.must(Get("fired")), 1)
	if got := w.due(); len(got) != 0 {
		t.Errorf("it is still due: %v", got)
	}
}

func TestTimer_ReplacedOrCanceledByKey(t *testing.T) {
	w := newFixture(t)
	w.must(Later("a", w.in(time.Minute), Add("first")), Later("b", w.in(time.Minute), Add("cancelled")))
	w.must(Later("a", w.in(2*time.Minute), Add("second")), Cancel("b"), Cancel("never set"))
	w.env.Now = w.env.Now.Add(time.Minute)
	if got := w.due(); len(got) != 0 {
		t.Errorf("due = %v, want none: one was put off, one cancelled", got)
	}
	w.must(Later("a", w.in(time.Minute), Add("third"))) // The same time again.
	w.env.Now = w.env.Now.Add(time.Minute)
	for _, d := range w.due() {
		w.fire(d)
	}
	wantNumbers(t, "fired", w.must(Get("first"), Get("second"), Get("cancelled"), Get("third")), 0, 0, 0, 1)
}

func TestTimer_MayRescheduleItself(t *testing.T) {
	w := newFixture(t)
	again := w.in(2 * time.Minute)
	w.must(Later("a", w.in(time.Minute), Add("fired"), Later("a", again, Add("again"))))
	w.env.Now = w.env.Now.Add(time.Minute)
	w.fire(w.due()[0])
	w.env.Now = w.env.Now.Add(time.Minute)
	due := w.due()
	if len(due) != 1 {
		t.Fatalf("due = %v, want the one that it set", due)
	}
	w.fire(due[0])
	wantNumbers(t, "fired", w.must(Get("fired"), Get("again")), 1, 1)
}

func TestTimer_EndsOnRefusalButNotOnPanicOrOverload(t *testing.T) {
	w := newFixture(t)
	w.must(Later("refused", w.in(1), Add("undone"), Refuse(uint32(entity.Denied))),
		Later("overloaded", w.in(2), Refuse(uint32(entity.Overloaded))), Later("panics", w.in(3), Panic("a bug")))
	w.env.Now = w.env.Now.Add(time.Second)
	for _, d := range w.due() {
		w.fire(d)
	}
	left := w.due()
	if len(left) != 2 {
		t.Fatalf("left = %v, want the overloaded one and the one that panics", left)
	}
	wantNumbers(t, "undone", w.must(Get("undone")), 0)

	m := w.memory(one)
	w.take(m, m.DeadLetterTimer(w.reg, &left[1], "it panicked", w.env))
	w.take(m, m.DeadLetterTimer(w.reg, &left[1], "it panicked", w.env)) // A late or duplicate attempt.
	if got := w.due(); len(got) != 1 {
		t.Errorf("due = %v after one was parked, want the other", got)
	}
	dead := w.outbox(true)
	if len(dead) != 1 || dead[0].From != one || dead[0].Call.To != one || dead[0].Call.Method.Name != "Counters.Told" {
		t.Fatalf("dead letters = %v, want the timer as a tell to itself", dead)
	}
}
