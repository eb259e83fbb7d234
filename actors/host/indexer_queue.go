package host

import (
	"math"
	"slices"
	"time"

	"kith/actors/entity"
)

// indexJob is a pending index update for one entity.
type indexJob struct {
	ref      entity.Ref
	delta    entity.IndexDelta
	since    time.Duration // when it was found, by Clock.Elapsed
	changed  uint64        // no change in the delta is from an earlier commit
	backfill bool          // it was found because the index is being built
	stored   bool          // the index has a row with its delta
	done     bool
}

// indexQueue schedules index jobs fairly. Each tenant has one lane for new jobs and one for jobs
// that need several turns. The lane that has used the least time runs next, so a flood gets only
// its share. The zero value is empty.
type indexQueue struct {
	all     map[entity.Ref]*indexJob
	lanes   []*indexLane       // those that are not empty, or were not before the last turn
	touched map[*indexJob]bool // since the last call of rows
}

type indexLane struct {
	tenant entity.Tenant
	long   bool
	spent  time.Duration
	fifo[*indexJob]
}

// maxChanges is the number of waiting changes from which a log is entered anew instead. 16,384: a row of 48 KiB.
const maxChanges = 16 << 10

// jobFor returns the job of an entity, whose delta the caller will change.
func (q *indexQueue) jobFor(ref entity.Ref, now time.Duration) *indexJob {
	if q.all == nil {
		q.all, q.touched = map[entity.Ref]*indexJob{}, map[*indexJob]bool{}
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

// queue puts a job at the end of a lane. A new lane begins with the time of the one that has used least.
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

// next takes the job whose turn it is out of its lane, or returns nil. The caller sets done, or queues it again.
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

// rows adds the writes that keep the jobs in the index, and forgets those that are done.
func (q *indexQueue) rows(writes []entity.Write) []entity.Write {
	for job := range q.touched {
		switch {
		case !job.done:
			writes, job.stored = append(writes, entity.IndexDeltaRow(job.ref, &job.delta)), true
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

// status returns when the oldest job was found, at the latest now, and whether the index is being built with some.
func (q *indexQueue) status(now time.Duration) (oldest time.Duration, builds bool) {
	for _, job := range q.all {
		now, builds = min(now, job.since), builds || job.backfill
	}
	return now, builds
}

// changed reports whether a change up to a commit may still be waiting.
func (q *indexQueue) changed(commit uint64) bool {
	for _, job := range q.all {
		if job.changedBy(commit) {
			return true
		}
	}
	return false
}

// dropChanged returns the writes that delete the rows of all entities for which changed is true.
func (q *indexQueue) dropChanged(commit uint64) (writes []entity.Write) {
	for _, job := range q.all {
		if job.changedBy(commit) {
			writes, q.touched[job] = append(writes, job.drop()), true
		}
	}
	return writes
}

func (job *indexJob) changedBy(commit uint64) bool {
	return len(job.delta.Changes) > 0 && job.changed <= commit
}

// drop returns the write that deletes the entity's rows. From then on the job is to enter its whole log.
func (job *indexJob) drop() entity.Write {
	job.delta = entity.IndexDelta{Last: math.MaxUint64}
	return entity.Unindex(job.ref)
}
