// Package workgroup runs the goroutines of a follower: none begins after Stop, Stop waits for all, and a panic in one does
// not end the server. A follower's events are stored, so such a panic would come again at every start.
package workgroup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"
)

// ErrPanicked is what Try returns after a panic.
var ErrPanicked = errors.New("it has panicked; the log says where")

// A Crew is the goroutines of one follower.
type Crew struct {
	log     *slog.Logger
	serving chan struct{} // closed by Serve

	working, finishing context.Context
	stop, cut          context.CancelFunc

	mu      sync.Mutex // held to call stop, and to begin a goroutine
	running sync.WaitGroup
}

// New returns a Crew without goroutines.
func New(log *slog.Logger) *Crew {
	c := &Crew{log: log, serving: make(chan struct{})}
	c.finishing, c.cut = context.WithCancel(context.Background())
	c.working, c.stop = context.WithCancel(c.finishing)
	return c
}

// Working ends with Stop.
func (c *Crew) Working() context.Context { return c.working }

// Finishing ends when the grace of Stop is over. It is for work that should not be cut off at once.
func (c *Crew) Finishing() context.Context { return c.finishing }

// Serve ends the wait of Served. Call it once.
func (c *Crew) Serve() { close(c.serving) }

// Served waits for Serve, because the host has events for its followers before they know the host. It returns false after Stop.
func (c *Crew) Served() bool {
	select {
	case <-c.working.Done():
		return false
	case <-c.serving:
		return true
	}
}

// Go begins work that ends with Stop at the latest, and reports whether it has. Work that owes somebody an answer uses Try.
func (c *Crew) Go(work func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.working.Err() != nil {
		return false
	}
	c.running.Go(func() {
		defer c.contain(new(error))
		work()
	})
	return true
}

// Try calls work, and returns its error or ErrPanicked.
func (c *Crew) Try(work func() error) (err error) {
	defer c.contain(&err)
	return work()
}

// contain logs only the type of a panic, because its value may have what somebody has written.
func (c *Crew) contain(err *error) {
	if p := recover(); p != nil {
		c.log.Error("a follower panicked", "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
		*err = ErrPanicked
	}
}

// Stop ends Working at once, and Finishing after a grace or with ctx. It returns when all goroutines have ended.
func (c *Crew) Stop(ctx context.Context, grace time.Duration) {
	c.mu.Lock()
	c.stop()
	c.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	defer context.AfterFunc(ctx, c.cut)()
	c.running.Wait()
	c.cut()
}

// Sleep waits, and reports whether a context has lasted.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
