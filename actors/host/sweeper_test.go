package host

import (
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	. "kith.example/test/entitytest"
)

const aDay = 24 * time.Hour

// keepChanges restarts the node with a different recovery window.
func (n *node) keepChanges(life time.Duration) {
	n.t.Helper()
	pol := *n.config.Tenants["acme"]
	entity.RecoveryWindow.Set(&pol, life)
	n.config.Tenants = map[string]*policy.Policy{"acme": &pol, "zeta": n.config.Tenants["zeta"]}
	n.start()
}

func TestSweeper_ShorterTTLAppliesToOldData(t *testing.T) {
	const counters = 3 * sweptPerTick
	n := newNode(t)
	for counter := range uint64(counters) {
		n.submit("ann", counter+1, Say("x"), Note(1), Note(1))
	}
	n.settle()
	n.pass(2 * aDay)
	n.tick()
	n.keepChanges(aDay)
	n.tick()
	n.start() // The remaining sweeps must survive a restart.
	for range counters/sweptPerTick + 2 {
		n.tick()
	}
	for counter := range uint64(counters) {
		n.wantNumbers("the log after a shorter time", n.numbers(counter+1, Log()), 1, 3) // The last event always stays.
	}

	n.start()
	if left := n.sweeper.tenants; len(left) > 0 {
		t.Errorf("the tenants %v are swept again after another start, although their policies are the same", left)
	}
}

func TestSweeper_DeletesExpiredDeadLetters(t *testing.T) {
	n := newNode(t)
	n.submit("teller", 1, Say("x"), To(2, Add("a")))
	n.run()
	n.commit()
	n.park(1)
	n.pass(29 * aDay)
	n.tick()
	n.wantRows("after 29 days", 0, 1, 0)
	n.pass(aDay)
	n.tick()
	n.wantRows("after 30 days", 0, 0, 0)
}

func TestSweeper_HandlesTTLRevertedDuringSweep(t *testing.T) {
	const counters = 3 * sweptPerTick
	n := newNode(t)
	for counter := range uint64(counters) {
		n.submit("ann", counter+1, Say("x"), Note(1), Note(1))
	}
	n.settle()
	n.keepChanges(300 * aDay) // The operator sets a long window by mistake.
	n.tick()
	n.keepChanges(30 * aDay)
	for range 40 {
		n.pass(aDay)
		n.tick()
	}
	late := 0
	for counter := range uint64(counters) {
		if len(n.numbers(counter+1, Log())) != 2 {
			late++
		}
	}
	if late != 0 {
		t.Errorf("%d logs have changes of 40 days, want none", late)
	}
}

func TestSweeper_ReportsCountsAndLag(t *testing.T) {
	n := newNode(t)
	n.keepChanges(aDay)
	n.tick()
	n.tick()
	n.numbers(1, Note(1), Note(1), Note(1), Say("x"))
	n.pass(aDay + 3*time.Hour)
	n.Tick() // The sweep is queued, but does not run yet.
	if late := n.retentionLag(); late < 2*time.Hour || late > 3*time.Hour {
		t.Errorf("it is %v late, want two to three hours", late)
	}
	n.settle()
	n.tick()
	var changes dto.Metric
	if err := n.metrics.swept.WithLabelValues(entity.SweptChanges).Write(&changes); err != nil {
		t.Fatal(err)
	}
	if late, swept := n.retentionLag(), changes.Counter.GetValue(); late != 0 || swept != 3 {
		t.Errorf("it is %v late and has deleted %v changes, want 0 and 3", late, swept)
	}

	n.keepChanges(2 * aDay)
	n.pass(2 * time.Hour)
	if n.retentionLag() != 2*time.Hour {
		t.Errorf("after a change of the policy it is %v late, want 2h", n.retentionLag())
	}
	for range 3 {
		n.tick()
	}
	if late := n.retentionLag(); late != 0 {
		t.Errorf("after all were swept it is %v late", late)
	}
}
