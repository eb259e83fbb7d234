package host

import (
	"testing"
	"time"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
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
	n.Tick()
	if n.loaded.Load() != 0 {
		t.Errorf("no entities count %d bytes", n.loaded.Load())
	}
}

// Nonexistent entities must not stay loaded, or an attacker could fill the memory by guessing IDs.
func TestPassivation_UnloadsNonexistentEntities(t *testing.T) {
	n := newNode(t)
	for id := range uint64(100_000) {
		n.submit("x", 1+id*0x9E3779B1%(1<<40), Refuse(denied))
		if id%1000 == 0 {
			n.run()
			if got := n.activations(); got > 0 {
				t.Fatalf("%d entities are in memory", got)
			}
			n.settle()
			n.heard = n.heard[:0]
		}
	}
	n.settle()
	if got := n.activations(); got > 0 {
		t.Errorf("%d entities are in memory", got)
	}
}

func TestPassivation_UnloadsIdleButNotPendingEntities(t *testing.T) {
	n := newNode(t, func(c *Config) { c.IdleAfter = time.Minute })
	n.numbers(1, Say("x"))
	n.numbers(2, Say("x"))
	sweep := func(d time.Duration, want int, what string) {
		t.Helper()
		n.pass(d)
		n.Tick()
		if got := n.activations(); got != want {
			t.Errorf("%s: %d entities in memory, want %d", what, got, want)
		}
	}
	sweep(59*time.Second, 2, "before they are idle")
	n.numbers(2, Now())
	sweep(2*time.Second, 1, "one is idle")
	n.submit("pending", 2, Say("y"))
	n.run()
	sweep(time.Hour, 1, "it has writes pending")
	g := n.Take()
	if err := n.Sync(g); err != nil {
		t.Fatal(err)
	}
	sweep(time.Hour, 1, "they are durable and not released")
	n.Release(g)
	n.submit("queued", 2, Say("z"))
	sweep(time.Hour, 1, "a job is queued")
	n.settle()
	sweep(time.Hour, 0, "nothing is left")
	n.wantNumbers("seq, after it came back", n.numbers(2, Say("!")), 4)
}

func TestPassivation_UnloadsShortLivedEntitiesSooner(t *testing.T) {
	n := newNode(t, func(c *Config) {
		c.IdleAfter, c.ShortIdleAfter = time.Minute, time.Second
		c.ShortLived = func(ref entity.Ref) bool { return ref.ID == 1 }
	})
	n.numbers(1, Say("x"))
	n.numbers(2, Say("x"))
	for _, step := range []struct {
		pass time.Duration
		want int
	}{{999 * time.Millisecond, 2}, {time.Millisecond, 1}, {time.Minute, 0}} {
		n.pass(step.pass)
		n.Tick()
		if got := n.activations(); got != step.want {
			t.Errorf("after %v more: %d entities in memory, want %d", step.pass, got, step.want)
		}
	}
}
