package raft

import (
	"testing"
)

// nopMachine is a machine without state.
type nopMachine struct{}

func (nopMachine) Apply(Entry) error { return nil }
func (nopMachine) Sync() error       { return nil }

func TestSplitVote_ResolvesBeforeElectionTimeout(t *testing.T) {
	var sent []*Message
	members := map[uint64]*Member{} // The third member is down.
	for _, id := range []uint64{1, 2} {
		m, err := Start(Config{
			ID: id, Log: newDisk(t).open(), Machine: nopMachine{}, Applied: First, Voters: []uint64{1, 2, 3},
			Send: func(_ uint64, m *Message) { sent = append(sent, m) }, Changed: func() {}, Fail: func(err error) { t.Error(err) },
		})
		if err != nil {
			t.Fatal(err)
		}
		members[id] = m
	}
	// All messages of a round are in flight at the same time.
	exchange := func() {
		const rounds = 20
		for range rounds {
			round := sent
			sent = nil
			for _, m := range round {
				if to := members[m.GetTo()]; to != nil {
					to.Step(0, m)
				}
			}
			for _, m := range members {
				m.Write()
				m.Apply()
			}
		}
	}
	for _, m := range members {
		m.mu.Lock()
		if err := m.node.Campaign(); err != nil {
			t.Error(err)
		}
		m.unlock()
	}
	exchange()
	if s := members[1].Status(); s.Leader != 0 || s.Term != First.Term+1 {
		t.Fatalf("the status is %+v, want a term without a leader", s)
	}
	for range electionTicks / 2 {
		members[1].Tick()
		members[2].Tick()
		exchange()
	}
	if s := members[1].Status(); !s.Leading {
		t.Errorf("the status of the member with the lower id is %+v, want it to lead", s)
	}
}
