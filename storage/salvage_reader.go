package storage

import (
	"bytes"
	"errors"
	"math/big"
	"slices"

	"kith.example/storage/kv"
)

// Gap is a range of unreadable rows between two readable ones. A nil key means the start or the end
// of the store.
type Gap struct {
	After, Before []byte
	File          string // name of the corrupted file
}

// SkipDamaged returns a reader that treats corrupted rows as missing. A full scan of the store calls lost
// once for each gap. The reader is not safe for concurrent use.
func SkipDamaged(v *View, lost func(Gap)) kv.Reader {
	return &skipReader{view: v, lost: lost}
}

type skipReader struct {
	view *View
	lost func(Gap)
	gaps []measuredGap // cache of gaps found so far
}

// measuredGap maps a key at which reading fails to the next readable row in one direction.
type measuredGap struct {
	reverse    bool
	from, next []byte // next is nil if no readable row follows
}

// has reports whether a scan that failed at key has run into this gap.
func (g measuredGap) has(key []byte, reverse bool) bool {
	switch {
	case reverse != g.reverse:
		return false
	case reverse: // A nil key means the end of the store.
		return (g.from == nil || key != nil && bytes.Compare(key, g.from) <= 0) && (g.next == nil || key == nil || string(key) > string(g.next)+"\x00")
	}
	return bytes.Compare(key, g.from) >= 0 && (g.next == nil || bytes.Compare(key, g.next) < 0)
}

// Get implements kv.Reader.
func (a *skipReader) Get(key []byte) ([]byte, bool, error) {
	val, ok, err := a.view.Get(key)
	if errors.Is(err, kv.ErrCorrupted) {
		return nil, false, nil // A full scan reports the gap.
	}
	return val, ok, err
}

// Scan implements kv.Reader.
func (a *skipReader) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	everything := lower == nil && upper == nil
	for {
		last := lower
		if reverse {
			last = upper
		}
		err := a.view.Scan(lower, upper, reverse, func(key, val []byte) bool {
			last = append([]byte(nil), key...)
			return yield(key, val)
		})
		if !errors.Is(err, kv.ErrCorrupted) {
			return err
		}
		next, skipErr := a.nextReadable(last, reverse)
		if skipErr != nil {
			return skipErr
		}
		if everything {
			a.lost(Gap{last, next, damagedFile(err)})
		}
		if next == nil {
			return nil
		}
		if reverse {
			upper = append(bytes.Clone(next), 0)
		} else {
			lower = next
		}
	}
}

// nextReadable returns the first readable key after the gap at key, or nil. Results are cached, because
// measuring a gap reads the bad block hundreds of times, and Pebble searches for a flipped bit on every
// read.
func (a *skipReader) nextReadable(key []byte, reverse bool) ([]byte, error) {
	if i := slices.IndexFunc(a.gaps, func(g measuredGap) bool { return g.has(key, reverse) }); i >= 0 {
		return a.gaps[i].next, nil
	}
	next, err := a.skip(key, reverse)
	if err == nil {
		a.gaps = append(a.gaps, measuredGap{reverse, bytes.Clone(key), next})
	}
	return next, err
}

// keyBytes is the length of the key prefix used to measure a gap. It covers the entity, table and sequence
// number, which take 25 bytes.
const keyBytes = 32

// skip finds the next readable row beyond a corrupted block that starts at or after from. It uses an
// exponential search followed by a binary search.
func (a *skipReader) skip(from []byte, reverse bool) (next []byte, err error) {
	start := new(big.Int).SetBytes(append(bytes.Clone(from[:min(len(from), keyBytes)]), make([]byte, keyBytes-min(len(from), keyBytes))...))
	if from == nil && reverse {
		start.Lsh(big.NewInt(1), 8*keyBytes)
	}
	// try seeks to the key at the given distance from start.
	try := func(far *big.Int) (key []byte, readable bool, err error) {
		at := new(big.Int).Add(start, far)
		if reverse {
			at.Sub(start, far)
		}
		if at.Sign() < 0 || at.BitLen() > 8*keyBytes {
			return nil, true, nil // Past the end of the key space.
		}
		return a.seek(at.FillBytes(make([]byte, keyBytes)), reverse)
	}
	far := big.NewInt(1)
	near := new(big.Int)
	readable := false
	for {
		if next, readable, err = try(far); err != nil || readable {
			break
		}
		near.Set(far)
		far.Lsh(far, 1)
	}
	for middle := new(big.Int); err == nil; {
		middle.Rsh(middle.Add(near, far), 1)
		if middle.Cmp(near) == 0 {
			break
		}
		var key []byte
		if key, readable, err = try(middle); readable {
			far.Set(middle)
			next = key
		} else {
			near.Set(middle)
		}
	}
	return next, err
}

// seek finds the first row at or after a key or, in reverse, the last one before it.
func (a *skipReader) seek(key []byte, reverse bool) (next []byte, readable bool, err error) {
	it, err := a.view.snap.NewIter(nil)
	if err != nil {
		return nil, false, err
	}
	if reverse && it.SeekLT(key) || !reverse && it.SeekGE(key) {
		next = bytes.Clone(it.Key())
	}
	switch err = it.Close(); {
	case isDamage(err):
		return nil, false, nil
	case err != nil:
		return nil, false, err
	}
	return next, true, nil
}
