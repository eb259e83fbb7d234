package raft

import "slices"

// A ForkingStateMachine is a StateMachine whose entries can move learners into a new Raft group. That group's
// log starts after the entry, and the state machine as of the entry is its first snapshot.
type ForkingStateMachine interface {
	// Group returns the member's group as of the last applied entry. It never decreases.
	Group() uint64
	// Voters returns that group's voters.
	Voters() []uint64
}

// forkCampaignTicks is when a new group's first voter starts an election. It leaves the other voters 50 to
// 100 ms to fork, and is shorter than the election timeout.
const forkCampaignTicks = 2

// forking reports whether the state machine has moved to another group. Only Apply may call it.
func (m *Member) forking() bool {
	machine, ok := m.cfg.Machine.(ForkingStateMachine)
	return ok && machine.Group() != m.cfg.Group
}

// fork restarts the member in its state machine's new group. It discards the old group's later entries,
// which a learner is never relied on to keep.
func (m *Member) fork() error {
	machine := m.cfg.Machine.(ForkingStateMachine)
	if err := m.cfg.Machine.Sync(); err != nil { // After a crash from here on, Start finishes the fork.
		return err
	}
	m.writeMu.Lock()
	defer m.writeMu.Unlock()
	m.mu.Lock()
	defer m.unlock()
	if m.ended {
		return nil
	}
	m.cfg.Group = machine.Group()
	m.cfg.Applied = m.status.Applied
	m.cfg.Voters = machine.Voters()
	m.cfg.Learners = nil
	m.toWrite = nil
	m.toApply = nil
	m.deferred = nil
	m.status.Leader = 0
	m.failReads()
	m.cfg.Changed()
	if slices.Min(m.cfg.Voters) == m.cfg.ID {
		m.campaignIn = forkCampaignTicks
	}
	return m.startNode()
}

func (m *Member) tickCampaign() {
	if m.campaignIn == 0 {
		return
	}
	m.campaignIn--
	if m.campaignIn == 0 && m.status.Leader == 0 && len(m.cfg.Voters) > 1 {
		_ = m.node.Campaign() // On failure, the election timeout triggers a retry.
	}
}
