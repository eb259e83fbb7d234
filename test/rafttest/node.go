package rafttest

import (
	"errors"
	"time"

	"kith.example/actors/cluster/raft"
	"kith.example/storage"
	"kith.example/test/mutant"
)

// server is the state of a member that survives restarts.
type server struct {
	id        uint64
	rows, log *Disk
	node      *Node  // nil while powered off
	needs     uint64 // minimum index of the snapshot needed to start; zero if none is needed
	retired   bool   // never restarts
	promised  uint64 // highest term in which the member voted or acknowledged entries
}

// Node is one run of a member, from startup to crash or shutdown.
type Node struct {
	*Sim
	ID     uint64
	DB     *storage.DB
	Member *raft.Member

	// Optional callbacks, set by the App.
	Changed func() // called shortly after raft.Config.Changed
	Ended   func() // called when the node stops

	server          *server
	logStore        *storage.DB
	log             *raft.Log
	machine         raft.StateMachine
	applied         uint64
	promisedBefore  uint64       // server.promised at startup
	offered         raft.EntryID // position of the latest snapshot offered by a leader
	tasks           []*Task
	writer, applier *Task
	ended           bool

	slow, frozen time.Duration // end times of the slow-disk and process-pause faults
	crashOnSync  bool          // cut the power during the next fsync
}

var errEnded = errors.New("the node has stopped")

func (w *Sim) newServer(rows *Disk) *server {
	s := &server{id: uint64(len(w.servers) + 1), rows: rows, log: NewDisk()}
	w.servers = append(w.servers, s)
	return s
}

// Node returns the member with the given ID, or nil if it is not running.
func (w *Sim) Node(id uint64) *Node { return w.servers[id-1].node }

// Nodes returns all running nodes.
func (w *Sim) Nodes() (all []*Node) {
	for _, s := range w.servers {
		if s.node != nil {
			all = append(all, s.node)
		}
	}
	return all
}

// Leader returns the leader with the highest term, or nil.
func (w *Sim) Leader() (leader *Node) {
	term := uint64(0)
	for _, n := range w.Nodes() {
		if s := n.Member.Status(); s.Leading && s.Term > term {
			leader = n
			term = s.Term
		}
	}
	return leader
}

// SwitchOn restarts a powered-off member ahead of schedule.
func (w *Sim) SwitchOn(id uint64) { w.start(w.servers[id-1]) }

func (w *Sim) start(s *server) {
	if s.retired || s.node != nil {
		return
	}
	if s.needs != 0 && !w.fetch(s) {
		w.After(100*time.Millisecond, func() { w.start(s) })
		return
	}
	n := &Node{Sim: w, ID: s.id, server: s, promisedBefore: s.promised}
	if err := n.open(); err != nil {
		w.Fail("node %d failed to start: %w", s.id, err)
		return
	}
	s.node = n
	n.writer, n.applier = n.Go(n.write), n.Go(n.apply)
	n.After(w.RandDuration(raft.TickEvery), n.tick)
}

// fetch installs a snapshot from the leader, or from a random node if there is no leader. It returns false
// if that node is unavailable or too far behind.
func (w *Sim) fetch(s *server) bool {
	from := w.Leader()
	if all := w.Nodes(); from == nil && len(all) > 0 {
		from = all[w.Rand.IntN(len(all))]
	}
	if from == nil || from.applied < s.needs || from.server.rows.syncing || !w.Reaches(from.ID, s.id) || !w.Check(from.DB.Sync()) {
		return false
	}
	w.Tracef("node %d fetches a snapshot from node %d", s.id, from.ID)
	w.Counts["copies"]++
	s.rows = from.server.rows.clone()
	s.needs = 0
	return true
}

func (n *Node) open() (err error) {
	if n.DB, err = n.Open(n.server.rows); err != nil {
		return err
	}
	if n.logStore, err = n.Open(n.server.log); err != nil {
		return err
	}
	if n.log, err = raft.OpenLog(n.logStore); err != nil {
		return err
	}
	applied, members, err := n.app.Read(n.DB)
	if err != nil {
		return err
	}
	n.Tracef("node %d starts at %v, with a log from %v to %v", n.ID, applied, n.log.LastTrimmed(), n.log.Last())
	n.applied = applied.Index
	if n.machine, err = n.app.Start(n); err != nil {
		return err
	}
	mutant.Activate(n.log, n.Mutant)
	n.Member, err = raft.Start(raft.Config{
		ID:       n.ID,
		Log:      n.log,
		Machine:  checkedMachine{n},
		Applied:  applied,
		Voters:   members.Voters,
		Learners: members.Learners,
		Send:     func(_ uint64, m *raft.Message) { n.send(m) },
		Changed:  func() { n.After(0, n.changed) },
		Fail:     func(err error) { n.After(0, func() { n.failed(err) }) },
	})
	return err
}

// Disk returns the disk that holds the node's state machine.
func (n *Node) Disk() *Disk { return n.server.rows }

// Running reports whether the node is still running.
func (n *Node) Running() bool { return !n.ended }

// After runs f after d of virtual time, unless the node has stopped by then.
func (n *Node) After(d time.Duration, f func()) {
	n.Sim.After(d, func() {
		switch {
		case n.ended:
		case n.frozen > n.now:
			n.After(n.frozen-n.now, f)
		default:
			f()
		}
	})
}

// SchedulingDelay returns a random goroutine scheduling delay. While faults are active, it is occasionally
// much longer.
func (w *Sim) SchedulingDelay() time.Duration {
	if w.faultsActive && w.OneIn(50) {
		return w.RandDuration(50 * time.Millisecond)
	}
	return w.RandDuration(100 * time.Microsecond)
}

// Wake wakes the write and apply tasks. Call it after any Member method that may have queued work.
func (n *Node) Wake() {
	n.writer.Wake()
	n.applier.Wake()
}

func (n *Node) tick() {
	n.Member.Tick()
	n.Wake()
	n.After(raft.TickEvery, n.tick)
}

func (n *Node) write(t *Task) {
	for t.Wait() {
		n.server.log.atSync = func() { n.sync(t) }
		worked := n.Member.Write()
		n.server.log.atSync = nil
		if worked {
			n.Wake()
		}
	}
}

func (n *Node) apply(t *Task) {
	for t.Wait() {
		if n.Member.Apply() {
			n.Wake()
		}
	}
}

// sync simulates the latency of an fsync.
func (n *Node) sync(t *Task) {
	takes := time.Millisecond + n.RandDuration(2*time.Millisecond)
	if n.slow > n.now {
		takes += n.RandDuration(2 * (n.slow - n.now))
	}
	if n.crashOnSync {
		n.After(takes/2, func() { n.CutPower(n.downtime()) })
	}
	t.Sleep(takes)
}

// checkedMachine wraps a node's state machine and checks each applied entry.
type checkedMachine struct{ n *Node }

// Apply implements raft.StateMachine.
func (m checkedMachine) Apply(e raft.Entry) error {
	n := m.n
	if n.faultsActive && n.OneIn(8) {
		n.applier.Sleep(n.SchedulingDelay())
	}
	if n.ended {
		return errEnded
	}
	n.noteApplied(e)
	if n.failure != nil {
		return n.failure
	}
	if err := n.machine.Apply(e); err != nil {
		return err
	}
	return n.noteMembers(e.Index)
}

// Sync implements raft.StateMachine.
func (m checkedMachine) Sync() error {
	rows := m.n.server.rows
	rows.atSync = func() { m.n.sync(m.n.applier) }
	defer func() { rows.atSync = nil }()
	return m.n.machine.Sync()
}

func (n *Node) changed() {
	n.noteStatus(n.Member.Status())
	if n.Changed != nil {
		n.Changed()
	}
}

// failed handles raft.Config.Fail as a real server would.
func (n *Node) failed(err error) {
	switch {
	case errors.Is(err, raft.ErrBehind):
		if term, err := n.log.Term(n.offered.Index); err == nil && term == n.offered.Term {
			n.Fail("node %d requested a snapshot, but its log contains entry %v", n.ID, n.offered)
		}
		n.server.needs = max(n.applied+1, n.log.LastTrimmed().Index)
		n.CutPower(n.RandDuration(100 * time.Millisecond))
	case errors.Is(err, raft.ErrRolledBack) && n.EmptyReturns: // The member detected its data loss.
		n.CutPower(time.Second)
	default:
		n.Fail("node %d has failed: %w", n.ID, err)
	}
}

// CutPower crashes the node and restarts it after the given time. It must not be called from a Task.
func (n *Node) CutPower(off time.Duration) {
	s := n.server
	n.Tracef("node %d is off for %v", n.ID, off)
	if s.rows.syncing || s.log.syncing {
		n.Counts["power cuts inside an fsync"]++
	}
	rows, rowsErr := s.rows.cut(n.DB, n.Rand)
	log, logErr := s.log.cut(n.logStore, n.Rand)
	n.end()
	if n.Check(errors.Join(rowsErr, logErr)) {
		s.rows, s.log = rows, log
		n.Sim.After(off, func() { n.start(s) })
	}
}

// end stops the node without notifying its peers.
func (n *Node) end() {
	n.ended = true
	n.server.node = nil
	n.Member.Stop()
	for _, t := range n.tasks {
		t.run()
	}
	if n.Ended != nil {
		n.Ended()
	}
	n.Check(errors.Join(n.DB.Close(), n.logStore.Close()))
}
