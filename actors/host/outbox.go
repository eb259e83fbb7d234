package host

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kith/actors/entity"
	"kith/actors/mutant"
	"kith/actors/policy"
)

// TaskGiveUp is exported for the code that performs tasks.
var TaskGiveUp = policy.NewDuration("task_retry_window", 72*time.Hour, policy.Setting[time.Duration]{Min: time.Minute, Max: 30 * 24 * time.Hour,
	About: "is how long a task outside of the server, such as a webhook, is retried before it becomes a dead letter. 72 h: a weekend without an administrator."})

// An outbox delivers tells once their rows are durable. For each pair of entities it
// delivers them in order and one at a time, so that the receiver only has to remember the
// number of the last one.
type outbox struct {
	core *Core

	replaying atomic.Int64 // replayed dead letters that are still in the outbox
	overLimit atomic.Int64 // callers who owe too much

	mu      sync.Mutex // guards what is below
	pairs   map[pair]*pairQueue
	to      map[entity.Ref]int // by receiver: how many entities have tells for it
	blocked map[entity.Ref]int // of these, those whose first tell has a method that this server does not know

	spilled  map[entity.Ref]int          // by sender: the pairs with more tells than are in memory
	callers  map[entity.Ref]*callerTells // by caller
	backlogs map[entity.Ref]backlog      // by caller
	sent     map[entity.Ref]int          // by sender: its undelivered tells to entities
}

type pair struct{ from, to entity.Ref }

// A pairQueue has the undelivered tells from one entity to another. The first one is being
// delivered, or waits for its next attempt.
type pairQueue struct {
	tells   []*entity.Tell // the first maxQueued, and all replayed dead letters; never empty
	fresh   int            // how many of these are not replayed
	last    *entity.Tell   // the last of these that is not replayed
	more    bool           // there are more in the store, after last
	panics  int            // how often the first one has panicked
	waits   int            // how often the first one has waited
	waiting bool           // the first one is waiting now

	callers []entity.Ref // whose tells have waited in it, at most maxCallers
	runsIn  *callerTells // where the first one counts while it runs
	held    bool         // it waits for a turn of one of the callers
}

const (
	// maxTries is how often a tell is delivered that panics, or whose receiver has damaged
	// rows, before it becomes a dead letter.
	maxTries = 5
	// retryAfter is the delay before the second attempt. Each further delay is twice as
	// long, up to maxRetryAfter.
	retryAfter    = 100 * time.Millisecond
	maxRetryAfter = 10 * time.Second
	// maxTaskRetryAfter is the same for tasks: another server may be down for hours.
	maxTaskRetryAfter = 5 * time.Minute
	// jitterSteps is the number of different delays for tasks, so that not all entities retry
	// at the same time.
	jitterSteps = 16
)

// maxQueued bounds the tells of a pair that are in memory, except replayed dead letters.
// The others stay in the store: there may be many if another server is down for hours.
const maxQueued = 32

func pairOf(t *entity.Tell) pair { return pair{t.From, t.Call.To} }

// resumeOutbox loads the tells that were not delivered when the node stopped.
func (c *Core) resumeOutbox(view entity.Reader) error {
	if c.Mutant.Is(mutant.OutboxNotResumed) {
		return nil
	}
	for shard := range uint16(entity.Shards) {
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
	q := o.pair(t)
	freed, more := o.join(q, t), q.more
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

// pair returns the queue for a tell. o.mu is held.
func (o *outbox) pair(t *entity.Tell) *pairQueue {
	if o.pairs == nil {
		o.pairs, o.to, o.sent = map[pair]*pairQueue{}, map[entity.Ref]int{}, map[entity.Ref]int{}
		o.spilled, o.callers, o.backlogs = map[entity.Ref]int{}, map[entity.Ref]*callerTells{}, map[entity.Ref]backlog{}
	}
	q := o.pairs[pairOf(t)]
	if q == nil {
		q = &pairQueue{}
		o.pairs[pairOf(t)] = q
		o.to[t.Call.To]++
	}
	return q
}

// queue adds a tell that has just become durable. It returns false if the tell was read
// from the store already, which is possible before it is released, or will be read later.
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
	case t.Unknown:
		o.holdUnknown(t)
	case t.Call.Method == nil && !t.Call.To.IsExternal():
		o.deadLetter(t, "this server cannot read the request")
	case o.core.policies[t.Call.To.Tenant] == nil:
		o.deadLetter(t, "the tenant is not configured")
	case t.Call.To.IsExternal():
		o.retryConsumer(t)
	default:
		o.run(t)
	}
}

// holdUnknown leaves a tell with an unknown method in the outbox, and all that follow it. A server
// that knows the method delivers them when it starts. Dropping it would break a promise
// that another version of the server has made.
func (o *outbox) holdUnknown(t *entity.Tell) {
	o.mu.Lock()
	if o.blocked == nil {
		o.blocked = map[entity.Ref]int{}
	}
	o.blocked[t.Call.To]++
	o.mu.Unlock()
	o.core.logUnknownMethod(t.Method())
}

// logUnknownMethod logs, once for each method, that a command with an unknown method is waiting.
func (c *Core) logUnknownMethod(method string) {
	if _, logged := c.unknown.LoadOrStore(method, true); !logged {
		c.Log.Warn("a command is waiting because this server does not know its method; start a version that does", "method", method)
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

// retryConsumer lets a consumer handle an event again.
func (o *outbox) retryConsumer(t *entity.Tell) {
	if f := o.core.consumers.byName[t.Method()]; f != nil { // If not, it stays until a server starts that has the consumer.
		f.handle(entity.JournalEntry{Ref: t.From, Seq: t.Number}, func(err error, panicked bool) { o.consumerDone(t, err, panicked) })
	}
}

// consumerDone ends an attempt of a consumer. If it has failed and the event has waited for too long,
// the event becomes a dead letter with the last error. One that is old because the server was down,
// or because it is replayed, still gets an attempt.
func (o *outbox) consumerDone(t *entity.Tell, err error, panicked bool) {
	c := o.core
	giveUp := TaskGiveUp.Of(c.policies[t.From.Tenant])
	if now := c.Now(); t.At.After(now) {
		t.At = now // The clock was ahead when it was stored.
	}
	switch {
	case err == nil:
		o.remove(t, t.Done())
	case panicked:
		o.panicked(t, err.Error())
	case c.Now().Sub(t.At) > giveUp:
		o.deadLetter(t, "it has failed for "+giveUp.String()+": "+err.Error())
	default:
		o.scheduleRetry(t)
	}
}

// adopt takes over an event that a consumer is handling for the first time.
func (o *outbox) adopt(t *entity.Tell) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.pair(t).queue(t)
	o.core.metrics.tells.Inc()
}

// newest returns the number of the last tell of a pair that is in memory, and whether any is.
func (o *outbox) newest(of pair) (number uint64, any bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	q := o.pairs[of]
	if q == nil || q.last == nil {
		return 0, q != nil
	}
	return q.last.Number, true
}

// pendingFor reports whether tells are on their way to an entity, and whether one of them waits for another version.
func (o *outbox) pendingFor(to entity.Ref) (some, stuck bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.to[to] > 0, o.blocked[to] > 0
}

// holds reports whether a tell that was received may be delivered again. Such a tell is in memory, for it is the first of
// its pair or a replayed one.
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
	if it.job != nil && it.job.IsTell() {
		o.finishTurn(it.job.tell)
	}
	switch {
	case it.removedTell != nil:
		o.next(it.removedTell)
	case it.job == nil || !it.job.IsTell():
	case it.out.Panic != "", it.out.Fault != nil:
		o.panicked(it.job.tell, it.out.Err.Msg)
	case it.out.ExceededLimit != "":
		o.deadLetter(it.job.tell, "it exceeds the limits of one step: "+it.out.ExceededLimit) // The next attempt would, too.
	case it.out.Err != nil && it.out.Err.Code == entity.Overloaded:
		o.scheduleRetry(it.job.tell)
	default:
		o.remove(it.job.tell, it.job.tell.Done())
	}
}

// panicked retries a tell a few times, then dead-letters it.
func (o *outbox) panicked(t *entity.Tell, reason string) {
	o.mu.Lock()
	q := o.pairs[pairOf(t)]
	if q == nil || q.tells[0].Number != t.Number || q.waiting {
		o.mu.Unlock()
		return // A copy that came late.
	}
	q.panics++
	tries := q.panics
	o.mu.Unlock()
	switch {
	case tries < maxTries:
		o.scheduleRetry(t)
	case tries == maxTries: // If there are more, it is being dead-lettered already.
		o.deadLetter(t, reason)
	}
}

// scheduleRetry delivers a tell once more, after a delay. If several copies of it fail, it is
// retried once; if it has left the outbox meanwhile, not at all.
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
		wait += wait * time.Duration(t.From.ID%jitterSteps) / jitterSteps // So that not all are retried at the same time.
	}
	q.waiting = true
	q.waits++
	waits := q.waits
	o.core.Scheduler.After(wait, func() { o.retry(q, t, waits) })
}

// retry ends a wait of a tell, unless that has ended already.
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
	o.core.Log.Error("something could not be delivered, and is a dead letter now", "for", t.Method(), "reason", reason)
	o.remove(t, t.DeadLetter(reason, o.core.Now()))
}

// remove removes a tell from the outbox. No Step reads its row, so the write needs no job of
// the entity.
func (o *outbox) remove(t *entity.Tell, writes []entity.Write) {
	o.mu.Lock()
	q := o.pairs[pairOf(t)]
	current := q != nil && q.tells[0].Number == t.Number
	o.mu.Unlock()
	if !current {
		return // A copy that came late: the tell has left already.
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
	c.wake(shardOf)
}

// next delivers the next tell of a pair after one has durably left the outbox. If there is
// none, the receiver is told to forget the number of the last one.
func (o *outbox) next(gone *entity.Tell) {
	o.finishTurn(gone) // A copy of it may have been running.
	o.mu.Lock()
	q := o.pairs[pairOf(gone)]
	if q == nil || q.tells[0].Number != gone.Number {
		o.mu.Unlock()
		return
	}
	q.tells, q.panics, q.waits, q.waiting, q.held = q.tells[1:], 0, 0, false, false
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
		if o.to[gone.Call.To]--; o.to[gone.Call.To] == 0 {
			delete(o.to, gone.Call.To)
		}
	}
	o.mu.Unlock()
	o.core.metrics.tells.Dec()
	if gone.Replayed {
		o.replaying.Add(-1)
	}
	if following != nil {
		o.deliver(following)
		if !following.Replayed && !gone.Replayed {
			return
		}
	}
	if o.core.policies[gone.Call.To.Tenant] != nil && !gone.Call.To.IsExternal() {
		o.core.post(gone.Call.To, &Job{tell: gone, clearsInbox: true}, 0)
	}
}

// refill reads the next tells of a pair from the store when those in memory have left.
// Replayed dead letters are skipped: they are queued when they are released. o.mu is held.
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

// Settled reports whether nothing is in progress: every call is released, and every tell within this
// server is delivered, except those that wait for another version.
func (c *Core) Settled() bool {
	if !c.Idle() {
		return false
	}
	c.outbox.mu.Lock()
	defer c.outbox.mu.Unlock()
	for to, q := range c.outbox.pairs {
		if !to.to.IsExternal() && !q.tells[0].Unknown {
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
		return 0, errors.New("another replay of dead letters is not finished")
	}
	defer c.outbox.replaying.Add(-1)
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	n := 0
	for shard := range uint16(entity.Shards) {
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
