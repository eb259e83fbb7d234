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
)

// Message is a Raft message between members. The network may drop, delay or duplicate it.
type Message = pb.Message

// Entry is a committed log entry.
type Entry struct {
	EntryID
	Data  []byte // empty in the first entry of each term
	Local any    // the value passed to Propose; nil on other members and after ErrLost
}

// StateMachine is the state that Raft replicates.
type StateMachine interface {
	// Apply atomically applies an entry and records its EntryID. The result does not have to be durable
	// until Sync.
	Apply(Entry) error
	// Sync makes all applied entries durable.
	Sync() error
}

// Config configures a Member. Its callbacks must not block or call the Member.
type Config struct {
	ID      uint64
	Group   uint64 // the group as of Applied; see ForkingStateMachine
	Log     *Log
	Machine StateMachine

	// Applied is the state machine's last applied entry. Voters and Learners are the membership as of that
	// entry.
	Applied          EntryID
	Voters, Learners []uint64

	Send    func(group uint64, m *Message)
	Changed func()      // called when Status.Term, Leader or Leading changes
	Fail    func(error) // called when the member stops with ErrBehind, ErrRolledBack or a disk error
}

var (
	// ErrLost is a proposal's result if this member is no longer the leader. The entry may still be
	// committed.
	ErrLost = errors.New("this node is no longer the leader")
	// ErrBehind stops a member that needs entries that the leader has already compacted.
	ErrBehind = errors.New("this node is too far behind and needs a snapshot of the store")
	// ErrRolledBack stops a member whose log is missing entries that it has acknowledged.
	ErrRolledBack = errors.New("this node was rolled back to an earlier state and is missing acknowledged writes")
)

const (
	// TickEvery is the duration of one Raft tick.
	TickEvery = 50 * time.Millisecond
	// The leader sends a heartbeat every 100 ms. The election timeout is randomized between 500 ms and 1
	// second.
	heartbeatTicks = 2
	electionTicks  = 10
	// stuckTicks is how long a leader waits for a stalled disk write before it transfers leadership. Even
	// slow disks take less than these 2 seconds when healthy.
	stuckTicks = 40

	// maxMessageBytes limits the total size of the entries in a message, although a single entry may
	// exceed it. A full message delays heartbeats by about 10 ms at 1 Gbit/s.
	maxMessageBytes = 1 << 20
	// maxInFlight limits the unacknowledged append messages per follower.
	maxInFlight = 256
)

// Member is the local member of a Raft group.
type Member struct {
	cfg             Config
	log             raftStorage
	writes, applies chan struct{} // wake Run's goroutines
	writeMu         sync.Mutex    // held by Write and by fork; acquired before mu

	mu        sync.Mutex // guards the fields below; see unlock
	node      *raft.RawNode
	status    Status
	ended     bool
	toWrite   []*pb.Message
	toApply   []*pb.Message
	deferred  []*pb.Message // latest commit update per follower, held until applied locally; see send
	writing   int           // 1 plus the ticks spent in the current Write; zero when idle
	callbacks []func()

	held       []*proposal // proposals queued during a leadership transfer
	proposed   map[uint64]*proposal
	appended   uint64 // index of the last entry queued for writing
	reads      readQueue
	splitVote  splitVote
	campaignIn int // ticks until a forked group's first election, or zero
	trim       struct{ wanted, synced uint64 }
}

// Status is a member's Raft state at one point in time.
type Status struct {
	Term    uint64
	Leader  uint64 // zero if unknown
	Leading bool   // this member is the leader and has applied all entries from earlier terms
	Applied EntryID
}

// Start returns a member that resumes from the log and state machine in cfg. It returns ErrBehind if the
// state machine is older than the start of the log.
func Start(cfg Config) (*Member, error) {
	m := &Member{
		cfg: cfg, writes: make(chan struct{}, 1), applies: make(chan struct{}, 1),
		status: Status{Applied: cfg.Applied}, proposed: map[uint64]*proposal{}, reads: newReadQueue(),
	}
	m.log = raftStorage{Log: cfg.Log, fail: m.end}
	m.mu.Lock()
	if err := m.startNode(); err != nil {
		return nil, err
	}
	m.unlock()
	return m, nil
}

// startNode starts etcd's Raft at m.cfg.Applied. The caller must hold m.mu.
func (m *Member) startNode() error {
	cfg := &m.cfg
	if err := cfg.Log.joinGroup(cfg.Group, cfg.Applied); err != nil {
		return err
	}
	if err := cfg.Log.reconcile(cfg.Applied); err != nil {
		return err
	}
	m.log.members = &pb.ConfState{Voters: cfg.Voters, Learners: cfg.Learners}
	node, err := raft.NewRawNode(&raft.Config{
		ID: cfg.ID, Storage: &m.log, Applied: cfg.Applied.Index, ElectionTick: electionTicks, HeartbeatTick: heartbeatTicks,
		MaxSizePerMsg: maxMessageBytes, MaxInflightMsgs: maxInFlight, MaxInflightBytes: cacheBytes, MaxCommittedSizePerReady: cacheBytes,
		CheckQuorum: true, PreVote: true, DisableProposalForwarding: true, AsyncStorageWrites: true, StepDownOnRemoval: true,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}, // Raft's log messages could contain user data.
	})
	if err != nil {
		return fmt.Errorf("start raft: %w", err)
	}
	m.node = node
	if slices.Equal(cfg.Voters, []uint64{cfg.ID}) {
		_ = m.node.Campaign() // On failure, the election timeout triggers a retry.
	}
	return nil
}

// Status returns the member's current status.
func (m *Member) Status() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.status
}

// Tick advances the member's logical clock by one tick.
func (m *Member) Tick() {
	m.mu.Lock()
	defer m.unlock()
	if m.ended {
		return
	}
	m.node.Tick()
	m.tickSplitVote()
	m.tickCampaign()
	if m.writing > 0 {
		m.writing++
		if m.writing%stuckTicks == 0 {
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

// Step processes a message from a member of the given group. It ignores the messages of other groups.
func (m *Member) Step(group uint64, msg *Message) {
	m.mu.Lock()
	defer m.unlock()
	switch kind := msg.GetType(); {
	case m.ended, group != m.cfg.Group, msg.GetTo() != m.cfg.ID, raft.IsLocalMsg(kind):
	case kind == pb.MsgHeartbeat && msg.GetTerm() >= m.status.Term && msg.GetCommit() > m.log.Last().Index:
		m.end(ErrRolledBack)
	default:
		if kind == pb.MsgVote {
			m.noteCandidate(msg)
		}
		_ = m.node.Step(msg) // Raft rejects messages from unknown members.
	}
}

// Unreachable reports that messages to a member were lost, so that the leader stops pipelining entries to
// it.
func (m *Member) Unreachable(id uint64) {
	m.mu.Lock()
	defer m.unlock()
	m.node.ReportUnreachable(id)
}

// end stops the member and reports a non-nil err to Config.Fail. The caller must hold m.mu.
func (m *Member) end(err error) {
	if m.ended {
		return
	}
	m.ended = true
	m.status.Leader = 0
	m.status.Leading = false
	m.failProposals()
	m.failReads()
	m.cfg.Changed()
	if err != nil {
		m.cfg.Fail(err)
	}
}

// Stop stops the member and fails all pending proposals and reads.
func (m *Member) Stop() {
	m.mu.Lock()
	defer m.unlock()
	m.end(nil)
}

// unlock processes Raft's pending Ready batches, releases m.mu, and then runs the queued callbacks.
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
	m.status.Term = now.GetTerm()
	m.status.Leader = now.Lead
	m.status.Leading = false
	m.failProposals()
	m.cfg.Changed()
	m.retryReadIndex()
}

func (m *Member) route(msg *pb.Message) {
	switch msg.GetTo() {
	case raft.LocalAppendThread:
		if msg.Snapshot != nil { // The leader has compacted entries that this member needs.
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
		_ = m.node.Step(msg) // Raft always accepts its own messages.
	default:
		m.send(msg)
		if msg.GetType() == pb.MsgSnap {
			m.node.ReportSnapshot(msg.GetTo(), raft.SnapshotFailure) // Makes Raft retry until the follower has fetched a snapshot.
		}
	}
}

// send sends msg without letting the follower apply an entry before the leader does. Otherwise a follower
// could acknowledge a write that the leader's next command does not see. Appends and heartbeats are sent
// immediately with a capped commit index; messages that only advance the commit index are deferred.
func (m *Member) send(msg *pb.Message) {
	kind := msg.GetType()
	applied := m.status.Applied.Index
	if (kind == pb.MsgApp || kind == pb.MsgHeartbeat) && msg.GetCommit() > applied {
		if kind == pb.MsgApp && len(msg.Entries) == 0 {
			m.deferred = append(slices.DeleteFunc(m.deferred, func(old *pb.Message) bool { return old.GetTo() == msg.GetTo() }), msg)
			return
		}
		msg.Commit = &applied
	}
	m.cfg.Send(m.cfg.Group, msg)
}

// sendDeferred retries the deferred messages after the applied index has advanced.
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
	default: // A wakeup is already pending.
	}
}
