package entity

import (
	"slices"

	"kith.example/actors/mutant"
)

// Mutant reports whether a mutant is active in this Step. See package mutant.
func (tx *Tx) Mutant(id mutant.ID) bool { return mutant.Enabled && tx.memory.Mutant.Is(id) }

// QueryMutant is like Tx.Mutant, but for queries.
func QueryMutant(v Viewer, id mutant.ID) bool { return mutant.Enabled && v.view().reg.Mutant.Is(id) }

// watched reports whether the conversation was large before or after this Step. In that case,
// mutant.MemberDropped skips the invalidation of derived values.
func (tx *Tx) watched() bool {
	before := slices.ContainsFunc(tx.events, func(e *Event) bool { return e.Audience.Subscribers })
	return before || tx.reg.kinds[tx.ref.Kind].Audience(tx).Subscribers
}

// UndurableView returns a view with everything that the entity has written, durable or not.
// Only mutants use it.
func UndurableView(m *Memory, view Snapshot) Snapshot {
	u := &dirtyView{Snapshot: view, over: map[string]*slot{}}
	for _, p := range m.pending {
		u.over[p.key] = m.rows[p.key]
	}
	for _, l := range m.events {
		u.over[string(logKey(nil, m.ref, l.seq))] = &slot{val: l.val}
	}
	return u
}

type dirtyView struct {
	Snapshot
	over map[string]*slot
}

func (u *dirtyView) Get(key []byte) ([]byte, bool, error) {
	if s := u.over[string(key)]; s != nil {
		return s.val, s.val != nil, nil
	}
	return u.Snapshot.Get(key)
}

func (u *dirtyView) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	over := map[string]*slot{}
	for k, s := range u.over {
		if inRange(k, lower, upper) {
			over[k] = s
		}
	}
	mergeRows(u.Snapshot, lower, upper, reverse, over, nil, func(key []byte, s *slot) bool { return yield(key, s.val) })
	return nil
}
