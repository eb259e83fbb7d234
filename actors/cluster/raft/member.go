package raft

import (
	"errors"
	"fmt"
	"io"
	"log"
	"slices"
	"sync"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"kith/actors/mutant"
)

// A Message goes from one member to another. It may be lost, late, or come twice.
type Message = pb.Message

// An Entry is one that is committed.
type Entry struct {
	EntryID
	Data  []byte // empty in the first one of each term
	Local any    // what its proposal came with, on the member that has made it, unless that was told ErrLost
}

// StateMachine is the state that Raft replicates.
type StateMachine interface {
	// Apply applies an entry, and stores its place with it, all or nothing. It need not be durable yet.
	Apply(Entry) error
	// Sync makes all durable that was applied.
	Sync() error
}

// Config describes a member. Its functions must not block, and must not call the Member.
type Config struct {
	ID      uint64
	Log     *Log
	Machine StateMachine

	// The machine's last entry, and the members at that moment.
	Applied          EntryID
	Voters, Learners []uint64

	Send    func(*Message)
	Changed func()      // the leader or the term has changed, or this member has begun to lead
	Fail    func(error) // the member has ended: with ErrBehind or ErrRolledBack, or because of its disk

	Mutant mutant.Switch // for tests
}

var (
	// ErrLost is the result of a proposal if this member does not lead any more. It may still be committed.
	ErrLost = errors.New("this node does not lead any more")
	// ErrBehind ends a member that needs entries which the leader has dropped.
	ErrBehind = errors.New("this node is too far behind, and needs a copy of the store")
	// ErrRolledBack ends a member whose log lacks entries that it has confirmed.
	ErrRolledBack = errors.New("this node has less than it has confirmed: its folder is from an earlier time")
)

const (
	// TickEvery is the unit of all times of a group.
	TickEvery = 50 * time.Millisecond
	// A leader sends heartbeats ten times a second. Without any for half a second to a second, a member asks for votes.
	heartbeatTicks = 2
	electionTicks  = 10
	// stuckTicks is how long a leader may wait for its own disk before it hands over. 2 s: the slowest sound disks need less.
	stuckTicks = 40

	// maxMessageBytes bounds the entries of one message, except for the first. 1 MiB: heartbeats wait behind it for 10 ms at 1 Gbit/s.
	maxMessageBytes = 1 << 20
	// maxInFlight bounds the messages with entries that a follower has not confirmed.
	maxInFlight = 256
)

// A Member is this node's part of a group.
type Member struct {
	cfg             Config
	log             raftStorage
	writes, applies chan struct{} // wake the goroutines of Run

	mu        sync.Mutex // guards what is below; see unlock
	node      *raft.RawNode
	status    Status
	ended     bool
	toWrite   []*pb.Message
	toApply   []*pb.Message
	deferred  []*pb.Message // for each member the last one that waits for an entry to be applied; see send
	writing   int           // for how many ticks Write has been at work, from 1; 0: it is not
	callbacks []func()

	held      []*proposal // raft takes none while the lead is handed over
	proposed  map[uint64]*proposal
	appended  uint64 // the last entry that raft has asked to write
	reads     readQueue
	splitVote splitVote
	trim      struct{ wanted, synced uint64 }
}

// Status says where a member stands.
type Status struct {
	Term    uint64
	Leader  uint64 // 0: none is known
	Leading bool   // this member leads, and has applied all entries of earlier terms
	Applied EntryID
}

// Start continues a member where its log and its machine are.
func Start(cfg Config) (*Member, error) {
	cfg.Log.mutant = cfg.Mutant
	if err := cfg.Log.reconcile(cfg.Applied); err != nil {
		return nil, err
	}
	m := &Member{
		cfg: cfg, writes: make(chan struct{}, 1), applies: make(chan struct{}, 1),
		status: Status{Applied: cfg.Applied}, proposed: map[uint64]*proposal{}, reads: newReadQueue(),
	}
	m.log = raftStorage{cfg.Log, &pb.ConfState{Voters: cfg.Voters, Learners: cfg.Learners}, m.end}
	var err error
	m.node, err = raft.NewRawNode(&raft.Config{
		ID: cfg.ID, Storage: &m.log, Applied: cfg.Applied.Index, ElectionTick: electionTicks, HeartbeatTick: heartbeatTicks,
		MaxSizePerMsg: maxMessageBytes, MaxInflightMsgs: maxInFlight, MaxInflightBytes: cacheBytes, MaxCommittedSizePerReady: cacheBytes,
		CheckQuorum: true, PreVote: true, DisableProposalForwarding: true, AsyncStorageWrites: true, StepDownOnRemoval: true,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}, // It would log the data of entries.
	})
	if err != nil {
		return nil, fmt.Errorf("start raft: %w", err)
	}
	m.mu.Lock()
	defer m.unlock()
	if slices.Equal(cfg.Voters, []uint64{cfg.ID}) {
		_ = m.node.Campaign() // If it cannot yet, it does after the usual time.
	}
	return m, nil
}

// Status returns where the member stands.
func (m *Member) Status() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.status
}

// Tick lets time pass.
func (m *Member) Tick() {
	m.mu.Lock()
	defer m.unlock()
	if m.ended {
		return
	}
	m.node.Tick()
	m.tickSplitVote()
	if m.writing > 0 {
		if m.writing++; m.writing%stuckTicks == 0 {
			m.transferLeadership()
		}
	}
	held := m.held
	m.held = nil
	for _, p := range held {
		m.propose(p)
	}
	m.tickReads()
}

// Step takes a message of another member.
func (m *Member) Step(msg *Message) {
	m.mu.Lock()
	defer m.unlock()
	switch kind := msg.GetType(); {
	case m.ended, msg.GetTo() != m.cfg.ID, raft.IsLocalMsg(kind):
	case kind == pb.MsgHeartbeat && msg.GetTerm() >= m.status.Term && msg.GetCommit() > m.log.Last().Index:
		m.end(ErrRolledBack)
	default:
		if kind == pb.MsgVote {
			m.noteCandidate(msg)
		}
		_ = m.node.Step(msg) // It refuses those of members that it does not know.
	}
}

// Unreachable says that messages to a member were lost, so that the leader does not go on as if they had arrived.
func (m *Member) Unreachable(id uint64) {
	m.mu.Lock()
	defer m.unlock()
	m.node.ReportUnreachable(id)
}

// end ends the member. m.mu is held.
func (m *Member) end(err error) {
	if m.ended {
		return
	}
	m.ended, m.status.Leader, m.status.Leading = true, 0, false
	m.failProposals()
	m.failReads()
	if m.cfg.Changed(); err != nil {
		m.cfg.Fail(err)
	}
}

// Stop ends the member. Whatever waits for it fails.
func (m *Member) Stop() {
	m.mu.Lock()
	defer m.unlock()
	m.end(nil)
}

// unlock hands out the work that raft has found, unlocks mu, and then calls those who wait for results.
func (m *Member) unlock() {
	m.drain()
	then := m.callbacks
	m.callbacks = nil
	m.mu.Unlock()
	for _, f := range then {
		f()
	}
}

func (m *Member) drain() {
	for !m.ended && m.node.HasReady() {
		rd := m.node.Ready()
		m.noteLeader()
		for _, msg := range rd.Messages {
			m.route(msg)
		}
		for _, answer := range rd.ReadStates {
			m.handleReadState(answer)
		}
	}
}

func (m *Member) noteLeader() {
	now := m.node.BasicStatus()
	if now.GetTerm() == m.status.Term && now.Lead == m.status.Leader {
		return
	}
	m.status.Term, m.status.Leader = now.GetTerm(), now.Lead
	m.status.Leading = m.cfg.Mutant.Is(mutant.LeadsEarly) && now.Lead == m.cfg.ID
	m.failProposals()
	m.cfg.Changed()
	m.retryReadIndex()
}

func (m *Member) route(msg *pb.Message) {
	switch msg.GetTo() {
	case raft.LocalAppendThread:
		if msg.Snapshot != nil { // The log has not got the entry at which the leader's begins.
			m.end(ErrBehind)
			return
		}
		if n := len(msg.Entries); n > 0 {
			m.appended = msg.Entries[n-1].GetIndex()
		}
		m.toWrite = append(m.toWrite, msg)
		wake(m.writes)
	case raft.LocalApplyThread:
		m.toApply = append(m.toApply, msg)
		wake(m.applies)
	case m.cfg.ID:
		_ = m.node.Step(msg) // It is raft's own.
	default:
		if m.send(msg); msg.GetType() == pb.MsgSnap {
			m.node.ReportSnapshot(msg.GetTo(), raft.SnapshotFailure) // So that it is sent again until the member has its copy.
		}
	}
}

// send lets no follower apply an entry before its leader has. Otherwise the follower could acknowledge something, and the
// leader answer the next command from a machine that lacks it. Entries and heartbeats do not wait for that.
func (m *Member) send(msg *pb.Message) {
	switch kind, applied := msg.GetType(), m.status.Applied.Index; {
	case kind != pb.MsgApp && kind != pb.MsgHeartbeat, msg.GetCommit() <= applied, m.cfg.Mutant.Is(mutant.FollowerAhead):
	case kind == pb.MsgApp && len(msg.Entries) == 0:
		m.deferred = append(slices.DeleteFunc(m.deferred, func(old *pb.Message) bool { return old.GetTo() == msg.GetTo() }), msg)
		return
	default:
		msg.Commit = &applied
	}
	m.cfg.Send(msg)
}

// sendDeferred sends the messages that have waited for the entries that are applied now.
func (m *Member) sendDeferred() {
	early := m.deferred
	m.deferred = nil
	for i := 0; i < len(early) && !m.ended; i++ {
		m.send(early[i])
	}
}

func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default: // It has been told, and has not looked yet.
	}
}
