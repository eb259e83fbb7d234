package sim

import (
	"fmt"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/storage"
)

// Node is one run of a Cluster member, from startup to crash.
type Node struct {
	*host.Replica

	c        *Cluster
	db       *storage.DB
	endpoint Endpoint
	queries  []func()
	heads    map[entity.Ref]uint64 // last seq of each log that was published or present at startup
	stopped  bool
}

// Start starts a node on a store.
func (c *Cluster) Start(db *storage.DB, endpoint Endpoint) (n *Node, err error) {
	n = &Node{c: c, db: db, endpoint: endpoint, heads: map[entity.Ref]uint64{}}
	config := c.w.config(db)
	config.Scheduler = queryScheduler{c.w, n}
	config.Listener = nodeListener{n}
	if n.Replica, err = host.NewReplica(config); err != nil {
		return nil, err
	}
	revision := n.revision()
	for at, e := range c.events {
		if e.committed && e.Revision <= revision {
			n.heads[at.ref] = max(n.heads[at.ref], at.seq)
		}
	}
	c.nodes = append(c.nodes, n)
	return n, nil
}

// End removes the node from the cluster after a power failure.
func (n *Node) End() {
	c := n.c
	n.stopped = true
	if c.last != nil && c.last.node == n {
		c.last.End()
	}
	c.nodes = slices.DeleteFunc(c.nodes, func(other *Node) bool { return other == n })
	c.leave(n)
}

func (n *Node) String() string { return n.endpoint.String() }

// revision returns the last revision in the node's store.
func (n *Node) revision() uint64 {
	revision, _, err := entity.ReadRevision(n.db)
	if err != nil {
		n.c.w.fail("read the last commit: %w", err)
	}
	return revision
}

// caughtUp reports whether the node is at the leader's revision, and therefore matches the durable model.
func (n *Node) caughtUp() bool { return n.c.term != nil && n.revision() == n.c.term.node.revision() }

// queryScheduler is the Scheduler of a node's queries.
type queryScheduler struct {
	*world
	n *Node
}

func (p queryScheduler) Query(f func()) bool {
	p.n.queries = append(p.n.queries, f)
	return true
}

// nodeListener is the Listener of a node.
type nodeListener struct{ n *Node }

// Published checks that the node publishes only committed events, exactly once, in order, and after their
// rows are visible.
func (l nodeListener) Published(e *entity.Event) {
	n := l.n
	c := l.n.c
	if e.Seq == 0 {
		return // Signals are unordered and may be lost.
	}
	switch want := c.events[logPosition{e.Ref, e.Seq}]; {
	case want.Event == nil || !want.committed:
		c.w.fail("%s has published event %d of %s, which is not committed", n, e.Seq, e.Ref)
	case e.Seq != n.heads[e.Ref]+1:
		c.w.fail("%s has published event %d of %s after %d", n, e.Seq, e.Ref, n.heads[e.Ref])
	case e != want.Event && describe(e) != describe(want.Event):
		c.w.fail("%s has published\n%s\nwant\n%s", n, describe(e), describe(want.Event))
	case e.Revision > n.revision():
		c.w.fail("%s published event %d of %s before applying its rows", n, e.Seq, e.Ref)
	}
	n.heads[e.Ref] = e.Seq
	c.releasedRevision = max(c.releasedRevision, e.Revision)
	c.Counts["events published"]++
}

func (nodeListener) Released() {}

func describe(e *entity.Event) string {
	return fmt.Sprint(Format(entity.Outcome{Events: []*entity.Event{e}}), e.Revision, e.At, e.By, e.LastFor, e.Stubbed, e.Audience)
}

// Term is a period in which one node is the leader and runs the entities.
type Term struct {
	*host.Core

	node   *Node
	number uint64
	wake   func()
	over   bool
	busy   bool // a call to Commit is pending or running
}

// Lead starts a term on n, which must have applied all entries from earlier terms. The term calls wake
// when it needs a call to Commit. If a later term has already started, the returned term is already over.
func (n *Node) Lead(number uint64, wake func()) *Term {
	c := n.c
	w := n.c.w
	t := &Term{node: n, number: number, wake: wake}
	if c.last != nil {
		t.over = number < c.last.number
		if t.over {
			return t
		}
		c.last.End()
	}
	w.trace("%s leads", n)
	c.last = t
	w.db = n.db
	if c.inFlight != nil && c.inFlight.committed {
		w.check.onSync()
	}
	c.queued = &batch{term: number}
	c.inFlight = nil
	w.check.inFlight = commitState{}
	if err := w.check.checkAfterCrash(); err != nil {
		w.fail("%s begins to lead: %w", n, err)
	}
	return t
}

// Open starts the entities and reports whether they are running. It may block in log.Append, and returns
// any error from it.
func (t *Term) Open(log host.ReplicatedLog) (bool, error) {
	c := t.node.c
	if t.over {
		return false, nil
	}
	core, err := t.node.NewCore(termScheduler{c.w, t}, log)
	c.w.interruptAnswers()
	if err != nil {
		return false, err
	}
	if t.over {
		core.End()
		return false, nil
	}
	t.Core = core
	c.w.core = core
	c.term = t
	t.Tick()
	return true, nil
}

// End ends the term. Call it when the node learns that it has lost leadership.
func (t *Term) End() {
	if t.over {
		return
	}
	t.over = true
	if t.Core != nil {
		t.Core.End()
	}
	c := t.node.c
	c.term = nil
	c.w.queues = nil
	c.w.queries = nil
	c.w.timers = nil
}

// Commit commits all pending groups. It blocks in the log's Append, and returns any error from it.
func (t *Term) Commit() error {
	c := t.node.c
	for !t.over {
		g := t.Take()
		if g == nil {
			break
		}
		c.w.check.onTake()
		c.inFlight = c.queued
		c.queued = &batch{term: t.number}
		if err := t.Sync(g); err != nil || t.over {
			return err
		}
		t.Applied(t.node) // An empty group never reaches the log.
		t.Release(g)
	}
	t.busy = false
	return nil
}

// Applied is called when a node has applied the term's last group.
func (t *Term) Applied(by *Node) {
	c := t.node.c
	if c.last != t || c.inFlight == nil {
		return // Already recorded by this leader or its successor.
	}
	c.inFlight.committed = true
	if by == t.node {
		c.w.check.onSync()
		c.inFlight = nil
	}
}

// termScheduler is the Scheduler of a Term. It drops all work once the term is over.
type termScheduler struct {
	*world
	t *Term
}

func (s termScheduler) Send(b *host.Activation, j *host.Job) {
	if !s.t.over {
		s.world.Send(b, j)
	}
}

func (s termScheduler) Wake() {
	s.t.busy = true
	s.t.wake()
}

func (s termScheduler) Query(f func()) bool { return !s.t.over && s.world.Query(f) }

func (s termScheduler) After(d time.Duration, f func()) (stop func() bool) {
	if s.t.over {
		return func() bool { return true }
	}
	return s.world.After(d, f)
}
