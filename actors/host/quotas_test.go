package host

import (
	"testing"
	"time"

	"kith/actors/entity"
)

func TestQuotasGrantABurstAndThenTheirRate(t *testing.T) {
	n := newNode(t)
	b := &Box{core: n.Core}
	granted := func(speaker uint64, burst int) (count int) {
		for range 100 {
			out := entity.Outcome{Signals: []*entity.Event{{}}, Quotas: []entity.Quota{
				{Key: speaker, Every: time.Second, Burst: 5}, {Every: time.Second / 2, Burst: burst},
			}}
			if b.spend(&out); (out.Err == nil) != (out.Signals != nil) {
				t.Fatalf("the outcome has the error %v and %d signals", out.Err, len(out.Signals))
			}
			count += len(out.Signals)
		}
		return count
	}
	got := [...]int{granted(1, 8), granted(2, 8), granted(3, 4), granted(3, 20), 0}
	n.elapsed += 2 * time.Second
	got[4] = granted(1, 20)
	// The first has its burst, and the second the rest of the shared one. A small burst is refused while a large one is
	// not, and these refusals cost the third nothing. Then two seconds have passed for the first.
	if want := [...]int{5, 3, 0, 5, 2}; got != want {
		t.Errorf("granted = %v, want %v", got, want)
	}
}
