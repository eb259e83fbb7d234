package host

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// A Reader is a Replica in production: a pool runs its queries, and a goroutine keeps its index.
type Reader struct {
	*Replica

	queries  chan func()
	draining atomic.Bool
	stop     context.CancelFunc
	running  sync.WaitGroup
}

// Open runs a Replica until Stop. It sets cfg.Scheduler. Without cfg.Clock it uses that of the machine.
func Open(cfg Config) (r *Reader, err error) {
	r = &Reader{queries: make(chan func(), maxWaiting+1)} // One more for timers.tick.
	if cfg.Scheduler = (queryPool{r: r}); cfg.Clock == nil {
		cfg.Clock = SystemClock()
	}
	if r.Replica, err = NewReplica(cfg); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	r.stop, r.recoversPanics, r.queue.maxRunning = cancel, true, runtime.GOMAXPROCS(0) // Half of the pool.
	for range 2 * runtime.GOMAXPROCS(0) {
		r.running.Go(func() { r.answer(ctx) })
	}
	if r.indexer != nil {
		r.running.Go(func() { r.index(ctx) })
	}
	return r, nil
}

// Drain refuses queries from now on.
func (r *Reader) Drain() { r.draining.Store(true) }

// Stop returns when no query is running. Those that wait are not answered.
func (r *Reader) Stop() {
	r.Drain()
	r.stop()
	r.running.Wait()
}

// Answering reports whether any query has not been answered.
func (r *Reader) Answering() bool { return r.inFlight.Load() > 0 }

func (r *Reader) answer(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case f := <-r.queries:
			f()
		}
	}
}

// index keeps the index up to date. After each piece of work it rests, so that messages come first.
func (r *Reader) index(ctx context.Context) {
	for rest := time.Duration(0); ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(rest):
		case <-r.indexer.wake:
		}
		began := time.Now()
		more := (r.IndexPaused == nil || !r.IndexPaused()) && r.IndexSome()
		if rest = indexIdleFactor * time.Since(began); !more {
			rest = max(rest, indexInterval)
		}
	}
}

// CleanIndex returns when the index has no words that were deleted before the call. If that takes longer than timeout, the
// index loses the conversations that it is late with, until it has entered them again.
func (r *Reader) CleanIndex(ctx context.Context, timeout time.Duration) error {
	wanted := r.journaled.Load()
	for end := time.Now().Add(timeout); !r.indexClean(wanted); {
		if !time.Now().Before(end) && r.cleanIndex(wanted) {
			break
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(indexInterval / 10):
		}
	}
	return nil
}

// queryPool is the Scheduler of a Reader, which runs no entities.
type queryPool struct {
	Scheduler
	r *Reader
}

// Query hands f to the pool.
func (p queryPool) Query(f func()) bool {
	if p.r.draining.Load() {
		return false
	}
	select {
	case p.r.queries <- f:
		return true
	default:
		return false
	}
}

// After runs f later, on a goroutine of its own.
func (queryPool) After(d time.Duration, f func()) func() bool { return time.AfterFunc(d, f).Stop }
