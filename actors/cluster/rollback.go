package cluster

import (
	"slices"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
)

func (n *Node) describeSet(set uint16) (membership.SetDescription, error) {
	return n.group.Load().sets.DescribeSet(set)
}

// admitSet records the first member of a restored replica set, and returns the text of membership.SetsOnly.
func (t *term) admitSet(a membership.Admission) ([]byte, error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.Membership.Load().Clone()
	if err := next.UseInvitation(a, t.Now()); err != nil {
		return nil, err
	}
	next.Sets = slices.Clone(next.Sets)
	i := slices.IndexFunc(next.Sets, func(s membership.Set) bool { return uint32(s.Shards.First) == a.Set })
	elsewhere, otherSet := next.InOtherSet(a.Name)
	switch {
	case a.Backup != next.Backup || i < 0 || next.Sets[i].Shards == next.Shards:
		return nil, errDifferentBackup
	case len(next.Sets[i].Members) > 0 && next.Sets[i].Members[0].ID == a.Id:
	case len(next.Sets[i].Members) > 0:
		return nil, errSetAlreadyRestored.With(a.Set)
	case elsewhere != nil || next.ByName(a.Name) != nil:
		return nil, transport.ErrNodeInOtherSet.With(a.Name, otherSet)
	case a.Region != t.Settings.Region:
		return nil, errNodeRegionMismatch.With(a.Region, t.Settings.Region)
	}
	next.Sets[i].Members = []membership.Member{{ID: a.Id, Name: a.Name, Addr: a.Address, Voter: true}}
	return next.SetsOnly(), proposalError(t.propose(t.number, &replica.Entry{Membership: next}))
}

// RolledBack reports whether the node's replica set was recovered or restored, and FinishRollback has not been called since.
func (n *Node) RolledBack() bool {
	g := n.group.Load()
	return g != nil && g.machine.Membership.Load().RolledBack
}

// Restoring is like RolledBack, but only for a restore. The set then admits no nodes or gateways.
func (n *Node) Restoring() bool {
	g := n.group.Load()
	return g != nil && g.machine.Membership.Load().Backup != ""
}

// FinishRollback records that the erasures have been applied to the node's replica set again.
func (n *Node) FinishRollback() error {
	_, err := n.rpcs.finishRollback(n.Owned().First, struct{}{})
	return err
}

func (t *term) finishRollback(struct{}) (none struct{}, err error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.Membership.Load().Clone()
	next.RolledBack = false
	next.Backup = ""
	return none, proposalError(t.propose(t.number, &replica.Entry{Membership: next}))
}
