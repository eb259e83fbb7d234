package host

import (
	"sync"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// In a cluster, answers and events are in the same entry of the log as the rows. So every node publishes exactly what is
// durable, once and in order, whoever leads; and a node that has all entries knows which of its calls were never run.

// ReplicatedLog makes the commits of a Core durable on a majority of a cluster's nodes.
type ReplicatedLog interface {
	// Append returns nil when the writes are durable and this node's store has them. Each node then passes the CommitResults to
	// Expect and Publish. After an error nobody knows whether that will happen, and the Core must end.
	Append(writes []entity.Write, b *CommitResults) error
	// Signal has all nodes pass signals to Signal, after the last CommitResults. They are not stored, and may be lost.
	Signal(signals []*entity.Event)
}

// CallID identifies a call within a cluster.
type CallID struct {
	Router uint64 // drawn by each node at its start; 0: there is no id
	Number uint64
}

// CommitResults holds the replies and events that are replicated with a commit's writes.
type CommitResults struct {
	Revision  uint64   // of its commit; 0: it wrote nothing
	Written   []uint64 // the numbers of the entities whose rows it has changed
	Journaled bool     // it has a row in the journal
	Calls     []CallResult
}

// CallResult is the result of a call and the events published after it. Either may be absent.
type CallResult struct {
	ID           CallID
	Result       entity.Result
	TellsPending bool // tells are on their way to the user whose entity has run the call
	Events       []*entity.Event

	// These are set by the node that waits for the result.
	To   entity.Ref
	Done func(entity.Result)
}

// SubmitWithID is Submit for a command in a cluster. Its result is in a CommitResults, also if it is refused.
func (c *Core) SubmitWithID(call *entity.Call, t CallID) {
	j := &Job{call: call, id: t}
	if r, now := c.command(j); now {
		c.push(call.To.Shard(), commitItem{job: j, out: entity.Outcome{Reply: r.Reply, Err: r.Err}})
	}
}

// Refuse answers a command that cannot be ordered.
func (c *Core) Refuse(t CallID, why *entity.Error) {
	c.push(0, commitItem{job: &Job{id: t}, out: entity.Outcome{Err: why}})
}

// replicate appends a group to the log. All groups before it are released.
func (c *Core) replicate(g *Group, journaled bool) error {
	b := &CommitResults{Revision: g.revision, Journaled: journaled, Calls: make([]CallResult, 0, len(g.items))}
	told := map[entity.Ref]bool{}
	for i := range g.items {
		it := &g.items[i]
		n := CallResult{Events: it.out.Events}
		if j := it.job; j != nil && (j.done != nil || j.id.Router != 0) {
			n.ID, n.Done, n.Result = j.id, j.done, it.result()
		}
		if n.ID.Router != 0 && it.activation != nil && it.activation.Ref().Kind == pb.Kind_USER {
			n.TellsPending, _ = c.outbox.pendingFor(it.activation.Ref())
			n.TellsPending = n.TellsPending || told[it.activation.Ref()]
		}
		if n.Done != nil || n.ID.Router != 0 || len(n.Events) > 0 {
			b.Calls = append(b.Calls, n)
		}
		if it.activation != nil && len(it.out.Writes) > 0 {
			b.Written = append(b.Written, it.activation.Ref().ID)
		}
		for _, t := range it.out.Tells {
			told[t.Call.To] = true
		}
	}
	if len(g.writes) == 0 && len(b.Calls) == 0 {
		return nil
	}
	return c.replicatedLog.Append(g.writes, b)
}

// BeforeApply is called before the rows of a CommitResults can be read.
func (r *Replica) BeforeApply(b *CommitResults) {
	for _, id := range b.Written {
		r.lastWrites.record(id, b.Revision)
	}
	if b.Journaled {
		r.journaled.Store(b.Revision)
	}
}

// Publish passes on a CommitResults whose rows can be read. One goroutine calls it and Signal, in the order of the log.
func (r *Replica) Publish(b *CommitResults) {
	for i := range b.Calls {
		n := &b.Calls[i]
		if n.Done != nil {
			if n.TellsPending {
				r.recipients.add(n.To, r.Clock.Elapsed())
			}
			r.result(n.Done, n.Result)
		}
		r.publishAll(n.Events)
	}
	r.recipients.expire(r.Clock.Elapsed())
	r.finishCommit(b.Revision)
}

// Signal passes on signals.
func (r *Replica) Signal(signals []*entity.Event) {
	r.publishAll(signals)
	r.finishCommit(0)
}

// pendingRecipients holds the users who had undelivered tells when one of their calls was recently
// answered. InitialPositions uses it on nodes that do not lead, which have no outbox.
type pendingRecipients struct {
	mu    sync.Mutex // guards what is below
	since time.Duration
	users map[entity.Ref]bool
}

// recipientTTL is how long they are kept. Welcome follows at once when a device is answered.
const recipientTTL = time.Second

func (a *pendingRecipients) add(user entity.Ref, now time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.users == nil {
		a.users, a.since = map[entity.Ref]bool{}, now
	}
	a.users[user] = true
}

func (a *pendingRecipients) has(user entity.Ref) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.users[user]
}

// expire is called between two commits.
func (a *pendingRecipients) expire(now time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if now-a.since > recipientTTL {
		a.users = nil
	}
}
