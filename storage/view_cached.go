package storage

import (
	"bytes"
	"sync"
)

// readBuffer collects the rows of one read for the rowCache.
type readBuffer struct {
	rows, sorted encodedRows
	lower, upper []byte
}

var readBuffers = sync.Pool{New: func() any { return new(readBuffer) }}

// keyAfter returns the smallest key that is greater than key. It overwrites b.upper.
func (b *readBuffer) keyAfter(key []byte) []byte {
	b.upper = append(b.upper[:0], key...)
	b.upper = append(b.upper, 0)
	return b.upper
}

// Get implements kv.Reader.
func (v *View) Get(key []byte) (val []byte, ok bool, err error) {
	if v.d.rows == nil {
		return v.getStored(key)
	}
	r, found := v.d.rows.find(key, nil, false, v.version)
	if !found {
		return v.getAndCache(key)
	}
	if rows := r.rows().from(key); len(rows) > 0 {
		if next, val, _ := rows.first(); bytes.Equal(next, key) {
			return bytes.Clone(val), true, nil
		}
	}
	return nil, false, nil
}

func (v *View) getAndCache(key []byte) (val []byte, ok bool, err error) {
	val, ok, err = v.getStored(key)
	if err != nil || len(val) > maxUpdatedBytes {
		return val, ok, err
	}
	b := readBuffers.Get().(*readBuffer)
	defer readBuffers.Put(b)
	b.rows = b.rows[:0]
	if ok {
		b.rows = b.rows.append(key, val)
	}
	v.d.rows.add(key, b.keyAfter(key), b.rows, v.version)
	return val, ok, nil
}

// Scan implements kv.Reader. A nil bound means no bound.
func (v *View) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	if v.d.rows == nil || !inOnePartition(lower, upper) {
		return v.scanStored(lower, upper, reverse, yield)
	}
	b := readBuffers.Get().(*readBuffer)
	defer readBuffers.Put(b)
	b.lower = append(b.lower[:0], lower...) // yield may reuse the memory of the bounds.
	b.upper = append(b.upper[:0], upper...)
	lower = b.lower
	upper = b.upper
	for bytes.Compare(lower, upper) < 0 {
		r, found := v.d.rows.find(lower, upper, reverse, v.version)
		if !found {
			return v.scanAndCache(b, lower, upper, reverse, yield)
		}
		more := r.rows().within(lower, upper).scan(reverse, yield)
		switch {
		case !more:
			return nil
		case reverse:
			upper = r.lower()
		default:
			lower = r.upper()
		}
	}
	return nil
}

// scanAndCache scans the store, and caches the part of the range that it has read.
func (v *View) scanAndCache(b *readBuffer, lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	b.rows = b.rows[:0]
	fits := true
	more := true
	err := v.scanStored(lower, upper, reverse, func(key, val []byte) bool {
		fits = fits && len(b.rows)+len(key)+len(val) <= maxRangeBytes
		if fits {
			b.rows = b.rows.append(key, val)
		}
		more = yield(key, val)
		return more
	})
	if err != nil || !fits {
		return err
	}
	if !more {
		stoppedAt, _, _ := b.rows.last()
		if reverse {
			lower = stoppedAt
		} else {
			upper = b.keyAfter(stoppedAt)
		}
	}
	b.sorted = b.sorted[:0]
	b.rows.scan(reverse, func(key, val []byte) bool {
		b.sorted = b.sorted.append(key, val)
		return true
	})
	v.d.rows.add(lower, upper, b.sorted, v.version)
	return nil
}
