package entity

import (
	"encoding/binary"

	"kith/actors/pb"
	"kith/actors/policy"
)

// These functions let an operator browse a store. They check no permission, and what one call costs does
// not depend on the size of the store.

// Browse calls look with a View of any entity.
func (r *Registry) Browse(rows Reader, ref Ref, pol *policy.Policy, look func(v *View)) (out Outcome) {
	defer recoverQuery(&out)
	look(r.query(rows, ref, Caller{Tenant: ref.Tenant}, pol))
	return Outcome{}
}

// EntitiesAfter returns the next entities of the same tenant and kind as last, in the order of the store.
// With the ID 0 it returns the first ones.
func EntitiesAfter(rows Reader, last Ref, limit int) (next []Ref, err error) {
	shard, place := uint16(0), ""
	if last.ID != 0 {
		shard, place = last.Shard(), string(prefixEnd(refKey(nil, last)))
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

// A TableStats counts the rows of each table, a piece at a time. Keys begin with their entity, so nothing
// but reading all of them tells. The zero Census is at the beginning.
type TableStats struct {
	Shards int // that are counted completely
	Done   bool

	next           []byte
	whole, current map[uint32]TableSize // by table: in those shards, and in the one after them
}

// A TableSize is how much a table has. Bytes are those of keys and values, before compression.
type TableSize struct{ Rows, Bytes int64 }

// Count counts the next rows.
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
	if c.Done = err == nil && limit > 0; c.Done {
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

// Size returns the size of a table. Until the Census is done, it assumes that all shards are like those
// that it has counted; within the first one it returns what it has seen.
func (c *TableStats) Size(t *pb.Table) TableSize {
	if c.Shards == 0 {
		return c.current[t.Number]
	}
	s := c.whole[t.Number]
	return TableSize{s.Rows * Shards / int64(c.Shards), s.Bytes * Shards / int64(c.Shards)}
}

// TableSchemas returns what each table says about itself, by its name.
func (r *Registry) TableSchemas() map[string]*pb.Table {
	all := map[string]*pb.Table{}
	for _, t := range r.tables {
		all[string(t.Descriptor().Name())] = tableOf(t.Descriptor())
	}
	return all
}
