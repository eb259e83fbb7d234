package main

import (
	"fmt"
	"os"
	"syscall"
	"time"
)

// A fault breaks something, waits, and mends it.
type fault struct {
	name   string
	weight int // those that take long are rare
	do     func(*blow)
}

var faults = []fault{
	{"kill", 16, func(b *blow) { b.victim.kill(); b.outlast(); b.victim.start() }},
	{"kill-twice", 4, (*blow).killTwice},
	{"kill-two", 3, (*blow).killTwo},
	{"term", 9, (*blow).term},
	{"pause", 14, (*blow).pause},
	{"cut", 12, (*blow).cutOff},
	{"cut-out", 5, func(b *blow) { defer b.cut([]way{{b.victim, b.rest()[0]}, {b.victim, b.rest()[1]}})(); b.outlast() }},
	{"cut-in", 5, func(b *blow) { defer b.cut([]way{{b.rest()[0], b.victim}, {b.rest()[1], b.victim}})(); b.outlast() }},
	{"cut-one-link", 4, (*blow).cutOneLink},
	{"cut-all", 2, (*blow).cutAll},
	{"power", 7, func(b *blow) { b.victim.failDisk(); b.victim.kill(); b.outlast(); b.victim.reboot() }},
	{"power-of-all", 3, (*blow).powerOfAll},
	{"disk-fails", 5, (*blow).diskFails},
	{"disk-low", 2, func(b *blow) { defer b.victim.fill(lowBytes)(); b.sleep(noticeDisk); b.outlast() }},
	{"disk-full", 3, (*blow).diskFull},
	{"disk-frozen", 4, (*blow).diskFrozen},
	{"cut-long", 1, func(b *blow) { b.lasts = long; b.cutOff() }},
	{"pause-long", 1, func(b *blow) { b.lasts = long; b.pause() }},
	{"frozen-long", 1, func(b *blow) { b.lasts = long; b.diskFrozen() }},
	{"kill-long", 1, (*blow).killLong},
	{"emptied", 1, (*blow).emptied},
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

// A blow is one fault as it happens.
type blow struct {
	*site
	leader, victim *node
	leads          bool          // the victim is the leader
	lasts          time.Duration // at least
	failover       time.Duration // 0: none was measured
}

func (b *blow) rest() []*node { return b.others(b.victim) }

// outlast waits until the others work without the victim. Sometimes it ends earlier, so that the victim returns in the midst of that.
func (b *blow) outlast() {
	end := time.Now().Add(b.lasts)
	defer func() { b.sleep(time.Until(end)) }()
	switch early := b.random.IntN(4) == 0; {
	case early:
		b.upTo(election)
	case b.leads:
		b.await("another leader", func() bool {
			leader := b.rest()[0].status().Leader
			return leader != "" && leader != b.victim.name
		})
		b.failover = b.served()
	default:
		b.upTo(brief)
		b.served()
	}
}

// served waits until a new message is acknowledged, and returns the longest time without any.
func (b *blow) served() (silence time.Duration) {
	if b.err == nil {
		silence, b.err = b.load.Silence()
	}
	return silence
}

func (b *blow) killTwice() {
	b.victim.kill()
	b.victim.start()
	b.upTo(starting)
	b.victim.kill()
	b.victim.start()
}

// killLong makes a node need a copy, and kills it again at about the time when it fetches that.
func (b *blow) killLong() {
	b.lasts = long
	b.victim.kill()
	b.outlast()
	b.victim.start()
	b.upTo(2 * starting)
	b.victim.kill()
	b.victim.start()
}

func (b *blow) killTwo() {
	second := b.rest()[b.random.IntN(nodeCount-1)]
	b.victim.kill()
	b.upTo(election)
	second.kill()
	b.victim.start() // It may lack what the other two have acknowledged.
	b.served()
	second.start()
}

func (b *blow) term() {
	n := b.victim
	n.mayEnd = true
	n.signal(syscall.SIGTERM)
	if b.await("the node to stop", n.ended); b.err == nil && !n.process.ProcessState.Success() {
		b.must(fmt.Errorf("%s has stopped with %v", n.name, n.process.ProcessState))
	}
	n.kill()
	b.outlast()
	n.start()
}

func (b *blow) pause() {
	b.victim.signal(syscall.SIGSTOP)
	b.outlast()
	b.victim.signal(syscall.SIGCONT)
}

func (b *blow) cutOff() {
	defer b.cut(both(b.victim, b.rest()...))()
	b.outlast()
}

// cutOneLink parts the leader and one follower, who both still reach the third node.
func (b *blow) cutOneLink() {
	b.leads = false
	defer b.cut(both(b.leader, b.others(b.leader)[b.random.IntN(nodeCount-1)]))()
	b.upTo(election)
	b.outlast()
}

func (b *blow) cutAll() {
	b.leads = true
	defer b.cut(append(both(b.victim, b.rest()...), both(b.rest()[0], b.rest()[1])...))()
	b.upTo(election)
}

// powerOfAll leaves only what was synced. Two nodes must have everything: the third one comes back later.
func (b *blow) powerOfAll() {
	b.leads = true
	for _, n := range b.nodes {
		n.failDisk()
	}
	for _, n := range b.nodes {
		n.kill()
	}
	for _, n := range b.rest() {
		n.reboot()
	}
	b.served()
	b.victim.reboot()
}

func (b *blow) diskFails() {
	b.victim.failDisk()
	b.await("the node to end because of its disk", b.victim.ended)
	b.outlast()
	b.victim.reboot()
}

func (b *blow) diskFrozen() {
	b.victim.freeze()
	b.outlast()
	b.victim.thaw()
}

// diskFull leaves no byte. The node may end, or go on in the files that it has reserved.
func (b *blow) diskFull() {
	n := b.victim
	n.mayEnd = true
	free := n.fill(0)
	b.upTo(2 * noticeDisk)
	b.outlast()
	free()
	b.await("the node to end, or to see that it has room", func() bool {
		return n.ended() || b.hasRoom(n)
	})
	if n.ended() {
		n.kill()
		n.start()
	}
	n.mayEnd = false
}

func (b *blow) hasRoom(n *node) bool {
	for _, said := range n.status().Nodes {
		if said.Name == n.name {
			return !said.DiskLow
		}
	}
	return false
}

// emptied replaces a node by one with its name and an empty folder.
func (b *blow) emptied() {
	b.victim.kill()
	b.must(os.RemoveAll(b.victim.DataDir))
	b.outlast()
	b.victim.join(b.rest()[0])
}
