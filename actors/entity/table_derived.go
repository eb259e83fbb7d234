package entity

import "slices"

// A Derived is a value computed from one table, and cached until that table changes. Like a row, it must
// not be modified. Queries bypass the cache.
type Derived[V any] struct {
	table uint32
	from  func(Viewer) V
}

// NewDerived declares a value that the function from computes. The function must not read other tables.
func NewDerived[V any](table interface{ number() uint32 }, from func(Viewer) V) *Derived[V] {
	return &Derived[V]{table.number(), from}
}

// derivedValue is a cached value and the number of rows read to compute it. Every Step that uses it is
// charged for those rows, so that limits do not depend on caching.
type derivedValue struct {
	value any
	rows  int
}

// Of returns the value for the entity that r sees.
func (d *Derived[V]) Of(r Viewer) V {
	v := r.view()
	if v.tx == nil {
		return d.from(r)
	}
	if slices.Contains(v.tx.touched, d.table) {
		return d.from(r) // This Step has changed the table.
	}
	m := v.tx.memory
	charged := slices.Contains(v.tx.derived, any(d))
	if !charged {
		v.tx.derived = append(v.tx.derived, d)
	}
	if known, ok := m.derived[d]; ok {
		if !charged {
			v.charge(known.rows)
		}
		return known.value.(V)
	}
	before := v.budget
	value := d.from(r)
	m.derived[d] = derivedValue{value, before - v.budget}
	m.derivedFrom[d.table] = append(m.derivedFrom[d.table], d)
	return value
}
