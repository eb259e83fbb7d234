package host

import (
	"testing"
	"time"

	. "kith/actors/entity/entitytest"
)

func TestPassivation_EvictsLeastRecentlyUsed(t *testing.T) {
	n := newNode(t)
	n.numbers(1, Say("x"))
	first := n.loaded.Load()
	if first <= activationBytes {
		t.Fatalf("an entity with an event counts %d bytes", first)
	}
	var kept *Activation
	for i := range n.shards {
		for _, b := range n.shards[i].activations {
			kept = b
		}
	}
	n.MaxLoadedBytes = 3*first + first/2
	for id := range uint64(20) {
		n.pass(time.Millisecond)
		n.numbers(2+id, Say("x"))
		n.pass(time.Millisecond)
		n.numbers(1, Now())
	}
	if got := n.activations(); got != 3 || kept.Handle == nil {
		t.Errorf("%d entities are in memory, want 3; the one in use is among them: %v", got, kept.Handle != nil)
	}
	n.pass(time.Hour)
	if n.Tick(); n.loaded.Load() != 0 {
		t.Errorf("no entities count %d bytes", n.loaded.Load())
	}
}
