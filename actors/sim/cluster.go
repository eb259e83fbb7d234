package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/host"
	"kith/storage"
)

// Machines are what the nodes of a Cluster run on: a log, disks and a network, with their faults. Only Advance and Settle let
// them work. Their time is not that of the entities, for which hours go by between two heartbeats.
type Machines interface {
	Advance(time.Duration)
	// StartFaults begins faults, and StopFaults ends them.
	StartFaults()
	StopFaults()
	// CutAllPower cuts the power of all for a moment.
	CutAllPower()
	// Settle waits until done is true and all nodes have applied everything, and compares their stores.
	Settle(what string, done func() bool)
	Err() error
}

// A Cluster is the crash simulation for several nodes: the same calls and the same oracle. The Machines say when a Node
// starts, leads and ends. Clients call through any of them, and repeat at another one what was not answered.
//
// The models follow the latest leader. An earlier one that knows nothing of it runs no more Steps, but its last group is
// still on its way. And the oracle knows one durable state, so a query waits until its node has exactly that.
type Cluster struct {
	// NewIDs is a mutant of the clients: they repeat a call with another request id.
	NewIDs bool
	// Counts gets how often each thing has happened.
	Counts map[string]int

	*driver
	machines Machines
	nodes    []*Node // that run
	term     *Term   // nil: nobody leads
	last     *Term   // the latest one that has begun

	queued, inFlight *batch // of the Steps since the last Take, and of the group that is being committed; nil: there is none
	events           map[logPosition]emittedEvent
	releasedRevision uint64 // the last commit of a node that has told a client something
	clients
}

// A batch is the Steps that are committed as one group.
type batch struct {
	term      uint64
	committed bool // some node has applied it
}

// A logPosition identifies an event in an entity's log.
type logPosition struct {
	ref entity.Ref
	seq uint64
}

// An emittedEvent is the latest event emitted at a logPosition, with the batch of its Step.
type emittedEvent struct {
	*entity.Event
	*batch
}

// NewCluster returns a Cluster without nodes.
func NewCluster(run Run, m Machines, features ...entity.Feature) (*Cluster, error) {
	d, err := newDriver(run, features)
	if err != nil {
		return nil, err
	}
	d.w.cluster = &Cluster{Counts: map[string]int{}, driver: d, machines: m, events: map[logPosition]emittedEvent{}, clients: newClients()}
	return d.w.cluster, nil
}

// Bootstrap prepares the store with which all nodes begin.
func (c *Cluster) Bootstrap(db *storage.DB) error {
	_, err := host.NewReplica(c.w.config(db))
	return err
}

// Run performs some random actions with faults enabled, and then the final checks. It returns the first failure.
func (c *Cluster) Run(steps int) error {
	c.settle()
	c.machines.StartFaults()
	for i := 0; i < steps && c.Err() == nil; i++ {
		c.step()
	}
	c.machines.StopFaults()
	for _, check := range []func(){c.compareNodes, c.finish, c.compareNodes} {
		if c.Err() == nil {
			check()
		}
	}
	return c.Err()
}

// Err returns the first failure.
func (c *Cluster) Err() error {
	c.w.failure = cmp.Or(c.w.failure, c.machines.Err())
	return c.w.failure
}

// step performs one random action.
func (c *Cluster) step() {
	w := c.w
	switch p := w.rng.IntN(1000); {
	case c.term == nil && p < 600:
		c.tick(50 * time.Millisecond)
	case c.term == nil:
		c.call()
	case p < 4:
		c.probePost()
	case p < 24:
		c.readLog()
	case p < 34:
		c.connect()
	case p < 64:
		c.sync(w.check.oracle.device(c.randomDeviceOwner()))
	case p < 84:
		w.advance(time.Duration(w.rng.IntN(90)) * time.Second)
		w.sweep()
	case p < 87:
		w.advance(time.Duration(w.rng.IntN(60)) * time.Hour)
	case p < 89:
		c.settleAndCheck()
	case p < 91:
		c.checkExport(c.caller(false))
	case p < 110:
		c.tick(100 * time.Millisecond)
	case p < 280:
		c.tick(3 * time.Millisecond)
	case p < 380 && c.query():
	case p < 740 && len(w.queues) > 0:
		w.runNextJob()
	default:
		c.call()
	}
}

// tick lets the machines work for at most some time.
func (c *Cluster) tick(most time.Duration) {
	c.machines.Advance(time.Duration(c.w.rng.Int64N(int64(most))))
	c.reconnect()
}

// query runs a query, and reports whether any could run.
func (c *Cluster) query() bool {
	first := c.w.rng.IntN(len(c.nodes) + 1)
	for i := range len(c.nodes) + 1 {
		queries := &c.w.queries // Those of the leader's consumers and questions.
		if at := (first + i) % (len(c.nodes) + 1); at < len(c.nodes) {
			if queries = &c.nodes[at].queries; len(*queries) > 0 && !c.nodes[at].caughtUp() {
				continue
			}
		}
		if len(*queries) > 0 {
			f := (*queries)[0]
			*queries = (*queries)[1:]
			f()
			return true
		}
	}
	return false
}

const (
	// ticksPerSecond is about how often settle lets the machines work in a second of theirs.
	ticksPerSecond = 500
	// maxIdleTicks is how often in a row it does so in vain.
	maxIdleTicks = 60 * ticksPerSecond
)

// settle runs until a node leads and there is nothing left to do.
func (c *Cluster) settle() {
	w := c.w
	for lapses := 0; c.Err() == nil; {
		switch waits := c.waitsFor(); {
		case c.term != nil && len(w.queues) > 0:
			w.runNextJob()
			lapses = 0
		case c.term != nil && c.query():
		case waits != "" && lapses == maxIdleTicks:
			w.fail("nothing happens any more, and %s", waits)
		case waits != "":
			c.tick(4 * time.Millisecond)
			if lapses++; lapses%ticksPerSecond == 0 && c.term != nil {
				w.advance(time.Second) // A call may wait for an answer from outside that never comes.
			}
		case len(w.timers) == 0:
			return
		default:
			w.advance(time.Second)
		}
	}
}

// waitsFor says what the machines still have to do, or returns "".
func (c *Cluster) waitsFor() string {
	switch {
	case c.term == nil:
		return "nobody leads"
	case c.term.busy:
		return "a commit has not ended"
	case c.unanswered > 0:
		return "a call is not answered"
	case slices.ContainsFunc(c.nodes, func(n *Node) bool { return len(n.queries) > 0 }):
		return "a node lacks the last commit"
	}
	return ""
}

// compareNodes checks that all nodes have the same rows, and have published every event.
func (c *Cluster) compareNodes() {
	c.settle()
	c.machines.Settle("the stores can be compared", func() bool { return true })
	c.machines.Advance(10 * time.Millisecond)
	for _, n := range c.nodes {
		for ref, last := range c.w.check.oracle.logs {
			if c.Err() == nil && n.caughtUp() && n.endpoint.Idle() && n.heads[ref] != last {
				c.w.fail("%s has published %s up to event %d, and the last one is %d", n, ref, n.heads[ref], last)
			}
		}
	}
}

// observe notes the outcome of a Step. call is nil if no client has asked for it.
func (c *Cluster) observe(call *entity.Call, out *entity.Outcome) {
	for _, e := range out.Events {
		c.events[logPosition{e.Ref, e.Seq}] = emittedEvent{e, c.queued}
	}
	if call != nil {
		c.onStep(c.attempts[call], out)
	}
}

func (c *Cluster) anyNode() *Node { return c.nodes[c.w.rng.IntN(len(c.nodes))] }

// An Endpoint accepts client calls for a Node.
type Endpoint interface {
	fmt.Stringer
	// Submit returns an error instead of calling done if it does not take a command.
	Submit(call *entity.Call, done func(entity.Result)) *entity.Error
	// Confirm says true when the node has everything that was committed before.
	Confirm(func(sure bool))
	// Idle reports whether the node has passed on all that it has applied.
	Idle() bool
}
