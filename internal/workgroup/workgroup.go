// Package workgroup manages the goroutines of a background service. Stop waits for all of them and
// prevents new ones. Panics are logged and recovered: a journal consumer's events are durable, so
// a fatal panic would recur after every restart.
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

// Group manages the goroutines of one background service.
type Group struct {
	log   *slog.Logger
	ready chan struct{} // closed by MarkReady

	ctx, graceCtx       context.Context
	cancel, cancelGrace context.CancelFunc

	mu      sync.Mutex // held to call cancel, and to begin a goroutine
	running sync.WaitGroup
}

// New returns a Group without goroutines.
func New(log *slog.Logger) *Group {
	g := &Group{log: log, ready: make(chan struct{})}
	g.graceCtx, g.cancelGrace = context.WithCancel(context.Background())
	g.ctx, g.cancel = context.WithCancel(g.graceCtx)
	return g
}

// Context returns a context that is canceled when Stop is called.
func (g *Group) Context() context.Context { return g.ctx }

// GraceContext returns a context that is canceled when the grace period of Stop ends.
func (g *Group) GraceContext() context.Context { return g.graceCtx }

// MarkReady unblocks WaitReady. Call it once.
func (g *Group) MarkReady() { close(g.ready) }

// WaitReady blocks until MarkReady, and returns false after Stop. Consumers need it because the
// host delivers events before they have a reference to the host.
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
		g.log.Error("a consumer panicked", "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
		*err = ErrPanicked
	}
}

// Stop ends Context at once, and GraceContext after a grace or with ctx. It returns when all goroutines have ended.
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
