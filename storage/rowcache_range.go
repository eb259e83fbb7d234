package storage

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// A cachedRange holds all rows in [lower, upper), so it also proves that other keys in that range do not exist. It is
// immutable.
type cachedRange struct {
	since           uint64 // the first version for which it is valid
	data            []byte // lower, upper and the rows, in one allocation without pointers
	upperAt, rowsAt int32  // offsets in data
}

func newCachedRange(since uint64, lower, upper []byte, rows encodedRows) cachedRange {
	return cachedRange{since, slices.Concat(lower, upper, []byte(rows)), int32(len(lower)), int32(len(lower) + len(upper))}
}

func (r *cachedRange) lower() []byte     { return r.data[:r.upperAt] }
func (r *cachedRange) upper() []byte     { return r.data[r.upperAt:r.rowsAt] }
func (r *cachedRange) rows() encodedRows { return r.data[r.rowsAt:] }

// with returns a copy of r in which key has a new value. A nil value deletes the row.
func (r *cachedRange) with(key, val []byte, version uint64) cachedRange {
	after := r.rows().from(key)
	before := r.data[:len(r.data)-len(after)]
	if len(after) > 0 {
		if old, _, rest := after.first(); bytes.Equal(old, key) {
			after = rest
		}
	}
	data := make(encodedRows, 0, len(before)+rowOverheadBytes+len(key)+len(val)+len(after))
	data = append(data, before...)
	if val != nil {
		data = data.append(key, val)
	}
	return cachedRange{version, append(data, after...), r.upperAt, r.rowsAt}
}

// encodedRows is a sorted list of rows that can be read from both ends. A row is the sizes of its key and value, the
// key, the value, and the size of the whole row. Each size has two bytes.
type encodedRows []byte

const rowOverheadBytes = 3 * 2

func (e encodedRows) append(key, val []byte) encodedRows {
	e = binary.LittleEndian.AppendUint16(e, uint16(len(key)))
	e = binary.LittleEndian.AppendUint16(e, uint16(len(val)))
	e = append(e, key...)
	e = append(e, val...)
	return binary.LittleEndian.AppendUint16(e, uint16(rowOverheadBytes+len(key)+len(val)))
}

// first returns the first row and the rows after it. e must not be empty.
func (e encodedRows) first() (key, val []byte, rest encodedRows) {
	keyEnd := 4 + int(binary.LittleEndian.Uint16(e))
	valEnd := keyEnd + int(binary.LittleEndian.Uint16(e[2:]))
	return e[4:keyEnd:keyEnd], e[keyEnd:valEnd:valEnd], e[valEnd+2:]
}

// last returns the last row and the rows before it. e must not be empty.
func (e encodedRows) last() (key, val []byte, rest encodedRows) {
	start := len(e) - int(binary.LittleEndian.Uint16(e[len(e)-2:]))
	key, val, _ = e[start:].first()
	return key, val, e[:start]
}

// from returns the rows whose keys are at least lower.
func (e encodedRows) from(lower []byte) encodedRows {
	for len(e) > 0 {
		key, _, rest := e.first()
		if bytes.Compare(key, lower) >= 0 {
			break
		}
		e = rest
	}
	return e
}

// within returns the rows in [lower, upper).
func (e encodedRows) within(lower, upper []byte) encodedRows {
	e = e.from(lower)
	for len(e) > 0 {
		key, _, rest := e.last()
		if bytes.Compare(key, upper) < 0 {
			break
		}
		e = rest
	}
	return e
}

// scan yields all rows, and returns false if yield did.
func (e encodedRows) scan(reverse bool, yield func(key, val []byte) bool) bool {
	for len(e) > 0 {
		var key, val []byte
		if reverse {
			key, val, e = e.last()
		} else {
			key, val, e = e.first()
		}
		if !yield(key, val) {
			return false
		}
	}
	return true
}
