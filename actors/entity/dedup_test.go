package entity_test

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

// request runs acts as the given caller, with a request ID.
func (w *fixture) request(by entity.Caller, id string, acts ...*Act) entity.Outcome {
	w.Helper()
	if w.signed {
		return w.step(w.call(by, &TallyRequest{CounterId: 1, RequestId: id, Acts: acts}))
	}
	return w.step(w.call(by, &DoRequest{CounterId: 1, RequestId: id, Acts: acts}))
}

// bothWays runs a test twice: with replies stored in their own rows, and with replies stored inline in the log.
func bothWays(t *testing.T, test func(t *testing.T, start func() *fixture)) {
	t.Run("rows", func(t *testing.T) { test(t, func() *fixture { return newFixture(t) }) })
	t.Run("log", func(t *testing.T) { test(t, func() *fixture { return newSigned(t) }) })
}

// newSigned returns a fixture that stores replies inline in the log. For that, ann and bob have author numbers, and
// replies contain only numbers.
func newSigned(t *testing.T, others ...entity.Feature) *fixture {
	w := newFixture(t, others...)
	for i, who := range []string{"ann", "bob"} {
		w.must(Allow(&Grant{UserId: who, Number: uint32(i + 1), Readable: []*Span{{From: 1}}}))
	}
	w.signed = true
	return w
}

// wantRepeat checks that a request was detected as a retry: it returns the original result and has no effects.
func wantRepeat(t *testing.T, what string, out entity.Outcome, want ...uint64) {
	t.Helper()
	if out.Err != nil || !out.Repeat || len(out.Writes)+len(out.Events)+len(out.Tells)+len(out.Signals) > 0 {
		t.Errorf("%s: %s", what, spell(out))
		return
	}
	wantNumbers(t, what, out.Reply.(interface{ GetNumbers() []uint64 }).GetNumbers(), want...)
}

// wantNew checks that a request succeeded and was not treated as a retry.
func wantNew(t *testing.T, what string, out entity.Outcome) {
	t.Helper()
	if out.Err != nil || out.Repeat {
		t.Errorf("%s: %s", what, spell(out))
	}
}

func TestDedup_RetryGetsFirstResult(t *testing.T) {
	bothWays(t, func(t *testing.T, start func() *fixture) {
		for name, between := range map[string]func(*fixture){
			"at once":             func(*fixture) {},
			"after a reload":      (*fixture).restart,
			"after a forget":      func(w *fixture) { w.memory(one).DropCache() },
			"after a panic":       func(w *fixture) { w.do(Panic("a bug")) },
			"with others between": func(w *fixture) { w.must(Say("y")) },
		} {
			w := start()
			say := []*Act{Say("x"), Add("a"), To(2, Add("b"))}
			wantNew(t, name, w.request(ann, "r", say...))
			between(w)
			wantRepeat(t, name, w.request(ann, "r", say...), 1, 1)
			between(w)
			wantCode(t, w.request(ann, "r", Say("another body")).Err, entity.Conflict)
			// The same fields sent to a different method are a different request.
			c := w.call(ann, &RedoRequest{CounterId: 1, RequestId: "r", Acts: say})
			wantCode(t, w.step(c).Err, entity.Conflict)
			if got := w.must(Get("a")); got[0] != 1 {
				t.Errorf("%s: it ran %d times", name, got[0])
			}
		}
	})
}

func TestDedup_IDIsScopedToUserAndDevice(t *testing.T) {
	bothWays(t, func(t *testing.T, start func() *fixture) {
		w := start()
		laptop := ann
		laptop.Device = "laptop"
		wantNew(t, "ann's phone", w.request(ann, "r", Say("1")))
		wantNew(t, "ann's laptop", w.request(laptop, "r", Say("2")))
		wantNew(t, "bob's phone", w.request(bob, "r", Say("3")))
		wantNew(t, "another id", w.request(ann, "r2", Say("4")))
		// The boundary between the device ID and the request ID matters.
		odd := ann
		odd.Device = "phoner"
		wantNew(t, "another device", w.request(odd, "2", Say("5")))
		w.restart()
		wantRepeat(t, "ann's phone", w.request(ann, "r", Say("1")), 1)
		wantRepeat(t, "ann's laptop", w.request(laptop, "r", Say("2")), 2)
		wantRepeat(t, "bob's phone", w.request(bob, "r", Say("3")), 3)
		wantNew(t, "no id", w.do(Say("6")))
		wantNew(t, "no id again", w.do(Say("6")))
	})
}

func TestDedup_DetectsRetryWhilePending(t *testing.T) {
	bothWays(t, func(t *testing.T, start func() *fixture) {
		w := start()
		w.held = true
		for _, forget := range []bool{false, true} {
			id := fmt.Sprint(forget)
			wantNew(t, "first", w.request(ann, id, Say("x")))
			if forget {
				w.memory(one).DropCache()
			}
			out := w.request(ann, id, Say("x"))
			if !out.Repeat || out.Err != nil {
				t.Errorf("the repeat: %s", spell(out))
			}
			wantCode(t, w.request(ann, id, Say("y")).Err, entity.Conflict)
		}
		w.settle()
		if got := w.ask(&LookRequest{}).Head; got != 2 {
			t.Errorf("head = %d, want 2", got)
		}
	})
}

// A request that was pending when the cache was reloaded must still be deduplicated after it becomes durable.
func TestDedup_DetectsRetryAfterLoadWhilePending(t *testing.T) {
	bothWays(t, func(t *testing.T, start func() *fixture) {
		w := start()
		wantNew(t, "before", w.request(ann, "before", Say("x")))
		w.held = true
		wantNew(t, "the first", w.request(ann, "r", Add("a")))
		w.memory(one).DropCache()
		wantNew(t, "another", w.request(ann, "other", Say("x")))
		wantRepeat(t, "while it is pending", w.request(ann, "r", Add("a")), 1)
		w.settle()
		wantRepeat(t, "once it is durable", w.request(ann, "r", Add("a")), 1)
	})
}

// Deduplication must also work for an entity that has no events.
func TestDedup_WorksWithoutLog(t *testing.T) {
	w := newFixture(t)
	wantNew(t, "first", w.request(ann, "r", Add("a")))
	w.restart()
	wantRepeat(t, "second", w.request(ann, "r", Add("a")), 1)
}

func TestDedup_ExpiresAfterWindow(t *testing.T) {
	for _, reload := range []bool{false, true} {
		w := newFixture(t)
		start := w.env.Now
		wantNew(t, "first", w.request(ann, "r", Add("a"), Say("x")))
		for _, after := range []time.Duration{time.Minute, 8 * time.Hour, 24 * time.Hour} {
			w.env.Now = start.Add(after)
			if reload {
				w.restart()
			}
			wantRepeat(t, after.String(), w.request(ann, "r", Add("a"), Say("x")), 1, 1)
		}
		w.env.Now = start.Add(24*time.Hour + 8*time.Hour)
		if reload {
			w.restart()
		}
		wantNew(t, "after the window", w.request(ann, "r", Add("a"), Say("x")))
		wantRepeat(t, "and again", w.request(ann, "r", Add("a"), Say("x")), 2, 2)
		if n := w.rows(one, requestTable); n != 1 {
			t.Errorf("%d rows are left, want the last", n)
		}
	}
}

// Expired request IDs are removed with range deletes, so the store stops growing.
func TestDedup_StoreStopsGrowing(t *testing.T) {
	w := newFixture(t)
	start := w.env.Now
	limit := 0
	ranges := 0
	for hour := range 24 * 7 * 3 {
		w.env.Now = start.Add(time.Duration(hour) * time.Hour)
		if hour%50 == 0 {
			w.restart()
		}
		for _, by := range []entity.Caller{ann, bob} {
			out := w.request(by, fmt.Sprint(hour), Add("a"))
			wantNew(t, "a request", out)
			for _, row := range out.Writes {
				if row.End != nil {
					ranges++
				} else if row.Val == nil {
					t.Error("a row was deleted by itself")
				}
			}
		}
		if hour == 48 {
			limit = w.rows(one, requestTable)
		}
		if n := w.rows(one, requestTable); hour > 48 && n > limit+16 {
			t.Fatalf("after %d hours there are %d rows, after 48 there were %d", hour, n, limit)
		}
	}
	if _, _, _, known := w.memory(one).Held(); known > limit+16 {
		t.Errorf("memory knows %d requests, want at most %d", known, limit+16)
	}
	// Expect one range delete for each expired bucket that has rows.
	if ranges < 50 || ranges > 24*7*3/8 {
		t.Errorf("%d ranges were dropped, want one for each of about 60 buckets", ranges)
	}
}

func TestDedup_WritesNoNeedlessRangeDelete(t *testing.T) {
	w := newFixture(t)
	for name, between := range map[string]func(){"new": func() {}, "live": func() {}, "reloaded": w.restart} {
		between()
		for _, row := range w.request(ann, name, Say("x")).Writes {
			if row.End != nil {
				t.Errorf("%s: a range is deleted, and nothing is in it", name)
			}
		}
	}
}

// Correcting a clock that was ahead must not make a request run twice. A request ID with a future timestamp is kept
// until that time has passed: keeping it costs only a hash, while dropping it early could duplicate a message.
func TestDedup_HandlesClockThatWasAhead(t *testing.T) {
	for _, reload := range []bool{true, false} {
		w := newFixture(t)
		right := w.env.Now
		w.env.Now = right.AddDate(5, 0, 0)
		wantNew(t, "ahead", w.request(ann, "ahead", Add("a"), Say("x")))
		w.env.Now = right
		if reload {
			w.restart()
		}
		wantRepeat(t, "ahead, when it is right", w.request(ann, "ahead", Add("a"), Say("x")), 1, 1)
		wantNew(t, "right", w.request(ann, "right", Add("a")))
		wantRepeat(t, "right", w.request(ann, "right", Add("a")), 2)
		if reload {
			w.restart()
		}
		wantRepeat(t, "right, reloaded", w.request(ann, "right", Add("a")), 2)
		w.sweepFor(10 * 24 * time.Hour)
		if got := w.rows(one, requestTable); got != 1 {
			t.Errorf("%d requests are known ten days later, want the one that is ahead", got)
		}
	}
}

func TestDedup_PendingRequestExpires(t *testing.T) {
	bothWays(t, func(t *testing.T, start func() *fixture) {
		w := start()
		w.held = true
		wantNew(t, "first", w.request(ann, "r", Add("a")))
		w.env.Now = w.env.Now.AddDate(0, 0, 3)
		wantNew(t, "after the window", w.request(ann, "r", Add("a")))
		wantRepeat(t, "again", w.request(ann, "r", Add("a")), 2)
		w.settle()
		wantRepeat(t, "once it is durable", w.request(ann, "r", Add("a")), 2)
	})
}

// The request IDs of a very active sender are looked up on demand instead of loaded. This bounds memory and the cost of
// the first Step after a reload.
func TestDedup_HandlesHeavySender(t *testing.T) {
	w := newFixture(t)
	n := entity.MaxLoaded + 500
	for i := range n {
		w.request(ann, fmt.Sprint(i), Add("a"))
		if i%(n/3) == 0 {
			w.env.Now = w.env.Now.Add(8 * time.Hour)
		}
	}
	wantNew(t, "bob", w.request(bob, "1", Say("x")))
	w.restart()
	wantRepeat(t, "the first", w.request(ann, "0", Add("a")), 1)
	wantRepeat(t, "the last", w.request(ann, fmt.Sprint(n-1), Add("a")), uint64(n))
	wantRepeat(t, "bob's", w.request(bob, "1", Say("x")), 1)
	if _, _, _, known := w.memory(one).Held(); known > 10 {
		t.Errorf("%d requests are in memory", known)
	}
	w.held = true
	wantNew(t, "a new one", w.request(ann, "new", Add("a")))
	if out := w.request(ann, "new", Add("a")); !out.Repeat {
		t.Errorf("its repeat while it is pending: %s", spell(out))
	}
	w.settle()
	if out := w.request(ann, "new", Add("a")); !out.Repeat {
		t.Errorf("its repeat: %s", spell(out))
	}
}

func TestDedup_CacheIsBounded(t *testing.T) {
	w := newFixture(t)
	wantNew(t, "first", w.request(ann, "first", Add("a")))
	limit := 0
	m := w.memory(one)
	for i := range 2 * entity.MaxRequestBytes / entity.RequestBytes {
		// Skip the store, because committing would take most of the test's time.
		c := w.call(ann, &DoRequest{CounterId: 1, RequestId: fmt.Sprint(i), Acts: []*Act{Now()}})
		m.MarkDurable(m.Step(w.reg, c, w.env).Version)
		_, bytes := m.RowBytes()
		limit = max(limit, bytes)
	}
	if limit > entity.MaxRequestBytes+2048 {
		t.Errorf("it held %d bytes, the bound is %d", limit, entity.MaxRequestBytes)
	}
	wantRepeat(t, "the first", w.request(ann, "first", Add("a")), 1)
}
