package host

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

// watch calls Tail, and returns the events after the given commit, each formatted as "counter/seq".
func (n *node) watch(who string, after uint64) (seqs string, t Tail) {
	n.t.Helper()
	t, err := n.Tail(TailRequest{Who: who, After: after, Wants: func(t entity.Tenant) bool { return t == n.tenant("acme") }})
	if err != nil {
		n.t.Fatal(err)
	}
	for _, e := range t.Events {
		seqs += fmt.Sprint(e.Ref.ID, "/", e.Seq, " ")
	}
	return seqs, t
}

func TestTail_ShowsEachEventOnceWithoutBlocking(t *testing.T) {
	n := newNode(t)
	n.submit("a", 1, Say("before"))
	n.settle()
	_, first := n.watch("ann", 0)
	n.submit("a", 1, Say("x"), Note(1))
	n.submit("b", 2, Say("y"))
	n.settle()
	n.Tick()
	n.settle()
	seen, second := n.watch("ann", first.Commit)
	if seen != "1/2 1/3 2/1 " || second.Missed {
		t.Errorf("ann sees %q, missed %v", seen, second.Missed)
	}
	if seen, _ := n.watch("ann", second.Commit); seen != "" {
		t.Errorf("then she sees %q", seen)
	}
	n.Tick()
	n.settle()
	n.wantJournal("when she has seen it", 0)

	n.submit("a", 1, Say("z"))
	n.settle()
	n.pass(tailTimeout + time.Second)
	n.Tick()
	n.settle()
	n.wantJournal("when she is gone", 0)
	n.submit("a", 1, Say("unwatched"))
	n.settle()
	n.wantJournal("when nobody watches", 0)
	if seen, late := n.watch("ann", second.Commit); seen != "" || !late.Missed {
		t.Errorf("when she comes back she sees %q, missed %v", seen, late.Missed)
	}
}

func TestTail_ReportsMissedEvents(t *testing.T) {
	n := newNode(t)
	n.submit("a", 1, Say("x"))
	n.settle()
	_, begun := n.watch("ann", 0)
	for range 3 {
		var acts []*Act
		for range maxTail / 2 {
			acts = append(acts, Say("x"))
		}
		n.submit("a", 1, acts...)
	}
	n.settle()
	if _, got := n.watch("ann", begun.Commit); len(got.Events) != maxTail || !got.Missed {
		t.Errorf("%d events, missed %v", len(got.Events), got.Missed)
	}
}
