package raft

import (
	"errors"
	"maps"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"kith/actors/mutant"
)

// ErrChanging refuses a change of the members while another one is not applied yet.
var ErrChanging = errors.New("the members are being changed; try again")

// A Role is what a member is to the group.
type Role uint8

// The roles. A learner gets all entries, and has no vote.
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

// Propose adds an entry if this member leads in a term. It calls done with nil when the entry is applied here, or with ErrLost.
// So whatever has begun in one term can write nothing in another, without a lock and without a clock.
func (m *Member) Propose(term uint64, data []byte, local any, done func(error)) {
	m.mu.Lock()
	defer m.unlock()
	m.propose(&proposal{term: term, data: data, local: local, done: done})
}

// ProposeRoleChange is Propose for an entry that also gives one member another role. Only one may be on its way.
func (m *Member) ProposeRoleChange(term, id uint64, role Role, data []byte, done func(error)) {
	m.mu.Lock()
	defer m.unlock()
	change := &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{{Type: new(changeTypes[role]), NodeId: &id}}, Context: data}
	m.propose(&proposal{term: term, change: change, done: done})
}

func (m *Member) propose(p *proposal) {
	if m.cfg.Mutant.Is(mutant.StaleTerm) {
		p.term = m.status.Term
	}
	if m.drain(); !m.status.Leading || m.status.Term != p.term {
		m.complete(p, ErrLost)
		return
	}
	err := raft.ErrProposalDropped
	switch {
	case len(m.held) > 0: // It must not overtake them.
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

// completeThrough concludes the proposals up to an entry.
func (m *Member) completeThrough(through uint64) {
	for _, index := range slices.Sorted(maps.Keys(m.proposed)) {
		if p := m.proposed[index]; index <= through {
			delete(m.proposed, index)
			m.complete(p, p.err)
		}
	}
}

// failProposals fails all proposals.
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

// TransferLeadership asks another voter to lead: the one of some that has most of the log, or without any, of all. It reports
// whether it has asked one. If that does not lead within half a second, this member goes on.
func (m *Member) TransferLeadership(among ...uint64) bool {
	m.mu.Lock()
	defer m.unlock()
	return m.transferLeadership(among...)
}

func (m *Member) transferLeadership(among ...uint64) bool {
	var best, most uint64
	m.node.WithProgress(func(id uint64, kind raft.ProgressType, p tracker.Progress) {
		if id != m.cfg.ID && kind == raft.ProgressTypePeer && p.Match > most && (among == nil || slices.Contains(among, id)) {
			best, most = id, p.Match
		}
	})
	if best == 0 || m.status.Leader != m.cfg.ID {
		return false
	}
	m.node.TransferLeader(best)
	return true
}
