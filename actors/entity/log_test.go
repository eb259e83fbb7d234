package entity_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	. "kith.example/test/entitytest"
)

// allow lets ann read ranges of the log. Each pair in spans is a first and a last seq. A last seq of 0 means that the
// range has no end.
func (w *fixture) allow(hidden []uint64, spans ...uint64) {
	w.Helper()
	g := &Grant{UserId: "ann", Hidden: hidden}
	for i := 0; i < len(spans); i += 2 {
		g.Readable = append(g.Readable, &Span{From: spans[i], Through: spans[i+1]})
	}
	w.must(Allow(g))
}

func TestReplay_ReplacesHiddenRangeWithHole(t *testing.T) {
	w := newFixture(t)
	for range 20 {
		w.must(Say("x"))
	}
	for _, c := range []struct {
		name   string
		hidden []uint64
		spans  []uint64
		after  uint64
		limit  int
		want   []int // in the format that seqs returns
		end    uint64
		more   bool
	}{
		{"everything", nil, []uint64{1, 0}, 17, 9, []int{18, 19, 20}, 20, false},
		{"nothing new", nil, []uint64{1, 0}, 20, 9, nil, 20, false},
		{"beyond the head", nil, []uint64{1, 0}, 30, 9, nil, 30, false},
		{"a page", nil, []uint64{1, 0}, 4, 3, []int{5, 6, 7}, 7, true},
		{"the last page", nil, []uint64{1, 0}, 17, 3, []int{18, 19, 20}, 20, false},
		{"no limit", nil, []uint64{1, 0}, 17, 0, []int{18}, 18, true},
		{"before they came", nil, []uint64{18, 0}, 2, 9, []int{-3, 17, 18, 19, 20}, 20, false},
		{"after they left", nil, []uint64{1, 3}, 1, 9, []int{2, 3}, 3, false},
		{"long after", nil, []uint64{1, 3}, 9, 9, nil, 9, false},
		{"they left and returned", nil, []uint64{1, 3, 18, 19}, 1, 9, []int{2, 3, -4, 17, 18, 19}, 19, false},
		{"a hole takes room", nil, []uint64{1, 3, 18, 0}, 1, 3, []int{2, 3, -4, 17}, 17, true},
		{"room for a hole alone", nil, []uint64{18, 0}, 0, 1, []int{-1, 17}, 17, true},
		{"they came after the head", nil, []uint64{1, 2, 30, 0}, 0, 9, []int{1, 2}, 2, false},
		{"hidden", []uint64{18}, []uint64{1, 0}, 16, 9, []int{17, -18, 18, 19, 20}, 20, false},
		{"hidden in a row", []uint64{17, 18, 19}, []uint64{1, 0}, 15, 9, []int{16, -17, 19, 20}, 20, false},
		{"hidden at the end", []uint64{19, 20}, []uint64{1, 0}, 17, 9, []int{18, -19, 20}, 20, false},
		{"a hole of both sorts", []uint64{4, 10}, []uint64{1, 4, 10, 0}, 2, 9, []int{3, -4, 10, 11, 12, 13, 14, 15, 16, 17}, 17, true},
		{"hidden ends the page", []uint64{18, 19}, []uint64{1, 0}, 16, 2, []int{17, -18, 19}, 19, true},
		{"nobody", nil, nil, 0, 9, nil, 0, false},
	} {
		w.allow(c.hidden, c.spans...)
		page := w.replay(ann, c.after, c.limit)
		if got := seqs(page); !slices.Equal(got, c.want) || page.Through != c.end || page.More != c.more || page.Err != nil {
			t.Errorf("%s: %d through %d more %v %v, want %d through %d more %v",
				c.name, got, page.Through, page.More, page.Err, c.want, c.end, c.more)
		}
		if len(page.Events) > max(1, c.limit) {
			t.Errorf("%s: %d events, the limit was %d", c.name, len(page.Events), c.limit)
		}
	}
}

func TestReadScope_ExcludesHiddenEvents(t *testing.T) {
	spans := []*pb.Interval{{From: 2, Through: 3}, {From: 7, Through: 7}, {From: 9}}
	r := entity.ReadScope{Intervals: spans, Hidden: func(seq uint64) bool { return seq == 3 || seq == 11 }}
	for seq, want := range map[uint64]bool{
		0: false, 1: false, 2: true, 3: false, 4: false, 6: false,
		7: true, 8: false, 9: true, 10: true, 11: false, 1 << 40: true,
	} {
		if got := r.Allows(seq); got != want {
			t.Errorf("allows %d: %v, want %v", seq, got, want)
		}
	}
	for head, want := range map[uint64]uint64{0: 0, 1: 0, 2: 2, 5: 3, 7: 7, 8: 7, 9: 9, 99: 99} {
		if got := r.Last(head); got != want {
			t.Errorf("the last of %d = %d, want %d", head, got, want)
		}
	}
	if (entity.ReadScope{}).Allows(1) || (entity.ReadScope{}).Last(9) != 0 || !entity.FullScope.Allows(1) || entity.FullScope.Last(9) != 9 {
		t.Error("nothing is something, or everything is not")
	}
}

// Paging through a log returns each event that the viewer may read exactly once, and no other event.
func TestReplay_PagesCoverWholeScope(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	w := newFixture(t)
	for range 60 {
		w.must(Say("x"))
	}
	for round := range 200 {
		g := &Grant{UserId: "ann"}
		at := uint64(1)
		for at < 60 {
			from := at + r.Uint64N(9)
			at = from + r.Uint64N(20)
			g.Readable = append(g.Readable, &Span{From: from, Through: at})
			at += 2
		}
		for range r.IntN(20) {
			g.Hidden = append(g.Hidden, 1+r.Uint64N(60))
		}
		w.must(Allow(g))
		allowed := func(seq uint64) bool {
			return !slices.Contains(g.Hidden, seq) &&
				slices.ContainsFunc(g.Readable, func(s *Span) bool { return seq >= s.From && seq <= s.Through })
		}
		through, next := uint64(0), uint64(1)
		for more := true; more; {
			page := w.replay(ann, through, 1+r.IntN(7))
			for _, e := range page.Events {
				from := e.Seq
				if hole, ok := e.Body.(*pb.Hole); ok {
					from = hole.From
				} else if !allowed(e.Seq) {
					t.Fatalf("round %d: %v sees %d", round, g, e.Seq)
				}
				for seq := from; seq <= e.Seq && from < e.Seq; seq++ {
					if allowed(seq) {
						t.Fatalf("round %d: %v has a hole at %d", round, g, seq)
					}
				}
				if from != next {
					t.Fatalf("round %d: %d follows %d", round, from, next-1)
				}
				next = e.Seq + 1
			}
			more = page.More
			through = page.Through
		}
	}
}

// Replay skips a range that the viewer may not see without reading its rows.
func TestReplay_LongHoleIsFree(t *testing.T) {
	w := newFixture(t)
	entity.StepReads.Set(&w.policy, 40)
	for range 100 {
		w.must(Say("x"))
	}
	w.allow(nil, 1, 2, 99, 0)
	if got := seqs(w.replay(ann, 1, 9)); !slices.Equal(got, []int{2, -3, 98, 99, 100}) {
		t.Errorf("seqs = %d", got)
	}
	// A readable range that exceeds the read limit is split into pages.
	w.allow(nil, 1, 0)
	for through, more := uint64(0), true; more; {
		page := w.replay(ann, through, 1000)
		if page.Err != nil || page.Through <= through {
			t.Fatalf("after %d: through %d, %v", through, page.Through, page.Err)
		}
		through = page.Through
		more = page.More
		if !more && through != 100 {
			t.Errorf("the pages end at %d", through)
		}
	}
}

func TestReplay_RecoversPanicInKindRules(t *testing.T) {
	w := newFixture(t)
	w.must(Say("x"), Allow(&Grant{UserId: "panic", Readable: []*Span{{From: 1}}}))
	page := w.replay(caller("panic"), 0, 9)
	wantCode(t, page.Err, entity.Internal)
	p := w.reg.Position(w.store.Rows(), one, caller("panic"), &w.policy, 1)
	wantCode(t, p.Err, entity.Internal)
	for _, fault := range []error{page.Fault, p.Fault} {
		if fault == nil || !strings.Contains(fault.Error(), "this rule has a bug") {
			t.Errorf("fault = %v", fault)
		}
	}
}

func TestLog_HistorySkipsRunsOfChanges(t *testing.T) {
	w := newFixture(t)
	var messages []uint64
	for run := range 12 {
		messages = append(messages, w.must(Say("x"))...)
		for range []int{0, 1, 15, 16, 17, 33, 3, 64, 16, 1, 100, 2}[run] {
			w.must(Note(1))
		}
	}
	down := slices.Clone(messages)
	slices.Reverse(down)
	wantNumbers(t, "all, newest first", w.ask(&LookRequest{Before: 10_000, Limit: 99}).Seqs, down...)
	wantNumbers(t, "all, oldest first", w.ask(&LookRequest{After: 0, Limit: 99, Before: 0}).Seqs)
	for i, seq := range messages {
		wantNumbers(t, fmt.Sprint("before ", seq), w.ask(&LookRequest{Before: seq, Limit: 99}).Seqs, down[len(down)-i:]...)
		wantNumbers(t, fmt.Sprint("after ", seq), w.ask(&LookRequest{After: seq, Limit: 99}).Seqs, messages[i+1:]...)
		wantNumbers(t, "two", w.ask(&LookRequest{Before: seq + 1, Limit: 2}).Seqs, down[len(down)-1-i:min(len(down)-i+1, len(down))]...)
	}
	// History reads a fixed number of rows before it skips a run of events, however long the run is.
	entity.StepReads.Set(&w.policy, 12*18+5)
	wantNumbers(t, "within a bound", w.ask(&LookRequest{Before: 10_000, Limit: 99}).Seqs, down...)
}

func TestRewrite_KeepsHeaderAndRemovesOldBody(t *testing.T) {
	w := newFixture(t)
	w.must(Allow(&Grant{UserId: "ann", Number: 3, Readable: []*Span{{From: 1}}}))
	w.must(Say("secret"))
	before := w.event(1)
	w.env.Now = w.env.Now.AddDate(0, 0, 1)
	w.must(Note(1))
	w.restart()
	w.must(Revise(1, "clean"), Quote(1))
	after := w.event(1)
	if text(after) != "clean" || after.By != "ann" || after.At != before.At || after.Revision != before.Revision ||
		entity.HeaderOf(after) != entity.HeaderOf(before) || after.Revision == 0 {
		t.Errorf("before %+v, after %+v", before, after)
	}
	if strings.Contains(w.dump(), fmt.Sprintf("%x", "secret")) {
		t.Error("the old body is still in the store")
	}
	if h := entity.HeaderOf(w.event(2)); h.Ordinal != 1 || w.memory(one).Pending() {
		t.Errorf("the event after it: %+v", h)
	}
	for name, a := range map[string]*Act{"of another type": ReviseAsNote(1), "of nothing": Revise(9, "x")} {
		if out := w.do(a); out.Panic == "" {
			t.Errorf("a rewrite %s: %s", name, spell(out))
		}
	}
}

// An entity can rewrite an event that is not durable yet. It must not read the event's revision, which the committer
// has yet to set.
func TestRewrite_WorksOnPendingEvent(t *testing.T) {
	w := newFixture(t)
	w.must(Say("a"))
	revision := w.event(1).Revision
	w.held = true
	w.must(Say("b"), Revise(2, "b2"))
	w.must(Revise(2, "b3"), Revise(1, "a2"))
	w.must(Revise(1, "a3"), Revise(2, "b4"), Say("c"))
	if got := w.do(Quote(1), Quote(2)).Reply.(*DoResponse).Texts; !slices.Equal(got, []string{"a3", "b4"}) {
		t.Errorf("a command reads %q", got)
	}
	w.settle()
	if _, _, events, _ := w.memory(one).Held(); events != 0 || w.memory(one).Pending() {
		t.Errorf("%d events are pending", events)
	}
	if e := w.event(1); text(e) != "a3" || e.Revision != revision {
		t.Errorf("event 1: %q of revision %d, want a3 of %d", text(e), e.Revision, revision)
	}
	// A rewritten event keeps the revision of its first commit. Otherwise a client that already has event 2 would
	// appear to have missed it.
	if e, c := w.event(2), w.event(3); text(e) != "b4" || e.Revision != c.Revision-2 {
		t.Errorf("event 2: %q of revision %d, want b4 of %d", text(e), e.Revision, c.Revision-2)
	}
}

func TestLog_JoinedFieldIsResolvedPerViewer(t *testing.T) {
	w := newFixture(t)
	w.must(Say("the body"))
	out := w.do(Note(1), Note(7), Note(2))
	if live := out.Events[0].Body.(*Noted); live.Said.GetText() != "as it was heard live" {
		t.Errorf("live: %v", live)
	}
	if strings.Contains(w.dump(), fmt.Sprintf("%x", "as it was heard live")) {
		t.Error("a joined field was stored")
	}
	joined := func(after uint64, limit int) (texts []string) {
		for _, e := range w.replay(ann, after, limit).Events {
			if n, ok := e.Body.(*Noted); ok {
				texts = append(texts, n.Said.GetText())
			}
		}
		return texts
	}
	if got := joined(0, 9); !slices.Equal(got, []string{"the body", "", ""}) {
		t.Errorf("joined: %q, want the body of event 1, none of 7 and 2", got)
	}
	w.must(Revise(1, "rewritten"))
	if got := joined(0, 9)[0]; got != "rewritten" {
		t.Errorf("joined after a rewrite: %q", got)
	}
	for name, g := range map[string]*Grant{
		"hidden":           {UserId: "ann", Readable: []*Span{{From: 1}}, Hidden: []uint64{1}},
		"before they came": {UserId: "ann", Readable: []*Span{{From: 2}}},
	} {
		w.must(Allow(g))
		if got := joined(1, 1); !slices.Equal(got, []string{""}) {
			t.Errorf("%s: joined %q", name, got)
		}
	}
}

func TestPosition_IsPerViewerWithEpochOfLog(t *testing.T) {
	w := newFixture(t)
	w.revision = 40
	w.must(Say("a"))
	at := func(viewer entity.Caller, incarnation uint64) entity.Position {
		return w.reg.Position(w.store.Rows(), one, viewer, &w.policy, incarnation)
	}
	born := at(ann, 7).Epoch
	w.must(Say("b"), Say("c"))
	later := newFixture(t)
	later.revision = 41
	later.must(Say("a"))
	if later.reg.Position(later.store.Rows(), one, ann, &later.policy, 7).Epoch == born {
		t.Errorf("a log that began with another commit has the same epoch %s", born)
	}
	if p := at(ann, 7); p.Head != 3 || p.Epoch != born || p.Ended || p.Err != nil {
		t.Errorf("position = %+v", p)
	}
	if p := at(ann, 8); p.Epoch == born {
		t.Errorf("epoch after a restore = %s", p.Epoch)
	}
	for _, c := range []struct {
		spans []uint64
		head  uint64
		ended bool
	}{{[]uint64{1, 2}, 2, true}, {[]uint64{1, 1, 3, 0}, 3, false}, {[]uint64{1, 9}, 3, true}, {[]uint64{1, 2, 9, 0}, 2, false}, {[]uint64{9, 0}, 0, false}} {
		w.allow(nil, c.spans...)
		if p := at(ann, 7); p.Head != c.head || p.Ended != c.ended || p.Err != nil {
			t.Errorf("reach %d: %+v, want %d", c.spans, p, c.head)
		}
	}
	w.allow(nil)
	wantCode(t, at(ann, 7).Err, entity.NotFound)
	stranger := ann
	stranger.Tenant = 2
	wantCode(t, at(stranger, 7).Err, entity.NotFound)
	wantCode(t, w.reg.Position(w.store.Rows(), entity.Ref{Tenant: 1, Kind: 99, ID: 1}, ann, &w.policy, 7).Err, entity.NotFound)
}

// Deleting events that were sent after a member left must not make that member appear to have missed events.
func TestPosition_CapsFloorForFormerMember(t *testing.T) {
	w := newFixture(t)
	w.must(Allow(&Grant{UserId: "ann", Readable: []*Span{{From: 1, Through: 2}}}))
	w.must(Say("1"), Say("2"), Say("3"), Say("4"), Say("5"))
	w.must(DropEvents(3, 4), Say("6"))
	if p := w.reg.Position(w.store.Rows(), one, ann, &w.policy, 1); p.Head != 2 || p.Floor != 3 {
		t.Errorf("head %d, floor %d; want 2 and 3", p.Head, p.Floor)
	}
	w.must(DropEvents(1, 2), Say("7"))
	if p := w.reg.Position(w.store.Rows(), one, ann, &w.policy, 1); p.Head != 2 || p.Floor != 3 {
		t.Errorf("when their time is gone, too: head %d, floor %d; want 2 and 3", p.Head, p.Floor)
	}
	wantCode(t, w.replay(ann, 1, 9).Err, entity.Expired)
}

func TestEvent_WireKeepsContent(t *testing.T) {
	w := newFixture(t)
	w.must(Allow(&Grant{UserId: "ann", Number: 3, Readable: []*Span{{From: 1}}}))
	w.must(Say("hello"))
	wire := w.event(1).Wire()
	if wire.Type != 0x7000 || wire.Seq != 1 || wire.At != w.env.Now.UnixMilli() || wire.By != "ann" || string(wire.Body) != "\n\x05hello" {
		t.Errorf("wire = %v", wire)
	}
}

func TestLog_CommandSeesPendingEvents(t *testing.T) {
	var seen []uint64
	w := newFixture(t, hook(entity.After(func(tx *entity.Tx, _ *Said) error {
		seen = nil
		tx.Events(1, 9, false, func(e *entity.Event) bool {
			seen = append(seen, e.Seq)
			return true
		})
		return nil
	})))
	w.must(Say("durable"))
	w.held = true
	w.must(Say("pending"))
	w.must(Say("its own"))
	if !slices.Equal(seen, []uint64{1, 2, 3}) {
		t.Errorf("it saw %v, want 1 2 3", seen)
	}
	w.settle()
}

func TestLog_DropRaisesFloor(t *testing.T) {
	w := newFixture(t)
	for range 6 {
		w.must(Say("x"))
	}
	w.held = true
	wantNumbers(t, "the log in the Step", w.must(DropEvents(2, 4), Say("gone: 2 to 4"), Log()), 7, 1, 5, 6, 7)
	wantNumbers(t, "the log in the next", w.must(Log()), 1, 5, 6, 7)
	if out := w.do(Quote(3)); out.Panic == "" {
		t.Error("an event that was dropped can be read")
	}
	w.settle()
	w.restart()
	wantNumbers(t, "the log, cold", w.must(Log()), 1, 5, 6, 7)
	if p := w.reg.Position(w.store.Rows(), one, ann, &w.policy, 1); p.Floor != 5 || p.Head != 7 {
		t.Errorf("floor %d, head %d; want 5 and 7", p.Floor, p.Head)
	}
	wantCode(t, w.replay(ann, 3, 9).Err, entity.Expired)
	if got := seqs(w.replay(ann, 4, 9)); !slices.Equal(got, []int{5, 6, 7}) {
		t.Errorf("who has heard 4 gets %v, want 5 6 7", got)
	}
	if out := w.do(DropEvents(5, 7)); out.Panic == "" {
		t.Error("the last event of a log can be dropped")
	}
}
