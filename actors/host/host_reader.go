package host

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/storage/tick"
)

// A Reader runs a Replica in production, with a worker pool for queries and a goroutine for indexing.
type Reader struct {
	*Replica

	queries  chan func()
	draining atomic.Bool
	waiting  atomic.Int64 // number of queries that wait for another replica set
	stop     context.CancelFunc
	running  sync.WaitGroup
}

// Open runs a Replica until Stop. It overrides cfg.Scheduler. cfg.Clock defaults to SystemClock.
func Open(cfg Config) (r *Reader, err error) {
	r = &Reader{queries: make(chan func(), maxWaiting+1)} // One more for timers.tick.
	cfg.Scheduler = (queryPool{r: r})
	if cfg.Clock == nil {
		cfg.Clock = SystemClock()
	}
	if r.Replica, err = NewReplica(cfg); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	r.stop = cancel
	r.recoversPanics = true
	r.queue.maxRunning = runtime.GOMAXPROCS(0) // Half of the pool.
	r.replaceWorker = func() func() { return r.addWorker(ctx) }
	r.coroutines = entity.NewCoroutinePool()
	for range 2 * runtime.GOMAXPROCS(0) {
		r.running.Go(func() { r.answer(ctx) })
	}
	r.running.Go(func() { r.results.expire(ctx) })
	if r.indexer != nil {
		r.running.Go(func() { r.index(ctx) })
	}
	return r, nil
}

// Drain makes the Reader reject new queries.
func (r *Reader) Drain() { r.draining.Store(true) }

// Stop waits for running queries to finish. Queued queries receive no reply.
func (r *Reader) Stop() {
	r.Drain()
	r.stop()
	r.running.Wait()
	r.coroutines.Close()
}

// Answering reports whether any query is in flight.
func (r *Reader) Answering() bool { return r.inFlight.Load() > 0 }

// addWorker implements Replica.replaceWorker. Without it, two sets could fill their pools with queries that
// wait for each other.
func (r *Reader) addWorker(ctx context.Context) (stop func()) {
	if r.waiting.Add(1) > maxWaiting {
		r.waiting.Add(-1)
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	r.running.Go(func() { r.answer(ctx) })
	return func() {
		cancel()
		r.waiting.Add(-1)
	}
}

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

// index keeps the index up to date. It sleeps between batches, to leave CPU time for messages.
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
		rest = indexIdleFactor * time.Since(began)
		if !more {
			rest = max(rest, tick.Delay(indexInterval))
		}
	}
}

// CleanIndex waits until the index contains no text that was deleted before the call. After timeout, it
// removes the lagging conversations from the index, to be reindexed later.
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

// After runs f in its own goroutine after d.
func (queryPool) After(d time.Duration, f func()) func() bool { return time.AfterFunc(d, f).Stop }
