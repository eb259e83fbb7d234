package host

import (
	"container/list"
	"sync/atomic"
	"time"

	"kith/actors/entity"
	"kith/actors/mutant"
)

// A Activation is an entity that is loaded: its rows in memory and its jobs.
type Activation struct {
	core   *Core
	memory *entity.Memory // only used by the running job

	read    meter             // the durable view, while a Step needs it
	held    map[sender][]*Job // jobs that wait for an earlier job of the same sender, which waits for answers; only used by the running job
	holding int               // how many these are

	debts debts // only used by the running job

	// Handle belongs to the scheduler: a PID or a queue.
	Handle any

	durable atomic.Uint64 // the version up to which writes are durable

	// Guarded by the shard's mu.
	queued int           // jobs that were sent and are not finished
	calls  int           // of those, calls of clients
	used   time.Duration // when the last one finished, by Clock.Elapsed
	bytes  int           // of memory that it took then
	place  *list.Element // in the shard's byUse
}

// Ref names the entity.
func (b *Activation) Ref() entity.Ref { return b.memory.Ref() }

// CheckFrozen returns an error if a row in the entity's memory was modified. Only Observe
// may call it, because that runs as a part of the job.
func (b *Activation) CheckFrozen() error { return b.memory.CheckFrozen() }

// A Job is something that an entity has to do: run a call, receive or forget a tell, fire or
// park a timer, or sweep.
type Job struct {
	call   *entity.Call
	done   func(entity.Result)
	ticket CallID // instead of done, in a cluster
	tell   *entity.Tell
	forget bool
	due    *entity.DueTimer
	park   string // why the timer is parked; empty: it is fired
	sweeps bool
	copied bool   // this is a second delivery of the same tell or timer
	aside  *aside // its questions to other entities; nil: none

	heldAt time.Duration // when it began to wait for an earlier one, by Clock.Elapsed
	took   time.Duration // by its Steps and its questions so far
}

// IsTell reports whether the job delivers a tell.
func (j *Job) IsTell() bool { return j.tell != nil && !j.forget }

// Redeliverable reports whether a scheduler may deliver the job late or twice, as it may with
// tells and timers: they still take effect once. A copy is not copied again, because it
// could arrive after the receiver has forgotten that it received the tell.
func (j *Job) Redeliverable() bool { return !j.copied && (j.IsTell() || j.due != nil) }

// Call is the call that the job runs, or nil.
func (j *Job) Call() *entity.Call { return j.call }

// Tell is the tell that the job delivers or forgets, or nil.
func (j *Job) Tell() *entity.Tell { return j.tell }

// Due is the timer that the job fires or parks, or nil.
func (j *Job) Due() *entity.DueTimer { return j.due }

// DeadLetterReason is why the job parks its timer; empty: it fires it.
func (j *Job) DeadLetterReason() string { return j.park }

// IsSweep reports whether the job deletes what the entity may no longer keep.
func (j *Job) IsSweep() bool { return j.sweeps }

// Refused reports whether the job's questions were not answered. Then its Step is not run.
func (j *Job) Refused() bool { return j.aside != nil && j.aside.refusal != nil }

// method names the command that the job runs, for the log.
func (j *Job) method() string {
	switch {
	case j.call != nil:
		return j.call.Method.Name
	case j.tell != nil && j.tell.Call.Method != nil:
		return j.tell.Call.Method.Name
	case j.due != nil:
		return j.due.Method()
	case j.sweeps:
		return "a sweep"
	}
	return "a tell that was forgotten"
}

// Redeliver delivers a job that Repeats once more, as a network might.
func (c *Core) Redeliver(j *Job) {
	twin := &Job{tell: j.tell, due: j.due, park: j.park, copied: true}
	if j.due != nil {
		c.post(j.due.Ref, twin, 0)
	} else {
		c.post(j.tell.Call.To, twin, 0)
	}
}

// Run runs a job. The scheduler calls it once for each job, and again each time that the
// job's questions to other entities have been answered.
func (b *Activation) Run(j *Job) {
	if b.holds(j) {
		return
	}
	for j != nil && b.run(j) {
		j = b.following(j)
	}
}

// run runs a job and reports whether it is finished. If not, it waits for answers.
func (b *Activation) run(j *Job) bool {
	c := b.core
	b.memory.MarkDurable(b.durable.Load())
	b.read = meter{}
	ref, began := b.Ref(), c.Clock.Elapsed()
	turn := entity.Env{Now: c.Now(), SystemTime: c.Clock.Now(), RestoredAt: c.RestoredAt, Lags: c.time.known.Load().lags, Policy: c.policies[ref.Tenant]}
	if j.aside != nil {
		turn.Answers = j.aside.answers
	}
	var out entity.Outcome
	switch {
	case j.Refused():
		out = *j.aside.refusal
		out.Version = b.memory.Version()
	case j.park != "":
		out = b.memory.DeadLetterTimer(c.Registry, j.due, j.park, turn)
	case j.due != nil:
		out = b.memory.Fire(c.Registry, j.due, turn)
	case j.sweeps:
		out = b.memory.Sweep(c.Registry, turn)
	case j.forget:
		out = b.memory.DeleteInboxRow(c.Registry, j.tell, turn)
	case j.tell != nil:
		out = b.memory.Receive(c.Registry, j.tell, turn)
	default:
		out = b.step(j.call, &turn, began)
	}
	c.note(j.method(), &out)
	if c.Observe != nil {
		seen := out // Taking the address of out would move it to the heap in every call.
		c.Observe(b, j, turn, &seen)
	}
	spent := len(out.Quotas)
	if j.aside != nil {
		out.Quotas = out.Quotas[min(j.aside.spent, spent):]
	}
	if len(out.Quotas) > 0 {
		b.spend(&out)
	}
	ended := c.Clock.Elapsed()
	if ended-began > slowStep {
		c.efforts.count(j, turn.Policy, ended-began, ended)
	}
	if j.took += ended - began; out.Asks != nil {
		b.putAside(j, spent, out.Asks)
		return false
	}
	if out.Err != nil && j.call != nil {
		c.paces.giveBack(j.call)
	}
	it := item{box: b, job: j, out: out, at: turn.Now.UnixMilli(), rowsRead: b.read.rows, bytesRead: b.read.bytes}
	if j.aside != nil {
		it.rowsRead += j.aside.rows
		it.bytesRead += j.aside.bytes
	}
	c.enqueue(b, it, ended)
	return true
}

// step runs a call, as far as its caller may still cause work.
func (b *Activation) step(call *entity.Call, turn *entity.Env, now time.Duration) entity.Outcome {
	c := b.core
	own, told := c.efforts.spent(call, now)
	if own {
		return entity.Outcome{Err: c.overloaded("your last requests have taken very long; try again later with the same request_id").Err, Version: b.memory.Version()}
	}
	turn.Backlogged = told || c.outbox.backlogged(call)
	return b.memory.Step(c.Registry, call, *turn)
}

// openView opens the durable view for one Step.
func (b *Activation) openView() (entity.Reader, func()) {
	b.read.Reader = b.core.Storage.Snapshot()
	return &b.read, b.closeView
}

func (b *Activation) closeView() { b.core.giveBack(b.read.Reader.(entity.Snapshot)) }

// enqueue puts an outcome into the queue of its shard. It unloads the entity if that has
// no rows and no other jobs.
func (c *Core) enqueue(b *Activation, it item, now time.Duration) {
	it.bytes = bytesOf(it.out.Writes)
	c.bytes.Add(int64(it.bytes))
	if c.early(&it) {
		it.job.done(entity.Result{Reply: it.out.Reply, Err: it.out.Err})
		it.job.done = nil
	}
	shardOf := b.Ref().Shard()
	s := &c.shards[shardOf]
	s.mu.Lock()
	s.queue = append(s.queue, it)
	b.queued--
	if it.job.call != nil {
		b.calls--
	}
	b.used = now
	c.weigh(s, b)
	if b.queued == 0 && b.memory.Empty() && b.debts == nil { // A room has no log.
		c.putAway(s, b)
	}
	s.mu.Unlock()
	c.wake(shardOf)
}

// wake marks a shard's queue as not empty.
func (c *Core) wake(shard uint16) {
	if c.dirty.Or(1<<shard)&(1<<shard) == 0 {
		c.Scheduler.Wake()
	}
}

// early implements three mutants, in which a reply does not wait for the fsync.
func (c *Core) early(it *item) bool {
	switch {
	case !mutant.Enabled || it.job == nil || it.job.done == nil:
		return false
	case it.out.Err != nil:
		return c.Mutant.Is(mutant.RefusalBeforeSync)
	case it.out.Repeat:
		return c.Mutant.Is(mutant.RepeatBeforeSync)
	default:
		return c.Mutant.Is(mutant.ReplyBeforeSync)
	}
}

// putAway unloads an entity that has no jobs and whose writes are all durable. s.mu is
// held.
func (c *Core) putAway(s *shard, b *Activation) {
	delete(s.boxes, b.Ref())
	s.byUse.Remove(b.place)
	c.loaded.Add(-int64(b.bytes))
	c.Scheduler.Stop(b)
	c.metrics.entities.Dec()
}

// Tick unloads idle entities, compares the clocks, fires the timers that are due, and sweeps. It
// is called about once a second.
func (c *Core) Tick() {
	defer c.timers.tick()
	c.followers.tick()
	defer c.sweeps.tick()
	c.compareClocks()
	now := c.Clock.Elapsed()
	c.efforts.tick(now)
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		for _, b := range s.boxes {
			if b.queued > 0 || now-b.used < c.stay(b.Ref()) {
				continue
			}
			// No job is running, so its memory may be used here.
			if b.memory.MarkDurable(b.durable.Load()); b.memory.Pending() && !c.Mutant.Is(mutant.PassivatePending) {
				continue
			}
			c.putAway(s, b)
		}
		s.mu.Unlock()
	}
}

// stay is how long an entity stays in memory without a call.
func (c *Core) stay(ref entity.Ref) time.Duration {
	if c.ShortLived != nil && c.ShortLived(ref) {
		return c.ShortIdleAfter
	}
	return c.IdleAfter
}

// note logs and counts the faults of a Step.
func (r *Replica) note(method string, out *entity.Outcome) {
	if out.Panic == "" && out.ExceededLimit == "" && out.Fault == nil {
		return
	}
	switch {
	case out.Fault != nil:
		r.metrics.unreadable.Inc()
		r.Log.Error("a row could not be read", "method", method, "error", out.Fault)
	case out.Panic != "":
		r.metrics.panics.Inc()
		r.Log.Error("a method panicked", "method", method, "panic", out.Panic)
	case out.ExceededLimit != "":
		r.metrics.bounds.Inc()
		r.Log.Error("a step was too large", "method", method, "of", out.ExceededLimit)
	}
}
