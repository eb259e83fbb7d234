package entity_test

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	. "kith.example/test/entitytest"
)

// receive delivers a tell.
func (w *fixture) receive(t *entity.Tell) entity.Outcome {
	w.Helper()
	m := w.memory(t.Call.To)
	return w.take(m, m.Receive(w.reg, t, w.env))
}

// done deletes a tell from the sender's outbox and from the receiver's inbox.
func (w *fixture) done(t *entity.Tell) {
	w.Helper()
	if err := w.store.Commit(t.Done()); err != nil {
		w.Fatal(err)
	}
	m := w.memory(t.Call.To)
	w.take(m, m.DeleteInboxRow(w.reg, t, w.env))
}

// outbox returns the stored tells in delivery order.
func (w *fixture) outbox(dead bool) (all []*entity.Tell) {
	w.Helper()
	read := w.reg.Outbox
	if dead {
		read = w.reg.DeadLetters
	}
	for shard := range uint16(entity.Shards) {
		err := read(w.store.Rows(), shard, func(t *entity.Tell) bool {
			all = append(all, t)
			return true
		})
		if err != nil {
			w.Fatal(err)
		}
	}
	return all
}

func (w *fixture) count(ref entity.Ref, key string) uint64 {
	w.Helper()
	out := w.step(w.call(ann, &DoRequest{CounterId: ref.ID, Acts: []*Act{Get(key)}}))
	return out.Reply.(*DoResponse).Numbers[0]
}

func TestTell_NumberedAcrossReceiversAndReloads(t *testing.T) {
	w := newFixture(t)
	w.must(To(2, Add("a")), To(3, Add("a")), To(2, Add("b")))
	w.restart()
	w.must(To(2, Add("c")))
	var numbers []uint64
	for _, tell := range w.pending {
		numbers = append(numbers, tell.Number)
		if tell.From != one || tell.Call.Caller != ann {
			t.Errorf("tell %d is from %v, for %v", tell.Number, tell.From, tell.Call.Caller)
		}
	}
	wantNumbers(t, "numbers", numbers, 1, 2, 3, 4)
	// The outbox keeps the order of tells for each sender and receiver.
	numbers = nil
	for _, tell := range w.outbox(false) {
		if tell.Call.To == two {
			numbers = append(numbers, tell.Number)
			if tell.Call.Method.Name != "Counters.Told" || tell.Call.Caller != ann || tell.From != one || tell.At.UnixMilli() != w.env.Now.UnixMilli() {
				t.Errorf("tell %d was read as %+v", tell.Number, tell)
			}
		}
	}
	wantNumbers(t, "numbers for 2", numbers, 1, 3, 4)
}

func TestTell_TakesEffectOnce(t *testing.T) {
	w := newFixture(t)
	w.must(Say("x"), To(2, Add("a"), Say("heard")), To(2, Add("b")))
	first, second := w.pending[0], w.pending[1]
	for i, want := range []bool{false, true, true} {
		if out := w.receive(first); out.Duplicate != want || out.Err != nil || want && len(out.Writes) > 0 {
			t.Errorf("arrival %d: %s", i, spell(out))
		}
		if i == 1 {
			w.restart()
		}
	}
	w.receive(second)
	if out := w.receive(first); !out.Duplicate {
		t.Errorf("the first after the second: %s", spell(out))
	}
	if a, b := w.count(two, "a"), w.count(two, "b"); a != 1 || b != 1 {
		t.Errorf("a = %d, b = %d, want 1 each", a, b)
	}
	if n := w.rows(two, heardTable); n != 1 {
		t.Errorf("%d rows remember one sender", n)
	}
	for _, tell := range w.outbox(false) {
		w.done(tell)
	}
	if heard, out := w.rows(two, heardTable), w.system(outboxTable); heard+out != 0 {
		t.Errorf("after settling there are %d rows of the heard and %d of the outbox", heard, out)
	}
}

func TestTell_RefusalCountsAsReceived(t *testing.T) {
	w := newFixture(t)
	w.must(Say("x"), To(2, Add("a"), Refuse(uint32(entity.Denied))), To(2, Write(uint32(entity.StepWrites.Of(&w.policy)+1))), To(2, Add("a")))
	refused := w.pending[0]
	over := w.pending[1]
	fine := w.pending[2]
	out := w.receive(refused)
	wantCode(t, out.Err, entity.Denied)
	if out := w.receive(refused); !out.Duplicate {
		t.Errorf("again: %s", spell(out))
	}
	wantCode(t, w.receive(over).Err, entity.TooLarge)
	w.done(refused)
	w.done(over)
	if n := w.rows(two, heardTable); n != 0 {
		t.Errorf("%d rows are left after refusals", n)
	}
	if out := w.receive(fine); out.Err != nil || out.Duplicate {
		t.Errorf("the next one: %s", spell(out))
	}
	if a := w.count(two, "a"); a != 1 {
		t.Errorf("a = %d, want 1", a)
	}
}

func TestTell_OverloadOrPanicIsNotReceived(t *testing.T) {
	for name, act := range map[string]*Act{"overloaded": Refuse(uint32(entity.Overloaded)), "a panic": Panic("a bug")} {
		w := newFixture(t)
		w.must(Say("x"), To(2, Add("a"), act))
		for range 3 {
			out := w.receive(w.pending[0])
			if out.Duplicate || out.Err == nil || len(out.Writes) > 0 {
				t.Errorf("%s: %s", name, spell(out))
			}
		}
		if n := w.rows(two, heardTable); n != 0 {
			t.Errorf("%s: it is remembered", name)
		}
	}
}

// Cleaning up the inbox for one tell must keep the record of later tells. Cleaning up for a dead letter also removes
// the record of earlier tells.
func TestTell_InboxCleanupKeepsLaterTells(t *testing.T) {
	w := newFixture(t)
	w.must(Say("x"), To(2, Add("a")), To(2, Add("a")), To(2, Panic("a bug")))
	first := w.pending[0]
	second := w.pending[1]
	parked := w.pending[2]
	w.receive(first)
	w.receive(second)
	w.done(first)
	if out := w.receive(second); !out.Duplicate {
		t.Errorf("the second is forgotten with the first: %s", spell(out))
	}
	w.done(parked)
	if n := w.rows(two, heardTable); n != 0 {
		t.Errorf("%d rows are left", n)
	}
}

func TestTell_UnknownMethodCanBeDeadLettered(t *testing.T) {
	w := newFixture(t)
	w.must(Say("x"), To(2, Add("a")))
	other, err := entity.NewIn("kith.nothing")
	if err != nil {
		t.Fatal(err)
	}
	known := w.reg
	w.reg = other
	lost := w.outbox(false)
	if len(lost) != 1 || lost[0].Call.Method != nil || lost[0].Call.To != two || lost[0].Number != 1 {
		t.Fatalf("the outbox of a server that does not know the method: %+v", lost)
	}
	if err := w.store.Commit(lost[0].DeadLetter("nobody knows it", w.env.Now)); err != nil {
		t.Fatal(err)
	}
	if out, dead := w.system(outboxTable), w.system(deadTable); out != 0 || dead != 1 {
		t.Errorf("%d rows in the outbox, %d dead letters, want 0 and 1", out, dead)
	}
	w.reg = known
	found := w.outbox(true)
	if len(found) != 1 || found[0].Call.Method == nil || found[0].Call.Caller != ann {
		t.Fatalf("the dead letters: %+v", found)
	}
	if err := w.store.Commit(found[0].Replay()); err != nil {
		t.Fatal(err)
	}
	if out, dead := w.system(outboxTable), w.system(deadTable); out != 1 || dead != 0 {
		t.Errorf("%d rows in the outbox, %d dead letters, want 1 and 0", out, dead)
	}
}

func TestTell_UndecodableRequestHasNoMethod(t *testing.T) {
	w := newFixture(t)
	w.must(Say("x"), To(2, Add("a")))
	lower, upper := entity.System(one.Shard(), outboxTable)
	var key []byte
	if err := w.store.Rows().Scan(lower, upper, false, func(k, _ []byte) bool {
		key = slices.Clone(k)
		return false
	}); err != nil {
		t.Fatal(err)
	}
	row := &pb.Outbox{Method: "Counters.Told", Request: []byte{0xff}, At: 1}
	if err := w.store.Commit([]entity.Write{{Key: key, Val: encode(row)}}); err != nil {
		t.Fatal(err)
	}
	if all := w.outbox(false); len(all) != 1 || all[0].Call.Method != nil || all[0].Call.To != two {
		t.Errorf("the outbox: %+v", all)
	}
}

// A replayed dead letter runs exactly once, even though later tells from its sender have already run.
func TestTell_ReplayIsReceivedAfterLaterTells(t *testing.T) {
	w := newFixture(t)
	w.must(Say("x"), To(2, Add("a")), To(2, Add("b")))
	parked, later := w.pending[0], w.pending[1]
	if err := w.store.Commit(parked.DeadLetter("a bug", w.env.Now)); err != nil {
		t.Fatal(err)
	}
	w.receive(later)
	found := w.outbox(true)[0]
	if err := w.store.Commit(found.Replay()); err != nil {
		t.Fatal(err)
	}
	w.restart()
	var back *entity.Tell
	for _, tell := range w.outbox(false) {
		if tell.Number == 1 {
			back = tell
		}
	}
	for i, want := range []bool{false, true} {
		if out := w.receive(back); out.Duplicate != want || out.Err != nil {
			t.Errorf("arrival %d: %s", i, spell(out))
		}
		w.restart()
	}
	if out := w.receive(later); !out.Duplicate {
		t.Errorf("the later one again: %s", spell(out))
	}
	if a, b := w.count(two, "a"), w.count(two, "b"); a != 1 || b != 1 {
		t.Errorf("a = %d, b = %d, want 1 each", a, b)
	}
	w.done(back)
	w.done(later)
	if n := w.rows(two, heardTable) + w.system(outboxTable) + w.system(deadTable); n != 0 {
		t.Errorf("%d rows are left", n)
	}
}

func TestTell_PanicsWithoutHandler(t *testing.T) {
	for name, tell := range map[string]*Tell{
		"another tenant": {CounterId: 2, Tenant: 2},
		"another kind":   {CounterId: 2, ToUser: true},
		"itself":         {CounterId: 1},
	} {
		w := newFixture(t)
		out := w.do(Say("x"), &Act{What: &Act_Tell{Tell: tell}})
		if out.Panic == "" || len(out.Writes) > 0 {
			t.Errorf("%s: %s", name, spell(out))
		}
	}
	for name, req := range map[string]proto.Message{"a query": &LookRequest{}, "no request": &Said{}} {
		w := newFixture(t, hook(entity.Before(func(tx *entity.Tx, _ *DoRequest) error {
			tx.Tell(two, req)
			return nil
		})))
		if out := w.do(Say("x")); out.Panic == "" {
			t.Errorf("%s: %s", name, spell(out))
		}
	}
}

func TestTell_ReportsDamagedOutbox(t *testing.T) {
	w := newFixture(t)
	w.must(Say("x"), To(2, Add("a")), To(2, Add("b")))
	lower, upper := entity.System(one.Shard(), outboxTable)
	var first []byte
	if err := w.store.Rows().Scan(lower, upper, false, func(key, _ []byte) bool {
		first = slices.Clone(key)
		return false
	}); err != nil {
		t.Fatal(err)
	}
	if err := w.store.Commit([]entity.Write{{Key: first, Val: []byte{0xff}}}); err != nil {
		t.Fatal(err)
	}
	err := w.reg.Outbox(w.store.Rows(), one.Shard(), func(*entity.Tell) bool { return true })
	if err == nil {
		t.Error("a damaged row of the outbox was passed over")
	}
}

func TestTell_ContinueRunsInNewStep(t *testing.T) {
	w := newFixture(t)
	w.must(Add("a"), GoOn(Add("a"), GoOn(Add("a"))))
	for len(w.pending) > 0 {
		tell := w.pending[0]
		w.pending = w.pending[1:]
		w.receive(tell)
		if again := w.receive(tell); !again.Duplicate {
			t.Errorf("it was heard twice: %s", spell(again))
		}
		w.done(tell)
	}
	wantNumbers(t, "a", w.must(Get("a")), 3)
	if out := w.do(To(1, Add("a"))); out.Panic == "" {
		t.Error("a Tell to itself is not refused: that is a Continue")
	}
}
