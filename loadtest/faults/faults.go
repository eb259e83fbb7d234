package main

import (
	"fmt"
	"os"
	"syscall"
	"time"
)

// A fault breaks something, waits, and repairs it.
type fault struct {
	name   string
	weight int // those that take long are rare
	do     func(*injection)
}

var faults = []fault{
	{"kill", 16, func(b *injection) { b.victim.kill(); b.awaitFailover(); b.victim.start() }},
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
	{"power", 7, func(b *injection) { b.victim.failDisk(); b.victim.kill(); b.awaitFailover(); b.victim.reboot() }},
	{"power-of-all", 3, (*injection).powerLossAll},
	{"disk-fails", 5, (*injection).diskFails},
	{"disk-low", 2, func(b *injection) { defer b.victim.fill(lowBytes)(); b.sleep(noticeDisk); b.awaitFailover() }},
	{"disk-full", 3, (*injection).diskFull},
	{"disk-frozen", 4, (*injection).diskFrozen},
	{"cut-long", 1, func(b *injection) { b.duration = long; b.isolate() }},
	{"pause-long", 1, func(b *injection) { b.duration = long; b.pause() }},
	{"frozen-long", 1, func(b *injection) { b.duration = long; b.diskFrozen() }},
	{"kill-long", 1, (*injection).killLong},
	{"emptied", 1, (*injection).replaceWithEmpty},
}

const (
	// brief bounds a fault at a follower, and election one that ends at any moment of an election.
	brief, election = 600 * time.Millisecond, 1200 * time.Millisecond
	// long is after how long a node has sent its people away, and the others have trimmed their logs.
	long = 7 * time.Second
	// starting is about how long a server takes to start.
	starting = 300 * time.Millisecond
	// noticeDisk is how long a server takes to measure its disk.
	noticeDisk = time.Second
	// lowBytes is less than storage.min_free_bytes, and enough to go on.
	lowBytes = 64 << 20
)

// injection is one occurrence of a fault.
type injection struct {
	*testbed
	leader, victim *node
	leads          bool          // the victim is the leader
	duration       time.Duration // at least
	failover       time.Duration // 0: none was measured
}

func (i *injection) rest() []*node { return i.others(i.victim) }

// awaitFailover waits until the others work without the victim. Sometimes it ends earlier, so that the victim returns in the midst of that.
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

// awaitService waits until a new message is acknowledged, and returns the longest time without any.
func (i *injection) awaitService() (silence time.Duration) {
	if i.err == nil {
		silence, i.err = i.load.LongestStall()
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

// killLong makes a node need a copy, and kills it again at about the time when it fetches that.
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
	i.victim.start() // It may lack what the other two have acknowledged.
	i.awaitService()
	second.start()
}

func (i *injection) term() {
	n := i.victim
	n.mayEnd = true
	n.signal(syscall.SIGTERM)
	if i.await("the node to stop", n.ended); i.err == nil && !n.process.ProcessState.Success() {
		i.must(fmt.Errorf("%s has stopped with %v", n.name, n.process.ProcessState))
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

func (i *injection) isolate() {
	defer i.partition(routesBetween(i.victim, i.rest()...))()
	i.awaitFailover()
}

// cutOneLink parts the leader and one follower, who both still reach the third node.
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

// powerLossAll leaves only what was synced. Two nodes must have everything: the third one comes back later.
func (i *injection) powerLossAll() {
	i.leads = true
	for _, n := range i.nodes {
		n.failDisk()
	}
	for _, n := range i.nodes {
		n.kill()
	}
	for _, n := range i.rest() {
		n.reboot()
	}
	i.awaitService()
	i.victim.reboot()
}

func (i *injection) diskFails() {
	i.victim.failDisk()
	i.await("the node to end because of its disk", i.victim.ended)
	i.awaitFailover()
	i.victim.reboot()
}

func (i *injection) diskFrozen() {
	i.victim.freeze()
	i.awaitFailover()
	i.victim.thaw()
}

// diskFull leaves no byte. The node may end, or go on in the files that it has reserved.
func (i *injection) diskFull() {
	n := i.victim
	n.mayEnd = true
	free := n.fill(0)
	i.upTo(2 * noticeDisk)
	i.awaitFailover()
	free()
	i.await("the node to end, or to see that it has room", func() bool {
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

// replaceWithEmpty replaces a node by one with its name and an empty folder.
func (i *injection) replaceWithEmpty() {
	i.victim.kill()
	i.must(os.RemoveAll(i.victim.DataDir))
	i.awaitFailover()
	i.victim.join(i.rest()[0])
}
