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
)

const (
	// maxWaiting bounds the images that wait for their turn, and maxWait how long each does.
	maxWaiting = 256
	maxWait    = 30 * time.Second
	// sparePart is the divisor of the memory for the spare part: by default enough for a photo of 12 megapixels, which takes 70 MiB.
	sparePart = 6
	// The size of an image does not say how long it takes: one pixel can come in millions of empty blocks. So after each
	// slice a decoder lets those have the core who wait for it, after usualWork it counts as costly, and after maxWork it is given up.
	// A photo takes about one slice.
	slice     = 250 * time.Millisecond
	longSlice = 4 * slice
	usualWork = 2 * time.Second
	maxWork   = 15 * time.Second
	// holdUpPart is the divisor of the time in which large images may hold up photos, after usualWork at once.
	holdUpPart = 10
)

// Cleaner bounds what all images and videos use together, so a server has one. The zero value works.
type Cleaner struct {
	// Cores is the number of images that are worked on at once. The default is half of the cores.
	Cores int
	// MemoryBytes bounds what they allocate, which the collector frees in its own time. An image
	// that needs more on its own is too large. The default is DefaultMemoryBytes. So that one which
	// needs all of it holds up no photos, these can have a spare part on top.
	MemoryBytes int64

	once                         sync.Once
	cores, memory, spare, costly *semaphore.Weighted
	waiting                      atomic.Int32
	short                        atomic.Int32 // Those among them that are not costly, and wait for memory.

	mu     sync.Mutex
	heldUp time.Time // Until when it counts that these were held up.
}

// lease holds the memory and the core that a Cleaner has granted to one file.
type lease struct {
	cleaner *Cleaner
	large   bool    // It leaves no memory for the largest image that is not costly.
	patient bool    // It is never given up: the time of a video is mostly that of the disk.
	claims  []claim // The core is the last, so whoever has one waits for nothing else.
	since   time.Time
	worked  time.Duration // Before since.
	heldUp  time.Duration // The part of it in which others have waited for more than a long slice.
}

type claim struct {
	of *semaphore.Weighted
	n  int64
}

// newLease waits for memory and for a core. Of costly files only one at a time may wait for those, so that a
// usual one waits for no more than that, however many people send them.
func (c *Cleaner) newLease(ctx context.Context, memory int64, costly bool) (*lease, error) {
	c.once.Do(func() {
		c.cores = semaphore.NewWeighted(int64(cmp.Or(c.Cores, max(1, runtime.GOMAXPROCS(0)/2))))
		c.memory, c.costly = semaphore.NewWeighted(c.budget()), semaphore.NewWeighted(1)
		c.spare = semaphore.NewWeighted(c.budget() / sparePart)
	})
	t, claims := &lease{cleaner: c, large: memory > c.budget()-costlyBytes}, []claim{{c.memory, memory}, {c.cores, 1}}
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
			c.short.Add(1)
		}
		err := c.acquire(ctx, one.of, one.n)
		if short {
			c.short.Add(-1)
		}
		if err != nil {
			t.release()
			return nil, err
		}
		t.claims = claims[:len(t.claims)+1]
	}
	t.since = time.Now()
	return t, nil
}

func (c *Cleaner) budget() int64 { return cmp.Or(c.MemoryBytes, DefaultMemoryBytes) }

func (c *Cleaner) acquire(ctx context.Context, s *semaphore.Weighted, n int64) error {
	if err := ctx.Err(); err != nil || s.TryAcquire(n) {
		return err
	}
	defer c.waiting.Add(-1)
	if c.waiting.Add(1) > maxWaiting {
		return ErrBusy
	}
	limited, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	if s.Acquire(limited, n) != nil {
		return cmp.Or(ctx.Err(), ErrBusy)
	}
	return nil
}

// yield goes to the end of the queue for a core, if a slice is over. Only end may follow an error.
func (l *lease) yield(ctx context.Context) error {
	if time.Since(l.since) < slice {
		return nil
	}
	if l.worked += time.Since(l.since); l.worked > maxWork && !l.patient {
		return fmt.Errorf("%w: it takes more than %v to decode", ErrTooManyPixels, maxWork)
	}
	switch costly := l.cleaner.costly; {
	case l.patient:
	case l.large && l.cleaner.short.Load() > 0 && (l.worked > usualWork || !l.cleaner.mayHoldUp()): // It gives way, and can be tried again.
		return ErrBusy
	case l.worked <= usualWork, l.claims[0].of == costly:
	case costly.TryAcquire(1): // It must not wait, for it has memory.
		l.claims = append([]claim{{costly, 1}}, l.claims...)
	default:
		return ErrBusy
	}
	last := len(l.claims) - 1
	l.releaseCore()
	if err := l.claims[last].of.Acquire(ctx, 1); err != nil {
		l.claims = l.claims[:last]
		return err
	}
	l.since = time.Now()
	return nil
}

// mayHoldUp reports whether photos can wait for one more slice, and counts it.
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

// release gives all back. Some work cannot be sliced: end returns how long that has kept others waiting, and the next costly file waits as long.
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
	return l.heldUp
}

func (l *lease) releaseCore() {
	l.cleaner.cores.Release(1)
	if kept := time.Since(l.since); kept > longSlice && l.cleaner.isFull() {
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
