package ratelimit

import "time"

// A Rate allows one use in each period, and some of them at once.
type Rate struct {
	Each  time.Duration // 0: there is no limit
	Burst int
}

// Per returns the rate of n uses in a time, all of which may come at once. 0: there is no limit.
func Per(n int, in time.Duration) Rate {
	if n == 0 {
		return Rate{}
	}
	return Rate{in / time.Duration(n), n}
}

// room returns how long a bucket takes to fill, except for one token.
func (r Rate) room() time.Duration { return r.Each * time.Duration(max(1, r.Burst)-1) }

// Buckets has a token bucket for each key. It only stores the time at which a bucket is full again. It
// is safe for concurrent use.
type Buckets[K comparable] struct{ full *Cache[K, time.Time] }

// NewBuckets returns buckets that are all full.
func NewBuckets[K comparable]() Buckets[K] { return Buckets[K]{NewCache[K, time.Time](maxBuckets)} }

// longDebt is how far from full a bucket is that other keys do not push out.
const longDebt = 15 * time.Second

func (b Buckets[K]) update(key K, now time.Time, f func(full time.Time) time.Time) {
	b.full.update(key, f, func(full time.Time) bool { return full.Sub(now) > longDebt })
}

// Take takes one token. If the bucket is empty, it returns how long it takes until there is a token;
// otherwise it returns zero.
func (b Buckets[K]) Take(key K, r Rate, now time.Time) (wait time.Duration) {
	if r.Each == 0 {
		return 0
	}
	b.update(key, now, func(full time.Time) time.Time {
		if full.Before(now) {
			full = now
		}
		if wait = max(0, full.Sub(now)-r.room()); wait > 0 {
			return full
		}
		return full.Add(r.Each)
	})
	return wait
}

// Charge takes tokens for what is done already, so the bucket may go into debt. It returns how long it takes until there is one again.
func (b Buckets[K]) Charge(key K, r Rate, tokens int, now time.Time) (wait time.Duration) {
	b.update(key, now, func(full time.Time) time.Time {
		lacks := min(max(0, full.Sub(now))+time.Duration(tokens)*r.Each, r.room()+maxDebt)
		wait = max(0, lacks-r.room())
		return now.Add(lacks)
	})
	return wait
}

// Refund puts a token back.
func (b Buckets[K]) Refund(key K, r Rate) {
	b.full.Update(key, func(full time.Time) time.Time { return full.Add(-r.Each) })
}
