package host

import (
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
)

// admissionControl sheds load when commands arrive faster than they finish. The server is overloaded if nearly all
// jobs of an interval were slow, so neither a burst nor a few slow entities count; compare CoDel (RFC 8289). The
// queue is then limited to the work that the last interval finished. Once it overflows, it is kept much shorter,
// until an interval passes without an overflow. While the queue is limited, the callers divide it fairly.
type admissionControl struct {
	slots      *limiter.Pool // holds the calls that were admitted during an overload
	limit      atomic.Int64  // on Core.unreleased; 0 unless overloaded
	finished   atomic.Int64  // jobs released in this interval
	fast       atomic.Int64  // how many of them took less than targetDelay
	overflowed atomic.Bool   // a call reached the limit in this interval
}

const (
	// targetDelay is the time from a job's arrival to its release above which it counts as slow.
	targetDelay = 100 * time.Millisecond
	// minFastPercent is the share of fast jobs below which the server is overloaded. Some jobs are always fast,
	// because they join a mailbox whose turn is near.
	minFastPercent = 10
	// minQueueLimit keeps commits large, and keeps a slow disk from causing rejections at low load.
	minQueueLimit = 4096
	// overflowShare shortens an overflowing queue to 1/overflowShare of an interval's work.
	overflowShare = 4
	// pacedShare limits paced calls, such as typing indicators, to the first 1/pacedShare of the queue. They
	// are rejected first, because clients repeat them anyway.
	pacedShare = 8
)

func (a *admissionControl) init(limits *limiter.Limiter) {
	a.slots = limits.NewPool(limiter.Config{Name: "commands", Capacity: minQueueLimit})
}

// observe records that a job was released after the given delay.
func (a *admissionControl) observe(delay time.Duration) {
	a.finished.Add(1)
	if delay < targetDelay {
		a.fast.Add(1)
	}
}

// tick ends an interval.
func (a *admissionControl) tick() {
	switch finished, fast := a.finished.Swap(0), a.fast.Swap(0); {
	case a.overflowed.Swap(false):
		a.limit.Store(max(minQueueLimit, finished/overflowShare))
	case 100*fast >= minFastPercent*finished:
		a.limit.Store(0)
	default:
		a.limit.Store(max(minQueueLimit, finished))
	}
	a.slots.SetCapacity(max(minQueueLimit, a.limit.Load()))
}

// admit returns an error unless a job's call may join the given number of unreleased jobs. It may set j.slot.
func (a *admissionControl) admit(j *Job, queued int64) *entity.Error {
	limit := a.limit.Load()
	m := j.call.Method
	switch {
	case limit == 0, m.Urgent:
		return nil
	case queued >= limit:
		a.overflowed.Store(true)
		return entity.ErrServerOverloaded
	case m.Pace != 0 && queued >= limit/pacedShare:
		return entity.ErrServerOverloaded
	}
	slot, err := a.slots.Take(limiter.PartyOf(j.call.Caller), 1)
	if err != nil {
		a.overflowed.Store(true)
		return limitError(entity.Public(err), isClientRequest(j.call))
	}
	j.slot = &slot
	return nil
}

// isClientRequest reports whether the call's error goes directly to a device, a bot, a server key or a visitor.
func isClientRequest(c *entity.Call) bool {
	return !c.Method.Internal && (isBudgeted(c) || c.Caller.IsAnonymous())
}

// limitError returns the error for work that a limit has rejected. Only a client learns that it has exceeded its
// share, because the server retries its own work only after an Overloaded error.
func limitError(err *entity.Error, forClient bool) *entity.Error {
	if err.Code == entity.Exhausted && !forClient {
		return entity.ErrServerOverloaded
	}
	return err
}

// releaseSlot frees the job's slot in admissionControl, if it has one.
func (j *Job) releaseSlot() {
	if j.slot != nil {
		j.slot.Release()
	}
}
