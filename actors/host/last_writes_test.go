package host

import (
	"math/rand/v2"
	"testing"

	"kith.example/actors/entity"
)

func TestLastWrites_IsExactUntilFullAndNeverTooLow(t *testing.T) {
	var large, small lastWrites
	large.init(0, 1<<20)
	small.init(0, 16<<10)
	rnd := rand.New(rand.NewPCG(1, 1))
	written := map[uint64]uint64{}
	for revision := uint64(1); revision < 5000; revision++ {
		id := rnd.Uint64N(2000)
		written[id] = revision
		large.record(id, revision)
		small.record(id, revision)
		ref := entity.Conversation(1, rnd.Uint64N(2000))
		if want := written[ref.ID]; large.last(ref) != want || small.last(ref) < want {
			t.Fatalf("the last write was %d, but a large table returns %d, and a small one %d", want, large.last(ref), small.last(ref))
		}
		if got := small.bound(ref); got < written[ref.ID] {
			t.Fatalf("bound = %d, want at least %d", got, written[ref.ID])
		}
	}
}
