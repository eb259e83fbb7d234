package loadtest

import (
	"context"
	"fmt"
	"time"
)

// Until waits for something that must happen soon.
func Until(ctx context.Context, what string, done func() bool) error {
	for began, pause := time.Now(), time.Millisecond; !done(); pause = min(2*pause, 10*time.Millisecond) {
		if time.Since(began) > Stragglers {
			return fmt.Errorf("waited in vain for %s", what)
		}
		if err := Sleep(ctx, pause); err != nil {
			return err
		}
	}
	return nil
}

// Sleep waits for a time, or until ctx ends.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}
