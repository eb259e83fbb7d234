package entity

import (
	"encoding/binary"

	"kith/actors/pb"
)

// Shards is the number of parts of the key space. It can never change for a store. In a
// cluster, shards are what moves between servers.
const Shards = 64

// A Key is an encoded part of a row's key. Tables have generated types for their keys;
// features encode the keys of timers.
type Key = pb.Key

// Shard returns the shard of an entity, a hash of its whole address.
func (r Ref) Shard() uint16 {
	h := uint64(r.Tenant)<<8 | uint64(r.Kind)
	h = mix(h) ^ r.ID
	return uint16(mix(h) % Shards)
}

// mix is the finaliser of splitmix64. Source: Steele, Lea, Flood: "Fast
// splittable pseudorandom number generators", OOPSLA 2014.
func mix(h uint64) uint64 {
	h += 0x9e3779b97f4a7c15
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

// refBytes is the length of an entity's address in keys.
const refBytes = 2 + 4 + 1 + 8

// usualKeyBytes is room for most keys, which would otherwise grow three times.
const usualKeyBytes = 32

// refKey appends shard(2) tenant(4) kind(1) id(8): the start of an entity's
// rows.
func refKey(b []byte, r Ref) []byte {
	if b == nil {
		b = make([]byte, 0, usualKeyBytes)
	}
	b = binary.BigEndian.AppendUint16(b, r.Shard())
	b = binary.BigEndian.AppendUint32(b, uint32(r.Tenant))
	b = append(b, byte(r.Kind))
	return binary.BigEndian.AppendUint64(b, r.ID)
}

// maxTable is the largest number that tableKey can write.
const maxTable = 0x7FFF

// tableKey appends a table's number in one byte or two, so that keys sort by it.
func tableKey(b []byte, table uint32) []byte {
	if table < 0x80 {
		return append(b, byte(table))
	}
	return append(b, 0x80|byte(table>>8), byte(table))
}

// rowKey is the full key of a row: entity, table, key.
func rowKey(b []byte, r Ref, table uint32, k Key) []byte {
	return append(tableKey(refKey(b, r), table), k...)
}

// prefixEnd returns the first key past every key that starts with prefix.
func prefixEnd(prefix []byte) []byte {
	end := append([]byte(nil), prefix...)
	for i := len(end) - 1; i >= 0; i-- {
		if end[i]++; end[i] != 0 {
			return end[:i+1]
		}
	}
	return nil
}
