package media

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
	"golang.org/x/sys/unix"

	"kith.example/actors/limiter"
)

const (
	// maxWaiting limits the files in each queue, and maxWait limits each wait for a turn, memory or a core.
	maxWaiting = 256
	maxWait    = 30 * time.Second
	// filesPerCore is how many ordinary files can compete for each core. Further files wait in the queue.
	filesPerCore = 4
	// The spare memory pool is 1/sparePart of the budget. By default it fits a 12-megapixel photo, which
	// needs 70 MiB.
	sparePart = 6
	// Decoding is time-sliced, because its duration cannot be predicted from the dimensions: a one-pixel
	// image can contain millions of empty blocks. A decoder yields its core after each slice, is treated
	// as costly after usualWork, and is aborted after maxWork. A typical photo takes about one slice.
	// Work is measured in CPU time, so that a busy machine does not make an ordinary photo costly.
	slice     = 250 * time.Millisecond
	longSlice = 4 * slice
	usualWork = 2 * time.Second
	maxWork   = 15 * time.Second
	// Large images can block ordinary photos for 1/holdUpPart of the time, with bursts of up to usualWork.
	holdUpPart = 10
)

// A Cleaner strips metadata from images and videos within a shared CPU and memory budget. Use one Cleaner
// per server. The zero value is ready to use.
type Cleaner struct {
	// Cores is the number of files processed concurrently. The default is half of GOMAXPROCS.
	Cores int
	// MemoryBytes limits the total memory allocated for files in progress, excluding uncollected garbage.
	// An image that needs more than this is rejected. Ordinary photos can also use a small spare pool
	// beyond this limit, so that one huge image does not block them. The default is DefaultMemoryBytes.
	MemoryBytes int64
	// Limiter divides the queues among the parties that WithParty names. It may be nil.
	Limiter *limiter.Limiter

	workClock func() time.Duration // threadCPUTime, unless a test has set it

	once                         sync.Once
	cores, memory, spare, costly *semaphore.Weighted
	queue, costlyQueue           *limiter.Queue
	waitingForMemory             atomic.Int32 // number of non-costly files waiting for memory

	mu     sync.Mutex
	heldUp time.Time // when the rate limit in mayHoldUp is fully replenished
}

// lease holds the memory and the core that a Cleaner has granted to one file.
type lease struct {
	cleaner      *Cleaner
	endTurn      func()
	large        bool          // leaves less than costlyBytes of the budget for other files
	noTimeLimit  bool          // exempt from time limits, because cleaning a video is mostly disk I/O
	claims       []claim       // the core is acquired last, so it is never held while waiting
	since        time.Time     // when the current slice began
	clockAtStart time.Duration // Cleaner.workClock at that time
	worked       time.Duration // CPU time before the current slice
	heldUp       time.Duration // total duration of slices that exceeded longSlice while all cores were busy
}

type claim struct {
	of *semaphore.Weighted
	n  int64
}

// errPreempted stops a slow or large file to make room for other files.
var errPreempted = fmt.Errorf("%w: %w", ErrBusy, limiter.ErrShareExceeded)

type partyKey struct{}

// WithParty returns a context that makes a Cleaner charge its work to party. A party with too many waiting files gets
// an ErrBusy that wraps limiter.ErrShareExceeded.
func WithParty(ctx context.Context, party limiter.Party) context.Context {
	return context.WithValue(ctx, partyKey{}, party)
}

// Init creates the queues, which otherwise appear in the Limiter on first use. Set the exported fields before.
func (c *Cleaner) Init() {
	c.once.Do(func() {
		if c.workClock == nil {
			c.workClock = threadCPUTime
		}
		cores := cmp.Or(c.Cores, max(1, runtime.GOMAXPROCS(0)/2))
		c.cores = semaphore.NewWeighted(int64(cores))
		c.memory, c.costly = semaphore.NewWeighted(c.budget()), semaphore.NewWeighted(1)
		c.spare = semaphore.NewWeighted(c.budget() / sparePart)
		c.queue = c.Limiter.NewQueue(limiter.Config{Name: "media", Capacity: maxWaiting, WorkersPerAccount: 1}, filesPerCore*cores)
		c.costlyQueue = c.Limiter.NewQueue(limiter.Config{Name: "costly_media", Capacity: maxWaiting}, 1)
	})
}

// awaitTurn waits until the party in ctx is next in its queue.
func (c *Cleaner) awaitTurn(ctx context.Context, costly bool) (end func(), err error) {
	queue := c.queue
	if costly {
		queue = c.costlyQueue
	}
	party, _ := ctx.Value(partyKey{}).(limiter.Party)
	limited, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	end, err = queue.Acquire(limited, party)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), fmt.Errorf("%w: %w", ErrBusy, err))
	}
	return end, nil
}

// newLease acquires a turn, memory and then a core, blocking if necessary. Only one costly file at a time can
// compete for memory and cores, so an ordinary file never waits behind more than one costly file.
// The calling goroutine stays on its thread until it calls release.
func (c *Cleaner) newLease(ctx context.Context, memory int64, costly bool) (*lease, error) {
	c.Init()
	endTurn, err := c.awaitTurn(ctx, costly)
	if err != nil {
		return nil, err
	}
	runtime.LockOSThread()
	t := &lease{cleaner: c, endTurn: endTurn, large: memory > c.budget()-costlyBytes}
	claims := []claim{{c.memory, memory}, {c.cores, 1}}
	if costly {
		claims = append([]claim{{c.costly, 1}}, claims...)
	} else if memory <= c.budget()/sparePart {
		if c.memory.TryAcquire(memory) {
			t.claims = claims[:1]
		} else {
			claims[0].of = c.spare
		}
	}
	for _, one := range claims[len(t.claims):] {
		short := !costly && one.of == c.memory
		if short {
			c.waitingForMemory.Add(1)
		}
		err := c.acquire(ctx, one.of, one.n)
		if short {
			c.waitingForMemory.Add(-1)
		}
		if err != nil {
			t.release()
			return nil, err
		}
		t.claims = claims[:len(t.claims)+1]
	}
	t.beginSlice()
	return t, nil
}

func (c *Cleaner) budget() int64 { return cmp.Or(c.MemoryBytes, DefaultMemoryBytes) }

func (c *Cleaner) acquire(ctx context.Context, s *semaphore.Weighted, n int64) error {
	if err := ctx.Err(); err != nil || s.TryAcquire(n) {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	if s.Acquire(limited, n) != nil {
		return cmp.Or(ctx.Err(), ErrBusy)
	}
	return nil
}

// yield releases the core and queues for it again if the time slice has expired. After an error, the
// caller must stop and call release.
func (l *lease) yield(ctx context.Context) error {
	if time.Since(l.since) < slice {
		return nil
	}
	l.worked += l.sliceWork()
	if l.worked > maxWork && !l.noTimeLimit {
		return fmt.Errorf("%w: decoding took longer than %v", ErrTooManyPixels, maxWork)
	}
	switch costly := l.cleaner.costly; {
	case l.noTimeLimit:
	case l.large && l.cleaner.waitingForMemory.Load() > 0 && (l.worked > usualWork || !l.cleaner.mayHoldUp()): // Free the memory for waiting photos.
		return errPreempted
	case l.worked <= usualWork, l.claims[0].of == costly:
	case costly.TryAcquire(1): // Do not block while holding memory.
		l.claims = append([]claim{{costly, 1}}, l.claims...)
	default:
		return errPreempted
	}
	last := len(l.claims) - 1
	l.releaseCore()
	if err := l.claims[last].of.Acquire(ctx, 1); err != nil {
		l.claims = l.claims[:last]
		return err
	}
	l.beginSlice()
	return nil
}

func (l *lease) beginSlice() {
	l.since = time.Now()
	l.clockAtStart = l.cleaner.workClock()
}

// sliceWork returns the CPU time of the current slice.
func (l *lease) sliceWork() time.Duration { return l.cleaner.workClock() - l.clockAtStart }

// threadCPUTime returns the CPU time that the calling thread has used. See clock_gettime(2).
func threadCPUTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // It fails only for an unknown clock.
	return time.Duration(t.Nano())
}

// mayHoldUp reports whether a large image can block ordinary photos for one more slice. If so, it charges
// that slice to the rate limit (see holdUpPart).
func (c *Cleaner) mayHoldUp() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	counts := max(0, time.Until(c.heldUp)) + holdUpPart*slice
	if counts > holdUpPart*usualWork {
		return false
	}
	c.heldUp = time.Now().Add(counts)
	return true
}

// release frees the lease's resources, and returns how long it blocked other files without yielding. If
// the lease was costly, the next costly file is delayed by the same duration, up to maxWork.
func (l *lease) release() (heldUp time.Duration) {
	for _, one := range slices.Backward(l.claims) {
		switch {
		case one.of == l.cleaner.cores:
			l.releaseCore()
		case one.of == l.cleaner.costly && l.heldUp > 0:
			time.AfterFunc(min(l.heldUp, maxWork), func() { one.of.Release(one.n) })
		default:
			one.of.Release(one.n)
		}
	}
	l.endTurn()
	runtime.UnlockOSThread()
	return l.heldUp
}

func (l *lease) releaseCore() {
	l.cleaner.cores.Release(1)
	if kept := l.sliceWork(); kept > longSlice && l.cleaner.isFull() {
		l.heldUp += kept
	}
}

func (c *Cleaner) isFull() bool {
	free := c.cores.TryAcquire(1)
	if free {
		c.cores.Release(1)
	}
	return !free
}
