package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/storage"
)

// Machines simulates the Raft log, disks and network under a Cluster, including faults. It makes progress
// only during Advance and Settle. Its clock is independent of the entities' clock, which may advance by
// hours between two heartbeats.
type Machines interface {
	Advance(time.Duration)
	// StartFaults and StopFaults turn fault injection on and off.
	StartFaults()
	StopFaults()
	// CutAllPower briefly cuts the power to all nodes.
	CutAllPower()
	// Settle waits until done is true and all nodes have applied everything, and compares their stores.
	Settle(what string, done func() bool)
	Err() error
}

// Cluster runs the crash simulation's workload and oracle on several nodes. Machines determines when each
// Node starts, leads and stops. Clients connect to random nodes and retry unanswered calls elsewhere.
//
// The models track the latest leader. A deposed leader runs no more Steps, even before it learns of its
// successor, but its last group may still be in flight. The oracle has only one durable state, so each
// query waits until its node has reached exactly that state.
type Cluster struct {
	// NewIDs enables a deliberate client bug: retries use a new request ID.
	NewIDs bool
	// Counts holds named counters of simulation events.
	Counts map[string]int

	*driver
	machines Machines
	nodes    []*Node // running nodes
	term     *Term   // nil while there is no leader
	last     *Term   // the most recently started term

	queued, inFlight *batch // Steps since the last Take, and Steps being committed; may be nil
	events           map[logPosition]emittedEvent
	releasedRevision uint64 // highest revision exposed to any client
	clients
}

// A batch is the Steps that are committed as one group.
type batch struct {
	term      uint64
	committed bool // applied by at least one node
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

// Bootstrap initializes the store that all nodes start from.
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

// tick advances the machines by a random duration below most, and reconnects clients.
func (c *Cluster) tick(most time.Duration) {
	c.machines.Advance(time.Duration(c.w.rng.Int64N(int64(most))))
	c.reconnect()
}

// query runs one pending query. It returns false if no query is ready.
func (c *Cluster) query() bool {
	first := c.w.rng.IntN(len(c.nodes) + 1)
	for i := range len(c.nodes) + 1 {
		queries := &c.w.queries // The leader's consumer callbacks and asks.
		if at := (first + i) % (len(c.nodes) + 1); at < len(c.nodes) {
			queries = &c.nodes[at].queries
			if len(*queries) > 0 && !c.nodes[at].caughtUp() {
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
	// ticksPerSecond is the average number of ticks that settle runs per second of machine time.
	ticksPerSecond = 500
	// maxIdleTicks is the number of consecutive ticks without progress after which settle fails.
	maxIdleTicks = 60 * ticksPerSecond
)

// settle runs until there is a leader and no pending work.
func (c *Cluster) settle() {
	w := c.w
	for lapses := 0; c.Err() == nil; {
		switch waits := c.waitsFor(); {
		case c.term != nil && len(w.queues) > 0:
			w.runNextJob()
			lapses = 0
		case c.term != nil && c.query():
		case waits != "" && lapses == maxIdleTicks:
			w.fail("no progress: %s", waits)
		case waits != "":
			c.tick(4 * time.Millisecond)
			lapses++
			if lapses%ticksPerSecond == 0 && c.term != nil {
				w.advance(time.Second) // Lets calls time out if an external service never responds.
			}
		case len(w.timers) == 0:
			return
		default:
			w.advance(time.Second)
		}
	}
}

// waitsFor describes the work that is still pending, or returns "" if the cluster is idle.
func (c *Cluster) waitsFor() string {
	switch {
	case c.term == nil:
		return "there is no leader"
	case c.term.busy:
		return "a commit is still pending"
	case c.unanswered > 0:
		return "a call is still pending"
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

// observe records a Step's outcome. call is nil unless a client triggered the Step.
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
	// Submit queues a command. If it returns an error, done is never called.
	Submit(call *entity.Call, done func(entity.Result)) *entity.Error
	// Confirm calls its callback with true once the node has applied all previously committed entries.
	Confirm(func(sure bool))
	// Idle reports whether the node has published all applied entries.
	Idle() bool
}
