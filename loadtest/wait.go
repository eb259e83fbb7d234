package loadtest

import (
	"context"
	"fmt"
	"time"
)

// Until polls done until it returns true. It fails after Stragglers, with an error that names what.
func Until(ctx context.Context, what string, done func() bool) error {
	for began, pause := time.Now(), time.Millisecond; !done(); pause = min(2*pause, 10*time.Millisecond) {
		if time.Since(began) > DrainTimeout {
			return fmt.Errorf("timed out waiting for %s", what)
		}
		if err := Sleep(ctx, pause); err != nil {
			return err
		}
	}
	return nil
}

// Sleep waits for d or until ctx is canceled, and returns ctx.Err().
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}
