package host

import (
	"math"
	"sync/atomic"
	"time"

	"kith/actors/entity"
)

// admissionControl sheds load when commands arrive faster than they finish. As in CoDel (RFC 8289), the server is
// overloaded if even the fastest command of an interval was slow, so neither a burst nor a few slow entities
// count. The queue is then limited to the work that the last interval finished. The zero value admits all calls.
type admissionControl struct {
	limit    atomic.Int64 // on Core.unreleased; 0 unless overloaded
	finished atomic.Int64 // jobs released in this interval
	anyFast  atomic.Bool  // one of them took less than targetDelay
}

const (
	// targetDelay is the time from a job's arrival to its release above which it counts as slow.
	targetDelay = 100 * time.Millisecond
	// minQueueLimit keeps commits large, and keeps a slow disk from causing rejections at low load.
	minQueueLimit = 4096
	// pacedShare limits paced calls, such as typing indicators, to the first 1/pacedShare of the queue. They
	// are rejected first, because clients repeat them anyway.
	pacedShare = 8
)

// observe records that a job was released after the given delay.
func (a *admissionControl) observe(delay time.Duration) {
	if a.finished.Add(1); delay < targetDelay && !a.anyFast.Load() {
		a.anyFast.Store(true)
	}
}

// tick ends an interval.
func (a *admissionControl) tick() {
	if finished, anyFast := a.finished.Swap(0), a.anyFast.Swap(false); anyFast || finished == 0 {
		a.limit.Store(0)
	} else {
		a.limit.Store(max(minQueueLimit, finished))
	}
}

// limitFor returns the number of unreleased jobs at which calls of m are rejected.
func (a *admissionControl) limitFor(m *entity.Method) int64 {
	switch limit := a.limit.Load(); {
	case limit == 0, m.Urgent:
		return math.MaxInt64
	case m.Pace != 0:
		return limit / pacedShare
	default:
		return limit
	}
}
