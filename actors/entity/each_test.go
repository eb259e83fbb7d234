package entity_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

// loopback is an entity.Stores with a single store, so that each round trip is one batch.
type loopback struct {
	*fixture
	trips  int
	failAt int // the round trip that fails, starting at 1
}

func (l *loopback) StoreOf(uint16) int { return 0 }

func (*loopback) Available(uint16) bool { return true }

func (l *loopback) Exchange(batches []*entity.Batch) error {
	l.trips++
	if l.trips == l.failAt {
		return errors.New("unreachable")
	}
	for _, b := range batches {
		b.Reply, _ = l.reg.AnswerBatch(l.store.Rows(), b.Request, l.env)
	}
	return nil
}

// newLoopback returns a fixture in which counter n has the sum 10*n, for n from 2 to 7.
func newLoopback(t *testing.T, others ...entity.Feature) *loopback {
	l := &loopback{fixture: newFixture(t, others...)}
	for n := int64(2); n <= 7; n++ {
		l.step(l.call(ann, &DoRequest{CounterId: uint64(n), Acts: []*Act{Set("a", 10*n)}}))
	}
	l.reg = l.reg.WithStores(l)
	return l
}

func (l *loopback) query(look func(v *entity.View)) entity.Outcome {
	l.trips = 0
	return l.reg.WithView(l.store.Rows(), ann, l.env, look)
}

func askSum(v entity.Viewer, id uint64) uint64 {
	return entity.AskOptional[*SumResponse](v, &SumRequest{CounterId: id}).GetSum()
}

// askActs runs acts in a query on counter 1.
func askActs(v entity.Viewer, acts ...*Act) *LookResponse {
	return entity.AskOptional[*LookResponse](v, &LookRequest{CounterId: 1, Acts: acts})
}

func TestEach_SharesRoundTrips(t *testing.T) {
	l := newLoopback(t)
	var got [][]uint64
	out := l.query(func(v *entity.View) {
		got = entity.Each(v, [][]uint64{{2, 3}, {}, {4}}, func(ids []uint64) []uint64 {
			return entity.Each(v, ids, func(id uint64) uint64 { return askSum(v, id) + askActs(v, Ask(id+3)).Numbers[0] })
		})
	})
	wantNumbers(t, "the sums", slices.Concat(got...), 70, 90, 110)
	if out.Err != nil || l.trips != 3 {
		t.Errorf("got %d round trips and error %v, want 3: two asks and a nested one", l.trips, out.Err)
	}
}

func TestEach_CommandCollectsAsksOfAllBranches(t *testing.T) {
	var got []uint64
	l := newLoopback(t, entity.Feature{Name: "hook", Parts: []entity.Part{entity.Before(func(tx *entity.Tx, _ *RedoRequest) error {
		got = entity.Each(tx, []uint64{2, 3, 2, 4}, func(id uint64) uint64 { return askSum(tx, id) + askSum(tx, id+3) })
		return nil
	})}})
	l.env.Answers = entity.Answers{}
	for attempt, want := range []int{3, 3, 0} {
		out := l.memory(one).Step(l.reg, l.call(ann, &RedoRequest{CounterId: 1}), l.env)
		if len(out.Asks) != want {
			t.Fatalf("attempt %d has %d asks, want %d", attempt, len(out.Asks), want)
		}
		l.reg.Answer(l.store.Rows(), out.Asks, l.env)
		l.env.Answers.Add(out.Asks)
	}
	wantNumbers(t, "the sums", got, 70, 90, 70, 110)
	if l.trips != 2 {
		t.Errorf("round trips = %d, want 2", l.trips)
	}
}

func TestEach_UnreachableStoreAbortsAllBranches(t *testing.T) {
	l := newLoopback(t)
	for _, l.failAt = range []int{1, 2} { // The second round trip is nested.
		unwound := 0
		out := l.query(func(v *entity.View) {
			entity.Each(v, []uint64{2, 3}, func(id uint64) bool {
				defer func() { unwound++ }()
				entity.AskAll[*LookResponse](v, []*LookRequest{{CounterId: 1, Acts: []*Act{Ask(id)}}})
				t.Error("the handler continued without the store")
				return true
			})
		})
		wantCode(t, out.Err, entity.Overloaded)
		if unwound != 2 {
			t.Errorf("%d branches ended, want 2", unwound)
		}
	}
}

func TestEach_PanicKeepsItsStack(t *testing.T) {
	l := newLoopback(t)
	out := l.query(func(v *entity.View) {
		entity.Together(v, func() { askSum(v, 2) }, buggyBranch)
	})
	if !strings.Contains(out.Panic, "buggyBranch") {
		t.Errorf("Panic = %q, want the stack of the branch", out.Panic)
	}
	out = l.query(func(v *entity.View) { askActs(v, &Act{What: &Act_Panic{Panic: "bug"}}) })
	wantCode(t, out.Err, entity.Internal)
	if out.Fault == nil {
		t.Error("a panic on another store is not a fault, so a tell would not be retried")
	}
}

func buggyBranch() { panic("bug") }

func TestEach_LimitsAreTheSameOnSeveralStores(t *testing.T) {
	unlimited := func(v *entity.View) func() {
		return func() {
			v.Unlimited(func() {
				askSum(v, 7)
				askActs(v, Ask(2), Ask(3), Ask(4), Ask(5))
			})
		}
	}
	readRows := func(v *entity.View) {
		for range 20 {
			v.Event(1)
		}
	}
	cases := []struct {
		name, exceeded string
		query          func(v *entity.View)
	}{
		{"within the budget", "", func(v *entity.View) { askActs(v, Ask(2), Ask(3)) }},
		{"nested asks", "queries asked", func(v *entity.View) { askActs(v, Ask(2), Ask(3), Ask(4)) }},
		{"after nested asks", "queries asked", func(v *entity.View) {
			askActs(v, Ask(2), Ask(3))
			askSum(v, 4)
		}},
		{"unlimited asks", "", func(v *entity.View) { entity.Together(v, unlimited(v), func() { askSum(v, 6) }) }},
		{"unlimited rows", "", func(v *entity.View) {
			v.Unlimited(func() {
				entity.Together(v, func() {
					askSum(v, 6)
					readRows(v)
				})
			})
		}},
		{"asks of another branch", "queries asked", func(v *entity.View) { entity.Together(v, unlimited(v), func() { askActs(v, Ask(2), Ask(3), Ask(4)) }) }},
		{"rows of another branch", "rows read", func(v *entity.View) {
			entity.Together(v, unlimited(v), func() {
				askSum(v, 6)
				readRows(v)
			})
		}},
		{"after unlimited branches", "rows read", func(v *entity.View) {
			entity.Together(v, unlimited(v), unlimited(v))
			readRows(v)
		}},
	}
	l := newLoopback(t)
	entity.QueryAsks.Set(&l.policy, 3)
	entity.StepReads.Set(&l.policy, 10)
	for _, stores := range []entity.Stores{nil, l} {
		l.reg = l.reg.WithStores(stores)
		for _, c := range cases {
			if out := l.query(c.query); out.ExceededLimit != c.exceeded || c.exceeded == "" && out.Err != nil {
				t.Errorf("%s, batched %t: exceeded %q with error %v, want %q", c.name, stores != nil, out.ExceededLimit, out.Err, c.exceeded)
			}
		}
	}
}

func TestOnce_BranchesShareOneAskAndResult(t *testing.T) {
	type key struct{}
	l := newLoopback(t)
	entity.QueryAsks.Set(&l.policy, 1)
	var got []uint64
	l.query(func(v *entity.View) {
		got = entity.Each(v, []uint64{1, 2, 3}, func(n uint64) uint64 {
			return entity.Once(v, key{}, func() uint64 { return askSum(v, 2) + n })
		})
	})
	wantNumbers(t, "the results", got, 21, 21, 21)
}

func TestAskOptional_HidesOnlyRejections(t *testing.T) {
	l := newLoopback(t)
	out := l.query(func(v *entity.View) {
		if got := askActs(v, Refuse(uint32(entity.Denied))); got != nil {
			t.Errorf("reply = %v, want nil", got)
		}
		askActs(v, Refuse(uint32(entity.Overloaded)))
	})
	wantCode(t, out.Err, entity.Overloaded)
}
