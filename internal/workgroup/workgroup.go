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

	"kith.example/storage/tick"
)

// ErrPanicked is returned by Try when its function panics.
var ErrPanicked = errors.New("recovered from a panic; see the log for the stack trace")

// Group manages the goroutines of one background service.
type Group struct {
	log   *slog.Logger
	ready chan struct{} // closed by MarkReady

	ctx, graceCtx       context.Context
	cancel, cancelGrace context.CancelFunc

	mu      sync.Mutex // prevents Go from racing with Stop
	running sync.WaitGroup
}

// New returns an empty Group that reports panics to log.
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

// Go runs work in a new goroutine, or returns false if the group is stopped. work must return when the
// group stops. Panics are only logged, so use Try inside work if a caller is waiting for a result.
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

// Try calls work synchronously and returns its error. If work panics, Try logs the panic and returns
// ErrPanicked.
func (g *Group) Try(work func() error) (err error) {
	defer g.recoverPanic(&err)
	return work()
}

// GoTry runs work like Try, but in a new goroutine, and passes its error to done. If the group is stopped,
// it passes errStopped instead. It never calls done on the caller's goroutine, as host.Consumer requires.
func (g *Group) GoTry(work func() error, done func(error), errStopped error) {
	if !g.Go(func() { done(g.Try(work)) }) {
		go done(errStopped) // The goroutine exits when done returns.
	}
}

// recoverPanic logs a panic's type and stack. It omits the value, which could contain user content.
func (g *Group) recoverPanic(err *error) {
	if p := recover(); p != nil {
		g.log.Error("a consumer panicked", "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
		*err = ErrPanicked
	}
}

// Stop cancels Context and waits for all goroutines to return. It cancels GraceContext when the grace
// period ends or ctx is done.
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

// Sleep waits for d and returns true, or returns false as soon as ctx is done.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// Every calls work repeatedly until stop is closed. It waits for tick.Delay(interval) before each call.
func Every(stop <-chan struct{}, interval time.Duration, work func()) {
	for {
		select {
		case <-stop:
			return
		case <-tick.After(interval):
			work()
		}
	}
}
