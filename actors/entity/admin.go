package entity

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// The functions in this file let an operator browse a store. They do not check permissions, and the cost
// of a call is independent of the store's size.

// Browse calls look with a View of the entity, without checking permissions.
func (r *Registry) Browse(rows Reader, ref Ref, pol *policy.Policy, look func(v *View)) (out Outcome) {
	defer recoverQuery(&out)
	look(r.query(rows, ref, Caller{Tenant: ref.Tenant}, pol))
	return Outcome{}
}

// EntitiesAfter returns up to limit entities that follow last in key order and share its tenant and kind.
// If last.ID is zero, it starts at the beginning.
func EntitiesAfter(rows Reader, last Ref, limit int) (next []Ref, err error) {
	shard := uint16(0)
	place := ""
	if last.ID != 0 {
		shard = last.Shard()
		place = string(prefixEnd(refKey(nil, last)))
	}
	for ; shard < Shards && len(next) < limit && err == nil; shard++ {
		first := refKey(nil, Ref{last.Tenant, last.Kind, 0})
		binary.BigEndian.PutUint16(first, shard)
		err = Entities(rows, shard, last.Tenant, []byte(max(place, string(first))), func(ref Ref, _ []byte) bool {
			if ref.Kind == last.Kind {
				next = append(next, ref)
			}
			return ref.Kind == last.Kind && len(next) < limit
		})
	}
	return next, err
}

// TableStats counts the rows and bytes of each table incrementally. Keys are sorted by entity, so
// this takes a full scan. The zero value starts at the first row.
type TableStats struct {
	Shards int // number of fully counted shards
	Done   bool

	next           []byte
	whole, current map[uint32]TableSize // by table: totals of the finished shards, and of the current shard
}

// A TableSize is a table's row count and the uncompressed size of its keys and values.
type TableSize struct{ Rows, Bytes int64 }

// Count continues the scan for up to limit rows.
func (c *TableStats) Count(rows Reader, limit int) error {
	if c.whole == nil {
		c.whole, c.current = map[uint32]TableSize{}, map[uint32]TableSize{}
	}
	err := rows.Scan(append([]byte{}, c.next...), nil, false, func(key, val []byte) bool {
		if table, _, ok := splitTable(key, tableAt(key)); ok {
			if shard := min(Shards, int(binary.BigEndian.Uint16(key))); shard > c.Shards {
				c.advanceTo(shard)
			}
			c.current[table] = c.current[table].plus(TableSize{1, int64(len(key) + len(val))})
		}
		c.next = append(append(c.next[:0], key...), 0)
		limit--
		return limit > 0
	})
	c.Done = err == nil && limit > 0
	if c.Done {
		c.advanceTo(Shards)
	}
	return err
}

func (c *TableStats) advanceTo(shard int) {
	for table, size := range c.current {
		c.whole[table] = c.whole[table].plus(size)
	}
	clear(c.current)
	c.Shards = shard
}

func (s TableSize) plus(more TableSize) TableSize {
	return TableSize{s.Rows + more.Rows, s.Bytes + more.Bytes}
}

// Size returns the size of a table. Until the scan is done, the result is extrapolated from the finished
// shards. If no shard is finished, it is the count so far.
func (c *TableStats) Size(t *pb.Table) TableSize {
	if c.Shards == 0 {
		return c.current[t.Number]
	}
	s := c.whole[t.Number]
	return TableSize{s.Rows * Shards / int64(c.Shards), s.Bytes * Shards / int64(c.Shards)}
}

// TableSchemas returns the declarations of all tables, keyed by table name.
func (r *Registry) TableSchemas() map[string]*pb.Table {
	all := map[string]*pb.Table{}
	for _, t := range r.tables {
		all[string(t.Descriptor().Name())] = tableOf(t.Descriptor())
	}
	return all
}

// DumpedRow is a decoded row of an entity, as returned by Dump.
type DumpedRow struct {
	Table string
	Key   []KeyPart
	Row   proto.Message // a pb.Event for log rows; nil if decoding failed
	Fault string        // the decoding error, if any
	Place []byte        // cursor that resumes Dump after this row
}

// Dump yields an entity's rows in key order until yield returns false. An empty table name selects all
// tables. If place is not nil, Dump resumes after that cursor. The rows contain user content, so show them
// only to the operator.
func (r *Registry) Dump(rows Reader, ref Ref, table string, place []byte, yield func(DumpedRow) bool) error {
	if r.needsSecret {
		return ErrNoSecret
	}
	s := dumper{verifier: verifier{reg: r, rows: rows}}
	pol, _ := policy.Profile("dev") // Any profile will do: limits are irrelevant here.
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

// dumper holds the state of one call of Dump.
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
	return 0, fmt.Errorf("unknown table %s; available tables: %s", name, strings.Join(s.reg.Tables(), ", "))
}

// row decodes a row. place is its key without the entity prefix.
func (s *dumper) row(place Key, val []byte) DumpedRow {
	shown := DumpedRow{Place: slices.Clone(place)}
	number, key, _ := splitTable(place, 0)
	t, known := s.reg.tables[number]
	if !known {
		shown.Table = fmt.Sprintf("%#x", number)
		shown.Fault = "table is unknown to this version"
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
			err = Unmarshal(val, shown.Row)
		}
	}
	if err != nil {
		shown.Row = nil
		shown.Fault = err.Error()
	}
	return shown
}

// event reads an event from the log, converting a storage fault to an error.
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
