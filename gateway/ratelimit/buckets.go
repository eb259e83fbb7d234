package ratelimit

import "time"

// A Rate configures a token bucket that holds up to Burst tokens.
type Rate struct {
	Each  time.Duration // time to refill one token; zero means unlimited
	Burst int
}

// Per returns a rate of n tokens per interval, with a burst of n. Zero n means unlimited.
func Per(n int, in time.Duration) Rate {
	if n == 0 {
		return Rate{}
	}
	return Rate{in / time.Duration(n), n}
}

// room returns the time needed to refill Burst-1 tokens.
func (r Rate) room() time.Duration { return r.Each * time.Duration(max(1, r.Burst)-1) }

// Buckets maintains a token bucket per key. Each bucket is stored as the time at which it will be full
// again. It is safe for concurrent use.
type Buckets[K comparable] struct{ full *Cache[K, time.Time] }

// NewBuckets returns a set of token buckets, each initially full.
func NewBuckets[K comparable]() Buckets[K] { return Buckets[K]{NewCache[K, time.Time](maxBuckets)} }

// longDebt is the refill time above which a bucket is protected from cache eviction.
const longDebt = 15 * time.Second

func (b Buckets[K]) update(key K, now time.Time, f func(full time.Time) time.Time) {
	b.full.update(key, f, func(full time.Time) bool { return full.Sub(now) > longDebt })
}

// Take consumes one token and returns zero. If the bucket is empty, it returns the time until a token is
// available.
func (b Buckets[K]) Take(key K, r Rate, now time.Time) (wait time.Duration) {
	if r.Each == 0 {
		return 0
	}
	b.update(key, now, func(full time.Time) time.Time {
		if full.Before(now) {
			full = now
		}
		wait = max(0, full.Sub(now)-r.room())
		if wait > 0 {
			return full
		}
		return full.Add(r.Each)
	})
	return wait
}

// Charge deducts tokens for completed work, which may put the bucket into debt. It returns the time until
// a token is available.
func (b Buckets[K]) Charge(key K, r Rate, tokens int, now time.Time) (wait time.Duration) {
	b.update(key, now, func(full time.Time) time.Time {
		lacks := min(max(0, full.Sub(now))+time.Duration(tokens)*r.Each, r.room()+maxDebt)
		wait = max(0, lacks-r.room())
		return now.Add(lacks)
	})
	return wait
}

// Refund returns one token to the bucket.
func (b Buckets[K]) Refund(key K, r Rate) {
	b.full.Update(key, func(full time.Time) time.Time { return full.Add(-r.Each) })
}
