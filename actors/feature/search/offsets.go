package search

import (
	"iter"
	"math"
	"math/bits"
)

// An offsets is a set of messages in a block.
type offsets [blockSeqs / 64]uint64

func everyOffset() offsets {
	return offsets{math.MaxUint64, math.MaxUint64, math.MaxUint64, math.MaxUint64}
}

func (s *offsets) add(offset byte) (isNew bool) {
	before := s[offset/64]
	s[offset/64] |= 1 << (offset % 64)
	return s[offset/64] != before
}

// keep removes the messages that another set lacks.
func (s *offsets) keep(other offsets) {
	for i := range s {
		s[i] &= other[i]
	}
}

// join adds the messages of another set.
func (s *offsets) join(other offsets) {
	for i := range s {
		s[i] |= other[i]
	}
}

// drop removes the messages of another set.
func (s *offsets) drop(other offsets) {
	for i := range s {
		s[i] &^= other[i]
	}
}

func (s *offsets) count() (n int) {
	for _, word := range s {
		n += bits.OnesCount64(word)
	}
	return n
}

func (s *offsets) downwards() iter.Seq[byte] {
	return func(yield func(byte) bool) {
		for i := len(s) - 1; i >= 0; i-- {
			for word := s[i]; word != 0; {
				top := bits.Len64(word) - 1
				if word &^= 1 << top; !yield(byte(i*64 + top)) {
					return
				}
			}
		}
	}
}
