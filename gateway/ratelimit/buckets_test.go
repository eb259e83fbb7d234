package ratelimit

import (
	"testing"
	"time"
)

func TestBuckets_DebtSurvivesEviction(t *testing.T) {
	b := NewBuckets[int]()
	rate := Per(10, time.Second)
	now := time.Unix(1, 0)
	b.Charge(-1, rate, 1000, now)
	for key := range 3 * maxBuckets {
		b.Take(key, rate, now)
	}
	if b.Take(-1, rate, now) == 0 {
		t.Error("it is forgotten")
	}
}
