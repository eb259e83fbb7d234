package host

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"kith.example/actors/entity"
)

func TestResultCache_KeepsUsedValuesWithinLimit(t *testing.T) {
	c := resultCache{generationBytes: 100}
	used := entity.ResultKey{Name: "used"}
	c.Put(used, "kept", 10)
	for i := range 1000 {
		c.Put(entity.ResultKey{Name: fmt.Sprint(i % 500)}, i, 10)
		if got := c.Get(used); got != "kept" {
			t.Fatalf("after %d other values, the used one is %v, want it kept", i, got)
		}
		if got := len(c.young) + len(c.old); got > 21 {
			t.Fatalf("the cache holds %d values, want at most 21", got)
		}
	}
}

func TestResultCache_UnusedValueExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := resultCache{generationBytes: 100}
		go c.expire(t.Context())
		used := entity.ResultKey{Name: "used"}
		unused := entity.ResultKey{Name: "unused"}
		c.Put(used, 1, 10)
		c.Put(unused, 2, 10)
		time.Sleep(resultGenerationTTL + time.Second)
		c.Get(used)
		time.Sleep(resultGenerationTTL)
		if c.Get(used) != 1 || c.Get(unused) != nil {
			t.Errorf("the used value is %v and the unused one %v, want 1 and nil", c.Get(used), c.Get(unused))
		}
	})
}
