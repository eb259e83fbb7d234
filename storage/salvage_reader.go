package storage

import (
	"bytes"
	"errors"
	"math/big"
	"slices"

	"kith/actors/entity"
)

// Gap is a range of unreadable rows between two readable ones. A nil key means the start or the end
// of the store.
type Gap struct {
	After, Before []byte
	File          string // the damaged file
}

// SkipDamaged returns a reader that skips damaged rows as if they did not exist. lost is
// called once for each gap that a scan of the whole store finds. One goroutine at a time may read.
func SkipDamaged(v *View, lost func(Gap)) entity.Reader {
	return &skipReader{view: v, lost: lost}
}

type skipReader struct {
	view *View
	lost func(Gap)
	gaps []measuredGap // measured so far
}

// measuredGap maps a key at which reading fails to the next readable row in one direction.
type measuredGap struct {
	reverse    bool
	from, next []byte // next is nil if there is none
}

// has reports whether a scan that has failed at a key is in the gap.
func (g measuredGap) has(key []byte, reverse bool) bool {
	switch {
	case reverse != g.reverse:
		return false
	case reverse: // A key of nil is the end of the store.
		return (g.from == nil || key != nil && bytes.Compare(key, g.from) <= 0) && (g.next == nil || key == nil || string(key) > string(g.next)+"\x00")
	}
	return bytes.Compare(key, g.from) >= 0 && (g.next == nil || bytes.Compare(key, g.next) < 0)
}

// Get implements entity.Reader.
func (a *skipReader) Get(key []byte) ([]byte, bool, error) {
	val, ok, err := a.view.Get(key)
	if errors.Is(err, errDataCorrupted) {
		return nil, false, nil // The scan of the whole store reports it.
	}
	return val, ok, err
}

// Scan implements entity.Reader.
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
		if !errors.Is(err, errDataCorrupted) {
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

// nextReadable returns the next readable row after the gap at a key, or nil. It measures each gap once:
// that takes hundreds of reads of the bad block, and at each Pebble looks for a flipped bit.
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

// keyBytes is how many bytes of a key are compared when a gap is measured. The keys of
// rows begin with an entity, a table and a number, which have 25 bytes.
const keyBytes = 32

// skip finds the next readable row after a damaged block, which begins at or after the
// key from. It doubles the distance until a row is readable, then narrows it by
// bisection.
func (a *skipReader) skip(from []byte, reverse bool) (next []byte, err error) {
	start := new(big.Int).SetBytes(append(bytes.Clone(from[:min(len(from), keyBytes)]), make([]byte, keyBytes-min(len(from), keyBytes))...))
	if from == nil && reverse {
		start.Lsh(big.NewInt(1), 8*keyBytes)
	}
	// try looks at the given distance from the start.
	try := func(far *big.Int) (key []byte, readable bool, err error) {
		at := new(big.Int).Add(start, far)
		if reverse {
			at.Sub(start, far)
		}
		if at.Sign() < 0 || at.BitLen() > 8*keyBytes {
			return nil, true, nil // There are no keys that far away.
		}
		return a.seek(at.FillBytes(make([]byte, keyBytes)), reverse)
	}
	far, near, readable := big.NewInt(1), new(big.Int), false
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
