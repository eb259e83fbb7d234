package host

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

var (
	denied     = uint32(entity.Denied)
	overloaded = uint32(entity.Overloaded)
)

func TestCommit_ReleasesOnlyWhenDurable(t *testing.T) {
	n := newNode(t)
	a, b, c := n.sharing()
	n.submitAs("first", "r", a, Say("x"), Signal("p"))
	n.submit("empty", b, Now())
	n.submit("refused", c, Refuse(denied))
	n.submitAs("repeat", "r", a, Say("x"), Signal("p"))
	n.submit("signal", b, Signal("p"))
	n.submit("panic", b, Panic("a bug"))
	n.run()
	n.want("after the Steps")
	g := n.Take()
	n.want("after Take")
	n.store.Synced = func([]entity.Write) error {
		n.want("while the group is in sync")
		return nil
	}
	if err := n.Sync(g); err != nil {
		t.Fatal(err)
	}
	n.want("after Sync")
	if n.Idle() {
		t.Error("the core is idle while outcomes wait to be released")
	}
	n.Release(g)
	if got := len(n.heard); got != 6+1+2+1 {
		t.Errorf("released %q, want six answers, an event, two signals and a flush", n.heard)
	}
}

func TestCommit_ReleasesInStepOrderRepliesFirst(t *testing.T) {
	n := newNode(t)
	a, b, _ := n.sharing()
	n.submitAs("1", "r", a, Say("x"))
	n.submit("2", b, Say("x"), Signal("p"), Note(1))
	n.submit("3", a, Refuse(denied))
	n.submitAs("4", "r", a, Say("x"))
	n.submitAs("5", "r", a, Say("another body"))
	n.submit("6", b, Now())
	n.submit("7", a, Say("y"))
	n.settle()
	n.want("in one shard", "1", fmt.Sprintf("Said 1 of %d", a), "2", fmt.Sprintf("Said 1 of %d", b), fmt.Sprintf("Noted 2 of %d", b),
		fmt.Sprintf("Pinged 0 of %d", b), "3 denied", "4", "5 conflict", "6", "7", fmt.Sprintf("Said 2 of %d", a), "flush")
}

func TestCommit_StepsContinueDuringSync(t *testing.T) {
	n := newNode(t)
	n.submit("1", 1, Say("x"), Set("a", 5))
	n.run()
	first := n.Take()
	n.store.Synced = func([]entity.Write) error {
		n.store.Synced = nil
		n.submit("2", 1, Say("y"), Add("a"))
		n.submitAs("3", "r", 1, Add("a"))
		n.run()
		return nil
	}
	if err := n.Sync(first); err != nil {
		t.Fatal(err)
	}
	second := n.Take()
	n.submit("4", 1, Add("a"))
	n.run()
	n.want("before the first release")
	n.Release(first)
	n.want("the first group", "1", "Said 1 of 1", "flush")
	n.submit("5", 1, Add("a"))
	n.run()
	if err := n.Sync(second); err != nil {
		t.Fatal(err)
	}
	n.Release(second)
	n.want("the second group", "2", "Said 2 of 1", "3", "flush")
	n.settle()
	n.want("the third group", "4", "5", "flush")
	n.wantNumbers("a, seq", n.numbers(1, Get("a"), Say("z")), 9, 3)
}

// A client that receives an event must be able to query it immediately.
func TestQuery_SeesOnlyReleasedWrites(t *testing.T) {
	n := newNode(t)
	a := func() uint64 {
		r := n.look(1, Get("a"))
		if r.Err != nil {
			t.Fatal(r.Err)
		}
		return r.Reply.(*LookResponse).Numbers[0]
	}
	n.submit("1", 1, Say("x"), Set("a", 5))
	n.run()
	if got := a(); got != 0 {
		t.Errorf("a = %d while it is pending", got)
	}
	n.store.Synced = func([]entity.Write) error {
		if got := a(); got != 0 {
			t.Errorf("a = %d while it is in sync", got)
		}
		return nil
	}
	g := n.Take()
	if err := n.Sync(g); err != nil {
		t.Fatal(err)
	}
	if got := a(); got != 5 {
		t.Errorf("a = %d before its release, want 5", got)
	}
	n.Release(g)
}

func TestCommit_SkipsGroupWithoutWrites(t *testing.T) {
	n := newNode(t)
	n.submit("x", 1, Say("x"))
	n.settle()
	commits := n.commits
	view := n.store.Snapshot()
	revision, at, err := entity.ReadRevision(view)
	if err != nil || revision != 1 || !at.At.Equal(n.wall) {
		t.Errorf("revision %d of %v, %v; want 1 of %v", revision, at.At, err, n.wall)
	}
	n.heard = nil
	n.submit("empty", 1, Now(), Signal("p"))
	n.submit("refused", 2, Refuse(denied))
	n.settle()
	if n.commits != commits {
		t.Errorf("%d commits of nothing", n.commits-commits)
	}
	if len(n.heard) != 4 {
		t.Errorf("released %q", n.heard)
	}
	n.dirty.Or(1) // A shard can be marked dirty after its outcome was already committed.
	if n.commit() {
		t.Error("there is a group of nothing")
	}
}

// Revisions follow commit order, and keep increasing after a restart.
func TestCommit_RevisionsIncrease(t *testing.T) {
	n := newNode(t)
	var revisions []uint64
	for range 2 {
		for range 2 {
			n.submit("x", 1, Say("x"))
			n.run()
			n.submit("y", 2, Say("y"))
			n.run()
			g := n.Take()
			if err := n.Sync(g); err != nil {
				t.Fatal(err)
			}
			for _, it := range g.items {
				revisions = append(revisions, it.out.Events[0].Revision)
			}
			n.Release(g)
		}
		n.start()
	}
	n.wantNumbers("revisions", revisions, 1, 1, 2, 2, 3, 3, 4, 4)
	var page entity.Page
	n.Replay(n.caller("acme", "ann"), nil, entity.Conversation(n.tenant("acme"), 1), 0, 9, func(p entity.Page) { page = p })
	n.answer()
	for i, e := range page.Events {
		if e.Revision != uint64(i+1) {
			t.Errorf("event %d has revision %d in its row", e.Seq, e.Revision)
		}
	}
	if len(page.Events) != 4 {
		t.Errorf("%d events, want 4", len(page.Events))
	}
}

func TestCommit_FailureReleasesNothing(t *testing.T) {
	n := newNode(t)
	n.submit("x", 1, Say("x"))
	n.run()
	n.store.Synced = func([]entity.Write) error { return errors.New("the disk is on fire") }
	g := n.Take()
	if err := n.Sync(g); err == nil {
		t.Error("Sync says that it is durable")
	}
	n.want("after a failed commit")
}

func TestCommit_ReadErrorFailsOnlyItsCall(t *testing.T) {
	n := newNode(t)
	n.submit("x", 1, Say("x"))
	n.settle()
	n.heard = nil
	ref := entity.Conversation(n.tenant("acme"), 1)
	row := entity.Write{Key: logKeyOf(ref, 1), Val: []byte{99}}
	if err := n.store.Commit([]entity.Write{row}); err != nil {
		t.Fatal(err)
	}
	n.start()
	n.submit("1", 1, Say("y"))
	n.submit("2", 2, Say("z"))
	n.settle()
	if n.fatal != nil {
		t.Errorf("fatal = %v", n.fatal)
	}
	n.want("beside a damaged log", "1 internal", "2", "Said 1 of 2", "flush")
}

// logKeyOf is the key of an event row: shard tenant kind id table seq.
func logKeyOf(ref entity.Ref, seq uint64) []byte {
	key := entity.Key{0, byte(ref.Shard())}.U32(uint32(ref.Tenant))
	key = append(key, byte(ref.Kind)).U64(ref.ID)
	return append(key, 1).U64(seq)
}

func TestCommit_PanicFailsOnlyItsCall(t *testing.T) {
	n := newNode(t)
	n.submit("1", 1, Say("x"))
	n.submit("2", 1, Say("no"), Panic("a bug"))
	n.submit("3", 1, Write(1<<20))
	n.submit("4", 1, Say("y"))
	n.settle()
	n.want("a bug among others", "1", "Said 1 of 1", "2 internal", "3 too_large", "4", "Said 2 of 1", "flush")
}

func TestCommit_BatchesOutcomesDuringSync(t *testing.T) {
	n := newNode(t)
	for i := range 100 {
		n.submit("x", uint64(1+i%10), Say("x"))
	}
	n.run()
	before := n.commits
	n.settle()
	if got := n.commits - before; got != 1 {
		t.Errorf("%d commits for what waited together", got)
	}
	if n.wakes == 0 || n.wakes > 100 {
		t.Errorf("%d wake-ups", n.wakes)
	}
}

func TestCommit_BusyShardStarvesNoOther(t *testing.T) {
	n := newNode(t)
	busy, calm := uint64(1), uint64(2)
	if n.call(&DoRequest{CounterId: busy}).To.Shard() > n.call(&DoRequest{CounterId: calm}).To.Shard() {
		busy, calm = calm, busy
	}
	n.submit("calm", calm, Say("x"))
	for range 5 {
		for range maxGroupBytes/(24<<10) + 1 {
			n.submit("busy", busy, Say(strings.Repeat("x", 24<<10)))
		}
		n.run()
		n.commit()
	}
	if !slices.Contains(n.heard, "calm") {
		t.Error("the oldest call has no reply after 5 commits, want one")
	}
}
