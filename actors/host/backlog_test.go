package host

import (
	"fmt"
	"slices"
	"testing"
	"time"

	. "kith/actors/entity/entitytest"
)

func TestOutbox_LongQueueStaysOnDiskAndInOrder(t *testing.T) {
	const all, crashAt = 3000, 1000
	n := newNode(t)
	var want []string
	for i := range all / 100 {
		var acts []*Act
		for j := range 100 {
			acts = append(acts, To(2, order(i*100+j)...))
			want = append(want, fmt.Sprint(i*100+j))
		}
		n.submit("a", 1, append(acts, Say("x"))...)
	}
	most := 0
	for i := 0; ; i++ {
		n.run()
		if !n.commit() {
			break
		}
		most = max(most, n.inMemory())
		if i == crashAt {
			n.run()
			n.start()
		}
	}
	if most > maxQueued {
		t.Errorf("%d were in memory, want at most %d", most, maxQueued)
	}
	got := n.texts(2)
	for i := range got {
		if i < len(want) && got[i] != want[i] {
			t.Fatalf("tell %s came where %s was due", got[i], want[i])
		}
	}
	if len(got) != all {
		t.Errorf("%d were heard, want %d", len(got), all)
	}
	n.wantRows("in the end", 0, 0, 0)
}

// TestDeadLetters_ReplayedOnceInLongQueue replays some while more tells of
// their pair wait than are in memory.
func TestDeadLetters_ReplayedOnceInLongQueue(t *testing.T) {
	n := newNode(t)
	const dead, all = 5, 300
	tell := func(from, through int) {
		var acts []*Act
		for i := from; i < through; i++ {
			acts = append(acts, To(2, order(i)...))
		}
		n.submit("a", 1, append(acts, Say("x"))...)
		n.run()
		n.commit()
	}
	tell(0, dead)
	n.park(dead)
	tell(dead, all)
	if count, err := n.ReplayDeadLetters(); count != dead || err != nil {
		t.Fatalf("%d replayed, %v", count, err)
	}
	n.commit()
	n.run()
	n.start() // The replay is cut short.
	n.settle()
	var before, later []string
	for _, text := range n.texts(2) {
		if len(text) == 1 && text < fmt.Sprint(dead) {
			before = append(before, text)
		} else {
			later = append(later, text)
		}
	}
	for i, text := range later {
		if text != fmt.Sprint(dead+i) {
			t.Fatalf("tell %s came where %d was due", text, dead+i)
		}
	}
	if len(later) != all-dead || !slices.Equal(before, []string{"0", "1", "2", "3", "4"}) {
		t.Errorf("%d later ones were heard, want %d; of the dead %q", len(later), all-dead, before)
	}
	n.wantRows("in the end", 0, 0, 0)
	if count, err := n.ReplayDeadLetters(); count != 0 || err != nil {
		t.Errorf("%d replayed when there are none, %v", count, err)
	}
}

// A parked timer becomes a tell of the entity to itself, with a later number than
// tells that still wait.
func TestDeadLetters_ReplayedTimerSkipsNoTell(t *testing.T) {
	n := newNode(t)
	const all = 3 * maxQueued
	acts := []*Act{Say("x"), Later("a", n.in(time.Second), Write(1<<20))}
	for range all {
		acts = append(acts, GoOn(Add("a")))
	}
	n.submit("a", 1, acts...)
	n.run()
	n.commit()
	first := n.turns // The first of the tells to itself.
	n.turns = nil
	n.pass(time.Second)
	n.Tick()
	for n.run(); n.commit(); n.run() {
	}
	n.wantRows("when the timer is parked", all, 1, 0)
	if count, err := n.ReplayDeadLetters(); count != 1 || err != nil {
		t.Fatalf("%d replayed, %v", count, err)
	}
	n.commit()
	n.turns = append(n.turns, first...)
	n.settle()
	n.wantRows("in the end", 0, 1, 0)
	n.wantNumbers("a", n.numbers(1, Get("a")), all)
}
