package host

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
)

// A Replica is the read side of a node. It serves queries, maintains the index, and publishes durable
// events.
type Replica struct {
	Config
	core      atomic.Pointer[Core] // nil unless this node is the leader
	ownership atomic.Pointer[Ownership]
	// replaceWorker starts a temporary query worker, because the caller is about to wait for another set.
	// resume ends it, and is nil if too many queries are waiting. It is set at startup.
	replaceWorker func() (resume func())
	coroutines    entity.CoroutinePool // set at startup

	generation      uint64 // entity.Generation of the revision, which changes only while the node is stopped
	deletions       atomic.Pointer[Deletions]
	registryVersion atomic.Uint64 // the last version of entity.TenantRegistry that readDeletions has read

	inFlight       atomic.Int64               // queries not yet answered, and calls not yet accepted or rejected
	slow           atomic.Int64               // number of slow queries running
	published      atomic.Uint64              // the revision of the last commit whose events have all been published
	journaled      atomic.Uint64              // the last commit with a row in the journal
	dailyBudgets   *tenancy.Slot[dailyBudget] // not in the Core, so that a re-elected leader keeps its counters
	heads          headCache
	queue          fairQueue
	lastWrites     lastWrites
	results        resultCache
	recipients     pendingRecipients
	publishedTexts *PartialTexts    // for queries
	steppedTexts   *PartialTexts    // for Steps, which must also see the chunks that are not published yet
	indexConsumer  *entity.Consumer // nil if no feature declares an index
	indexer        *indexer         // nil if this node has no index
	time           serverClock
	metrics        *metrics
	recoversPanics bool // whether to recover panics in callbacks; set at startup
}

// NewReplica opens a store and assigns numbers to new tenants. In a cluster, the leader must already have
// assigned them.
func NewReplica(cfg Config) (*Replica, error) {
	cfg.MaxTellsPerCaller = cmp.Or(cfg.MaxTellsPerCaller, defaultMaxTellsPerCaller)
	cfg.MaxScannedTimers = cmp.Or(cfg.MaxScannedTimers, defaultMaxScannedTimers)
	cfg.MaxMailbox = cmp.Or(cfg.MaxMailbox, defaultMaxMailbox)
	cfg.MaxUnreleased = cmp.Or(cfg.MaxUnreleased, defaultMaxUnreleased)
	cfg.MaxIndexJobs = cmp.Or(cfg.MaxIndexJobs, defaultMaxIndexJobs)
	cfg.MaxUnreleasedBytes = cmp.Or(cfg.MaxUnreleasedBytes, DefaultMaxUnreleasedBytes)
	cfg.MaxLoadedBytes = cmp.Or(cfg.MaxLoadedBytes, defaultMaxLoadedBytes)
	cfg.IdleAfter = cmp.Or(cfg.IdleAfter, defaultIdleAfter)
	cfg.ShortIdleAfter = cmp.Or(cfg.ShortIdleAfter, defaultShortIdleAfter)
	if cfg.Listener == nil {
		cfg.Listener = nopListener{}
	}
	cfg.Served = cmp.Or(cfg.Served, new(tenancy.Registry))
	r := &Replica{Config: cfg, metrics: newMetrics(), indexConsumer: cfg.Registry.Indexer()}
	r.dailyBudgets = tenancy.NewSlot(r.dailyBudgetOf)
	r.queue.slots = cfg.Served.Limiter().NewPool(queryConfig)
	textMemory := NewPartialMemory(cfg.Served.Limiter())
	r.publishedTexts = NewPartialTexts(textMemory)
	r.steppedTexts = NewPartialTexts(textMemory)
	r.ownership.Store(new(cfg.InitialOwnership))
	view := cfg.Storage.Snapshot()
	defer r.closeView(view)
	revision, last, err := entity.ReadRevision(view)
	if err != nil {
		return nil, fmt.Errorf("read the last commit: %w", err)
	}
	r.lastWrites.init(revision, cfg.MaxLoadedBytes/lastWriteShare)
	r.results.generationBytes = int(cfg.MaxLoadedBytes / resultShare)
	r.published.Store(revision)
	r.generation = entity.Generation(revision)
	r.logMove(r.time.start(newFastClock(cfg.Clock, cfg.ClockSpeed), last, cfg.TrustClock), "synchronized with time servers")
	if err = r.numberTenants(view, revision); err == nil && r.LoadStoredTenants != nil {
		err = r.LoadStoredTenants(true)
	}
	if err != nil {
		return nil, err
	}
	if err := r.readDeletions(view); err != nil {
		return nil, err
	}
	journaled, err := entity.LastJournal(view)
	r.journaled.Store(journaled)
	if err != nil {
		return nil, fmt.Errorf("read the journal: %w", err)
	}
	return r, errors.Join(checkPaces(cfg.Registry), r.openIndex(revision, last))
}

type nopListener struct{}

func (nopListener) Published(*entity.Event) {}
func (nopListener) Released()               {}

// incarnation identifies the history of the replica set's rows. The nodes of all sets share the store's
// incarnation, which the recovery of one set does not change.
func (r *Replica) incarnation() uint64 { return r.Storage.Incarnation() + r.generation }

// numberTenants gives each configured tenant a number, which never changes, and starts serving it.
func (r *Replica) numberTenants(view entity.Reader, revision uint64) error {
	numbers, writes, err := NumberTenants(view, r.RetentionHashes())
	if err != nil {
		return err
	}
	var configured []*tenancy.Tenant
	for name, number := range numbers {
		t := &tenancy.Tenant{Name: name, Number: number, Policy: r.Tenants[name]}
		if r.TenantSettings != nil {
			t.Settings = r.TenantSettings(name)
		}
		configured = append(configured, t)
	}
	r.Served.Update(configured, nil)
	if len(writes) > 0 || revision == 0 { // A tenant or store that looks new may have lost its node rows.
		err = entity.CheckNode(view)
	}
	if err != nil || len(writes) == 0 {
		return err
	}
	return r.Storage.Commit(writes)
}

// RetentionHashes returns Registry.RetentionHash of each tenant's policy.
func (c *Config) RetentionHashes() map[string]uint64 {
	lives := map[string]uint64{}
	for name, pol := range c.Tenants {
		lives[name] = c.Registry.RetentionHash(pol)
	}
	return lives
}

// NumberTenants returns each tenant's number, and the writes that store newly assigned numbers. lives is
// the result of Config.RetentionHashes.
func NumberTenants(view entity.Reader, lives map[string]uint64) (numbers map[string]entity.Tenant, writes []entity.Write, err error) {
	known, err := entity.ReadTenants(view)
	if err != nil {
		return nil, nil, fmt.Errorf("read the tenants: %w", err)
	}
	numbers = map[string]entity.Tenant{}
	last := entity.Tenant(0)
	for _, t := range known {
		if !t.IsStored() {
			last = max(last, t)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(lives)) {
		if known[name].IsStored() {
			return nil, nil, entity.TenantConflict(name)
		}
		numbers[name] = known[name]
		if numbers[name] == 0 {
			last++
			numbers[name] = last
			writes = append(writes, entity.TenantRow(name, last, lives[name]))
		}
	}
	return numbers, writes, nil
}

// Tenant returns the number of the tenant with a name.
func (r *Replica) Tenant(name string) (entity.Tenant, bool) {
	if t := r.Served.Named(name); t != nil && name != "" {
		return t.Number, true
	}
	return 0, false
}

// Policy returns the current policy of a tenant, or nil if it is not served. Tenant 0 owns the server's own
// entities, and has the standard profile.
func (r *Replica) Policy(t entity.Tenant) *policy.Policy {
	if t == 0 {
		return serverPolicy()
	}
	return r.Served.Policy(t)
}

var serverPolicy = sync.OnceValue(func() *policy.Policy {
	p, _ := policy.Profile("standard") // The profile always exists.
	return &p
})

// policyOf returns the policy for a call, or nil if the tenant is not served or the call crosses
// tenants.
func (r *Replica) policyOf(call *entity.Call) *policy.Policy {
	if call.To.Tenant != call.Caller.Tenant {
		return nil
	}
	return r.Policy(call.To.Tenant)
}

// PublishedTexts returns the streamed messages that queries see.
func (r *Replica) PublishedTexts() entity.PartialTexts { return r.publishedTexts }

// publishAll passes durable events, or signals, to the listener.
func (r *Replica) publishAll(events []*entity.Event) {
	r.publishedTexts.Apply(events)
	for _, e := range events {
		if e.Seq != 0 {
			r.heads.update(e)
		}
		r.publish(e)
	}
}

// finishCommit marks a group as published and flushes the listener. revision is 0 if the group wrote
// nothing.
func (r *Replica) finishCommit(revision uint64) {
	if revision != 0 {
		r.published.Store(revision)
	}
	r.flush()
}

// closeView closes a view. This only fails if the store has failed.
func (r *Replica) closeView(view entity.Snapshot) {
	if err := view.Close(); err != nil {
		r.Fatal(err)
	}
}

// The following wrappers isolate callbacks, so that one panic does not prevent other results and events
// from being delivered. A Core that a test drives directly does not recover, so the test sees the panic.

func (r *Replica) result(done func(entity.Result), result entity.Result) {
	defer r.recoverCallback()
	done(result)
}

// reply runs a read task's callback, and marks the task as finished.
func (r *Replica) reply(answer func(refusal *entity.Error), refusal *entity.Error) {
	defer r.inFlight.Add(-1)
	defer r.recoverCallback()
	answer(refusal)
}

func (r *Replica) publish(e *entity.Event) {
	defer r.recoverCallback()
	r.Listener.Published(e)
}

// flush tells the listener that a group is complete.
func (r *Replica) flush() {
	defer r.recoverCallback()
	r.Listener.Released()
}

// recoverCallback recovers a panic of the function that defers it. The value may contain the text
// of a message, so only its type is logged.
func (r *Replica) recoverCallback() {
	if !r.recoversPanics {
		return
	}
	if p := recover(); p != nil {
		r.metrics.panics.Inc()
		r.Log.Error("callback panicked", "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
	}
}
