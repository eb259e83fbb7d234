package main

import (
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"
)

// A fault is a failure scenario. Its do function injects the failure, waits, and repairs it.
type fault struct {
	name   string
	weight int // relative frequency; lower for slow faults
	do     func(*injection)
}

var faults = []fault{
	{"kill", 16, func(b *injection) {
		b.victim.kill()
		b.awaitFailover()
		b.victim.start()
	}},
	{"kill-twice", 4, (*injection).killTwice},
	{"kill-two", 3, (*injection).killTwo},
	{"term", 9, (*injection).term},
	{"pause", 14, (*injection).pause},
	{"cut", 12, (*injection).isolate},
	{"cut-out", 5, func(b *injection) {
		defer b.partition([]route{{b.victim, b.rest()[0]}, {b.victim, b.rest()[1]}})()
		b.awaitFailover()
	}},
	{"cut-in", 5, func(b *injection) {
		defer b.partition([]route{{b.rest()[0], b.victim}, {b.rest()[1], b.victim}})()
		b.awaitFailover()
	}},
	{"cut-one-link", 4, (*injection).cutOneLink},
	{"cut-all", 2, (*injection).cutAll},
	{"power", 7, func(b *injection) {
		b.victim.failDisk()
		b.victim.kill()
		b.awaitFailover()
		b.victim.reboot()
	}},
	{"power-of-all", 3, (*injection).powerLossAll},
	{"disk-fails", 5, (*injection).diskFails},
	{"disk-low", 2, func(b *injection) {
		defer b.victim.fill(lowBytes)()
		b.sleep(noticeDisk)
		b.awaitFailover()
	}},
	{"disk-full", 3, (*injection).diskFull},
	{"disk-frozen", 4, (*injection).diskFrozen},
	{"cut-long", 1, func(b *injection) {
		b.duration = long
		b.isolate()
	}},
	{"pause-long", 1, func(b *injection) {
		b.duration = long
		b.pause()
	}},
	{"frozen-long", 1, func(b *injection) {
		b.duration = long
		b.diskFrozen()
	}},
	{"kill-long", 1, (*injection).killLong},
	{"emptied", 1, (*injection).replaceWithEmpty},
}

// seamless lists the events that must not disconnect a gateway's users: a split, and the loss of one node per set.
var seamless = []string{"split", "kill-leaders", "kill", "kill-twice", "kill-long", "power", "emptied"}

const (
	// brief is the maximum duration of a follower fault. election is the maximum duration of a fault that
	// should end mid-election.
	brief, election = 600 * time.Millisecond, 1200 * time.Millisecond
	// long is enough time for an isolated node to disconnect its clients, and for the other nodes to
	// truncate their logs.
	long = 7 * time.Second
	// starting is about how long a server takes to start.
	starting = 300 * time.Millisecond
	// noticeDisk is how long a server takes to detect low disk space.
	noticeDisk = time.Second
	// lowBytes is below storage.min_free_bytes, but leaves enough space to keep running.
	lowBytes = 64 << 20
)

// injection is one occurrence of a fault.
type injection struct {
	*testbed
	leader, victim *node
	leads          bool          // the victim is the leader
	duration       time.Duration // minimum duration
	failover       time.Duration // 0 if not measured

	// These cover the time until full recovery.
	gap     time.Duration // longest gap between any two acks
	slowest time.Duration // longest wait for one message's ack
	dropped uint64        // users that were disconnected
}

// measure waits until all messages have arrived, and records how the named fault affected the users.
func (i *injection) measure(name string) {
	if i.err == nil {
		i.gap, i.err = i.load.LongestStall()
	}
	if i.err == nil {
		i.must(i.load.Drain())
	}
	if i.err == nil {
		i.slowest, i.dropped, i.err = i.load.Impact()
	}
	i.note("longest gap %v, slowest ack %v, %d disconnects", i.gap, i.slowest, i.dropped)
	if i.dropped > 0 && i.gateways != nil && slices.Contains(seamless, name) {
		i.must(fmt.Errorf("%d users were disconnected from their gateways", i.dropped))
	}
}

func (i *injection) rest() []*node { return i.others(i.victim) }

// awaitFailover waits until the cluster serves requests without the victim. One time in four it returns
// early, so that the victim comes back mid-failover.
func (i *injection) awaitFailover() {
	end := time.Now().Add(i.duration)
	defer func() { i.sleep(time.Until(end)) }()
	switch early := i.random.IntN(4) == 0; {
	case early:
		i.upTo(election)
	case i.leads:
		i.await("another leader", func() bool {
			leader := i.rest()[0].status().Leader
			return leader != "" && leader != i.victim.name
		})
		i.failover = i.awaitService()
	default:
		i.upTo(brief)
		i.awaitService()
	}
}

// awaitService waits until a new message is acknowledged, and returns the longest gap between acks. With
// several sets, the others keep acknowledging, so after a leader's fault it waits for all messages instead, and
// returns the slowest ack.
func (i *injection) awaitService() (silence time.Duration) {
	if i.err == nil {
		silence, i.err = i.load.LongestStall()
	}
	if i.err == nil && i.leads && len(i.leaders) > 1 {
		i.err = i.load.Drain()
		if i.err == nil {
			silence, _, i.err = i.load.Impact()
		}
	}
	return silence
}

func (i *injection) killTwice() {
	i.victim.kill()
	i.victim.start()
	i.upTo(starting)
	i.victim.kill()
	i.victim.start()
}

// killLong keeps a node down until it needs a full copy of the store, then kills it again around the time
// of the transfer.
func (i *injection) killLong() {
	i.duration = long
	i.victim.kill()
	i.awaitFailover()
	i.victim.start()
	i.upTo(2 * starting)
	i.victim.kill()
	i.victim.start()
}

func (i *injection) killTwo() {
	second := i.rest()[i.random.IntN(nodeCount-1)]
	i.victim.kill()
	i.upTo(election)
	second.kill()
	i.victim.start() // It may be missing acknowledged entries.
	i.awaitService()
	second.start()
}

func (i *injection) term() {
	n := i.victim
	n.mayEnd = true
	n.signal(syscall.SIGTERM)
	i.await("the node to stop", n.ended)
	if i.err == nil && !n.process.ProcessState.Success() {
		i.must(fmt.Errorf("%s exited with %v", n.name, n.process.ProcessState))
	}
	n.kill()
	i.awaitFailover()
	n.start()
}

func (i *injection) pause() {
	i.victim.signal(syscall.SIGSTOP)
	i.awaitFailover()
	i.victim.signal(syscall.SIGCONT)
}

// isolate partitions a node from its set and, half of the time, from the gateways and the other sets too.
func (i *injection) isolate() {
	peers := i.rest()
	if i.gateways != nil && i.random.IntN(2) == 0 {
		i.note("%s is also cut from all other processes", i.victim.name)
		peers = slices.DeleteFunc(i.processes(), func(n *node) bool { return n == i.victim })
	}
	defer i.partition(routesBetween(i.victim, peers...))()
	i.awaitFailover()
}

// cutOneLink partitions the leader from one follower. Both can still reach the third node.
func (i *injection) cutOneLink() {
	i.leads = false
	defer i.partition(routesBetween(i.leader, i.others(i.leader)[i.random.IntN(nodeCount-1)]))()
	i.upTo(election)
	i.awaitFailover()
}

func (i *injection) cutAll() {
	i.leads = true
	defer i.partition(append(routesBetween(i.victim, i.rest()...), routesBetween(i.rest()[0], i.rest()[1])...))()
	i.upTo(election)
}

// powerLossAll drops unsynced writes on all nodes. The others must then restore service without data loss
// before the victim restarts.
func (i *injection) powerLossAll() {
	i.leads = true
	for _, n := range i.nodes {
		n.failDisk()
	}
	for _, n := range i.nodes {
		n.kill()
	}
	for _, n := range i.nodes {
		if n != i.victim {
			n.reboot()
		}
	}
	i.awaitService()
	i.victim.reboot()
}

func (i *injection) diskFails() {
	i.victim.failDisk()
	i.await("the node to exit after a disk failure", i.victim.ended)
	i.awaitFailover()
	i.victim.reboot()
}

func (i *injection) diskFrozen() {
	i.victim.freeze()
	i.awaitFailover()
	i.victim.thaw()
}

// diskFull fills the disk completely. The node may exit, or keep writing to preallocated files.
func (i *injection) diskFull() {
	n := i.victim
	n.mayEnd = true
	free := n.fill(0)
	i.upTo(2 * noticeDisk)
	i.awaitFailover()
	free()
	i.await("the node to exit or detect free space", func() bool {
		return n.ended() || i.hasRoom(n)
	})
	if n.ended() {
		n.kill()
		n.start()
	}
	n.mayEnd = false
}

func (i *injection) hasRoom(n *node) bool {
	for _, said := range n.status().Nodes {
		if said.Name == n.name {
			return !said.DiskLow
		}
	}
	return false
}

// replaceWithEmpty wipes a node's data directory and rejoins the node under the same name.
func (i *injection) replaceWithEmpty() {
	i.victim.kill()
	i.must(os.RemoveAll(i.victim.DataDir))
	i.awaitFailover()
	i.victim.join(i.rest()[0])
}
