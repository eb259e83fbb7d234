package device

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestBlocks_AreExactlyThoseAdded(t *testing.T) {
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		c := &Chat{}
		added := map[uint64]bool{}
		for range 30 {
			block := random.Uint64N(40)
			c.addBlock(block)
			added[block] = true
			if got, want := c.blocks(0, maxSafeInteger), slices.Sorted(maps.Keys(added)); !slices.Equal(got, want) {
				t.Fatalf("seed %d: the blocks are %v, want %v", seed, got, want)
			}
		}
	}
}
