package entity

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith/actors/policy"
)

// A DumpedRow is a decoded row of an entity.
type DumpedRow struct {
	Table string
	Key   []KeyPart
	Row   proto.Message // a pb.Event for rows of the log; nil: it cannot be decoded
	Fault string        // why it cannot be decoded
	Place []byte        // for the next call of Show, which continues after this row
}

// Dump calls yield with the rows of an entity until it returns false. If table is empty, it
// shows all tables. Rows are in the order of their keys; if place is not nil, they begin
// after it. They contain what people wrote, so only the operator may see them.
func (r *Registry) Dump(rows Reader, ref Ref, table string, place []byte, yield func(DumpedRow) bool) error {
	s := dumper{verifier: verifier{reg: r, rows: rows}}
	pol, _ := policy.Profile("dev") // Its limits do not matter here.
	s.policy = &pol
	s.view = s.verifier.view(ref)
	start := refKey(nil, ref)
	lower, upper := start, prefixEnd(start)
	if table != "" {
		number, err := s.number(table)
		if err != nil {
			return err
		}
		lower = tableKey(start, number)
		upper = prefixEnd(lower)
	}
	if place != nil {
		lower = append(append(refKey(nil, ref), place...), 0)
	}
	return rows.Scan(lower, upper, false, func(key, val []byte) bool {
		return yield(s.row(key[entityPrefixBytes:], val))
	})
}

// A dumper is the state of one Show.
type dumper struct {
	verifier
	view *View
}

// number returns the number of a table by its name, ignoring case.
func (s *dumper) number(name string) (uint32, error) {
	for number, t := range s.reg.tables {
		if strings.EqualFold(string(t.Descriptor().Name()), name) {
			return number, nil
		}
	}
	return 0, fmt.Errorf("there is no table %s; there are %s", name, strings.Join(s.reg.Tables(), ", "))
}

// row decodes a row. Its key comes without the address of the entity.
func (s *dumper) row(place Key, val []byte) DumpedRow {
	shown := DumpedRow{Place: slices.Clone(place)}
	number, key, _ := splitTable(place, 0)
	t, known := s.reg.tables[number]
	if !known {
		shown.Table, shown.Fault = fmt.Sprintf("%#x", number), "this program does not know the table"
		return shown
	}
	shown.Table = string(t.Descriptor().Name())
	table := tableOf(t.Descriptor())
	err := checkKey(table, key)
	if err == nil {
		shown.Key = keyParts(table, key)
		if number == logTable {
			shown.Row, err = s.event(seqIn(table, key))
		} else {
			shown.Row = t.New().Interface()
			err = shown.Row.(Message).UnmarshalVT(val)
		}
	}
	if err != nil {
		shown.Row, shown.Fault = nil, err.Error()
	}
	return shown
}

// event returns an event of the log.
func (s *dumper) event(seq uint64) (row proto.Message, err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case storageFault:
			err = p.error
		default:
			panic(p)
		}
	}()
	return s.view.Event(seq).Wire(), nil
}
