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
	of    any // the *Derived
	table uint32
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
	if i := slices.IndexFunc(m.derived, func(known derivedValue) bool { return known.of == any(d) }); i >= 0 {
		if !charged {
			v.charge(m.derived[i].rows)
		}
		return m.derived[i].value.(V)
	}
	before := v.budget
	value := d.from(r)
	m.derived = append(m.derived, derivedValue{d, d.table, value, before - v.budget})
	return value
}
