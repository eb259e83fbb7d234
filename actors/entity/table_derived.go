package entity

import "slices"

// A Derived is a value that is computed from the rows of one table, and kept in memory until
// a row of that table changes. Like a row, it must not be modified. Queries always compute
// it.
type Derived[V any] struct {
	table uint32
	from  func(Viewer) V
}

// NewDerived returns the value that from computes. from may read only table.
func NewDerived[V any](table interface{ number() uint32 }, from func(Viewer) V) *Derived[V] {
	return &Derived[V]{table.number(), from}
}

// derivedValue has a computed value and the number of rows that were read for it. Each Step that
// uses the value is charged these rows, so that its limits do not depend on what is in
// memory.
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
