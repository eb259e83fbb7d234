package entity_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/storage/kv"
	. "kith.example/test/entitytest"
)

// Each message writes only its event row. Deduplication adds one row per 64 messages.
func TestInlineReply_NeedsNoRow(t *testing.T) {
	w := newSigned(t)
	const messages = 5000 // More than the memory tracks individually.
	for i := range messages {
		out := w.request(ann, fmt.Sprint(i), Say("x"))
		wantNew(t, "a message", out)
		if i > 0 && i%entity.SegmentEvents != entity.SegmentEvents-1 && len(out.Writes) > 1 {
			t.Fatalf("message %d takes %d rows", i+1, len(out.Writes))
		}
	}
	if got, want := w.rows(one, requestTable), messages/entity.SegmentEvents; got != want {
		t.Errorf("%d rows are about requests, want %d", got, want)
	}
	for _, reload := range []bool{false, true} {
		if reload {
			w.restart()
		}
		for i := 0; i < messages; i += 7 {
			wantRepeat(t, fmt.Sprintf("message %d, reloaded %v", i+1, reload), w.request(ann, fmt.Sprint(i), Say("x")), uint64(i+1))
		}
		wantNew(t, "bob's", w.request(bob, fmt.Sprint("0 ", reload), Say("x")))
	}
	if _, bytes := w.memory(one).RowBytes(); bytes > 20*messages {
		t.Errorf("%d bytes of memory are for %d requests", bytes, messages)
	}
}

func TestInlineReply_SurvivesSweepThatFinishesSegment(t *testing.T) {
	w := newSigned(t, entity.Feature{Name: "emitter", Parts: []entity.Part{
		entity.Backfill(one.Kind, func(tx *entity.Tx) { tx.Emit(&Said{Text: "swept"}) }),
	}})
	for i := 1; i < entity.SegmentEvents; i++ {
		wantNew(t, "a message", w.request(ann, fmt.Sprint(i), Say("x")))
	}
	w.restart()
	w.take(w.memory(one), w.memory(one).Sweep(w.reg, w.env))
	w.restart()
	wantRepeat(t, "a retry", w.request(ann, "7", Say("x")), 7)
}

// answer returns the inline reply that is stored in an event's row.
func (w *fixture) answer(seq uint64) entity.RowReply {
	row, _, err := w.store.Rows().Get(entity.LogKey(one, seq))
	if err != nil {
		w.Fatal(err)
	}
	h, _, err := entity.ParseEvent(seq, row)
	if err != nil {
		w.Fatal(err)
	}
	return h.Answer
}

// Rewriting or deleting an event removes its inline reply, which contains a hash of the text. Retries of the request
// must still be detected.
func TestInlineReply_OutlivesItsEvent(t *testing.T) {
	for name, end := range map[string]*Act{"rewritten": Revise(1, "y"), "deleted": DropEvents(1, 1)} {
		for _, reload := range []bool{false, true} {
			w := newSigned(t)
			wantNew(t, name, w.request(ann, "r", Say("x")))
			wantNew(t, name, w.request(bob, "r", Say("x")))
			if !w.answer(1).Given || w.rows(one, requestTable) != 0 {
				t.Errorf("%s: the event says nothing of the request, or a row does", name)
			}
			w.must(end)
			if name == "rewritten" && w.answer(1).Given {
				t.Errorf("%s: the event says still what was asked", name)
			}
			if reload {
				w.restart()
			}
			wantRepeat(t, name, w.request(ann, "r", Say("x")), 1)
			wantRepeat(t, name, w.request(bob, "r", Say("x")), 2)
			wantCode(t, w.request(ann, "r", Say("another")).Err, entity.Conflict)
			w.sweepFor(3 * 24 * time.Hour)
			if got := w.rows(one, requestTable); got != 0 {
				t.Errorf("%s: %d rows are left after the window", name, got)
			}
			wantNew(t, name+", after the window", w.request(ann, "r", Say("x")))
		}
	}
	w := newSigned(t)
	wantNew(t, "old", w.request(ann, "r", Say("x")))
	w.must(Say("y"))
	w.env.Now = w.env.Now.AddDate(0, 0, 3)
	w.must(DropEvents(1, 1))
	if w.rows(one, requestTable) != 0 {
		t.Error("a request that is past the window gets a row")
	}
}

// A Step's outcome must not depend on the entity's cache, even if the clock jumps.
func TestInlineReply_FoundWithColdCache(t *testing.T) {
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 0))
		w := newSigned(t)
		head := func() uint64 { return w.ask(&LookRequest{}).Head }
		repeats := 0
		for i := range 600 {
			switch p := rng.IntN(100); {
			case p < 2:
				w.restart()
			case p < 4:
				w.env.Now = w.env.Now.Add(time.Duration(rng.IntN(30)) * time.Hour)
			case p == 4: // Set the clock back.
				w.env.Now = w.env.Now.Add(-time.Duration(rng.IntN(60)) * time.Hour)
			}
			acts := []*Act{Say("x")}
			switch h := head(); {
			case rng.IntN(8) == 0:
				acts = []*Act{Add("a")}
			case h > 2 && rng.IntN(12) == 0:
				acts = append(acts, DropEvents(1+rng.Uint64N(h-1), h-1))
			}
			id := fmt.Sprint(rng.IntN(i + 1))
			if rng.IntN(10) == 0 {
				id = ""
			}
			by := []entity.Caller{ann, bob}[rng.IntN(2)]
			c := w.call(by, &TallyRequest{CounterId: 1, RequestId: id, Acts: acts})
			cold := spell(entity.NewMemory(one, w.open).Step(w.reg, c, w.env))
			out := w.step(c)
			if out.Repeat {
				repeats++
			}
			if warm := spell(out); warm != cold {
				t.Fatalf("seed %d, step %d: the same rows gave\n%s\nwarm, and cold\n%s", seed, i, warm, cold)
			}
		}
		if repeats < 20 || head() < 2*entity.SegmentEvents {
			t.Errorf("seed %d: %d repeats and %d events are not enough", seed, repeats, head())
		}
	}
}

// When a log has too many inline replies to index in memory, new requests get their own rows.
func TestInlineReply_BoundedInBusyLog(t *testing.T) {
	w := newSigned(t)
	n := entity.SegmentEvents * (entity.MaxLists + 10)
	for i := range n {
		w.request(ann, fmt.Sprint(i), Say("x"))
	}
	if w.answer(uint64(n) - 1).Given {
		t.Errorf("after %d events the log says still what was asked", n)
	}
	w.restart()
	for _, i := range []int{0, 1000, n - 1000, n - 1} {
		wantRepeat(t, fmt.Sprint("request ", i), w.request(ann, fmt.Sprint(i), Say("x")), uint64(i+1))
	}
	if _, bytes := w.memory(one).RowBytes(); bytes > entity.MaxRequestBytes {
		t.Errorf("%d bytes are held", bytes)
	}
	w.env.Now = w.env.Now.AddDate(0, 0, 2)
	wantNew(t, "two days later", w.request(ann, "later", Say("x")))
	wantNew(t, "and then", w.request(ann, "then", Say("x")))
	if !w.answer(uint64(n) + 2).Given {
		t.Error("requests get rows although the lists are old")
	}
}

// Fingerprints are short and can collide between users, so an inline reply must match only requests from the event's
// author.
func TestInlineReply_VisibleOnlyToAuthor(t *testing.T) {
	w := newSigned(t)
	wantNew(t, "ann's", w.request(ann, "r", Say("x")))
	w.must(Say("y"))
	w.damage(1, func(row []byte) []byte {
		h, body, _ := entity.ParseEvent(1, row)
		h.By = 2
		row = entity.AppendEvent(1, h, body)
		kv.PutRevision(row, 1)
		return row
	})
	wantNew(t, "what bob has signed", w.request(ann, "r", Say("x")))
}

func TestInlineReply_SurvivesClockSetBack(t *testing.T) {
	w := newSigned(t)
	start := w.env.Now
	wantNew(t, "the first", w.request(ann, "r", Say("x")))
	for range entity.SegmentEvents {
		wantNew(t, "another", w.request(ann, fmt.Sprint(w.env.Now.Unix()), Say("x")))
		w.env.Now = w.env.Now.Add(time.Second)
	}
	w.env.Now = start.AddDate(0, 0, 3)
	wantNew(t, "after the window", w.request(ann, "r", Say("y")))
	w.env.Now = start.Add(time.Hour)
	w.must(Revise(1, "z")) // Makes the first result available again.
	wantRepeat(t, "the last", w.request(ann, "r", Say("y")), entity.SegmentEvents+2)
	// The first segment's list was deleted, so a warm cache must not use it either.
	second := w.call(ann, &TallyRequest{CounterId: 1, RequestId: fmt.Sprint(start.Unix()), Acts: []*Act{Say("x")}})
	cold := spell(entity.NewMemory(one, w.open).Step(w.reg, second, w.env))
	if warm := spell(w.step(second)); warm != cold {
		t.Errorf("the same rows gave\n%s\nwarm, and cold\n%s", warm, cold)
	}
}

func TestInlineReply_VerifyReportsUnlistedRequest(t *testing.T) {
	w := newSigned(t)
	for i := range entity.SegmentEvents {
		wantNew(t, "a message", w.request(ann, fmt.Sprint(i), Say("x")))
	}
	w.commit(entity.RevisionRow(w.revision, entity.CommitMeta{At: w.env.Now}), entity.TenantRow("acme", 1, 0))
	if found, _ := w.verify(); found != "" {
		t.Errorf("found\n%s\nin a store that is whole", found)
	}
	lower, _ := entity.Range(one, requestTable)
	list := entity.Key(lower).U32(uint32(w.env.Now.Unix() / (8 * 3600))).U64(0).U64(0)
	w.commit(entity.Write{Key: list, Val: []byte{}})
	if found, _ := w.verify(); !strings.Contains(found, "event 1 has the result of a request that is missing from its segment's request list") {
		t.Errorf("found\n%s\nwhere a list is empty", found)
	}
}
