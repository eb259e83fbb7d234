// Package rafttest simulates a Raft group deterministically. Members, logs and stores are real;
// the network, disks and clock are simulated. One task runs at a time, chosen by a seed.
//
// A [Sim] checks the invariants of any state machine: members apply the same entries, each term has
// one leader, votes and acknowledgments survive restarts, and stores converge after faults. An
// [App] adds a state machine, its clients and their checks.
//
// A seed reproduces its run, with one exception: Pebble's own random numbers affect when it rotates
// a memtable, which syncs all writes. Runs are short, so few stores get that far between restarts.
package rafttest

import (
	"container/heap"
	cryptorand "crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/fnv"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/cryptotest"
	"time"

	"kith.example/actors/cluster/raft"
	"kith.example/storage"
	"kith.example/test/mutant"
)

// Members lists the IDs of a group's voters and learners.
type Members struct{ Voters, Learners []uint64 }

// App is the replicated application under test.
type App interface {
	// Found initializes a store as the group's first snapshot.
	Found(*storage.DB, Members) error
	// Read returns a store's last applied entry and the membership as of that entry.
	Read(*storage.DB) (raft.EntryID, Members, error)
	// Encode returns the payload of a membership change entry.
	Encode(Members) []byte
	// Start returns the state machine for a starting node. Node.Member is not set until after Start
	// returns.
	Start(*Node) (raft.StateMachine, error)
}

// Options configures a simulation run.
type Options struct {
	Seed   uint64
	Voters int    // initial number of voters; zero means random
	Counts Counts // receives event counts; may be nil
	Trace  func(format string, args ...any)

	Mutant mutant.ID
	// EmptyReturns simulates an operator error: a member that lost its disk restarts with its old ID.
	EmptyReturns bool
}

// Sim is a Raft group that runs in virtual time.
type Sim struct {
	Options
	Rand *rand.Rand

	app    App
	now    time.Duration
	events events
	serial uint64
	digest hash.Hash64

	servers      []*server // indexed by ID minus 1
	first        *Disk     // the group's initial snapshot
	network      network
	history      history
	change       change
	faultsActive bool

	failure  error // the first failure; later failures are ignored
	panicked bool
}

// New returns a Sim without members. t must not be parallel: etcd's Raft draws its timeouts from crypto/rand.
func New(t *testing.T, o Options) *Sim {
	cryptotest.SetGlobalRandom(t, o.Seed) // Its cleanup restores cryptorand.Reader.
	// Raft gets its own stream, because encrypted stores draw salts and nonces at unpredictable times.
	var seed [32]byte
	binary.LittleEndian.PutUint64(seed[:], o.Seed)
	cryptorand.Reader = rand.NewChaCha8(seed)
	if o.Counts == nil {
		o.Counts = Counts{}
	}
	return &Sim{Options: o, Rand: rand.New(rand.NewPCG(o.Seed, 1)), digest: fnv.New64a()}
}

// Run calls scenario, stops all nodes, and returns the first failure.
func (w *Sim) Run(scenario func()) error {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // Only one Task runs at a time, so more cores only add wakeups.
	w.guard(scenario)
	if !w.panicked { // After a panic, a lock may still be held.
		w.guard(w.switchOff)
	}
	return w.failure
}

func (w *Sim) guard(f func()) {
	defer func() {
		if p := recover(); p != nil {
			w.panicked = true
			w.Fail("panic: %v\n%s", p, debug.Stack())
		}
	}()
	f()
}

func (w *Sim) switchOff() {
	for _, s := range w.servers {
		s.retired = true
		if s.node != nil {
			s.node.end()
		}
	}
}

// Found bootstraps a new group from the store on the given disk, stopping any existing group first.
func (w *Sim) Found(app App, rows *Disk) {
	w.switchOff()
	w.app = app
	w.events = nil
	w.servers = nil
	w.first = rows
	w.network = network{}
	w.change = change{}
	voters := w.Voters
	if voters == 0 {
		voters = []int{3, 3, 3, 4, 5}[w.Rand.IntN(5)]
	}
	var members Members
	for id := range uint64(voters) {
		members.Voters = append(members.Voters, id+1)
	}
	w.history = newHistory(members)
	db, err := w.Open(rows)
	if err == nil {
		err = errors.Join(app.Found(db, members), db.Close())
	}
	for i := 0; i < voters && w.Check(err); i++ {
		w.start(w.newServer(rows.clone()))
	}
}

// Fail records a failure, which ends the run.
func (w *Sim) Fail(format string, args ...any) {
	if w.failure == nil {
		w.failure = fmt.Errorf("at %v: %w", w.now, fmt.Errorf(format, args...))
	}
}

// Check records a failure if err is not nil. It reports whether err is nil.
func (w *Sim) Check(err error) bool {
	if err != nil {
		w.Fail("%w", err)
	}
	return err == nil
}

// Err returns the first failure.
func (w *Sim) Err() error { return w.failure }

// Tracef adds a line to the trace.
func (w *Sim) Tracef(format string, args ...any) {
	line := fmt.Sprintf("%12v ", w.now) + fmt.Sprintf(format, args...)
	_, _ = w.digest.Write([]byte(line))
	if w.Trace != nil { // Writing to a hash cannot fail.
		w.Trace("%s", line)
	}
}

// Digest returns a hash of the trace.
func (w *Sim) Digest() uint64 { return w.digest.Sum64() }

// Now returns the virtual time since the start of the run.
func (w *Sim) Now() time.Duration { return w.now }

// RandDuration returns a random duration in [0, most).
func (w *Sim) RandDuration(most time.Duration) time.Duration {
	return time.Duration(w.Rand.Int64N(int64(most)))
}

// OneIn returns true with probability 1/n.
func (w *Sim) OneIn(n int) bool { return w.Rand.IntN(n) == 0 }

// After runs f after d of virtual time. Simultaneous events run in the order in which they were scheduled.
func (w *Sim) After(d time.Duration, f func()) {
	w.serial++
	heap.Push(&w.events, event{w.now + d, w.serial, f})
}

// Advance runs the simulation for d of virtual time.
func (w *Sim) Advance(d time.Duration) {
	over := false
	w.After(d, func() { over = true })
	w.Await("time passes", func() bool { return over })
}

// awaitTimeout limits Await, in virtual time.
const awaitTimeout = time.Minute

// Await runs events until the condition is true, and fails after awaitTimeout. It returns false if the run
// has failed.
func (w *Sim) Await(what string, is func() bool) bool {
	for end := w.now + awaitTimeout; w.failure == nil && !is(); {
		if len(w.events) == 0 || w.events[0].at > end {
			w.Fail("timed out after %v waiting until %s%s", awaitTimeout, what, w.describe())
			break
		}
		e := heap.Pop(&w.events).(event)
		w.now = e.at
		e.do()
	}
	return w.failure == nil
}

func (w *Sim) describe() string {
	text := fmt.Sprintf("\nmembers: %+v", w.history.members)
	for _, n := range w.Nodes() {
		text += fmt.Sprintf("\nnode %d: %+v, log %v to %v", n.ID, n.Member.Status(), n.log.LastTrimmed(), n.log.Last())
	}
	return text
}

type event struct {
	at     time.Duration
	serial uint64
	do     func()
}

// events is a min-heap ordered by time.
type events []event

func (e events) Len() int      { return len(e) }
func (e events) Swap(i, j int) { e[i], e[j] = e[j], e[i] }
func (e *events) Push(x any)   { *e = append(*e, x.(event)) }

func (e events) Less(i, j int) bool {
	return e[i].at < e[j].at || e[i].at == e[j].at && e[i].serial < e[j].serial
}

func (e *events) Pop() any {
	last := (*e)[len(*e)-1]
	*e = (*e)[:len(*e)-1]
	return last
}
