package webhooks

import (
	"maps"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/internal/outbound"
)

const (
	// BucketSize is the period by which Easemob groups failed callbacks.
	BucketSize = 10 * time.Minute
	// maxCountedEvents limits the outbox rows that one request reads per callback, to about 10 ms of work.
	maxCountedEvents = 20_000
)

// An Outbox holds the events that wait for a retry. The leader's host implements it.
type Outbox interface {
	PendingEvents(consumer string, tenant entity.Tenant, hurry bool) []entity.JournalEntry
	PendingTimes(consumer string, tenant entity.Tenant, limit int) ([]time.Time, error)
	Now() time.Time
}

// A CallbackStatus describes the health of one callback.
type CallbackStatus struct {
	Attempts []Attempt     // newest first
	Pending  map[int64]int // events that wait for a retry, by the start of their bucket in Unix seconds
	Replays  map[int64]int // requested replays, by bucket
}

// A Replay asks to retry a tenant's pending callbacks now. Each conversation's events stay in order, so
// the whole backlog is retried.
type Replay struct {
	Tenant entity.Tenant
	Bucket time.Time // the start of the bucket that the tenant asked for, or zero
	// TargetURL, if set, receives the pending events through the end of Bucket, until a request to it fails.
	TargetURL string
}

// replayState is a callback's state after replays. It is lost when the leader changes.
type replayState struct {
	counts  map[int64]int // see CallbackStatus.Replays
	target  *endpoint     // nil unless Replay.TargetURL is in effect
	through int64         // the time of the last event for target, in Unix milliseconds
}

// CallbackStatus returns the health of a tenant's callbacks by ID. Call it on the leader.
func (w *Worker) CallbackStatus(outbox Outbox, t entity.Tenant) (map[string]CallbackStatus, error) {
	all := map[string]CallbackStatus{}
	for _, id := range outbound.CallbackIDs {
		times, err := outbox.PendingTimes(CallbackConsumerName(id), t, maxCountedEvents)
		if err != nil {
			return nil, err
		}
		pending := map[int64]int{}
		for _, at := range times {
			pending[at.Truncate(BucketSize).Unix()]++
		}
		w.mu.Lock()
		if tq := w.callbackQueue(t, id); tq.endpoint != nil {
			maps.DeleteFunc(tq.replay.counts, func(bucket int64, _ int) bool { return pending[bucket] == 0 })
			all[id] = CallbackStatus{slices.Clone(tq.attempts), pending, maps.Clone(tq.replay.counts)}
			slices.Reverse(all[id].Attempts)
		}
		w.mu.Unlock()
	}
	return all, nil
}

// MergeCallbackStatus combines the results of CallbackStatus from the leaders of all replica sets.
func MergeCallbackStatus(sets []map[string]CallbackStatus) map[string]CallbackStatus {
	all := map[string]CallbackStatus{}
	for _, set := range sets {
		for id, s := range set {
			sum, ok := all[id]
			if !ok {
				sum.Pending, sum.Replays = map[int64]int{}, map[int64]int{}
			}
			for bucket, events := range s.Pending {
				sum.Pending[bucket] += events
				sum.Replays[bucket] = max(sum.Replays[bucket], s.Replays[bucket])
			}
			sum.Attempts = mergeAttempts(sum.Attempts, s.Attempts)
			all[id] = sum
		}
	}
	return all
}

// ReplayCallbacks starts a replay and returns without waiting for the deliveries. Call it on the leader.
func (w *Worker) ReplayCallbacks(outbox Outbox, r Replay) error {
	status, err := w.CallbackStatus(outbox, r.Tenant)
	if err != nil {
		return err
	}
	for _, id := range outbound.CallbackIDs {
		if err := w.prepareReplay(id, r, status[id], outbox.Now()); err != nil {
			return err
		}
		outbox.PendingEvents(CallbackConsumerName(id), r.Tenant, true)
	}
	return nil
}

// prepareReplay ends a callback's circuit breaker pause, and records the replay if its bucket has events.
func (w *Worker) prepareReplay(id string, r Replay, status CallbackStatus, now time.Time) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	tq := w.callbackQueue(r.Tenant, id)
	tq.events.pausedUntil = (time.Time{})
	if tq.endpoint == nil || status.Pending[r.Bucket.Unix()] == 0 {
		return nil
	}
	tq.replay.target = nil
	if r.TargetURL != "" {
		rule, err := tq.endpoint.rule.Redirect(r.TargetURL)
		if err != nil {
			return entity.ErrFieldInvalid.With("targetUrl", err.Error())
		}
		tq.replay.target = w.callbackEndpoint(tq.endpoint.tenant, rule)
		tq.replay.through = min(now.UnixMilli(), r.Bucket.Add(BucketSize).UnixMilli()-1)
	}
	if tq.replay.counts == nil {
		tq.replay.counts = map[int64]int{}
	}
	tq.replay.counts[r.Bucket.Unix()]++
	return nil
}

// replayTarget returns the endpoint for an event with the given time, which is usually e.
func (w *Worker) replayTarget(tq *tenantQueue, e *endpoint, at int64) *endpoint {
	w.mu.Lock()
	defer w.mu.Unlock()
	if tq.replay.target != nil && at <= tq.replay.through {
		return tq.replay.target
	}
	return e
}

// dropReplayTarget returns to the callback's own URL if the failed endpoint is a replay's target.
func (w *Worker) dropReplayTarget(tq *tenantQueue, failed *endpoint) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if tq.replay.target == failed {
		tq.replay.target = nil
	}
}
