package host

import (
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// In a cluster, a commit's replies and events share one log entry with its rows. Every node therefore
// publishes exactly the durable events, once and in order, across leader changes. A node that is caught up
// also knows which of its calls never ran.

// ReplicatedLog makes the commits of a Core durable on a majority of a cluster's nodes.
type ReplicatedLog interface {
	// Append returns nil once the writes are durable and applied to this node's store. Every node passes b
	// to BeforeApply and Publish. After an error the entry's fate is unknown, and the Core must stop.
	Append(writes []entity.Write, b *CommitResults) error
	// Signal broadcasts signals to every node's Replica.Signal, ordered after the last Append. They are
	// not stored, and may be lost.
	Signal(signals []*entity.Event)
}

// CallID identifies a call within a cluster.
type CallID struct {
	Router uint64 // chosen randomly by each node at startup; 0 means no id
	Number uint64
}

// CommitResults holds the replies and events that are replicated with a commit's writes.
type CommitResults struct {
	Revision  uint64   // commit number; 0 if nothing was written
	Written   []uint64 // numbers of the modified entities
	Journaled bool     // the commit wrote a journal row
	Calls     []CallResult
}

// CallResult is the result of a call and the events published after it. Either may be absent.
type CallResult struct {
	ID           CallID
	Result       entity.Result
	TellsPending bool // the target user has undelivered tells
	Events       []*entity.Event

	// To and Done are set by the node that awaits the result.
	To   entity.Ref
	Done func(entity.Result)
}

// SubmitWithID is like Submit for a command in a cluster. Its result, even an error, is delivered in a
// CommitResults.
func (c *Core) SubmitWithID(call *entity.Call, t CallID) {
	if !c.Owns(call.To) {
		c.Refuse(t, ErrShardMoved)
		return
	}
	j := &Job{call: call, id: t}
	if r, now := c.command(j); now {
		c.push(call.To.Shard(), commitItem{job: j, out: entity.Outcome{Reply: r.Reply, Err: r.Err}})
	}
}

// Refuse replies with an error to a command that cannot be submitted.
func (c *Core) Refuse(t CallID, why *entity.Error) {
	c.push(0, commitItem{job: &Job{id: t}, out: entity.Outcome{Err: why}})
}

// replicate appends a group to the replicated log. All earlier groups must have been released.
func (c *Core) replicate(g *Group, journaled bool) error {
	b := &CommitResults{Revision: g.revision, Journaled: journaled, Calls: make([]CallResult, 0, len(g.items))}
	told := map[entity.Ref]bool{}
	for i := range g.items {
		it := &g.items[i]
		n := CallResult{Events: it.out.Events}
		if j := it.job; j != nil && (j.done != nil || j.id.Router != 0) {
			n.ID = j.id
			n.Done = j.done
			n.Result = it.result()
		}
		if n.ID.Router != 0 && it.activation != nil && it.activation.Ref().Kind == pb.Kind_USER {
			n.TellsPending, _ = c.outbox.pendingFor(it.activation.Ref())
			n.TellsPending = n.TellsPending || told[it.activation.Ref()]
		}
		if n.Done != nil || n.ID.Router != 0 || len(n.Events) > 0 {
			b.Calls = append(b.Calls, n)
		}
		if id, ok := it.writtenEntity(); ok {
			b.Written = append(b.Written, id)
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

// BeforeApply must be called before a commit's rows become readable.
func (r *Replica) BeforeApply(writes []entity.Write, b *CommitResults) {
	for _, id := range b.Written {
		r.lastWrites.record(id, b.Revision)
	}
	if b.Revision != 0 {
		r.lastWrites.recordDialogs(writes, b.Revision)
	}
	if b.Journaled {
		r.journaled.Store(b.Revision)
	}
}

// AfterApply must be called once a commit's rows are readable, before the next commit is applied.
func (r *Replica) AfterApply(revision uint64) {
	if revision == 0 || r.lastWrites.last(entity.TenantRegistry) != revision {
		return
	}
	view := r.Storage.Snapshot()
	defer r.closeView(view)
	err := r.readDeletions(view)
	if err == nil && r.LoadStoredTenants != nil {
		err = r.LoadStoredTenants(false)
	}
	if err != nil {
		r.Fatal(err)
	}
}

// Publish delivers a commit's replies and events once its rows are readable. Call Publish and Signal from
// one goroutine, in log order.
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

// Signal delivers signals to the listener.
func (r *Replica) Signal(signals []*entity.Event) {
	r.publishAll(signals)
	r.finishCommit(0)
}

// pendingRecipients holds the users who had undelivered tells when one of their calls was recently
// answered. InitialPositions uses it on nodes that do not lead, which have no outbox.
type pendingRecipients struct {
	mu    sync.Mutex // guards the fields below
	since time.Duration
	users map[entity.Ref]bool
}

// recipientTTL is the lifetime of the pendingRecipients set. It can be short, because InitialPositions
// immediately follows the reply to a connecting device.
const recipientTTL = time.Second

func (a *pendingRecipients) add(user entity.Ref, now time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.users == nil {
		a.users = map[entity.Ref]bool{}
		a.since = now
	}
	a.users[user] = true
}

func (a *pendingRecipients) has(user entity.Ref) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.users[user]
}

// expire clears the set once it is older than recipientTTL. It is called between commits.
func (a *pendingRecipients) expire(now time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if now-a.since > recipientTTL {
		a.users = nil
	}
}
