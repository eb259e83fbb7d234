package raft

import (
	"errors"
	"maps"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// ErrChanging is the result of a membership change proposed before the previous change was applied.
var ErrChanging = errors.New("another membership change is in progress; try again")

// Role is a member's role in the Raft group.
type Role uint8

// Member roles. A learner replicates the log but does not vote.
const (
	Removed Role = iota
	Learner
	Voter
)

var changeTypes = map[Role]pb.ConfChangeType{Removed: pb.ConfChangeRemoveNode, Learner: pb.ConfChangeAddLearnerNode, Voter: pb.ConfChangeAddNode}

type proposal struct {
	term   uint64
	data   []byte
	change *pb.ConfChangeV2
	local  any
	err    error
	done   func(error)
}

// Propose appends an entry if this member is the leader in the given term. It calls done with nil once the
// entry is applied locally, or with ErrLost. The term acts as a fencing token: work started in one term
// cannot write in another.
func (m *Member) Propose(term uint64, data []byte, local any, done func(error)) {
	m.mu.Lock()
	defer m.unlock()
	m.propose(&proposal{term: term, data: data, local: local, done: done})
}

// ProposeRoleChange is like Propose, but the entry also changes the role of member id. Only one change may
// be in progress at a time.
func (m *Member) ProposeRoleChange(term, id uint64, role Role, data []byte, done func(error)) {
	m.mu.Lock()
	defer m.unlock()
	change := &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{{Type: new(changeTypes[role]), NodeId: &id}}, Context: data}
	m.propose(&proposal{term: term, change: change, done: done})
}

func (m *Member) propose(p *proposal) {
	m.drain()
	if !m.status.Leading || m.status.Term != p.term {
		m.complete(p, ErrLost)
		return
	}
	err := raft.ErrProposalDropped
	switch {
	case len(m.held) > 0: // Queue behind the held proposals to preserve order.
	case p.change != nil:
		err = m.node.ProposeConfChange(p.change)
	default:
		err = m.node.Propose(p.data)
	}
	if err != nil {
		m.held = append(m.held, p)
		return
	}
	m.drain()
	m.proposed[m.appended] = p
}

func (m *Member) complete(p *proposal, err error) {
	m.callbacks = append(m.callbacks, func() { p.done(err) })
}

// completeThrough completes all proposals up to and including the given index.
func (m *Member) completeThrough(through uint64) {
	for _, index := range slices.Sorted(maps.Keys(m.proposed)) {
		if p := m.proposed[index]; index <= through {
			delete(m.proposed, index)
			m.complete(p, p.err)
		}
	}
}

// failProposals completes all pending proposals with ErrLost.
func (m *Member) failProposals() {
	for _, index := range slices.Sorted(maps.Keys(m.proposed)) {
		m.complete(m.proposed[index], ErrLost)
	}
	for _, p := range m.held {
		m.complete(p, ErrLost)
	}
	clear(m.proposed)
	m.held = nil
}

// TransferLeadership starts a transfer to the most up-to-date of the given voters, or of all voters if
// among is nil. It reports whether a transfer was started. If the transfer does not finish within 500 ms,
// this member remains the leader.
func (m *Member) TransferLeadership(among ...uint64) bool {
	m.mu.Lock()
	defer m.unlock()
	return m.transferLeadership(among...)
}

func (m *Member) transferLeadership(among ...uint64) bool {
	var best, most uint64
	m.node.WithProgress(func(id uint64, kind raft.ProgressType, p tracker.Progress) {
		if id != m.cfg.ID && kind == raft.ProgressTypePeer && p.Match > most && (among == nil || slices.Contains(among, id)) {
			best = id
			most = p.Match
		}
	})
	if best == 0 || m.status.Leader != m.cfg.ID {
		return false
	}
	m.node.TransferLeader(best)
	return true
}
