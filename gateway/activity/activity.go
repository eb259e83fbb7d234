// Package activity reports that accounts are in use, so that they are not deleted for inactivity. Every transport
// and API calls a Recorder for its authenticated requests.
package activity

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/gateway/ratelimit"
)

const (
	// interval is the time between two reports about a device. An account stores its last use by the day, so most
	// reports write nothing.
	interval = time.Hour
	// maxDevices limits the cache of reports to about 3 MB. An eviction costs one extra report.
	maxDevices = 1 << 15
)

// A Recorder calls Accounts.RecordUse at most once per interval for each device. It is safe for concurrent use. A nil
// Recorder does nothing.
type Recorder struct {
	registry *entity.Registry
	node     invoke.Submitter
	now      func() time.Time
	reported *ratelimit.Cache[device, Mark]
}

type device struct {
	user entity.Ref
	id   string
}

// A Mark is the time of a report, in Unix seconds.
type Mark int64

// NewRecorder returns a Recorder. now must be the clock that decides deletions. A monotonic clock would hide use after
// the machine has slept or the server's time has jumped.
func NewRecorder(registry *entity.Registry, node invoke.Submitter, now func() time.Time) *Recorder {
	return &Recorder{registry: registry, node: node, now: now, reported: ratelimit.NewCache[device, Mark](maxDevices)}
}

// Record reports a use by an authenticated caller, and never blocks. A caller without a device is software that runs
// on the user's behalf. Record ignores server keys, whose calls Users.ActAs records.
func (r *Recorder) Record(caller entity.Caller) {
	if r == nil || caller.User == "" || caller.Key() != "" {
		return
	}
	key := device{caller.Ref(), caller.Device}
	now := r.Now()
	due := false
	r.reported.Update(key, func(last Mark) Mark {
		due = last.expired(now)
		if due {
			return now
		}
		return last
	})
	if !due {
		return
	}
	call, refused := r.registry.NewInternalCall(caller, &pb.RecordUseRequest{})
	if refused != nil {
		return
	}
	r.node.Submit(call, func(result entity.Result) {
		if result.Err != nil && result.Err.Code.Temporary() {
			r.reported.Put(key, 0) // The next use retries.
		}
	})
}

// RecordSince is like Record for a connection, which keeps its own mark, because a node can have more connections
// than the cache holds. It returns the mark for the next call.
func (r *Recorder) RecordSince(last Mark, caller entity.Caller) Mark {
	now := r.Now()
	if !last.expired(now) {
		return last
	}
	r.Record(caller)
	return now
}

// Now returns the mark for a use that the caller has just recorded in another way.
func (r *Recorder) Now() Mark {
	if r == nil {
		return 0
	}
	return Mark(r.now().Unix())
}

// expired also returns true if the clock was set back.
func (m Mark) expired(now Mark) bool { return max(now-m, m-now) >= Mark(interval/time.Second) }
