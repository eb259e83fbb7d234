package host

import (
	"testing"
	"time"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

// newMixedNode returns a node in a cluster of contract 0, in which every method counts as new. upgrade ends that.
func newMixedNode(t *testing.T) (n *node, upgrade func()) {
	contract := uint32(0)
	n = newNode(t, func(c *Config) { c.Contract = func() uint32 { return contract } })
	return n, func() { contract = entity.Contract }
}

func TestUpgrade_TellsWaitInOrder(t *testing.T) {
	n, upgrade := newMixedNode(t)
	n.submit("teller", 1, Say("x"), To(2, Set("a", 5)), To(2, Add("a")))
	n.settle()
	n.start() // Another leader finds them in the store.
	n.tick()
	n.wantRows("during the upgrade", 2, 0, 0)
	if !n.Settled() {
		t.Error("the node is not settled, so it could not stop or hand over cleanly")
	}
	upgrade()
	n.tick()
	n.wantNumbers("a", n.numbers(2, Get("a")), 6)
	n.wantRows("after the upgrade", 0, 0, 0)
	n.wantWaiting()
}

func TestUpgrade_TimersWait(t *testing.T) {
	n, upgrade := newMixedNode(t)
	n.timed(1, Later("a", n.in(time.Second), Say("late")))
	for range 5 {
		n.tick()
	}
	n.want("during the upgrade")
	if n.FireOverdue(n.wall) {
		t.Error("FireOverdue waits for a timer that cannot fire")
	}
	upgrade()
	n.tick()
	n.want("after the upgrade", "Said 1 of 1", "flush")
}

func TestUpgrade_FullSweepWaits(t *testing.T) {
	n, upgrade := newMixedNode(t)
	n.timed(1, Say("x"), Note(1), Note(1))
	n.pass(2 * aDay)
	n.tick()
	n.keepChanges(aDay) // Like a Backfill hook, this changes the retention hash.
	for range 5 {
		n.tick()
	}
	n.wantNumbers("the log during the upgrade", n.numbers(1, Log()), 1, 2, 3)
	upgrade()
	for range 5 {
		n.tick()
	}
	n.wantNumbers("the log after the upgrade", n.numbers(1, Log()), 1, 3)
}
