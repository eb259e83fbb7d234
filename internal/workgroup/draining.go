package workgroup

import (
	"context"
	"errors"
	"time"
)

// Draining is a channel that is closed when the server starts to shut down.
type Draining chan struct{}

// Context returns a context that is canceled when shutdown starts.
func (d Draining) Context() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() { // Runs until ctx is done.
		select {
		case <-d:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// Err returns an error once shutdown has started.
func (d Draining) Err() error {
	select {
	case <-d:
		return errors.New("the server is stopping")
	default:
		return nil
	}
}

// Sleep waits for the duration, or until shutdown starts.
func (d Draining) Sleep(duration time.Duration) {
	select {
	case <-d:
	case <-time.After(duration):
	}
}
