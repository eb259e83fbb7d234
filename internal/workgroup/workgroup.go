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

// A Group is the goroutines of one follower.
type Group struct {
	log   *slog.Logger
	ready chan struct{} // closed by Serve

	ctx, graceCtx       context.Context
	cancel, cancelGrace context.CancelFunc

	mu      sync.Mutex // held to call stop, and to begin a goroutine
	running sync.WaitGroup
}

// New returns a Crew without goroutines.
func New(log *slog.Logger) *Group {
	g := &Group{log: log, ready: make(chan struct{})}
	g.graceCtx, g.cancelGrace = context.WithCancel(context.Background())
	g.ctx, g.cancel = context.WithCancel(g.graceCtx)
	return g
}

// Context ends with Stop.
func (g *Group) Context() context.Context { return g.ctx }

// GraceContext ends when the grace of Stop is over. It is for work that should not be cut off at once.
func (g *Group) GraceContext() context.Context { return g.graceCtx }

// MarkReady ends the wait of Served. Call it once.
func (g *Group) MarkReady() { close(g.ready) }

// WaitReady waits for Serve, because the host has events for its followers before they know the host. It returns false after Stop.
func (g *Group) WaitReady() bool {
	select {
	case <-g.ctx.Done():
		return false
	case <-g.ready:
		return true
	}
}

// Go begins work that ends with Stop at the latest, and reports whether it has. Work that owes somebody an answer uses Try.
func (g *Group) Go(work func()) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.ctx.Err() != nil {
		return false
	}
	g.running.Go(func() {
		defer g.recoverPanic(new(error))
		work()
	})
	return true
}

// Try calls work, and returns its error or ErrPanicked.
func (g *Group) Try(work func() error) (err error) {
	defer g.recoverPanic(&err)
	return work()
}

// recoverPanic logs only the type of a panic, because its value may have what somebody has written.
func (g *Group) recoverPanic(err *error) {
	if p := recover(); p != nil {
		g.log.Error("a follower panicked", "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
		*err = ErrPanicked
	}
}

// Stop ends Working at once, and Finishing after a grace or with ctx. It returns when all goroutines have ended.
func (g *Group) Stop(ctx context.Context, grace time.Duration) {
	g.mu.Lock()
	g.cancel()
	g.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	defer context.AfterFunc(ctx, g.cancelGrace)()
	g.running.Wait()
	g.cancelGrace()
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
