package host

import (
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/feature"
	"kith/actors/pb"
)

func TestQuota_GrantsBurstThenRate(t *testing.T) {
	n := newNode(t)
	b := &Activation{core: n.Core}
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

func TestQuota_LimitsSearchesBeforeReading(t *testing.T) {
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	n, granted, refused, asked := newNode(t, func(c *Config) { c.Registry = reg }), 0, 0, 0
	for range 60 {
		for _, device := range []string{"phone", "laptop"} {
			ann := n.caller("acme", "ann")
			ann.Device = device
			call, _ := reg.NewCall(reg.ByName("Discovery.Find"), ann, &pb.DiscoverRequest{})
			n.Submit(call, func(r entity.Result) {
				if r.Err == nil {
					granted++
				} else if r.Err.Code == entity.Exhausted {
					refused++
				}
			})
		}
		n.run()
		asked += len(n.queries)
		n.settle()
		n.elapsed += time.Second
	}
	if granted < 29 || granted > 30 || refused != 120-granted || asked != granted {
		t.Errorf("of 120 searches %d were granted, %d refused, and %d have read the directory", granted, refused, asked)
	}
}
