package host

import (
	"container/list"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
)

// Storage is the store interface that a Core uses.
type Storage interface {
	// Commit makes a group of writes durable: one batch, one fsync. If it fails, the group
	// may or may not be on the disk, and the process must end.
	Commit(group []entity.Write) error
	// Snapshot returns the durable view: everything up to the last completed Commit, and
	// nothing of a later one.
	Snapshot() entity.Snapshot
	// Incarnation is a random number that is set when a store is created or restored.
	Incarnation() uint64
	// Low reports that the disk is nearly full, so that only deletions may be written.
	Low() bool
}

// A Clock provides wall time, which may be wrong, monotonic elapsed time, and the system's clock
// synchronization status.
type Clock interface {
	Now() time.Time
	Elapsed() time.Duration
	Status() ClockStatus
}

// A Scheduler decides when work runs. Its methods must not block.
type Scheduler interface {
	// Spawn prepares to run the jobs of an activation.
	Spawn(a *Activation)
	// Send schedules a.Run(j). An activation's jobs run one at a time, in order.
	Send(a *Activation, j *Job)
	// Stop removes an activation that has no jobs left.
	Stop(a *Activation)
	// Wake schedules Take, Sync and Release.
	Wake()
	// Query runs f soon, on another goroutine. It returns false if it will not run f,
	// because the scheduler is stopping or too many queries are waiting.
	Query(f func()) bool
	// After runs f after d, unless stop is called before.
	After(d time.Duration, f func()) (stop func() bool)
}

// A Listener receives events once they are durable, from one goroutine, in order. It must
// not block.
type Listener interface {
	// Published receives an event of an entity, in the order of its log, after the reply of
	// the call that caused it. A signal has Seq 0.
	Published(e *entity.Event)
	// Released is called after the last event of a group: the listener can flush.
	Released()
}

// ExternalResolver answers the asks that entities address to external servers.
type ExternalResolver interface {
	// Answer starts resolving q without blocking. From another goroutine, it must soon call q.Answer with
	// a reply or an error, and then done.
	Answer(q *entity.PendingAsk, done func())
}

// Config holds a Core's dependencies and limits.
type Config struct {
	Registry  *entity.Registry
	Storage   Storage
	Clock     Clock
	Scheduler Scheduler
	Listener  Listener // nil discards events
	Log       *slog.Logger

	// ClockSpeed, if greater than 1, speeds up the server's time by this factor. Timeouts, retries and rate
	// limits use real time, because a busy machine would otherwise miss every deadline.
	ClockSpeed uint16

	// Consumers maps the name of each entity.Consumer to its handler.
	Consumers map[string]Consumer
	// Index stores the search index. If nil, the node has no index.
	Index IndexStore
	// MaxIndexJobs limits the entities with pending index updates. At the limit, the indexer stops reading
	// the journal. The default of 262,144 uses about 40 MB.
	MaxIndexJobs int
	// IndexPaused, if set, pauses background indexing while it returns true, so that tests and benchmarks
	// can call IndexSome themselves.
	IndexPaused func() bool
	// OthersIndexed returns the last commit that all other nodes have indexed, so that the journal is
	// retained for them. If it is nil or returns false, there are no other indexes.
	OthersIndexed func() (commit uint64, any bool)
	// InitialOwnership is the ownership at startup. See Replica.UpdateOwnership.
	InitialOwnership Ownership
	// OtherSets is required if the replica can ever own less than all shards.
	OtherSets OtherSets
	// Contract, if set, returns the newest entity.Contract that every node of the cluster supports. It must be fast.
	Contract func() uint32
	// Full, if set, overrides Storage.Low in deciding when to accept only deletions.
	Full func() bool
	// Headroom, if set, returns the bytes that the disk can take before it is short of space. The daily write
	// budgets shrink with it. It is called for every command, so it must be fast. isApp is true for a developer's app.
	Headroom func(isApp bool) int64
	// Resolver answers asks to external servers. If nil, all such asks fail.
	Resolver ExternalResolver

	// Online reports whether a user is connected to this node. If nil, all users are offline.
	Online func(entity.Ref) bool
	// Rooms provides room presence. If nil, all rooms are empty.
	Rooms entity.RoomPresence

	// LoadStoredTenants, if set, must bring Served up to date with entity.TenantRegistry. It is called at
	// startup, and when this node has applied a commit that may have changed the registry. That commit's
	// replies and all later commits wait for it. An error is fatal.
	LoadStoredTenants func(starting bool) error
	// Tenants are the policies of the configured tenants, by name.
	Tenants map[string]*policy.Policy
	// Served holds all tenants, and can be updated at any time. NewReplica adds the configured tenants once
	// they have numbers. If nil, NewReplica creates it.
	Served *tenancy.Registry
	// TenantSettings, if set, returns tenancy.Tenant.Settings for a configured tenant.
	TenantSettings func(name string) any

	// Fatal ends the process. It is called when storage has failed, because the server can
	// no longer tell what is durable.
	Fatal func(error)

	// MaxMailbox limits the client calls queued for one entity. Tells do not count, because they queue in
	// the outbox. The default is 1,024.
	MaxMailbox int
	// MaxTellsPerCaller limits each caller's concurrent tells. The default is 256.
	MaxTellsPerCaller int
	// MaxScannedTimers limits the timers that the deletion of a tenant scans per commit. The default is 4,096.
	MaxScannedTimers int
	// MaxUnreleased is the number of uncommitted outcomes at which client calls are rejected. The default
	// is 65,536.
	MaxUnreleased int
	// MaxUnreleasedBytes is the size of uncommitted rows at which client calls are rejected, so that a
	// stalled disk cannot exhaust memory. The default is DefaultMaxUnreleasedBytes.
	MaxUnreleasedBytes int64
	// MaxLoadedBytes is the approximate memory limit for loaded entities. Above it, idle entities are
	// evicted in LRU order. The default is 1 GiB.
	MaxLoadedBytes int64
	// CommitDelay is how long the outcome of a deferrable method waits for another outcome to start a commit.
	// If zero, it does not wait.
	CommitDelay time.Duration
	// IdleAfter is how long an idle entity stays loaded. The default is 5 minutes.
	IdleAfter time.Duration
	// ShortLived, if set, selects entities to unload after only ShortIdleAfter (default 500 ms). This
	// suits users, whose devices connect and then stay idle for hours. With 15,000 idle connections (kith
	// load idle --spawn), it reduced memory per connection from 9.1 KiB to 4.3-5.7 KiB.
	// All other entities are compacted after that time.
	ShortLived     func(entity.Ref) bool
	ShortIdleAfter time.Duration

	// TrustClock means that the operator has confirmed the machine's clock, even if it is
	// far from the time of the last commit.
	TrustClock bool

	// TimersPaused holds all timers until BeginTimers is called. A restored store may contain timers of
	// users whose erasure has yet to be reapplied.
	TimersPaused bool

	// RestoredAt is when the store was created or last restored, in Unix seconds.
	RestoredAt int64

	// OnTrace, if set, receives the timeline of each command that has a Traceparent. It must not block.
	OnTrace func(*entity.Call, Timeline)

	// Observe, if set, receives every outcome before it is durable, so that the simulation can compare it
	// with its model. a and j are nil for writes made outside a Step.
	Observe func(a *Activation, j *Job, env entity.Env, out *entity.Outcome)

	// Answered, if set, receives each batch of answered asks. Only the simulation uses it.
	Answered func([]*entity.PendingAsk)
}

// The defaults of Config.
const (
	defaultMaxMailbox       = 1024
	defaultMaxScannedTimers = 4096
	defaultMaxUnreleased    = 65536
	defaultMaxIndexJobs     = 256 << 10
	defaultMaxLoadedBytes   = 1 << 30
	defaultIdleAfter        = 5 * time.Minute // 2 s saves an eighth of the memory, but costs 9% more CPU time and raises p99 (kith load day).
	defaultShortIdleAfter   = 500 * time.Millisecond
)

// DefaultMaxUnreleasedBytes is the default for Config.MaxUnreleasedBytes. It is exported so that small
// machines can use a fraction of it.
const DefaultMaxUnreleasedBytes = 256 << 20

// A Core runs the entities. In a cluster, only the current leader has a Core.
type Core struct {
	*Replica
	Scheduler Scheduler

	replicatedLog ReplicatedLog // nil on a single node; owned by the committer
	tellSender    TellSender    // nil if the Core started on a single node
	ended         atomic.Bool

	shards        [entity.Shards]shard
	dirty         atomic.Uint64 // a bit for each shard whose queue needs a commit
	deferred      atomic.Uint64 // a bit for each shard whose queue waits for the next commit; see wakeLater
	wakeScheduled atomic.Bool
	unreleased    atomic.Int64 // jobs accepted and not yet released
	bytes         atomic.Int64 // size of uncommitted rows
	loaded        atomic.Int64 // the sum of the activations' bytes
	revision      uint64       // last commit; owned by the committer
	firstShard    int          // first shard of the next group; owned by the committer
	groups        sync.Pool    // of *Group
	outbox        outbox
	consumers     consumerSet
	tails         tailSet
	timers        timerRunner
	sweeper       sweeper
	deleter       tenantDeleter
	throttle      throttle
	admission     admissionControl
	budgets       timeBudgets
	seenContract  uint32   // the cluster's contract at the last Tick
	unknown       sync.Map // unknown method names that have been logged
}

// A shard holds a partition of the loaded entities and their commit queue.
type shard struct {
	mu          sync.Mutex // guards the fields below; held for a few instructions
	activations map[entity.Ref]*Activation
	lru         list.List     // of the activations, the least recently used first
	recent      []*Activation // those that were used since they were last compacted
	queue       []commitItem

	deletionsVersion uint64 // the Deletions whose entities have all been unloaded
}

// NewCore opens a single node on a store. It assigns numbers to new tenants, and loads undelivered tells.
// No work runs until the scheduler starts.
func NewCore(cfg Config) (*Core, error) {
	r, err := NewReplica(cfg)
	if err != nil {
		return nil, err
	}
	return r.NewCore(cfg.Scheduler, nil)
}

// NewCore resumes running entities from the last commit. If log is not nil, the replica must have applied
// all of its entries.
func (r *Replica) NewCore(s Scheduler, log ReplicatedLog) (*Core, error) {
	c := &Core{Replica: r, Scheduler: s, replicatedLog: log}
	r.steppedTexts.reset(r.publishedTexts.snapshot()) // A new leader continues the streams.
	c.outbox.core = c
	c.timers.core = c
	c.sweeper.core = c
	c.deleter.core = c
	c.admission.init(r.Served.Limiter())
	c.tellSender, _ = log.(TellSender)
	c.timers.paused.Store(r.TimersPaused)
	for i := range c.shards {
		c.shards[i].activations = map[entity.Ref]*Activation{}
	}
	view := r.Storage.Snapshot()
	defer c.closeView(view)
	revision, last, err := entity.ReadRevision(view)
	if err != nil {
		return nil, fmt.Errorf("read the last commit: %w", err)
	}
	c.revision = revision
	if log != nil {
		c.time.takeOver(last)
	}
	if last.Refiring || last.At.Sub(c.Now()) > maxLate {
		c.timers.refireAll()
	}
	if err := c.beginEpoch(view); err != nil {
		c.End()
		return c, err
	}
	if err := errors.Join(c.startConsumers(view, last), c.resumeOutbox(view), c.sweeper.start(view)); err != nil {
		c.End()
		return c, err
	}
	r.core.Store(c)
	return c, nil
}

// beginEpoch records the last revision of a restored store, before a Step can reuse the revisions after it.
func (c *Core) beginEpoch(view entity.Reader) error {
	writes, err := entity.BeginEpoch(view, c.Storage.Incarnation())
	if err != nil || len(writes) == 0 {
		return err
	}
	return c.commit(writes)
}

// End stops the Core from starting new work, so that another Core can replace it. Uncommitted outcomes are
// dropped.
func (c *Core) End() {
	c.ended.Store(true)
	c.steppedTexts.reset(nil)
	c.Replica.core.CompareAndSwap(c, nil)
	c.metrics.entities.Set(0)
	c.metrics.tells.Set(0)
}

// Submit sends a call to its entity, or a query to the pool. It calls done with the result
// once that is durable, from another goroutine; done must not block.
func (c *Core) Submit(call *entity.Call, done func(entity.Result)) {
	if !c.Owns(call.To) {
		c.OtherSets.Submit(call, done)
		return
	}
	if call.Method.ReadOnly() {
		c.Query(call, done)
		return
	}
	if r, now := c.command(&Job{call: call, done: done}); now {
		done(r)
	}
}

// command queues a call on its entity. If the call is rejected or throttled, it returns the result
// immediately, with now set.
func (c *Core) command(j *Job) (r entity.Result, now bool) {
	call := j.call
	if c.policyOf(call) == nil {
		return entity.Result{Err: errTenantNotServed}, true
	}
	if call.Method.Pace != 0 && !c.throttle.take(call, c.Clock.Elapsed()) {
		return entity.Result{Reply: call.Method.NewReply()}, true
	}
	c.startTimeline(j)
	err := c.admitAndPost(j)
	if err == nil {
		return r, false
	}
	j.releaseSlot()
	c.throttle.refund(call)
	return c.overloaded(err), true
}

// admitAndPost posts a command to its entity, unless the disk, the server or the entity has no room for it.
func (c *Core) admitAndPost(j *Job) *entity.Error {
	call := j.call
	if c.full() && !call.Method.Frees && !call.Method.IsEssential() {
		return errDiskNearlyFull
	}
	queued := c.unreleased.Load()
	if err := c.admission.admit(j, queued); err != nil {
		return err
	}
	if queued >= int64(c.MaxUnreleased) || c.bytes.Load() >= c.MaxUnreleasedBytes {
		return entity.ErrServerOverloaded
	}
	if call.Method.Yields && c.outbox.behind(call.To) || !c.post(call.To, j, c.MaxMailbox) {
		return errEntityBusy
	}
	return nil
}

func (r *Replica) overloaded(err *entity.Error) entity.Result {
	r.metrics.overloaded.Inc()
	return entity.Result{Err: err}
}

// post sends a job to an entity, loading the entity if needed. It returns false if bound calls are already
// queued. A bound of 0 means no limit.
func (c *Core) post(ref entity.Ref, j *Job, bound int) bool {
	if c.ended.Load() {
		return true
	}
	j.postedAt = c.Clock.Elapsed()
	s := &c.shards[ref.Shard()]
	s.mu.Lock()
	a := s.activations[ref]
	if a == nil {
		a = &Activation{core: c}
		a.memory = entity.NewMemory(ref, a.openView)
		s.activations[ref] = a
		a.lruEntry = s.lru.PushBack(a)
		c.Scheduler.Spawn(a)
		c.metrics.entities.Inc()
	}
	if bound > 0 && a.calls >= bound {
		s.mu.Unlock()
		return false
	}
	j.activation = a
	a.queued++
	if j.call != nil {
		a.calls++
	}
	c.unreleased.Add(1)
	c.Scheduler.Send(a, j)
	s.mu.Unlock()
	return true
}

// Idle reports whether every accepted call has been released and every query
// answered.
func (c *Core) Idle() bool {
	// The order matters: a call is added to unreleased before it is removed from inFlight.
	return c.inFlight.Load() == 0 && c.unreleased.Load() == 0
}

func (c *Core) full() bool {
	if c.Full != nil {
		return c.Full()
	}
	return c.Storage.Low()
}
