package host

import (
	"container/list"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"kith/actors/entity"
	"kith/actors/mutant"
	"kith/actors/policy"
)

// Storage is what a Core needs of the store.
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

// A Clock has the time of day, which may be set wrong, the time since some fixed moment,
// which cannot be set, and what the machine says about how reliable the first is.
type Clock interface {
	Now() time.Time
	Elapsed() time.Duration
	Status() ClockStatus
}

// A Scheduler decides when work runs. Each of its methods returns at once.
type Scheduler interface {
	// Spawn prepares to run the jobs of an activation.
	Spawn(a *Activation)
	// Send runs b.Run(j) later. The jobs of an activation run one at a time, in order.
	Send(a *Activation, j *Job)
	// Stop removes an activation that has no jobs left.
	Stop(a *Activation)
	// Wake makes Take, Sync and Release run soon.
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
	// Answer starts to get an answer and returns at once. Soon afterwards it calls q.Answer,
	// with an error if there is no answer, and then done, both from another goroutine.
	Answer(q *entity.PendingAsk, done func())
}

// Config has the parts and the limits of a Core.
type Config struct {
	Registry  *entity.Registry
	Storage   Storage
	Clock     Clock
	Scheduler Scheduler
	Listener  Listener // nil: events go nowhere
	Log       *slog.Logger

	// ClockSpeed makes the server's time run so much faster, if it is above 1. Timeouts stay as they are.
	ClockSpeed uint16

	// Consumers handle the events that features follow, by the names of entity.Consumer.
	Consumers map[string]Consumer
	// Index has the rows of the consumer that keeps an index; nil: the node has none.
	Index IndexStore
	// MaxIndexJobs bounds the entities that wait for the index; beyond it the journal is read no further. Default 256 Ki: about 40 MB.
	MaxIndexJobs int
	// IndexPaused, if set, says when a Host must leave it to the caller to run IndexSome. It is for tests and measurements.
	IndexPaused func() bool
	// OthersIndexed, in a cluster, returns the last commit that the indexes of the other nodes have all read, so that the
	// journal is kept for them. If it is nil or reports false, there are no others.
	OthersIndexed func() (commit uint64, any bool)
	// Full, if set, says in place of Storage.Low when only deletions may be committed.
	Full func() bool
	// Resolver answers their questions to other servers; nil: all are refused.
	Resolver ExternalResolver

	// Online reports whether a user is connected to this node; nil: nobody is.
	Online func(entity.Ref) bool
	// Rooms knows who is in the rooms of this node; nil: nobody is.
	Rooms entity.RoomPresence

	// Tenants are the policies of the configured tenants, by name.
	Tenants map[string]*policy.Policy

	// Fatal ends the process. It is called when storage has failed, because the server can
	// no longer tell what is durable.
	Fatal func(error)

	// MaxMailbox is how many client calls may wait for one entity; default 1024.
	// Tells wait in their rows and are not counted.
	MaxMailbox int
	// MaxTellsPerCaller is how many tells of one caller may run at a time; default 256.
	MaxTellsPerCaller int
	// MaxUnreleased is how many outcomes may wait to become durable before
	// client calls are refused; default 65,536.
	MaxUnreleased int
	// MaxUnreleasedBytes is how many bytes of rows may wait to become durable before
	// client calls are refused; default DefaultMaxUnreleasedBytes. A disk that stalls must
	// not fill the memory.
	MaxUnreleasedBytes int64
	// MaxLoadedBytes is about how much memory the loaded entities may take together; default 1 GiB.
	// Beyond it, the idle ones that were used least recently are unloaded.
	MaxLoadedBytes int64
	// IdleAfter is how long an entity stays in memory without a call; default
	// five minutes.
	IdleAfter time.Duration
	// ShortLived reports whether an entity is usually called once and then not for a long time.
	// Such entities stay in memory for ShortIdleAfter only, default half a second. Users are:
	// their devices connect and then are silent for hours. With 15,000 silent connections
	// (kith load idle --spawn) it lowered the memory of each from 9.1 to 4.3-5.7 KiB.
	// nil: no entity is.
	ShortLived     func(entity.Ref) bool
	ShortIdleAfter time.Duration

	// TrustClock means that the operator has confirmed the machine's clock, even if it is
	// far from the time of the last commit.
	TrustClock bool

	// TimersPaused keeps all timers from running until BeginTimers: a restored store may have some of
	// people who are still to be erased again.
	TimersPaused bool

	// RestoredAt is when the store was created or last restored, in Unix seconds.
	RestoredAt int64

	// Observe, if set, receives every outcome before it is durable. The simulation compares
	// it with that of its model. Writes that belong to no Step have no activation and no job.
	Observe func(a *Activation, j *Job, env entity.Env, out *entity.Outcome)

	// Answered, if set, receives the answers that a Step has just got from other entities.
	// It is for the simulation, too.
	Answered func([]*entity.PendingAsk)

	// Mutant activates a deliberate bug, in builds with -tags mutants.
	Mutant mutant.Switch
}

// The defaults of Config.
const (
	defaultMaxMailbox     = 1024
	defaultMaxUnreleased  = 65536
	defaultMaxIndexJobs   = 256 << 10
	defaultMaxLoadedBytes = 1 << 30
	defaultIdleAfter      = 5 * time.Minute
	defaultBriefAfter     = 500 * time.Millisecond
)

// DefaultMaxUnreleasedBytes is 256 MiB. It is exported so that machines with little memory
// can use a part of it.
const DefaultMaxUnreleasedBytes = 256 << 20

// A Core runs the entities. Of all nodes of a cluster only the leader has one, and only for as long as it leads.
type Core struct {
	*Replica
	Scheduler Scheduler

	replicatedLog ReplicatedLog // nil: this is the only node, and commits go straight to the store; the committer's
	ended         atomic.Bool

	shards     [entity.Shards]shard
	dirty      atomic.Uint64 // a bit for each shard whose queue is not empty
	unreleased atomic.Int64  // jobs accepted and not yet released
	bytes      atomic.Int64  // of rows that wait to become durable
	loaded     atomic.Int64  // the sum of the activations' bytes
	revision   uint64        // of the last commit; the committer's
	firstShard int           // with which the next group begins; the committer's
	groups     sync.Pool     // of *Group
	outbox     outbox
	consumers  consumerSet
	tails      tailSet
	auditMu    sync.Mutex // held while an audit record is recorded
	timers     timerRunner
	sweeper    sweeper
	throttle   throttle
	budgets    timeBudgets
	unknown    sync.Map // the names of unknown methods for which commands are waiting
}

// A shard is a slice of the entities and their commit queue.
type shard struct {
	mu          sync.Mutex // guards what is below; held for a few instructions
	activations map[entity.Ref]*Activation
	lru         list.List // of the activations, the least recently used first
	queue       []commitItem
}

// NewCore opens a node on a store: it numbers new tenants and finds the tells that were
// not delivered yet. Nothing runs until the scheduler does.
func NewCore(cfg Config) (*Core, error) {
	r, err := NewReplica(cfg)
	if err != nil {
		return nil, err
	}
	return r.NewCore(cfg.Scheduler, nil)
}

// NewCore begins to run the entities where the last commit has left them. With a log, the replica must have all its entries.
func (r *Replica) NewCore(s Scheduler, log ReplicatedLog) (*Core, error) {
	c := &Core{Replica: r, Scheduler: s, replicatedLog: log}
	c.outbox.core, c.timers.core, c.sweeper.core = c, c, c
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
	if c.revision = revision; log != nil {
		c.time.takeOver(last)
	}
	if last.Refiring || last.At.Sub(c.Now()) > maxLate {
		c.timers.refireAll()
	}
	if err := errors.Join(c.startConsumers(view, last), c.resumeOutbox(view), c.sweeper.start(view)); err != nil {
		c.End()
		return c, err
	}
	r.core.Store(c)
	return c, nil
}

// End makes a Core begin nothing more, because another one may take its place. Whatever it has not committed is dropped.
func (c *Core) End() {
	c.ended.Store(true)
	c.Replica.core.CompareAndSwap(c, nil)
	c.metrics.entities.Set(0)
	c.metrics.tells.Set(0)
}

// Submit sends a call to its entity, or a query to the pool. It calls done with the result
// once that is durable, from another goroutine; done must not block.
func (c *Core) Submit(call *entity.Call, done func(entity.Result)) {
	if call.Method.ReadOnly() {
		c.Query(call, done)
		return
	}
	if r, now := c.command(&Job{call: call, done: done}); now {
		done(r)
	}
}

// command sends a call to its entity. If there is no room for it, or no need, it returns the result.
func (c *Core) command(j *Job) (r entity.Result, now bool) {
	call := j.call
	if c.policyOf(call) == nil {
		return entity.Result{Err: errTenantNotServed}, true
	}
	if call.Method.Pace != 0 && !c.throttle.take(call, c.Clock.Elapsed()) {
		return entity.Result{Reply: call.Method.NewReply()}, true
	}
	switch {
	case c.full() && !call.Method.Frees:
		r = c.overloaded(errDiskNearlyFull)
	case c.unreleased.Load() >= int64(c.MaxUnreleased) || c.bytes.Load() >= c.MaxUnreleasedBytes:
		r = c.overloaded(entity.ErrServerOverloaded)
	case call.Method.Yields && c.outbox.behind(call.To), !c.post(call.To, j, c.MaxMailbox):
		r = c.overloaded(errEntityBusy)
	default:
		return r, false
	}
	c.throttle.refund(call)
	return r, true
}

func (r *Replica) overloaded(err *entity.Error) entity.Result {
	r.metrics.overloaded.Inc()
	return entity.Result{Err: err}
}

// post sends a job to an entity, and loads the entity if it is not in memory. It returns
// false if more than bound calls are waiting there; 0 is no bound.
func (c *Core) post(ref entity.Ref, j *Job, bound int) bool {
	if c.ended.Load() {
		return true
	}
	s := &c.shards[ref.Shard()]
	s.mu.Lock()
	a := s.activations[ref]
	if a == nil {
		a = &Activation{core: c}
		a.memory = entity.NewMemory(ref, a.openView)
		a.memory.Mutant = c.Mutant
		s.activations[ref], a.lruEntry = a, s.lru.PushBack(a)
		c.Scheduler.Spawn(a)
		c.metrics.entities.Inc()
	}
	if bound > 0 && a.calls >= bound {
		s.mu.Unlock()
		return false
	}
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
	// The order matters: a call is added to unreleased before it is removed from entered.
	return c.inFlight.Load() == 0 && c.unreleased.Load() == 0
}

func (c *Core) full() bool {
	if c.Full != nil {
		return c.Full()
	}
	return c.Storage.Low()
}
