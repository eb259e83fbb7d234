package raft

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// forkingMachine records its entries. The members 4 to 6 move to group 1 at the entry "fork".
type forkingMachine struct {
	id      uint64
	entries []Entry
	synced  int
}

func (m *forkingMachine) Apply(e Entry) error {
	m.entries = append(m.entries, e)
	return nil
}
func (m *forkingMachine) Sync() error {
	m.synced = len(m.entries)
	return nil
}
func (m *forkingMachine) Voters() []uint64 { return [][]uint64{{1, 2, 3}, {4, 5, 6}}[m.Group()] }

func (m *forkingMachine) Group() uint64 {
	if m.id > 3 && slices.ContainsFunc(m.entries, func(e Entry) bool { return string(e.Data) == "fork" }) {
		return 1
	}
	return 0
}

type groupMessage struct {
	*Message
	group uint64
}

// forkTest has three voters and three learners, on a network that delays and reorders messages.
type forkTest struct {
	rand     *rand.Rand
	network  []groupMessage
	members  [6]*Member
	machines [6]forkingMachine
	disks    [6]*disk
}

// restart starts a member after a power cut.
func (f *forkTest) restart(t *testing.T, i int) {
	m := &f.machines[i]
	m.entries = m.entries[:m.synced]
	cfg := Config{
		ID: m.id, Group: m.Group(), Log: f.disks[i].open(), Machine: m, Applied: m.entries[m.synced-1].EntryID, Voters: m.Voters(),
		Send:    func(group uint64, m *Message) { f.network = append(f.network, groupMessage{m, group}) },
		Changed: func() {}, Fail: func(err error) { t.Errorf("member %d: %v", m.id, err) },
	}
	if cfg.Group == 0 {
		cfg.Learners = []uint64{4, 5, 6}
	}
	var err error
	f.members[i], err = Start(cfg)
	f.disks[i].must(err)
}

func (f *forkTest) step(t *testing.T, number int) {
	i := f.rand.IntN(len(f.members))
	switch p, m := f.rand.IntN(1000), f.members[i]; {
	case p < 1:
		f.restart(t, i)
	case p < 60:
		m.Tick()
	case p < 100:
		m.Propose(m.Status().Term, []byte([]string{"fork", fmt.Sprint(number)}[min(1, f.rand.IntN(4))]), nil, func(error) {})
	case p < 300:
		m.Write()
	case p < 400:
		m.Apply()
	case len(f.network) > 0:
		at := f.rand.IntN(len(f.network))
		msg := f.network[at]
		f.network = slices.Delete(f.network, at, at+1)
		f.members[msg.GetTo()-1].Step(msg.group, msg.Message)
	}
}

// The old leader keeps sending entries to the learners, which fork at different times.
func TestFork_GroupsShareOnlyEarlierEntries(t *testing.T) {
	const runs, entries, maxSteps = 5, 30, 1_000_000
	same := func(a, b Entry) bool { return a.EntryID == b.EntryID && bytes.Equal(a.Data, b.Data) }
	for seed := range uint64(runs) {
		f := &forkTest{rand: rand.New(rand.NewPCG(seed, 0))}
		for i := range f.members {
			f.disks[i] = newDisk(t)
			f.machines[i] = forkingMachine{uint64(i + 1), []Entry{{EntryID: First}}, 1}
			f.restart(t, i)
		}
		forkAt := func() int {
			return slices.IndexFunc(f.machines[0].entries, func(e Entry) bool { return string(e.Data) == "fork" })
		}
		lags := func(m forkingMachine) bool { return forkAt() < 0 || len(m.entries) < forkAt()+entries }
		for i := 0; slices.ContainsFunc(f.machines[:], lags); i++ {
			f.step(t, i)
			if i == maxSteps || t.Failed() {
				t.Fatalf("seed %d: no progress after %d steps", seed, i)
			}
		}
		for i, m := range f.machines {
			for at, e := range m.entries[:forkAt()+entries] {
				shared := same(e, f.machines[0].entries[at])
				if !same(e, f.machines[i/3*3].entries[at]) || at <= forkAt() && !shared ||
					i >= 3 && at > forkAt() && shared && len(e.Data) > 0 && string(e.Data) != "fork" {
					t.Fatalf("seed %d: member %d has applied %+v, and the fork is at %d", seed, m.id, e, forkAt()+1)
				}
			}
		}
	}
}
