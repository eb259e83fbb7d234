package kith

import (
	"context"
	"math/rand/v2"
	"time"
)

const (
	defaultMinBackoff = 500 * time.Millisecond
	defaultMaxBackoff = 20 * time.Second
)

// A trigger wakes a worker. Requests that arrive while the worker is busy are coalesced.
type trigger chan struct{}

func newTrigger() trigger { return make(trigger, 1) }

func (t trigger) fire() {
	select {
	case t <- struct{}{}:
	default:
	}
}

// work runs task at once and whenever t fires, with at least pause between runs, until ctx is done. It retries a
// failed task with backoff, and reports the first of a series of permanent errors.
func (c *Client) work(ctx context.Context, t trigger, pause time.Duration, task func(context.Context) error) {
	t.fire()
	for failures, reported := 0, false; ctx.Err() == nil; {
		select {
		case <-t:
		case <-ctx.Done():
			return
		}
		err := task(ctx)
		if err == nil {
			failures = 0
			reported = false
			sleep(ctx, pause)
			continue
		}
		if !isRetryable(err) && !reported && ctx.Err() == nil {
			c.report(err)
			reported = true
		}
		c.backOff(ctx, &failures)
		t.fire()
	}
}

// backOff waits for nextBackoff.
func (c *Client) backOff(ctx context.Context, failures *int) { sleep(ctx, c.nextBackoff(failures)) }

// nextBackoff counts a failure, and returns a random delay whose upper bound doubles with each failure.
func (c *Client) nextBackoff(failures *int) time.Duration {
	const maxDoublings = 16 // Prevents overflow.
	*failures++
	limit := min(c.opts.MaxBackoff, c.opts.MinBackoff<<min(*failures, maxDoublings))
	return c.opts.MinBackoff + rand.N(limit-c.opts.MinBackoff+1)
}

// sleep waits for d, and reports false if ctx ended first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
