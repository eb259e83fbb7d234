package entity

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestInterpolationSearch_MatchesBinarySearch(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	// Small ranges produce duplicates and a skewed distribution.
	for _, words := range []uint32{1, 5, 1 << 10, 1<<32 - 1} {
		for n := range 200 {
			packed := make([]uint64, n)
			for i := range packed {
				packed[i] = pack(rng.Uint32N(words), uint64(i))
			}
			slices.Sort(packed)
			for _, fingerprint := range []uint32{0, rng.Uint32N(words), rng.Uint32N(words), words, 1<<32 - 1} {
				want, _ := slices.BinarySearch(packed, pack(fingerprint, 0))
				if got := interpolationSearch(packed, fingerprint); got != want {
					t.Fatalf("%d of %d words: search(%d) = %d, want %d", n, words, fingerprint, got, want)
				}
			}
		}
	}
}

// BenchmarkSearch looks for new requests in 200 conversations with 20,000 requests each.
func BenchmarkSearch(b *testing.B) {
	rng := rand.New(rand.NewPCG(1, 2))
	all := make([][]uint64, 200)
	for i := range all {
		all[i] = make([]uint64, 20_000)
		for j := range all[i] {
			all[i][j] = pack(rng.Uint32(), uint64(j))
		}
		slices.Sort(all[i])
	}
	run := func(name string, search func(packed []uint64, fingerprint uint32) int) {
		b.Run(name, func(b *testing.B) {
			sum := 0
			for b.Loop() {
				sum += search(all[rng.IntN(len(all))], rng.Uint32())
			}
		})
	}
	run("binary", func(packed []uint64, fingerprint uint32) int {
		i, _ := slices.BinarySearch(packed, pack(fingerprint, 0))
		return i
	})
	run("near", interpolationSearch)
}

// emptyRow is a store with one empty row, for which a scan has a nil value, as Pebble's can.
type emptyRow struct{}

func (emptyRow) Get([]byte) ([]byte, bool, error) { return []byte{}, true, nil }

func (emptyRow) Scan(lower, _ []byte, _ bool, yield func(key, val []byte) bool) error {
	yield(lower, nil)
	return nil
}

func TestMemory_EmptyRowSurvivesScan(t *testing.T) {
	m := NewMemory(Ref{}, func() (Reader, func()) { return emptyRow{}, func() {} })
	key := []byte("key")
	m.scanOverlay(key, nil, false, map[string]*slot{}, nil, func([]byte, *slot) bool { return true })
	if m.get(key).val == nil {
		t.Error("the row does not exist, want it to")
	}
}
