package raft_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/cluster/raft"
	"kith.example/actors/entity"
	"kith.example/storage"
	"kith.example/test/mutant"
	"kith.example/test/mutant/mutanttest"
	"kith.example/test/mutant/patches"
	"kith.example/test/rafttest"
)

// A counterApp is a replicated counter. Like a host, its leader reads the count once and then proposes the next numbers
// without waiting. An entry that is lost, duplicated, reordered or based on stale state therefore shows up as a wrong
// number.
type counterApp struct {
	w       *rafttest.Sim
	open    bool            // whether leaders may propose
	authors []int           // the proposer of each number that any node has applied
	clerks  int             // the number of proposers so far
	waiting int             // unanswered proposals and reads on running nodes
	acked   uint64          // the highest number that was acknowledged
	ackedBy uint64          // the node that acknowledged that number
	leader  *counterMachine // the most recent leader
}

// A counterEntry is the data of an entry.
type counterEntry struct {
	Number  uint64
	Author  int
	Filler  string
	Members *rafttest.Members
}

// A counterState is the row that each entry replaces.
type counterState struct {
	Place   raft.EntryID
	Members rafttest.Members
	Count   uint64
}

var balanceKey = []byte("balance")

func text(v any) []byte {
	b, _ := json.Marshal(v) // It cannot fail.
	return b
}

func readCounterState(db *storage.DB) (b counterState, err error) {
	val, _, err := db.Get(balanceKey)
	if err == nil {
		err = json.Unmarshal(val, &b)
	}
	return b, err
}

func (l *counterApp) Found(db *storage.DB, m rafttest.Members) error {
	return db.Commit([]entity.Write{{Key: balanceKey, Val: text(counterState{Place: raft.First, Members: m})}})
}

func (l *counterApp) Read(db *storage.DB) (raft.EntryID, rafttest.Members, error) {
	b, err := readCounterState(db)
	return b.Place, b.Members, err
}

func (l *counterApp) Encode(m rafttest.Members) []byte { return text(counterEntry{Members: &m}) }

func (l *counterApp) Start(n *rafttest.Node) (m raft.StateMachine, err error) {
	b := &counterMachine{counterApp: l, n: n}
	n.Changed = b.changed
	n.After(0, b.read)
	b.counterState, err = readCounterState(n.DB)
	return b, err
}

// counterMachine is the counter's state machine on one node.
type counterMachine struct {
	*counterApp
	n *rafttest.Node
	counterState
	term uint64 // the last term in which this node was the leader
}

func (b *counterMachine) Apply(e raft.Entry) error {
	var in counterEntry
	if len(e.Data) > 0 {
		if err := json.Unmarshal(e.Data, &in); err != nil {
			return err
		}
	}
	var writes []entity.Write
	b.Place = e.EntryID
	switch {
	case in.Members != nil:
		b.Members = *in.Members
	case in.Number == 0:
	case in.Number != b.Count+1:
		return fmt.Errorf("entry %v has the number %d after %d", e.EntryID, in.Number, b.Count)
	case e.Local != nil && e.Local != in:
		return fmt.Errorf("entry %v comes with another proposal: %v", e.EntryID, e.Local)
	case b.leader != b && b.leader.n.Running() && b.leader.term == b.n.Member.Status().Term && b.leader.Count < in.Number:
		return fmt.Errorf("entry %v is applied here before its leader has applied it", e.EntryID)
	default:
		b.Count++
		if b.Count > uint64(len(b.authors)) {
			b.authors = append(b.authors, in.Author)
		}
		writes = append(writes, entity.Write{Key: fmt.Append(nil, in.Number), Val: fmt.Append(nil, in.Author)})
	}
	return b.n.DB.Apply(append(writes, entity.Write{Key: balanceKey, Val: text(b.counterState)}))
}

func (b *counterMachine) Sync() error { return b.n.DB.Sync() }

func (b *counterMachine) changed() {
	if s := b.n.Member.Status(); s.Leading && s.Term != b.term {
		b.term = s.Term
		b.leader = b
		b.clerks++
		(&proposer{counterMachine: b, author: b.clerks, term: s.Term, number: b.Count}).work()
	}
}

// read periodically calls ReadIndex, and checks that a confirmed read sees every acknowledged number.
func (b *counterMachine) read() {
	b.n.After(b.w.RandDuration(400*time.Millisecond), b.read)
	if !b.open {
		return
	}
	want := b.acked
	answer := b.once()
	b.n.Member.ReadIndex(func(sure bool) {
		answer()
		if sure && b.n.Running() {
			b.w.Counts["confirmed reads"]++
			if b.Count < want {
				b.w.Fail("node %d has confirmed a read at the number %d, but %d was acknowledged before", b.n.ID, b.Count, want)
			}
		}
	})
	b.n.Wake()
}

// once returns a function that has to be called exactly once.
func (l *counterApp) once() func() {
	l.waiting++
	called := false
	return func() {
		if called {
			l.w.Fail("a proposal or a read was answered twice")
		}
		called = true
		l.waiting--
	}
}

// A proposer proposes numbers in one term. It continues briefly after the term ends, like a goroutine that has not
// noticed yet.
type proposer struct {
	*counterMachine
	author       int
	term         uint64
	number, last uint64 // the last numbers proposed and acknowledged
	lost         int
}

func (c *proposer) work() {
	if pause := 60 * time.Millisecond; c.lost == 0 {
		c.n.After(c.w.RandDuration(pause), c.work)
	} else if c.lost < 30 {
		c.n.After(c.w.RandDuration(10*pause), c.work)
	}
	for more := c.open; more; more = c.w.OneIn(4) {
		c.propose()
	}
}

func (c *proposer) propose() {
	c.number++
	in := counterEntry{Number: c.number, Author: c.author}
	answer := c.once()
	if c.w.OneIn(20) {
		in.Filler = strings.Repeat("x", c.w.Rand.IntN(2000)) // Several sectors.
	}
	c.n.Member.Propose(c.term, text(in), in, func(err error) {
		answer()
		switch {
		case !c.n.Running():
		case errors.Is(err, raft.ErrLost):
			c.lost++
		case err != nil:
			c.w.Fail("the number %d was refused: %w", in.Number, err)
		case c.Count < in.Number || c.authors[in.Number-1] != c.author:
			c.w.Fail("node %d has acknowledged the number %d, and has not applied it", c.n.ID, in.Number)
		case in.Number <= c.last:
			c.w.Fail("node %d has acknowledged the number %d after %d", c.n.ID, in.Number, c.last)
		default:
			c.w.Counts["acknowledged"]++
			c.last = in.Number
			if in.Number > c.acked {
				c.acked = in.Number
				c.ackedBy = c.n.ID
			}
		}
	})
	c.n.Wake()
}

func newCounterApp(w *rafttest.Sim) *counterApp {
	l := &counterApp{w: w, open: true}
	w.Found(l, rafttest.NewDisk())
	return l
}

// stormFor is how long faults are injected for each seed.
const stormFor = 15 * time.Second

func simulate(w *rafttest.Sim) error {
	return w.Run(func() {
		l := newCounterApp(w)
		w.StartFaults()
		w.Advance(stormFor)
		w.StopFaults()
		before := l.acked
		w.Await("something is acknowledged after the faults", func() bool { return l.acked > before+10 })
		l.open = false
		w.Settle("all proposals and reads are answered", func() bool { return l.waiting == 0 })
		if w.Err() != nil {
			return
		}
		if b, err := readCounterState(w.Leader().DB); w.Check(err) && b.Count < l.acked {
			w.Fail("the count is %d at the end, but %d was acknowledged", b.Count, l.acked)
		}
	})
}

func TestSimulatedRaft_FaultsLoseNothing(t *testing.T) {
	rafttest.Seeds(t, "./actors/cluster/raft", 4, func(o rafttest.Options) error { return simulate(rafttest.New(t, o)) })
}

func TestSimulatedRaft_IsDeterministic(t *testing.T) {
	var digests []uint64
	for _, seed := range []uint64{1, 1} {
		w := rafttest.New(t, rafttest.Options{Seed: seed})
		if err := simulate(w); err != nil {
			t.Fatal(err)
		}
		digests = append(digests, w.Digest())
	}
	if digests[0] != digests[1] {
		t.Errorf("the traces have the hashes %x, want the same twice", digests)
	}
}

func TestMutants(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const maxSeeds = 1000
	detect := func(name string, o rafttest.Options) {
		t.Run(name, func(t *testing.T) {
			if o.Mutant != mutant.None {
				mutanttest.Require(t)
			}
			mutanttest.Detect(t, name, maxSeeds, func(seed uint64) error {
				o.Seed = seed
				return simulate(rafttest.New(t, o))
			})
		})
	}
	for _, id := range patches.Mutants("raft") {
		detect(string(id), rafttest.Options{Mutant: id})
	}
	detect("empty-member-returns", rafttest.Options{EmptyReturns: true})
}

// Failover time is measured from the leader's power cut until another node acknowledges a proposal.
func TestSimulatedRaft_FailoverIsFast(t *testing.T) {
	const perSeed, wantMedian, wantWorst = 10, 800 * time.Millisecond, 1500 * time.Millisecond
	var took []time.Duration
	rafttest.Seeds(t, "./actors/cluster/raft", 3, func(o rafttest.Options) error {
		o.Voters = []int{5, 3, 3}[o.Seed%3]
		w := rafttest.New(t, o)
		return w.Run(func() {
			l := newCounterApp(w)
			for i := 0; i < perSeed && w.Await("a node leads", func() bool { return w.Leader() != nil }); i++ {
				w.Advance(300*time.Millisecond + w.RandDuration(100*time.Millisecond))
				old := w.Leader()
				began := w.Now()
				before := uint64(len(l.authors))
				term := w.Last().Term
				old.CutPower(time.Hour)
				w.Await("another node acknowledges", func() bool { return l.acked > before && l.ackedBy != old.ID })
				took = append(took, w.Now()-began)
				if w.Now()-began > time.Second {
					t.Logf("seed %d: a failover took %v, from term %d to %d", o.Seed, w.Now()-began, term, w.Last().Term)
				}
				w.SwitchOn(old.ID)
			}
		})
	})
	slices.Sort(took)
	median, worst := took[len(took)/2], took[len(took)-1]
	t.Logf("%d failovers: median %v, 99 %% within %v, worst %v", len(took), median, took[len(took)*99/100], worst)
	if median > wantMedian || worst > wantWorst {
		t.Errorf("median %v and worst %v, want at most %v and %v", median, worst, wantMedian, wantWorst)
	}
}
