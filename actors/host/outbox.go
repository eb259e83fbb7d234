package host

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

// TaskRetryWindow is how long a consumer's event is retried before it becomes a dead letter.
var TaskRetryWindow = policy.NewDuration("task_retry_window", 72*time.Hour, policy.Setting[time.Duration]{Min: time.Minute, Max: 30 * 24 * time.Hour,
	About: "is how long an external delivery, such as a webhook, is retried before it becomes a dead letter. The default covers an unattended weekend."})

// An outbox delivers tells once their rows are durable. For each pair of entities it
// delivers them in order and one at a time, so that the receiver only has to remember the
// number of the last one.
type outbox struct {
	core *Core

	replaying atomic.Int64 // replayed dead letters that are still in the outbox
	overLimit atomic.Int64 // number of callers whose backlog exceeds the limit

	mu      sync.Mutex // guards the fields below
	pairs   map[pair]*pairQueue
	to      map[entity.Ref]int // by receiver: number of senders with pending tells
	blocked map[entity.Ref]int // by receiver: number of senders blocked on an unknown or gated method
	gated   []*entity.Tell     // the heads of the pairs that wait for an upgrade

	spilled  map[entity.Ref]int          // by sender: the pairs with more tells than are in memory
	callers  map[entity.Ref]*callerTells // by caller
	backlogs map[entity.Ref]backlog      // by caller
	sent     map[entity.Ref]int          // by sender: its undelivered tells to entities
}

type pair struct{ from, to entity.Ref }

// A pairQueue holds the undelivered tells from one entity to another. The head of the queue is in flight
// or awaiting a retry.
type pairQueue struct {
	tells   []*entity.Tell // the first maxQueued, and all replayed dead letters; never empty
	count   int            // number of tells, in memory and in the store
	fresh   int            // number of tells that are not replays
	last    *entity.Tell   // newest tell that is not a replay
	more    bool           // more tells follow last in the store
	panics  int            // number of times the head has panicked
	waits   int            // number of retries scheduled for the head
	waiting bool           // the head is in backoff

	callers []entity.Ref // callers with tells in this queue, at most maxCallers
	runsIn  *callerTells // the caller whose slot the running head occupies
	held    bool         // the head is waiting for a free slot
}

const (
	// maxTries is the number of attempts before a tell that panics or hits corrupt rows becomes a dead
	// letter.
	maxTries = 5
	// retryAfter is the initial backoff. It doubles with each attempt, up to maxRetryAfter.
	retryAfter    = 100 * time.Millisecond
	maxRetryAfter = 10 * time.Second
	// maxTaskRetryAfter is the maximum backoff for consumers, since an external server may be down for
	// hours.
	maxTaskRetryAfter = 5 * time.Minute
	// jitterSteps is the number of different delays for tasks, so that not all entities retry
	// at the same time.
	jitterSteps = 16
)

// maxQueued limits a pair's tells in memory, not counting replays. The rest stay in the store, since many
// can accumulate while an external server is down.
const maxQueued = 32

func pairOf(t *entity.Tell) pair { return pair{t.From, t.Call.To} }

// resumeOutbox loads the tells that were not delivered when the node stopped.
func (c *Core) resumeOutbox(view entity.Reader) error {
	for shard := range c.Owned().All() {
		err := c.Registry.Outbox(view, shard, func(t *entity.Tell) bool {
			if t.Replayed && !t.Unknown {
				c.outbox.replaying.Add(1) // It was replayed before the restart.
			}
			c.outbox.add(t)
			return true
		})
		if err != nil {
			return fmt.Errorf("read the outbox of shard %d: %w", shard, err)
		}
	}
	return nil
}

// add queues a tell, and delivers it if it is the first of its pair.
func (o *outbox) add(t *entity.Tell) {
	o.mu.Lock()
	if o.core.Deletions().Has(t.From.Tenant) {
		o.mu.Unlock()
		o.endReplay(t)
		return
	}
	q := o.pair(t)
	freed := o.join(q, t)
	more := q.more
	first := q.queue(t) && len(q.tells) == 1
	o.countSpilled(pairOf(t), more, q.more)
	o.countBacklog(t, 1)
	o.mu.Unlock()
	o.core.metrics.tells.Inc()
	if freed != nil {
		o.post(freed)
	}
	if first {
		o.deliver(t)
	}
}

// pair returns the queue for a new tell, and counts the tell. o.mu must be held.
func (o *outbox) pair(t *entity.Tell) *pairQueue {
	if o.pairs == nil {
		o.pairs = map[pair]*pairQueue{}
		o.to = map[entity.Ref]int{}
		o.sent = map[entity.Ref]int{}
		o.spilled = map[entity.Ref]int{}
		o.callers = map[entity.Ref]*callerTells{}
		o.backlogs = map[entity.Ref]backlog{}
	}
	q := o.pairs[pairOf(t)]
	if q == nil {
		q = &pairQueue{}
		o.pairs[pairOf(t)] = q
		o.to[t.Call.To]++
	}
	q.count++
	return q
}

// queue appends a durable tell. It returns false if refill has already loaded the tell, which can happen
// before its release, or will load it later.
func (q *pairQueue) queue(t *entity.Tell) bool {
	switch {
	case t.Replayed:
	case q.last != nil && t.Number <= q.last.Number, q.more:
		return false
	case q.fresh == maxQueued:
		q.more = true
		return false
	default:
		q.last = t
		q.fresh++
	}
	q.tells = append(q.tells, t)
	return true
}

// deliver sends a tell to its receiver. A tell that can never be run becomes a dead letter.
func (o *outbox) deliver(t *entity.Tell) {
	switch {
	case o.core.Deletions().Has(t.From.Tenant): // dropTenants removes it.
	case t.Unknown:
		o.holdUnknown(t)
	case o.core.awaitsUpgrade(t):
		o.holdForUpgrade(t)
	case t.Call.Method == nil && !t.Call.To.IsExternal():
		o.deadLetter(t, "this server cannot read the request")
	case o.core.Policy(t.Call.To.Tenant) == nil:
		o.deadLetter(t, "the tenant is not configured")
	case t.Call.To.IsExternal():
		o.retryConsumer(t)
	default:
		o.run(t)
	}
}

// holdUnknown leaves a tell with an unknown method in the outbox, blocking its pair until a version that
// knows the method starts. Dropping it would break the exactly-once guarantee.
func (o *outbox) holdUnknown(t *entity.Tell) {
	o.mu.Lock()
	o.block(t)
	o.mu.Unlock()
	o.core.logUnknownMethod(t.Method())
}

// block counts a tell that cannot be delivered yet. o.mu must be held.
func (o *outbox) block(t *entity.Tell) {
	if o.blocked == nil {
		o.blocked = map[entity.Ref]int{}
	}
	o.blocked[t.Call.To]++
}

// logUnknownMethod logs, once for each method, that a command with an unknown method is waiting.
func (c *Core) logUnknownMethod(method string) {
	if _, logged := c.unknown.LoadOrStore(method, true); !logged {
		c.Log.Warn("command blocked on an unknown method; run a version that supports it", "method", method)
	}
}

// countUnknown counts the tells and timers with unknown methods, without the tells that wait
// behind another one.
func (c *Core) countUnknown() (n int) {
	c.outbox.mu.Lock()
	for _, tells := range c.outbox.blocked {
		n += tells
	}
	c.outbox.mu.Unlock()
	for shard := range c.timers.unknown {
		n += int(c.timers.unknown[shard].Load())
	}
	return n
}

// retryConsumer redelivers an event to its consumer.
func (o *outbox) retryConsumer(t *entity.Tell) {
	if f := o.core.consumers.byName[t.Method()]; f != nil { // Otherwise the event waits for a server with this consumer.
		f.handle(entity.JournalEntry{Ref: t.From, Seq: t.Number}, func(err error, panicked bool) { o.consumerDone(t, err, panicked) })
	}
}

// consumerDone handles the result of a delivery to a consumer. A failed event older than TaskRetryWindow
// becomes a dead letter. Age is checked only after a failure, so an old event still gets one attempt after
// downtime or a replay.
func (o *outbox) consumerDone(t *entity.Tell, err error, panicked bool) {
	c := o.core
	pol := c.Policy(t.From.Tenant)
	if pol == nil { // The tenant was removed during the delivery.
		o.remove(t, t.Done())
		return
	}
	giveUp := TaskRetryWindow.Of(pol)
	if now := c.Now(); t.At.After(now) {
		t.At = now // The clock was ahead when it was stored.
	}
	switch {
	case err == nil:
		o.remove(t, t.Done())
	case panicked:
		o.panicked(t, err.Error())
	case c.Now().Sub(t.At) > giveUp:
		o.deadLetter(t, "still failing after "+giveUp.String()+": "+err.Error())
	default:
		o.scheduleRetry(t)
	}
}

// adopt queues an event whose first delivery is already in flight.
func (o *outbox) adopt(t *entity.Tell) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.core.Deletions().Has(t.From.Tenant) {
		o.pair(t).queue(t)
		o.core.metrics.tells.Inc()
	}
}

// newest returns the number of a pair's last in-memory tell, and whether the pair has any tells.
func (o *outbox) newest(of pair) (number uint64, any bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	q := o.pairs[of]
	if q == nil || q.last == nil {
		return 0, q != nil
	}
	return q.last.Number, true
}

// pendingFor reports whether an entity has undelivered incoming tells, and whether any is blocked on an
// unknown method.
func (o *outbox) pendingFor(to entity.Ref) (some, stuck bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.to[to] > 0, o.blocked[to] > 0
}

// holds reports whether a received tell could still be redelivered. Checking memory is enough, because
// such a tell is either the head of its pair or a replay.
func (o *outbox) holds(t *entity.Tell) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	q := o.pairs[pairOf(t)]
	return q != nil && slices.ContainsFunc(q.tells, func(queued *entity.Tell) bool { return queued.Number == t.Number })
}

// released handles the tells of an outcome that is now durable.
func (o *outbox) released(it *commitItem) {
	for _, t := range it.out.Tells {
		o.add(t)
	}
	switch j := it.job; {
	case it.removedTell != nil:
		o.next(it.removedTell)
	case j == nil:
	case j.remoteDone != nil:
		j.remoteDone(tellResultOf(&it.out))
	case j.IsTell():
		o.delivered(j.tell, tellResultOf(&it.out))
	}
}

// delivered handles the result of one attempt to deliver a tell.
func (o *outbox) delivered(t *entity.Tell, r TellResult) {
	o.finishTurn(t)
	switch {
	case r.Fault != "":
		o.panicked(t, r.Fault)
	case r.ExceededLimit != "":
		o.deadLetter(t, "step limit exceeded: "+r.ExceededLimit) // A retry would fail the same way.
	case r.Retry:
		o.scheduleRetry(t)
	default:
		o.remove(t, t.Done())
	}
}

// panicked retries a tell a few times, then dead-letters it.
func (o *outbox) panicked(t *entity.Tell, reason string) {
	o.mu.Lock()
	q := o.pairs[pairOf(t)]
	if q == nil || q.tells[0].Number != t.Number || q.waiting {
		o.mu.Unlock()
		return // Late duplicate.
	}
	q.panics++
	tries := q.panics
	o.mu.Unlock()
	switch {
	case tries < maxTries:
		o.scheduleRetry(t)
	case tries == maxTries: // Beyond maxTries, it is already being dead-lettered.
		o.deadLetter(t, reason)
	}
}

// scheduleRetry redelivers a tell after a backoff. It does nothing if a retry is already scheduled or the
// tell has left the outbox.
func (o *outbox) scheduleRetry(t *entity.Tell) {
	o.mu.Lock()
	defer o.mu.Unlock()
	q := o.pairs[pairOf(t)]
	if q == nil || q.tells[0].Number != t.Number || q.waiting {
		return
	}
	wait := min(retryAfter<<min(q.waits, 30), maxRetryAfter)
	if t.Call.To.IsExternal() {
		wait = min(retryAfter<<min(q.waits, 30), maxTaskRetryAfter)
		wait += wait * time.Duration(t.From.ID%jitterSteps) / jitterSteps // Add jitter.
	}
	q.waiting = true
	q.waits++
	waits := q.waits
	o.core.Scheduler.After(wait, func() { o.retry(q, t, waits) })
}

// retry redelivers a tell, unless the backoff identified by waits has already ended.
func (o *outbox) retry(q *pairQueue, t *entity.Tell, waits int) {
	o.mu.Lock()
	due := o.pairs[pairOf(t)] == q && q.tells[0].Number == t.Number && q.waiting && q.waits == waits
	if due {
		q.waiting = false
	}
	o.mu.Unlock()
	if due {
		o.deliver(t)
	}
}

func (o *outbox) deadLetter(t *entity.Tell, reason string) {
	o.core.metrics.parked.Inc()
	o.core.Log.Error("delivery failed; stored as a dead letter", "for", t.Method(), "reason", reason)
	o.remove(t, t.DeadLetter(reason, o.core.Now()))
}

// remove deletes a tell from the outbox. No Step reads outbox rows, so the write can bypass the entity.
func (o *outbox) remove(t *entity.Tell, writes []entity.Write) {
	o.mu.Lock()
	q := o.pairs[pairOf(t)]
	current := q != nil && q.tells[0].Number == t.Number
	o.mu.Unlock()
	if !current {
		return // Late duplicate of a removed tell.
	}
	o.core.enqueueWrites(t.From.Shard(), commitItem{removedTell: t, out: entity.Outcome{Writes: writes}})
}

// enqueueWrites queues writes that belong to no Step.
func (c *Core) enqueueWrites(shardOf uint16, it commitItem) {
	if c.Observe != nil {
		c.Observe(nil, nil, entity.Env{}, &it.out)
	}
	c.push(shardOf, it)
}

func (c *Core) push(shardOf uint16, it commitItem) {
	s := &c.shards[shardOf]
	s.mu.Lock()
	s.queue = append(s.queue, it)
	s.mu.Unlock()
	c.wakeFor(shardOf, &it)
}

// next delivers a pair's next tell after the previous one is durably removed. If there is none, it clears
// the receiver's inbox row.
func (o *outbox) next(gone *entity.Tell) {
	o.finishTurn(gone) // A duplicate may have been running.
	o.mu.Lock()
	q := o.pairs[pairOf(gone)]
	if q == nil || q.tells[0].Number != gone.Number {
		o.mu.Unlock()
		return
	}
	q.tells = q.tells[1:]
	q.panics = 0
	q.waits = 0
	q.waiting = false
	q.held = false
	q.count--
	o.countBacklog(gone, -1)
	if !gone.Replayed {
		q.fresh--
	}
	if q.more && q.fresh == 0 {
		o.refill(q)
		o.countSpilled(pairOf(gone), true, q.more)
	}
	var following *entity.Tell
	if len(q.tells) > 0 {
		following = q.tells[0]
	} else {
		delete(o.pairs, pairOf(gone))
		o.to[gone.Call.To]--
		if o.to[gone.Call.To] == 0 {
			delete(o.to, gone.Call.To)
		}
	}
	o.mu.Unlock()
	o.core.metrics.tells.Dec()
	o.endReplay(gone)
	if following != nil {
		o.deliver(following)
		if !following.Replayed && !gone.Replayed {
			return
		}
	}
	if o.core.Policy(gone.Call.To.Tenant) != nil && !gone.Call.To.IsExternal() {
		o.route(ClearInbox, gone)
	}
}

// endReplay updates the count of replays for a tell that has left the outbox.
func (o *outbox) endReplay(t *entity.Tell) {
	if t.Replayed && !t.Unknown {
		o.replaying.Add(-1)
	}
}

// refill loads a pair's next tells from the store. It skips replays, which are queued on release. o.mu
// must be held.
func (o *outbox) refill(q *pairQueue) {
	view := o.core.Storage.Snapshot()
	defer o.core.closeView(view)
	q.more = false
	err := o.core.Registry.OutboxAfter(view, q.last, func(t *entity.Tell) bool {
		return t.Replayed || q.queue(t)
	})
	if err != nil {
		o.core.Fatal(fmt.Errorf("read the outbox: %w", err))
	}
}

// PendingTells counts the tells in memory that have not been delivered.
func (c *Core) PendingTells() int {
	c.outbox.mu.Lock()
	defer c.outbox.mu.Unlock()
	n := 0
	for _, q := range c.outbox.pairs {
		n += len(q.tells)
	}
	return n
}

// Settled reports whether all calls are released and all tells between entities are delivered, except
// tells blocked on an unknown method or on an upgrade.
func (c *Core) Settled() bool {
	if !c.Idle() {
		return false
	}
	c.outbox.mu.Lock()
	defer c.outbox.mu.Unlock()
	for to, q := range c.outbox.pairs {
		if !to.to.IsExternal() && !q.tells[0].Unknown && !c.awaitsUpgrade(q.tells[0]) {
			return false
		}
	}
	return c.Idle()
}

// ReplayDeadLetters moves every dead letter back to the outbox and delivers it again, in
// the order in which they were sent. It returns how many there were. Only one replay may
// run at a time: a second one could still see dead letters that the first has delivered.
func (c *Core) ReplayDeadLetters() (int, error) {
	if !c.outbox.replaying.CompareAndSwap(0, 1) {
		return 0, errors.New("a dead letter replay is already in progress")
	}
	defer c.outbox.replaying.Add(-1)
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	n := 0
	for shard := range c.Owned().All() {
		err := c.Registry.DeadLetters(view, shard, func(t *entity.Tell) bool {
			if t.Unknown {
				return true // This server cannot run it.
			}
			n++
			c.outbox.replaying.Add(1)
			c.enqueueWrites(shard, commitItem{out: entity.Outcome{Writes: t.Replay(), Tells: []*entity.Tell{t}}})
			return true
		})
		if err != nil {
			return n, fmt.Errorf("read the dead letters of shard %d: %w", shard, err)
		}
	}
	return n, nil
}
