package host

import (
	"container/list"
	"sync/atomic"
	"time"

	"kith/actors/entity"
	"kith/actors/mutant"
)

// Activation is a loaded entity: its cached rows and its queued jobs.
type Activation struct {
	core   *Core
	memory *entity.Memory // only used by the running job

	read      meteredReader     // the durable view, while a Step needs it
	held      map[sender][]*Job // jobs that wait for an earlier job of the same sender, which waits for answers; only used by the running job
	heldCount int               // how many these are

	quotas quotaState // only used by the running job

	// Handle belongs to the scheduler: a PID or a queue.
	Handle any

	durable atomic.Uint64 // the version up to which writes are durable

	// Guarded by the shard's mu.
	queued   int           // jobs that were sent and are not finished
	calls    int           // of those, calls of clients
	used     time.Duration // when the last one finished, by Clock.Elapsed
	bytes    int           // of memory that it took then
	lruEntry *list.Element // in the shard's lru
}

// Ref names the entity.
func (a *Activation) Ref() entity.Ref { return a.memory.Ref() }

// CheckFrozen returns an error if a row in the entity's memory was modified. Only Observe
// may call it, because that runs as a part of the job.
func (a *Activation) CheckFrozen() error { return a.memory.CheckFrozen() }

// A Job is something that an entity has to do: run a call, receive or forget a tell, fire or
// park a timer, or sweep.
type Job struct {
	call             *entity.Call
	done             func(entity.Result)
	id               CallID // instead of done, in a cluster
	tell             *entity.Tell
	clearsInbox      bool
	due              *entity.DueTimer
	deadLetterReason string // why the timer is dead-lettered; empty: it is fired
	isSweep          bool
	duplicate        bool      // this is a second delivery of the same tell or timer
	asks             *askState // its questions to other entities; nil: none

	heldAt time.Duration // when it began to wait for an earlier one, by Clock.Elapsed
	took   time.Duration // by its Steps and its questions so far
}

// IsTell reports whether the job delivers a tell.
func (j *Job) IsTell() bool { return j.tell != nil && !j.clearsInbox }

// Redeliverable reports whether a scheduler may deliver the job late or twice, as it may with
// tells and timers: they still take effect once. A copy is not copied again, because it
// could arrive after the receiver has forgotten that it received the tell.
func (j *Job) Redeliverable() bool { return !j.duplicate && (j.IsTell() || j.due != nil) }

// Call is the call that the job runs, or nil.
func (j *Job) Call() *entity.Call { return j.call }

// Tell is the tell that the job delivers or forgets, or nil.
func (j *Job) Tell() *entity.Tell { return j.tell }

// Due is the timer that the job fires or dead-letters, or nil.
func (j *Job) Due() *entity.DueTimer { return j.due }

// DeadLetterReason is why the job dead-letters its timer; empty: it fires it.
func (j *Job) DeadLetterReason() string { return j.deadLetterReason }

// IsSweep reports whether the job deletes what the entity may no longer keep.
func (j *Job) IsSweep() bool { return j.isSweep }

// Refused reports whether the job's questions were not answered. Then its Step is not run.
func (j *Job) Refused() bool { return j.asks != nil && j.asks.refusal != nil }

// method names the command that the job runs, for the log.
func (j *Job) method() string {
	switch {
	case j.call != nil:
		return j.call.Method.Name
	case j.tell != nil && j.tell.Call.Method != nil:
		return j.tell.Call.Method.Name
	case j.due != nil:
		return j.due.Method()
	case j.isSweep:
		return "a sweep"
	}
	return "a tell that was forgotten"
}

// Redeliver delivers a redeliverable job once more, as a network might.
func (c *Core) Redeliver(j *Job) {
	twin := &Job{tell: j.tell, due: j.due, deadLetterReason: j.deadLetterReason, duplicate: true}
	if j.due != nil {
		c.post(j.due.Ref, twin, 0)
	} else {
		c.post(j.tell.Call.To, twin, 0)
	}
}

// Run runs a job. The scheduler calls it once for each job, and again each time that the
// job's questions to other entities have been answered.
func (a *Activation) Run(j *Job) {
	if a.holdIfBlocked(j) {
		return
	}
	for j != nil && a.run(j) {
		j = a.nextHeld(j)
	}
}

// run runs a job and reports whether it is finished. If not, it waits for answers.
func (a *Activation) run(j *Job) bool {
	c := a.core
	a.memory.MarkDurable(a.durable.Load())
	a.read = meteredReader{}
	ref, began := a.Ref(), c.Clock.Elapsed()
	env := entity.Env{Now: c.Now(), SystemTime: c.Clock.Now(), RestoredAt: c.RestoredAt, Lags: c.time.anchor.Load().lags, Policy: c.policies[ref.Tenant]}
	if j.asks != nil {
		env.Answers = j.asks.answers
	}
	var out entity.Outcome
	switch {
	case j.Refused():
		out = *j.asks.refusal
		out.Version = a.memory.Version()
	case j.deadLetterReason != "":
		out = a.memory.DeadLetterTimer(c.Registry, j.due, j.deadLetterReason, env)
	case j.due != nil:
		out = a.memory.Fire(c.Registry, j.due, env)
	case j.isSweep:
		out = a.memory.Sweep(c.Registry, env)
	case j.clearsInbox:
		out = a.memory.DeleteInboxRow(c.Registry, j.tell, env)
	case j.tell != nil:
		out = a.memory.Receive(c.Registry, j.tell, env)
	default:
		out = a.step(j.call, &env, began)
	}
	c.recordFaults(j.method(), &out)
	if c.Observe != nil {
		seen := out // Taking the address of out would move it to the heap in every call.
		c.Observe(a, j, env, &seen)
	}
	spent := len(out.Quotas)
	if j.asks != nil {
		out.Quotas = out.Quotas[min(j.asks.spent, spent):]
	}
	if len(out.Quotas) > 0 {
		a.spend(&out)
	}
	ended := c.Clock.Elapsed()
	if ended-began > slowStep {
		c.budgets.charge(j, env.Policy, ended-began, ended)
	}
	if j.took += ended - began; out.Asks != nil {
		a.suspend(j, spent, out.Asks)
		return false
	}
	if out.Err != nil && j.call != nil {
		c.throttle.refund(j.call)
	}
	if b := c.dailyBudgets[ref.Tenant]; b != nil {
		b.charge(j, &out, env.Now)
	}
	it := commitItem{activation: a, job: j, out: out, at: env.Now.UnixMilli(), rowsRead: a.read.rows, bytesRead: a.read.bytes}
	if j.asks != nil {
		it.rowsRead += j.asks.rows
		it.bytesRead += j.asks.bytes
	}
	c.enqueue(a, it, ended)
	return true
}

// step runs a call within its caller's limits on time, pending tells and stored bytes.
func (a *Activation) step(call *entity.Call, env *entity.Env, now time.Duration) entity.Outcome {
	c := a.core
	own, told := c.budgets.exhausted(call, now)
	if own {
		return entity.Outcome{Err: c.overloaded(errProcessingTimeExceeded).Err, Version: a.memory.Version()}
	}
	env.Backlogged = told || c.outbox.backlogged(call)
	env.Allowance = c.dailyBudgets[call.To.Tenant].allowance(call, env.Now)
	return a.memory.Step(c.Registry, call, *env)
}

// openView opens the durable view for one Step.
func (a *Activation) openView() (entity.Reader, func()) {
	a.read.Reader = a.core.Storage.Snapshot()
	return &a.read, a.closeView
}

func (a *Activation) closeView() { a.core.closeView(a.read.Reader.(entity.Snapshot)) }

// enqueue puts an outcome into the queue of its shard. It unloads the entity if that has
// no rows and no other jobs.
func (c *Core) enqueue(a *Activation, it commitItem, now time.Duration) {
	it.bytes = bytesOf(it.out.Writes)
	c.bytes.Add(int64(it.bytes))
	if c.repliesEarly(&it) {
		it.job.done(entity.Result{Reply: it.out.Reply, Err: it.out.Err})
		it.job.done = nil
	}
	shardOf := a.Ref().Shard()
	s := &c.shards[shardOf]
	s.mu.Lock()
	s.queue = append(s.queue, it)
	a.queued--
	if it.job.call != nil {
		a.calls--
	}
	a.used = now
	c.touch(s, a)
	if a.queued == 0 && a.memory.Empty() && a.quotas == nil { // A room has no log.
		c.passivate(s, a)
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

// repliesEarly implements three mutants, in which a reply does not wait for the fsync.
func (c *Core) repliesEarly(it *commitItem) bool {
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

// passivate unloads an entity that has no jobs and whose writes are all durable. s.mu is
// held.
func (c *Core) passivate(s *shard, a *Activation) {
	delete(s.activations, a.Ref())
	s.lru.Remove(a.lruEntry)
	c.loaded.Add(-int64(a.bytes))
	c.Scheduler.Stop(a)
	c.metrics.entities.Dec()
}

// Tick unloads idle entities, compares the clocks, fires the timers that are due, and sweeps. It
// is called about once a second.
func (c *Core) Tick() {
	defer c.timers.tick()
	c.consumers.tick()
	defer c.sweeper.tick()
	c.compareClocks()
	now := c.Clock.Elapsed()
	c.budgets.tick(now)
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		for _, a := range s.activations {
			if a.queued > 0 || now-a.used < c.idleTimeout(a.Ref()) {
				continue
			}
			// No job is running, so its memory may be used here.
			if a.memory.MarkDurable(a.durable.Load()); a.memory.Pending() && !c.Mutant.Is(mutant.PassivatePending) {
				continue
			}
			c.passivate(s, a)
		}
		s.mu.Unlock()
	}
}

// idleTimeout is how long an entity stays in memory without a call.
func (c *Core) idleTimeout(ref entity.Ref) time.Duration {
	if c.ShortLived != nil && c.ShortLived(ref) {
		return c.ShortIdleAfter
	}
	return c.IdleAfter
}

// recordFaults logs and counts the faults of a Step.
func (r *Replica) recordFaults(method string, out *entity.Outcome) {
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

// activationBytes is the memory of a loaded entity without rows, with its actor. Measured: about 6 KiB.
const activationBytes = 6 << 10

// maxEvictionProbes bounds the busy entities of a shard that one search for an idle one passes, and so the time under its lock.
const maxEvictionProbes = 8

// LoadedBytes returns about how much memory the loaded entities take.
func (c *Core) LoadedBytes() int64 { return c.loaded.Load() }

// touch notes that an entity was used, and how much memory it takes. Its job is running, and s.mu is held.
func (c *Core) touch(s *shard, a *Activation) {
	s.lru.MoveToBack(a.lruEntry)
	if bytes := activationBytes + a.memory.Bytes(); bytes != a.bytes {
		c.loaded.Add(int64(bytes - a.bytes))
		a.bytes = bytes
	}
}

// evict unloads the idle entities that were used least recently, until the others fit into MaxLoadedBytes.
// Those that are not idle are bounded by MaxUnreleased and MaxUnreleasedBytes.
func (c *Core) evict() {
	for c.loaded.Load() > c.MaxLoadedBytes {
		var from *shard
		var oldest time.Duration
		for i := range c.shards {
			s := &c.shards[i]
			s.mu.Lock()
			if a := s.evictionCandidate(); a != nil && (from == nil || a.used < oldest) {
				from, oldest = s, a.used
			}
			s.mu.Unlock()
		}
		if from == nil {
			return
		}
		from.mu.Lock()
		if a := from.evictionCandidate(); a != nil {
			c.passivate(from, a)
		}
		from.mu.Unlock()
	}
}

// evictionCandidate returns the entity that was used least recently of those that can be unloaded, or nil. s.mu is held.
func (s *shard) evictionCandidate() *Activation {
	for range min(s.lru.Len(), maxEvictionProbes) {
		a := s.lru.Front().Value.(*Activation)
		if a.queued == 0 { // No job is running, so its memory may be used here.
			if a.memory.MarkDurable(a.durable.Load()); !a.memory.Pending() {
				return a
			}
		}
		s.lru.MoveToBack(a.lruEntry)
	}
	return nil
}
