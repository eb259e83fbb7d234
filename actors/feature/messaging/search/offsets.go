package search

import (
	"iter"
	"math"
	"math/bits"
)

// offsetSet is a bit set of the messages in a block.
type offsetSet [blockSeqs / 64]uint64

func everyOffset() offsetSet {
	return offsetSet{math.MaxUint64, math.MaxUint64, math.MaxUint64, math.MaxUint64}
}

func (s *offsetSet) add(offset byte) (isNew bool) {
	before := s[offset/64]
	s[offset/64] |= 1 << (offset % 64)
	return s[offset/64] != before
}

func (s *offsetSet) intersect(other offsetSet) {
	for i := range s {
		s[i] &= other[i]
	}
}

func (s *offsetSet) union(other offsetSet) {
	for i := range s {
		s[i] |= other[i]
	}
}

func (s *offsetSet) subtract(other offsetSet) {
	for i := range s {
		s[i] &^= other[i]
	}
}

func (s *offsetSet) count() (n int) {
	for _, word := range s {
		n += bits.OnesCount64(word)
	}
	return n
}

func (s *offsetSet) descending() iter.Seq[byte] {
	return func(yield func(byte) bool) {
		for i := len(s) - 1; i >= 0; i-- {
			for word := s[i]; word != 0; {
				top := bits.Len64(word) - 1
				word &^= 1 << top
				if !yield(byte(i*64 + top)) {
					return
				}
			}
		}
	}
}
