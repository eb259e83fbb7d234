package host

import (
	"math"
	"slices"
	"time"

	"kith.example/actors/entity"
)

// indexJob is a pending index update for one entity.
type indexJob struct {
	ref      entity.Ref
	delta    entity.IndexDelta
	since    time.Duration // Clock.Elapsed when the job was queued
	changed  uint64        // lower bound on the commits of the delta's changes
	backfill bool          // queued by an index build
	stored   bool          // the delta is persisted in the index
	done     bool
}

// indexQueue schedules index jobs fairly. Each tenant has one lane for new jobs and one for jobs
// that need several turns. The lane that has used the least time runs next, so a flood gets only
// its share. The zero value is empty.
type indexQueue struct {
	all     map[entity.Ref]*indexJob
	lanes   []*indexLane       // empty lanes are removed after each batch
	touched map[*indexJob]bool // jobs modified since the last call to rows
}

type indexLane struct {
	tenant entity.Tenant
	long   bool
	spent  time.Duration
	fifo[*indexJob]
}

// maxChanges is the number of pending changes above which a log is reindexed from scratch. It limits a
// delta row to about 48 KiB.
const maxChanges = 16 << 10

// jobFor returns an entity's job, creating it if needed, and marks it as modified.
func (q *indexQueue) jobFor(ref entity.Ref, now time.Duration) *indexJob {
	if q.all == nil {
		q.all = map[entity.Ref]*indexJob{}
		q.touched = map[*indexJob]bool{}
	}
	job := q.all[ref]
	if job == nil {
		job = &indexJob{ref: ref, since: now}
		q.all[ref] = job
		q.queue(job, false)
	}
	q.touched[job] = true
	return job
}

// queue appends a job to its lane. A new lane starts with the lowest spent time of the existing lanes.
func (q *indexQueue) queue(job *indexJob, long bool) {
	var least time.Duration
	for i, l := range q.lanes {
		if l.tenant == job.ref.Tenant && l.long == long {
			l.push(job)
			return
		}
		if i == 0 || l.spent < least {
			least = l.spent
		}
	}
	l := &indexLane{tenant: job.ref.Tenant, long: long, spent: least}
	l.push(job)
	q.lanes = append(q.lanes, l)
}

// next dequeues the next job, or returns nil. The caller must mark it done or requeue it.
func (q *indexQueue) next() (first *indexLane, job *indexJob) {
	for _, l := range q.lanes {
		if l.len() > 0 && (first == nil || l.spent <= first.spent) {
			first = l
		}
	}
	if first == nil {
		return nil, nil
	}
	job = first.pop()
	q.touched[job] = true
	return first, job
}

// rows appends the writes that persist modified jobs, and removes finished jobs.
func (q *indexQueue) rows(writes []entity.Write) []entity.Write {
	for job := range q.touched {
		switch {
		case !job.done:
			writes = append(writes, entity.IndexDeltaRow(job.ref, &job.delta))
			job.stored = true
			continue
		case job.stored:
			writes = append(writes, entity.IndexDeltaRow(job.ref, nil))
		}
		delete(q.all, job.ref)
	}
	clear(q.touched)
	q.lanes = slices.DeleteFunc(q.lanes, func(l *indexLane) bool { return l.len() == 0 })
	return writes
}

// status returns when the oldest job was queued (now if there is none), and whether any job is a backfill.
func (q *indexQueue) status(now time.Duration) (oldest time.Duration, builds bool) {
	for _, job := range q.all {
		now = min(now, job.since)
		builds = builds || job.backfill
	}
	return now, builds
}

// changed reports whether a change from commit or earlier may still be pending.
func (q *indexQueue) changed(commit uint64) bool {
	for _, job := range q.all {
		if job.changedBy(commit) {
			return true
		}
	}
	return false
}

// dropChanged returns the writes that unindex every entity with a pending change from commit or earlier.
func (q *indexQueue) dropChanged(commit uint64) (writes []entity.Write) {
	for _, job := range q.all {
		if job.changedBy(commit) {
			writes = append(writes, job.drop())
			q.touched[job] = true
		}
	}
	return writes
}

func (job *indexJob) changedBy(commit uint64) bool {
	return len(job.delta.Changes) > 0 && job.changed <= commit
}

// drop returns the write that unindexes the entity, and converts the job to a full reindex.
func (job *indexJob) drop() entity.Write {
	job.delta = entity.IndexDelta{Last: math.MaxUint64}
	return entity.Unindex(job.ref)
}
