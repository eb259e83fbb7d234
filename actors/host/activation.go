package host

import (
	"container/list"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
)

// Activation is a loaded entity: its cached rows and its queued jobs.
type Activation struct {
	core   *Core
	memory *entity.Memory // only used by the running job

	read      meteredReader     // the durable view, while a Step needs it
	held      map[sender][]*Job // jobs queued behind their sender's suspended job; only used by the running job
	heldCount int               // total number of jobs in held

	// Only used by the running job.
	quotas quotaState
	policy *policy.Policy // as of the job's start; nil if the tenant was removed
	budget *dailyBudget   // nil for the server's own entities
	meter  *tenancy.Meter // set if budget is

	// Handle belongs to the scheduler: a PID or a queue.
	Handle any

	durable atomic.Uint64 // the version up to which writes are durable

	// Guarded by the shard's mu.
	queued   int           // number of unfinished jobs
	calls    int           // number of unfinished client calls
	used     time.Duration // Clock.Elapsed when the last job finished
	bytes    int           // memory use after the last job
	lruEntry *list.Element // in the shard's lru; nil once unloaded
	isRecent bool          // it is in the shard's recent list
}

// Ref returns the entity's address.
func (a *Activation) Ref() entity.Ref { return a.memory.Ref() }

// CheckFrozen returns an error if a cached row was modified in place. It is safe to call only from
// Config.Observe, which runs inside the job.
func (a *Activation) CheckFrozen() error { return a.memory.CheckFrozen() }

// A Job is a unit of work for an entity: running a call, receiving a tell, clearing an inbox row, firing
// or dead-lettering a timer, or sweeping.
type Job struct {
	activation       *Activation // set when the job is posted
	call             *entity.Call
	done             func(entity.Result)
	id               CallID // replaces done in a cluster
	tell             *entity.Tell
	clearsInbox      bool
	remoteDone       func(TellResult) // set if the tell's sender is in another replica set
	due              *entity.DueTimer
	deadLetterReason string // if set, the timer is dead-lettered instead of fired
	isSweep          bool
	duplicate        bool      // this is a second delivery of the same tell or timer
	asks             *askState // nil until the job first asks

	postedAt time.Duration // Clock.Elapsed when the job entered the mailbox
	heldAt   time.Duration // Clock.Elapsed when the job was held
	took     time.Duration // time spent in Steps and asks so far

	slot     *limiter.Lease // nil unless the call was admitted during an overload
	timeline *Timeline      // nil unless the call is sampled for tracing
}

// IsTell reports whether the job delivers a tell.
func (j *Job) IsTell() bool { return j.tell != nil && !j.clearsInbox }

// Redeliverable reports whether a scheduler may deliver the job late or twice. Tells and timers tolerate
// this, and still take effect once. A duplicate must not be duplicated again, because it could arrive
// after the receiver has cleared its inbox row.
func (j *Job) Redeliverable() bool { return !j.duplicate && (j.IsTell() || j.due != nil) }

// Call returns the job's call, or nil.
func (j *Job) Call() *entity.Call { return j.call }

// Tell returns the tell that the job delivers or clears from the inbox, or nil.
func (j *Job) Tell() *entity.Tell { return j.tell }

// Due returns the timer that the job fires or dead-letters, or nil.
func (j *Job) Due() *entity.DueTimer { return j.due }

// DeadLetterReason returns why the job dead-letters its timer, or "" if it does not.
func (j *Job) DeadLetterReason() string { return j.deadLetterReason }

// IsSweep reports whether the job deletes the entity's expired data.
func (j *Job) IsSweep() bool { return j.isSweep }

// Refused reports whether the job's asks failed, in which case its Step does not run.
func (j *Job) Refused() bool { return j.asks != nil && j.asks.refusal != nil }

// method returns the job's name for log messages.
func (j *Job) method() string {
	switch {
	case j.call != nil:
		return j.call.Method.Name
	case j.tell != nil && j.tell.Call.Method != nil:
		return j.tell.Call.Method.Name
	case j.due != nil:
		return j.due.Method()
	case j.isSweep:
		return "sweep"
	}
	return "inbox cleanup"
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

// Run runs a job. The scheduler calls it once per job, and again after each round of asks.
func (a *Activation) Run(j *Job) {
	if a.holdIfBlocked(j) {
		return
	}
	for j != nil && a.run(j) {
		j = a.nextHeld(j)
	}
}

// run runs a job, and returns false if the job was suspended on asks.
func (a *Activation) run(j *Job) bool {
	c := a.core
	a.memory.MarkDurable(a.durable.Load())
	a.read = meteredReader{}
	a.loadPolicy()
	began := c.Clock.Elapsed()
	env := entity.Env{Now: c.Now(), SystemTime: c.Clock.Now(), RestoredAt: c.RestoredAt, Lags: c.time.anchor.Load().lags, Policy: a.policy}
	env.Incarnation = c.incarnation()
	env.Generation = c.generation
	env.PartialTexts = c.steppedTexts
	if j.asks != nil {
		env.Answers = j.asks.answers
	}
	var out entity.Outcome
	switch {
	case a.policy == nil:
		out = entity.Outcome{Err: errTenantNotServed, Version: a.memory.Version()}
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
	if ended-began > slowStep && env.Policy != nil {
		c.budgets.charge(j, env.Policy, ended-began, ended)
	}
	j.timeline.recordStep(env.SystemTime, ended-began)
	j.took += ended - began
	if out.Asks != nil {
		a.suspend(j, spent, out.Asks)
		return false
	}
	c.steppedTexts.Apply(out.Signals)
	c.steppedTexts.Apply(out.Events)
	if out.Err != nil && j.call != nil {
		c.throttle.refund(j.call)
	}
	if a.budget != nil {
		a.account(j, &out, env.Now)
	}
	it := commitItem{activation: a, job: j, out: out, at: env.Now.UnixMilli(), rowsRead: a.read.rows, bytesRead: a.read.bytes}
	if j.asks != nil {
		it.rowsRead += j.asks.rows
		it.bytesRead += j.asks.bytes
	}
	c.enqueue(a, it, ended)
	return true
}

// loadPolicy looks up the tenant's policy. It runs once per Step, so that a Step never sees two policies.
func (a *Activation) loadPolicy() {
	c := a.core
	t := a.Ref().Tenant
	if p := c.Policy(t); p != a.policy {
		served := c.Served.Get(t)
		a.policy = p
		a.budget = c.dailyBudgets.Of(served)
		if served != nil {
			a.meter = served.Meter()
		}
	}
}

// step runs a call within its caller's limits on time, pending tells and stored bytes.
func (a *Activation) step(call *entity.Call, env *entity.Env, now time.Duration) entity.Outcome {
	c := a.core
	own, told := c.budgets.exhausted(call, now)
	if own {
		err := limitError(errProcessingTimeExceeded, isClientRequest(call))
		return entity.Outcome{Err: c.overloaded(err).Err, Version: a.memory.Version()}
	}
	env.Backlogged = told || c.outbox.backlogged(call)
	if a.budget != nil {
		env.Allowance = a.budget.allowance(call, env.Now)
		if !a.meter.AllowsMessage(a.policy, env.Now) && countsMessages(call) {
			env.Allowance.MessageErr = errTenantMessageQuota
		}
	}
	out := a.memory.Step(c.Registry, call, *env)
	if out.Err == entity.ErrTooManyPendingJobs || out.Err == limiter.ErrShareExceeded {
		out.Err = limitError(out.Err, isClientRequest(call))
	}
	return out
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
	shardOf := a.Ref().Shard()
	s := &c.shards[shardOf]
	s.mu.Lock()
	s.queue = append(s.queue, it)
	a.queued--
	if it.job.call != nil {
		a.calls--
	}
	a.used = now
	if a.queued == 0 && a.memory.Empty() && a.quotas == nil { // A room has no log.
		c.passivate(s, a)
	} else {
		c.touch(s, a)
	}
	s.mu.Unlock()
	c.wakeFor(shardOf, &it)
}

// wakeFor starts a commit for an item in a shard's queue, now or within CommitDelay.
func (c *Core) wakeFor(shard uint16, it *commitItem) {
	if c.CommitDelay > 0 && it.deferrable() {
		c.wakeLater(shard)
	} else {
		c.wake(shard)
	}
}

// deferrable reports whether nobody waits for an item's commit. For a deferrable tell, that includes its removal
// from the outbox.
func (it *commitItem) deferrable() bool {
	deferrable := func(m *entity.Method) bool { return m != nil && m.Deferrable }
	switch j := it.job; {
	case it.removedTell != nil:
		return deferrable(it.removedTell.Call.Method)
	case j == nil:
		return false
	case j.tell != nil:
		return j.clearsInbox || deferrable(j.tell.Call.Method)
	default:
		return j.call != nil && j.call.Method.Deferrable
	}
}

// wakeLater adds a shard's queue to the next commit, which starts within CommitDelay. Receipts and typing
// indicators outnumber messages, and would otherwise cause most wakeups and fsyncs (kith load day).
func (c *Core) wakeLater(shard uint16) {
	c.deferred.Or(1 << shard)
	if c.wakeScheduled.Swap(true) {
		return
	}
	c.Scheduler.After(c.CommitDelay, func() {
		c.wakeScheduled.Store(false)
		if shards := c.deferred.Swap(0); shards != 0 {
			c.dirty.Or(shards)
			c.Scheduler.Wake()
		}
	})
}

// wake marks a shard's queue as not empty.
func (c *Core) wake(shard uint16) {
	if c.dirty.Or(1<<shard)&(1<<shard) == 0 {
		c.Scheduler.Wake()
	}
}

// passivate unloads an entity that has no jobs and whose writes are all durable. s.mu is
// held.
func (c *Core) passivate(s *shard, a *Activation) {
	delete(s.activations, a.Ref())
	s.lru.Remove(a.lruEntry)
	a.lruEntry = nil
	a.memory.DropCache() // s.recent may refer to it until the next tick.
	c.loaded.Add(-int64(a.bytes))
	c.Scheduler.Stop(a)
	c.metrics.entities.Dec()
}

// Tick unloads idle entities, compares the clocks, fires the timers that are due, and sweeps. It
// is called about once a second.
func (c *Core) Tick() {
	defer c.timers.tick()
	c.resumeAfterUpgrade()
	c.consumers.tick()
	defer c.deleter.resume()
	defer c.sweeper.tick()
	c.compareClocks()
	now := c.Clock.Elapsed()
	c.budgets.tick(now)
	c.admission.tick()
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		c.shrinkIdle(s, now)
		c.unloadIdle(s, now)
		s.mu.Unlock()
	}
}

// shrinkIdle compacts the entities that have just become idle, or unloads them if they are short-lived. s.mu is held.
func (c *Core) shrinkIdle(s *shard, now time.Duration) {
	var busy []*Activation
	for _, a := range s.recent {
		switch {
		case a.lruEntry == nil: // It has been unloaded.
		case now-a.used < c.ShortIdleAfter || !a.canUnload():
			busy = append(busy, a)
		case c.ShortLived != nil && c.ShortLived(a.Ref()):
			c.passivate(s, a)
		default:
			a.isRecent = false
			a.memory.Compact()
			c.countBytes(a)
		}
	}
	s.recent = busy
}

// unloadIdle unloads the entities that have been idle for IdleAfter, or whose tenant is being deleted. s.mu is held.
func (c *Core) unloadIdle(s *shard, now time.Duration) {
	deletions := c.Deletions()
	checkAll := s.deletionsVersion != deletions.Version
	s.deletionsVersion = deletions.Version
	for entry := s.lru.Front(); entry != nil; {
		a := entry.Value.(*Activation)
		entry = entry.Next()
		isDeleted := deletions.Has(a.Ref().Tenant)
		switch {
		case !isDeleted && now-a.used < c.IdleAfter:
			if !checkAll {
				return // The others were used later.
			}
		case a.canUnload():
			c.passivate(s, a)
		case isDeleted:
			s.deletionsVersion = 0 // Check again at the next tick.
		}
	}
}

// canUnload reports whether an entity has no jobs, and all of its writes are durable. Its shard's mu must be held.
func (a *Activation) canUnload() bool {
	if a.queued > 0 {
		return false
	}
	a.memory.MarkDurable(a.durable.Load()) // No job is running, so its memory may be used here.
	return !a.memory.Pending()
}

// recordFaults logs and counts the faults of a Step.
func (r *Replica) recordFaults(method string, out *entity.Outcome) {
	if out.Panic == "" && out.ExceededLimit == "" && out.Fault == nil {
		return
	}
	switch {
	case out.Fault != nil:
		r.metrics.unreadable.Inc()
		r.Log.Error("failed to read row", "method", method, "error", out.Fault)
	case out.Panic != "":
		r.metrics.panics.Inc()
		r.Log.Error("method panicked", "method", method, "panic", out.Panic)
	case out.ExceededLimit != "":
		r.metrics.bounds.Inc()
		r.Log.Error("step exceeded a limit", "method", method, "of", out.ExceededLimit)
	}
}

// activationBytes is the measured overhead of a loaded entity and its actor, excluding rows.
const activationBytes = 6 << 10

// maxEvictionProbes limits the entities that evictionCandidate examines while holding a shard's lock.
const maxEvictionProbes = 8

// LoadedBytes estimates the memory used by loaded entities.
func (c *Core) LoadedBytes() int64 { return c.loaded.Load() }

// touch updates an entity's LRU position and memory use. It must be called from the entity's running job,
// with s.mu held.
func (c *Core) touch(s *shard, a *Activation) {
	s.lru.MoveToBack(a.lruEntry)
	if !a.isRecent {
		a.isRecent = true
		s.recent = append(s.recent, a)
	}
	c.countBytes(a)
}

// countBytes updates an entity's share of Core.loaded.
func (c *Core) countBytes(a *Activation) {
	if bytes := activationBytes + a.memory.Bytes(); bytes != a.bytes {
		c.loaded.Add(int64(bytes - a.bytes))
		a.bytes = bytes
	}
}

// evict unloads idle entities in LRU order until memory use is within MaxLoadedBytes. Busy entities are
// limited by MaxUnreleased and MaxUnreleasedBytes instead.
func (c *Core) evict() {
	for c.loaded.Load() > c.MaxLoadedBytes {
		var from *shard
		var oldest time.Duration
		for i := range c.shards {
			s := &c.shards[i]
			s.mu.Lock()
			if a := s.evictionCandidate(); a != nil && (from == nil || a.used < oldest) {
				from = s
				oldest = a.used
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

// evictionCandidate returns the least recently used entity that can be unloaded, or nil. s.mu must be
// held.
func (s *shard) evictionCandidate() *Activation {
	for range min(s.lru.Len(), maxEvictionProbes) {
		a := s.lru.Front().Value.(*Activation)
		if a.canUnload() {
			return a
		}
		s.lru.MoveToBack(a.lruEntry)
	}
	return nil
}
