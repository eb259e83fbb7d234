package pb

import "encoding/binary"

// A Key is an order-preserving encoding of a row's key: keys with the same part types sort by their parts.
// Each keyed table also has a key struct, generated from its (table) option.
type Key []byte

// A Prefix selects the rows whose keys, of type K, start with it. A nil Prefix selects all rows.
type Prefix[K any] []byte

// An Entity is a key part that holds an entity's address.
type Entity struct {
	Tenant uint32
	Kind   Kind
	Number uint64
}

// U64 appends n, so that keys sort by it.
func (k Key) U64(n uint64) Key { return binary.BigEndian.AppendUint64(k, n) }

// U32 appends n, so that keys sort by it.
func (k Key) U32(n uint32) Key { return binary.BigEndian.AppendUint32(k, n) }

// Str appends s and a NUL terminator, so that "a" sorts before "aa". s must not contain NUL. The gateway
// rejects identifiers that do.
func (k Key) Str(s string) Key { return append(append(k, s...), 0) }

// Entity appends e, so that keys sort by it.
func (k Key) Entity(e Entity) Key { return append(k.U32(e.Tenant), byte(e.Kind)).U64(e.Number) }

// Rest appends s without a terminator, so it must be the last part.
func (k Key) Rest(s string) Key { return append(k, s...) }

// TakeU64 splits off a leading U64.
func (k Key) TakeU64() (uint64, Key) { return binary.BigEndian.Uint64(k), k[8:] }

// TakeU32 splits off a leading U32.
func (k Key) TakeU32() (uint32, Key) { return binary.BigEndian.Uint32(k), k[4:] }

// TakeStr splits off a leading Str.
func (k Key) TakeStr() (string, Key) {
	for i, b := range k {
		if b == 0 {
			return string(k[:i]), k[i+1:]
		}
	}
	panic("pb: no string in key")
}

// TakeEntity splits off a leading Entity.
func (k Key) TakeEntity() (e Entity, rest Key) {
	e.Tenant, k = k.TakeU32()
	e.Kind = Kind(k[0])
	e.Number, rest = k[1:].TakeU64()
	return e, rest
}

// TakeRest returns all remaining bytes.
func (k Key) TakeRest() (string, Key) { return string(k), nil }
