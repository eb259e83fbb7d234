package replica

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/test/rafttest"
	"kith.example/test/sim"
)

// A simNode is a single-threaded version of group. Its machine, router, publisher and proposer are real. Tasks and
// events replace the goroutines of group.go and leader.go, and simStream replaces their streams.
type simNode struct {
	*rafttest.Node
	s    *simulation
	host *sim.Node

	machine   StateMachine
	router    Router
	publisher Publisher
	jobs      []PublishJob
	carrier   *rafttest.Task
	applying  raft.Entry

	part   raft.Status // the last status that runRoles saw
	term   *simTerm    // nil unless the node is the leader
	stream *simStream  // the stream to the leader, or nil
}

// Start implements rafttest.App.
func (s *simulation) Start(at *rafttest.Node) (_ raft.StateMachine, err error) {
	n := &simNode{Node: at, s: s}
	if n.host, err = s.cluster.Start(at.DB, n); err != nil {
		return nil, err
	}
	_, applied, err := membership.Read(at.DB, s.incarnation)
	n.router.ID = at.Rand.Uint64() | 1
	n.machine.DB = at.DB
	n.machine.RouterID = n.router.ID
	n.machine.Replica = n.host.Replica
	n.machine.OnApplied = n.applied
	n.publisher = Publisher{Deliver: func(_ uint64, e *Entry) { n.host.Replica.Publish(&e.Results) }, Router: &n.router, Index: applied.Index}
	n.carrier = at.Go(n.publish)
	at.Changed = n.runRoles
	at.Ended = n.host.End
	s.nodes[at.ID] = n
	n.checkLeaderContact(at.Now())
	return n, err
}

func (n *simNode) String() string { return fmt.Sprint("node ", n.ID) }

func (n *simNode) Submit(call *entity.Call, done func(entity.Result)) *entity.Error {
	return n.router.Submit(call, done)
}

func (n *simNode) Confirm(done func(bool)) {
	n.After(0, func() {
		n.Member.ReadIndex(func(sure bool) { n.After(0, func() { done(sure) }) })
		n.Wake()
	})
}

func (n *simNode) Idle() bool { return len(n.jobs) == 0 }

func (n *simNode) Apply(e raft.Entry) error {
	n.applying = e
	return n.machine.Apply(e)
}

func (n *simNode) Sync() error { return n.machine.Sync() }

func (n *simNode) applied(index uint64, e *Entry) {
	if t := n.s.terms[n.applying.Term]; t != nil && len(t.proposed) > 0 && bytes.Equal(t.proposed, n.applying.Data) {
		t.host.Applied(n.host)
	}
	if n.s.mutant == eventsLost && n.applying.Term < n.Member.Status().Term {
		for i := range e.Results.Calls {
			e.Results.Calls[i].Events = nil
		}
	}
	n.enqueue(PublishJob{Index: index, Entry: e})
}

func (n *simNode) enqueue(e PublishJob) {
	n.jobs = append(n.jobs, e)
	n.carrier.Wake()
}

func (n *simNode) publish(t *rafttest.Task) {
	for t.Wait() {
		for len(n.jobs) > 0 && t.Sleep(n.SchedulingDelay()) {
			n.publisher.Take(n.jobs[0])
			n.jobs = n.jobs[1:]
		}
	}
}

// simAwayAfter replaces gossip.DownTimeout, because simulated faults last at most three seconds.
const simAwayAfter = 1500 * time.Millisecond

func (n *simNode) checkLeaderContact(touched time.Duration) {
	if _, attached, _ := n.router.State(); attached {
		touched = n.Now()
	}
	if cut := n.Now()-touched > simAwayAfter; cut != n.router.closed {
		n.router.Refuse(cut)
		if cut {
			n.Counts["nodes that sent their clients away"]++
		}
	}
	n.After(gossip.HeartbeatInterval, func() { n.checkLeaderContact(touched) })
}

func (n *simNode) runRoles() {
	s := n.Member.Status()
	s.Applied = (raft.EntryID{})
	if s == n.part {
		return
	}
	if n.term != nil {
		n.term.host.End()
	}
	n.part = s
	n.term = nil
	n.stream = nil
	n.router.Detach()
	switch {
	case s.Leading:
		n.lead(s.Term)
	case s.Leader != 0 && s.Leader != n.ID:
		n.dial()
	}
}

func (n *simNode) attach(index uint64, l LeaderConn, ended func() bool) {
	if n.s.mutant == outOfOrder {
		l = &reversingConn{LeaderConn: l, n: n}
	}
	if n.s.mutant == attachesEarly {
		index = 0
	}
	n.enqueue(PublishJob{Index: index, Do: func() { n.router.Attach(l, ended) }})
}

// A simTerm is a node's term as leader.
type simTerm struct {
	n         *simNode
	number    uint64
	host      *sim.Term
	proposer  Proposer
	committer *rafttest.Task
	open      bool         // whether the term's entities have started
	proposed  []byte       // the data of the last proposed entry
	arriving  *entity.Call // the call being submitted, as its client sent it
}

func (n *simNode) lead(number uint64) {
	t := &simTerm{n: n, number: number}
	t.proposer = Proposer{Registry: n.host.Registry, Propose: t.propose, Broadcast: func([]*entity.Event) {}, SignOuts: &n.machine.SignOuts, Runner: t}
	t.committer = n.Go(t.commit)
	t.host = n.host.Lead(number, t.committer.Wake)
	n.term, n.s.terms[number] = t, t
}

func (t *simTerm) commit(task *rafttest.Task) {
	n := t.n
	var err error
	if t.open, err = t.host.Open(&t.proposer); t.open {
		n.attach(n.Member.Status().Applied.Index, &t.proposer, func() bool { return n.term != t })
		for err = t.host.Commit(); err == nil && task.Wait(); {
			err = t.host.Commit()
		}
	}
	if !errors.Is(err, raft.ErrLost) {
		n.Check(err)
	}
}

func (t *simTerm) propose(e *Entry) (err error) {
	if t.proposed, err = e.Encode(); err != nil {
		return err
	}
	if t.n.s.mutant == viewAhead {
		t.n.Check(t.n.DB.Apply(e.Writes))
	}
	over := false
	t.n.Member.Propose(t.number, t.proposed, e, func(result error) {
		over = true
		err = result
		t.committer.Wake()
	})
	for t.n.Wake(); !over; {
		if !t.committer.Wait() {
			return raft.ErrLost
		}
	}
	return err
}

// SubmitWithID checks that a decoded call equals the original. It then submits the original, because the oracle uses it
// to identify the call.
func (t *simTerm) SubmitWithID(call *entity.Call, callID host.CallID) {
	if sent := t.arriving; sent != nil {
		if call.Method != sent.Method || call.To != sent.To || call.Caller != sent.Caller ||
			call.RequestID != sent.RequestID || !proto.Equal(call.Req, sent.Req) {
			t.n.Fail("the call %+v has arrived as %+v", sent, call)
		}
		call = sent
	}
	t.host.SubmitWithID(call, callID)
}

func (t *simTerm) Refuse(_ host.CallID, why *entity.Error) {
	t.n.Fail("a call cannot be read: %w", why)
}

// A simStream carries commands to the leader. Like TCP, it keeps their order, holds them during a partition, and still
// delivers them after the sender has abandoned the stream.
type simStream struct {
	from    *simNode
	to      *simTerm // nil until the leader has accepted it
	in      *callStream
	waiting []command
	broken  bool // nothing more arrives
}

// breakOneIn is the average number of frames that a stream carries before an injected fault breaks it.
const breakOneIn = 60

// dial opens a stream to the leader.
func (n *simNode) dial() {
	s := &simStream{from: n}
	leader := n.s.nodes[n.part.Leader]
	term := n.part.Term
	n.stream = s
	n.Sim.After(n.Latency(), func() { s.accept(leader, term) })
}

// accept simulates readCalls, in which the leader accepts a stream.
func (s *simStream) accept(leader *simNode, term uint64) {
	n := s.from
	s.to = leader.term
	if !leader.Running() || s.to == nil || !s.to.open || s.to.number != term || !n.Reaches(n.ID, leader.ID) || !n.Reaches(leader.ID, n.ID) {
		s.redial()
		return
	}
	if n.s.mutant == forgetsStream {
		s.to.proposer.streams = nil
	}
	s.in = s.to.proposer.takeOver(n.router.ID, s.end)
	if s.in == nil {
		n.Sim.After(time.Millisecond, func() { s.accept(leader, term) })
		return
	}
	index := leader.Member.Status().Applied.Index
	n.After(n.Latency(), func() { n.attach(index, s, func() bool { return n.stream != s }) })
}

// end ends the stream at the leader.
func (s *simStream) end() {
	if !s.broken {
		s.broken = true
		s.to.n.After(s.from.SchedulingDelay(), func() { s.to.proposer.leave(s.in) })
		s.redial()
	}
}

// redial makes the sender abandon the stream and open a new one.
func (s *simStream) redial() {
	n := s.from
	n.After(n.Latency(), func() {
		if n.stream != s {
			return
		}
		n.stream = nil
		n.router.Detach()
		part := n.part
		n.After(n.RandDuration(transport.PollInterval), func() {
			if n.stream == nil && n.part == part {
				n.dial()
			}
		})
	})
}

func (s *simStream) send(call *entity.Call, t host.CallID, seen uint64) {
	s.waiting = append(s.waiting, command{call, t.Number, seen})
	if len(s.waiting) == 1 {
		s.deliver(s.from.Latency())
	}
	if n := s.from; n.FaultsActive() && n.OneIn(breakOneIn) {
		n.Counts["streams given up"]++
		s.redial()
	}
}

func (s *simStream) deliver(after time.Duration) {
	n := s.from
	s.to.n.After(after, func() {
		switch {
		case s.broken:
		case s.to.n.term != s.to, n.FaultsActive() && n.OneIn(breakOneIn):
			n.Counts["streams broken"]++
			s.end()
		case !n.Reaches(n.ID, s.to.n.ID):
			s.deliver(n.RandDuration(200 * time.Millisecond))
		default:
			encoded, err := s.waiting[0].proto()
			s.to.arriving = s.waiting[0].call
			n.Check(err)
			s.to.proposer.submit(s.in, n.router.ID, encoded)
			s.to.arriving = nil
			s.waiting = s.waiting[1:]
			if len(s.waiting) > 0 {
				s.deliver(n.SchedulingDelay())
			}
		}
	})
}

// reversingConn is a connection with a deliberate bug: it sends the last command of each batch first.
type reversingConn struct {
	LeaderConn
	n    *simNode
	held []func()
}

func (b *reversingConn) send(call *entity.Call, t host.CallID, seen uint64) {
	b.held = append(b.held, func() { b.LeaderConn.send(call, t, seen) })
	b.n.After(0, func() {
		last := len(b.held) - 1
		b.held[last]()
		b.held = b.held[:last]
	})
}
