package entity_test

import (
	"fmt"
	"testing"

	"kith.example/actors/entity"
	"kith.example/storage/kv"
	. "kith.example/test/entitytest"
)

func TestAsk_DamagedEntityReturnsError(t *testing.T) {
	w := newFixture(t)
	w.must(Say("here"))
	other := one
	other.ID = 2
	out := w.reg.Query(unreadableEntity{w.store.Rows(), other}, w.call(ann, &LookRequest{CounterId: 1, Acts: []*Act{Ask(2)}}), w.env)
	if out.Fault != nil || out.Err == nil || out.Err.Code != entity.Damaged {
		t.Errorf("the query ends with %v and the fault %v, want an error that it may heed", out.Err, out.Fault)
	}
}

func TestAsk_QueryAsksAsViewerWithinLimit(t *testing.T) {
	w := newFixture(t)
	w.step(w.call(ann, &DoRequest{CounterId: 2, Acts: []*Act{Set("a", 4), Set("b", 3)}}))
	wantNumbers(t, "the other's sum", w.ask(&LookRequest{Acts: []*Act{Ask(2), Ask(1)}}).Numbers, 7, 0)

	eve := w.reg.Query(w.store.Rows(), w.call(caller("eve"), &LookRequest{CounterId: 1, Acts: []*Act{Ask(2)}}), w.env)
	wantCode(t, eve.Err, entity.Denied)

	entity.QueryAsks.Set(&w.policy, 2)
	tooMany := w.call(ann, &LookRequest{CounterId: 1, Acts: []*Act{Ask(2), Ask(2), Ask(2)}})
	if out := w.reg.Query(w.store.Rows(), tooMany, w.env); out.ExceededLimit == "" {
		t.Errorf("three were asked where two may be: %s", spell(out))
	}
}

// unreadableEntity is a Reader that fails to read the rows of one entity.
type unreadableEntity struct {
	entity.Reader
	ref entity.Ref
}

func (u unreadableEntity) Get(key []byte) ([]byte, bool, error) {
	if entity.RefOfKey(key) == u.ref {
		return nil, false, fmt.Errorf("a block: %w", kv.ErrCorrupted)
	}
	return u.Reader.Get(key)
}

func (u unreadableEntity) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	if entity.RefOfKey(lower) == u.ref {
		return fmt.Errorf("a block: %w", kv.ErrCorrupted)
	}
	return u.Reader.Scan(lower, upper, reverse, yield)
}
