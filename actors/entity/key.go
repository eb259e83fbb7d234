package entity

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/pb"
	"kith.example/storage/kv"
)

// Shards is the number of partitions of the key space. It cannot change for an existing store.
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

// mix is the finalizer of splitmix64. Source: Steele, Lea, Flood: "Fast
// splittable pseudorandom number generators", OOPSLA 2014.
func mix(h uint64) uint64 {
	h += 0x9e3779b97f4a7c15
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

// refBytes is the length of an entity's address in keys.
const refBytes = 2 + 4 + 1 + 8

// usualKeyBytes is the initial capacity of a key buffer. It avoids three reallocations for most keys.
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
		end[i]++
		if end[i] != 0 {
			return end[:i+1]
		}
	}
	return nil
}

// A KeyPart is a component of a row's key, formatted for display.
type KeyPart struct{ Name, Value string }

// keyNames returns the declared names of a table's key parts, falling back to their type names.
func keyNames(t *pb.Table) []string {
	if len(t.Names) > 0 {
		return t.Names
	}
	names := make([]string, len(t.Key))
	for i, p := range t.Key {
		names[i] = strings.ToLower(p.String())
	}
	return names
}

// checkKey returns an error if a key is too short or too long for its table.
func checkKey(t *pb.Table, k Key) error {
	rest := k
	for i, p := range t.Key {
		n := partBytes(p, rest)
		if n < 0 {
			return fmt.Errorf("key 0x%x is truncated in part %s", []byte(k), keyNames(t)[i])
		}
		rest = rest[n:]
	}
	if len(rest) > 0 {
		return fmt.Errorf("key 0x%x has %d trailing bytes", []byte(k), len(rest))
	}
	return nil
}

// seqIn returns the seq in a key that checkKey has accepted, or 0.
func seqIn(t *pb.Table, k Key) uint64 {
	for _, p := range t.Key {
		if p == pb.Table_SEQ {
			seq, _ := k.TakeU64()
			return seq
		}
		k = k[partBytes(p, k):]
	}
	return 0
}

// keyParts formats a key that checkKey has accepted.
func keyParts(t *pb.Table, k Key) []KeyPart {
	parts := make([]KeyPart, len(t.Key))
	for i, name := range keyNames(t) {
		n := partBytes(t.Key[i], k)
		parts[i] = KeyPart{name, formatKeyPart(t.Key[i], k[:n])}
		k = k[n:]
	}
	return parts
}

// rowName returns a human-readable description of a row.
func rowName(d protoreflect.MessageDescriptor, k Key) string {
	var b strings.Builder
	b.WriteString("the row ")
	for _, p := range keyParts(tableOf(d), k) {
		fmt.Fprintf(&b, "%s=%s ", p.Name, p.Value)
	}
	return b.String() + "of the table " + string(d.Name())
}

// partBytes returns the length of the first part of a key, or -1 if the key is too short.
func partBytes(p pb.Table_Part, k Key) int {
	size := 8
	switch p {
	case pb.Table_REST:
		return len(k)
	case pb.Table_TEXT:
		size = bytes.IndexByte(k, 0) + 1
		if size == 0 {
			return -1
		}
	case pb.Table_MEMBER, pb.Table_HOUR, pb.Table_SMALL:
		size = 4
	case pb.Table_ENTITY:
		size = 4 + 1 + 8 // Tenant, kind, number.
	}
	if len(k) < size {
		return -1
	}
	return size
}

func formatKeyPart(p pb.Table_Part, part Key) string {
	switch p {
	case pb.Table_REST:
		return hex.EncodeToString(part)
	case pb.Table_TEXT:
		return string(part[:len(part)-1])
	case pb.Table_ENTITY:
		e, _ := part.TakeEntity()
		return refOf(e).String()
	case pb.Table_HOUR:
		n, _ := part.TakeU32()
		return time.Unix(int64(n)*bucketHours*3600, 0).UTC().Format("2006-01-02T15h")
	case pb.Table_MEMBER, pb.Table_SMALL:
		n, _ := part.TakeU32()
		return strconv.FormatUint(uint64(n), 10)
	default:
		n, _ := part.TakeU64()
		return strconv.FormatUint(n, 10)
	}
}

// key returns the address as a part of a key.
func (r Ref) key() pb.Entity { return pb.Entity{Tenant: uint32(r.Tenant), Kind: r.Kind, Number: r.ID} }

func refOf(e pb.Entity) Ref { return Ref{Tenant(e.Tenant), e.Kind, e.Number} }

// systemPrefixBytes is the offset of the table number in the keys of shard and node rows. It follows the
// shard, a zero tenant and a zero kind.
const systemPrefixBytes = 7

// entityPrefixBytes is the offset of the table number in the keys of entity rows.
const entityPrefixBytes = kv.PartitionBytes

// tableAt returns the position of the table's number in a key.
func tableAt(key []byte) int {
	if len(key) > systemPrefixBytes && binary.BigEndian.Uint32(key[2:]) == 0 && key[6] == 0 {
		return systemPrefixBytes
	}
	return entityPrefixBytes
}

// RefOfKey returns the entity that owns a key, or the zero Ref if the key is too short.
func RefOfKey(key []byte) Ref {
	if len(key) < entityPrefixBytes {
		return Ref{}
	}
	return Ref{
		Tenant: Tenant(binary.BigEndian.Uint32(key[2:])),
		Kind:   pb.Kind(key[6]),
		ID:     binary.BigEndian.Uint64(key[7:]),
	}
}

// splitTable decodes the table number at offset at, and returns the rest of the key.
func splitTable(key []byte, at int) (table uint32, rest Key, ok bool) {
	switch {
	case len(key) <= at:
		return 0, nil, false
	case key[at] < 0x80:
		return uint32(key[at]), key[at+1:], true
	case len(key) <= at+1:
		return 0, nil, false
	default:
		return uint32(key[at]&0x7F)<<8 | uint32(key[at+1]), key[at+2:], true
	}
}
