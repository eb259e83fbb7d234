package entity

import (
	"bytes"
	"iter"
)

// packedRows caches the rows of an idle entity in one allocation without pointers. They take a tenth of the memory
// of decoded rows, and the garbage collector skips them (kith load day --users 5000).
//
// Each row is a key's size, a value's size, the key without the entity's address, and the value.
type packedRows []byte

const (
	// maxPackedBytes keeps a search through packedRows faster than a read of the store.
	maxPackedBytes = 4 << 10
	// maxRowsToPack excludes large groups, which would soon have to read most of their rows again.
	maxRowsToPack = 256
	// sizeOfMissing is the value's size in a row that does not exist. Real keys and values are shorter.
	sizeOfMissing = 0xFF
)

// missingRow is shared by all cached rows that do not exist.
var missingRow = &slot{}

// all yields each key and value. The value is nil if the row does not exist.
func (p packedRows) all() iter.Seq2[[]byte, []byte] {
	return func(yield func(key, val []byte) bool) {
		for rest := p; len(rest) > 0; {
			keyEnd := 2 + int(rest[0])
			end := keyEnd
			var val []byte
			if rest[1] != sizeOfMissing {
				end += int(rest[1])
				val = rest[keyEnd:end:end]
			}
			if !yield(rest[2:keyEnd], val) {
				return
			}
			rest = rest[end:]
		}
	}
}

// get returns the value at a full key, and whether p knows the row.
func (p packedRows) get(key []byte) (val []byte, known bool) {
	for k, v := range p.all() {
		if bytes.Equal(k, key[refBytes:]) {
			return v, true
		}
	}
	return nil, false
}

// appendRow adds a row, unless it is too large.
func appendRow[K string | []byte](p packedRows, key K, val []byte) packedRows {
	if max(len(key), len(val)) >= sizeOfMissing {
		return p
	}
	size := byte(len(val))
	if val == nil {
		size = sizeOfMissing
	}
	p = append(p, byte(len(key)), size)
	p = append(p, key...)
	return append(p, val...)
}

// Compact reduces the memory of an idle entity. Its next Step decodes the rows that it needs again. Compact does
// nothing while writes are pending.
func (m *Memory) Compact() {
	if m.Pending() || len(m.rows) > maxRowsToPack {
		return
	}
	if m.needsPacking {
		m.packed = m.pack()
		m.needsPacking = false
	}
	m.rows = nil
	m.bytes = 0
	m.pending = nil
	m.events = nil
	m.requests.pending = nil
	m.scratch = nil
	m.extra = nil
}

// pack returns the decoded rows, followed by the packed rows that they have not replaced. It returns nil if they
// exceed maxPackedBytes.
func (m *Memory) pack() packedRows {
	packed := make(packedRows, 0, maxPackedBytes)
	for key, s := range m.rows {
		packed = appendRow(packed, key[refBytes:], s.val)
	}
	fullKey := refKey(m.scratch[:0], m.ref)
	for key, val := range m.packed.all() {
		fullKey = append(fullKey[:refBytes], key...)
		if m.rows[string(fullKey)] == nil {
			packed = appendRow(packed, key, val)
		}
	}
	if len(packed) > maxPackedBytes {
		return nil
	}
	return bytes.Clone(packed)
}
