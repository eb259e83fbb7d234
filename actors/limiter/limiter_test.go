package limiter

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"kith.example/actors/entity"
)

// developers maps each tenant to its developer, or to 0 if the operator owns it.
type developers map[entity.Tenant]uint64

func (d developers) Developer(t entity.Tenant) uint64 { return d[t] }
func (d developers) Len() int                         { return len(d) }

// In cloud, tenants 1 and 2 are the operator's, 11 to 15 belong to one developer, and 21 to another.
var cloud = developers{1: 0, 2: 0, 11: 1, 12: 1, 13: 1, 14: 1, 15: 1, 21: 2}

// parties returns the given number of accounts in each tenant.
func parties(accounts int, anonymous bool, tenants ...entity.Tenant) (all []Party) {
	for _, t := range tenants {
		for i := range accounts {
			all = append(all, Party{Tenant: t, Account: uint64(1000 + i), Anonymous: anonymous})
		}
	}
	return all
}

// saturate lets each party in turn take all that it can.
func saturate(p *Pool, all ...Party) (leases []Lease) {
	for _, party := range all {
		for {
			lease, err := p.Take(party, 1)
			if err != nil {
				break
			}
			leases = append(leases, lease)
		}
	}
	return leases
}

func TestPool_LeavesRoomForOthers(t *testing.T) {
	for _, c := range []struct {
		name      string
		tenants   developers
		attackers []Party
		victim    Party
		atLeast   int
	}{
		{"one account", developers{1: 0}, parties(1, false, 1), Party{Tenant: 1, Account: 1}, 90},
		{"70 accounts of the same tenant", developers{1: 0}, parties(70, false, 1), Party{Tenant: 1, Account: 1}, 1},
		{"visitors from 1,000 networks", developers{1: 0}, parties(1000, true, 1), Party{Tenant: 1, Account: 1}, 90},
		{"visitors of no tenant", developers{1: 0}, parties(1000, true, 0), Party{Tenant: 1, Account: 1}, 40},
		{"another tenant", cloud, parties(1000, false, 2), Party{Tenant: 1}, 70},
		{"five apps, against the operator", cloud, parties(1000, false, 11, 12, 13, 14, 15), Party{Tenant: 1}, 140},
		{"five apps, against a developer", cloud, parties(1000, false, 11, 12, 13, 14, 15), Party{Tenant: 21}, 50},
		{"an app of the same developer", cloud, parties(1000, false, 11), Party{Tenant: 12}, 20},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := New(c.tenants).NewPool(Config{Capacity: 512})
			leases := saturate(p, c.attackers...)
			if _, err := p.Take(c.attackers[0], 1); err != ErrShareExceeded {
				t.Errorf("the attacker's Take = %v, want %v", err, ErrShareExceeded)
			}
			victims := saturate(p, c.victim)
			if len(victims) < c.atLeast {
				t.Errorf("the victim got %d units, want at least %d", len(victims), c.atLeast)
			}
			for _, lease := range append(leases, victims...) {
				lease.Release()
				lease.Release()
			}
			if p.used != 0 || len(p.held) != 0 {
				t.Errorf("after all releases, used = %d and held = %v, want nothing", p.used, p.held)
			}
		})
	}
}

func TestPool_OnlyTenantCanFillIt(t *testing.T) {
	p := New(developers{1: 0}).NewPool(Config{Capacity: 64, PerAccount: 4})
	if got := len(saturate(p, Party{Tenant: 1, Account: 1})); got != 4 {
		t.Errorf("one account got %d units, want 4", got)
	}
	saturate(p, parties(100, false, 1)...)
	if got := p.Stats().Used; got != 64 {
		t.Errorf("Used = %d, want 64", got)
	}
	if _, err := p.Take(Party{Tenant: 1, Account: 2}, 1); err != entity.ErrServerOverloaded {
		t.Errorf("Take = %v, want %v", err, entity.ErrServerOverloaded)
	}
}

func TestQueue_ServesRoundRobinAtEachLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New(cloud).NewQueue(Config{Capacity: 256}, 1)
		release, err := q.Acquire(t.Context(), Party{Tenant: 11, Account: 1})
		if err != nil {
			t.Fatal(err)
		}
		var served []Party
		flood := Party{Tenant: 11, Account: 1}
		neighbor := Party{Tenant: 11, Account: 2}
		secondApp := Party{Tenant: 12, Account: 1}
		victim := Party{Tenant: 1, Account: 1}
		for _, party := range []Party{flood, flood, neighbor, secondApp, secondApp, victim, victim} {
			go func() {
				err := q.Do(t.Context(), party, func() error {
					served = append(served, party)
					return nil
				})
				if err != nil {
					t.Error(err)
				}
			}()
			synctest.Wait()
		}
		release()
		synctest.Wait()
		if want := []Party{victim, secondApp, victim, neighbor, secondApp, flood, flood}; !slices.Equal(served, want) {
			t.Errorf("served %v, want %v", served, want)
		}
		if q.workers.used != 0 || len(q.positions) != 0 {
			t.Errorf("%d workers are busy and positions = %v, want none", q.workers.used, q.positions)
		}
	})
}

func TestQueue_CanceledWaiterLeaves(t *testing.T) {
	q := New(cloud).NewQueue(Config{Capacity: 8}, 1)
	release, err := q.Acquire(t.Context(), Party{Tenant: 1})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := q.Acquire(ctx, Party{Tenant: 1, Account: 2}); err != entity.ErrServerOverloaded {
		t.Errorf("Acquire = %v, want %v", err, entity.ErrServerOverloaded)
	}
	if _, err := q.Acquire(ctx, Party{Tenant: 1}); err != ErrShareExceeded {
		t.Errorf("Acquire behind the party's own call = %v, want %v", err, ErrShareExceeded)
	}
	release()
	if q.workers.used != 0 || q.calls.used != 0 {
		t.Errorf("%d workers are busy and %d calls remain, want none", q.workers.used, q.calls.used)
	}
}

func TestQueue_TimeoutBlamesDeveloperWithBacklog(t *testing.T) {
	q := New(cloud).NewQueue(Config{Capacity: 1024}, 1)
	if _, err := q.Acquire(t.Context(), Party{Tenant: 11, Account: 1}); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := q.Acquire(ctx, Party{Tenant: 12, Account: 2}); err != ErrShareExceeded {
		t.Errorf("Acquire behind another app of the developer = %v, want %v", err, ErrShareExceeded)
	}
}

func TestQueue_KeepsWorkersForOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New(cloud).NewQueue(Config{Capacity: 1024}, 16)
		for _, party := range parties(20, false, 11, 12, 13, 14, 15) {
			go func() {
				_ = q.Do(t.Context(), party, func() error { // The waiting calls fail when the test ends.
					<-t.Context().Done()
					return nil
				})
			}()
		}
		synctest.Wait()
		if busy := q.workers.Stats().Used; busy != 6 {
			t.Errorf("one developer occupies %d of 16 workers, want 6", busy)
		}
		if err := q.Do(t.Context(), Party{Tenant: 21, Account: 1}, func() error { return nil }); err != nil {
			t.Errorf("another developer's call failed: %v", err)
		}
	})
}

func TestRate_LightUserPassesDuringFlood(t *testing.T) {
	r := New(cloud).NewRate(Config{Capacity: 100_000})
	flooders := parties(10, false, 1)
	victim := Party{Tenant: 1, Account: 1}
	now := time.Unix(1000, 0)
	passed := 0
	for range 3000 {
		now = now.Add(time.Millisecond)
		for _, party := range flooders {
			if r.Allow(party, 40, now) {
				passed += 40
			}
		}
		if !r.Allow(victim, 2, now) {
			t.Fatalf("the victim was limited at %v", now)
		}
	}
	if passed < 100_000 || passed > 300_000 {
		t.Errorf("the flood passed %d units in 3 seconds, want 100,000 to 300,000", passed)
	}
}

func BenchmarkPool_Take(b *testing.B) {
	p := New(cloud).NewPool(Config{Capacity: 1 << 20})
	for i := uint64(1); b.Loop(); i++ {
		lease, _ := p.Take(Party{Tenant: 1, Account: i}, 100)
		lease.Release()
	}
}
