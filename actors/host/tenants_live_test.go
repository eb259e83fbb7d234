package host

import (
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	. "kith.example/test/entitytest"
)

// setRecoveryWindow changes acme's policy without a restart.
func (n *node) setRecoveryWindow(window time.Duration) {
	next := *n.Served.Named("acme")
	next.Policy = new(*next.Policy)
	entity.RecoveryWindow.Set(next.Policy, window)
	n.Served.Update([]*tenancy.Tenant{&next}, nil)
}

func TestTenants_ShorterRetentionStartsSweep(t *testing.T) {
	n := newNode(t)
	n.numbers(1, Say("x"), Note(1), Note(1))
	n.pass(2 * aDay)
	n.tick()
	n.setRecoveryWindow(aDay)
	for range 3 {
		n.tick()
	}
	n.wantNumbers("the log", n.numbers(1, Log()), 1, 3)
}

func TestTenants_RetentionRevertedWithinOneTickStartsSweep(t *testing.T) {
	n := newNode(t)
	usual := entity.RecoveryWindow.Of(n.config.Tenants["acme"])
	n.setRecoveryWindow(10 * usual)
	n.numbers(1, Say("x"), Note(1), Note(1))
	n.setRecoveryWindow(usual)
	n.pass(2 * usual)
	for range 3 {
		n.tick()
	}
	n.wantNumbers("the log", n.numbers(1, Log()), 1, 3)
}

func TestTenants_RemovalFailsQueuedCallsAndPausesTimers(t *testing.T) {
	n := newNode(t)
	acme := *n.Served.Named("acme")
	n.numbers(1, Say("x"), Later("k", n.wall.Add(time.Minute).UnixMilli(), Add("fired")))
	n.submit("ann", 1, Add("queued"))
	n.Served.Update(nil, []entity.Tenant{acme.Number})
	n.settle()
	n.pass(time.Hour)
	n.tick()
	acme.Suspended = true // Timers run during a suspension.
	n.Served.Update([]*tenancy.Tenant{&acme}, nil)
	n.wantNumbers("while removed", n.numbers(1, Get("queued"), Get("fired")), 0, 0)
	n.tick()
	n.wantNumbers("when served again", n.numbers(1, Get("fired")), 1)
}

func TestTenants_StartedListIsBounded(t *testing.T) {
	n, _ := newConcurrentConsumer(t)
	f := n.consumers.all[0]
	f.startTenant(entity.FirstStoredTenant)
	for tenant := range entity.Tenant(2 * maxStartedTenants) {
		f.startTenant(tenant)
		if !f.hasStarted(tenant) || len(*f.startedTenants.Load()) > maxStartedTenants {
			t.Fatalf("after starting tenant %d, the list is %v", tenant, *f.startedTenants.Load())
		}
	}
	n.consumers.forgetTenants(&Deletions{rows: map[entity.Tenant]*pb.StoredTenant{entity.FirstStoredTenant: {}}})
	if !f.hasStarted(maxStartedTenants) {
		t.Error("deleting a listed tenant stopped the consumer for an unlisted one")
	}
}
