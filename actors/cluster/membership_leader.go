package cluster

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/health"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
)

// This file implements the leader's side of membership changes and leadership transfers.

// manageMembers keeps the membership up to date until the term ends.
func (t *term) manageMembers() {
	for compared := time.Now(); transport.Sleep(t.ctx, gossip.HeartbeatInterval); {
		if t.heartbeat.Load().Unfit {
			t.transferLeadership()
		}
		if err := errors.Join(t.finishSplit(), t.updateMembership()); err != nil && t.ctx.Err() == nil {
			t.Log.Warn("failed to update cluster membership", "error", err)
		}
		if time.Since(compared) >= compareInterval {
			compared = time.Now()
			shard := uint32(compared.Unix()/int64(compareInterval.Seconds())) % entity.Shards
			_ = t.propose(t.number, &replica.Entry{Compare: []uint32{shard, membership.NodeShard}}) // If leadership is lost, the next leader continues the checks.
		}
	}
}

// transferLeadership starts a transfer to a healthy voter. It returns false if no such voter exists.
func (g *group) transferLeadership() bool {
	fit := slices.DeleteFunc(g.machine.Membership.Load().IDs(true), func(id uint64) bool {
		p := g.heartbeatOf(id)
		return id == g.identity.ID || p == nil || p.Unfit
	})
	return len(fit) > 0 && g.member.TransferLeadership(fit...)
}

// updateMembership promotes a learner that has caught up, and records changes to members' names, addresses
// and versions.
func (t *term) updateMembership() error {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	now := t.machine.Membership.Load()
	next := now.Clone()
	contract := uint32(entity.Contract)
	var fit []*membership.Member
	for i := range next.Members {
		m := &next.Members[i]
		heartbeat := t.heartbeatOf(m.ID)
		if heartbeat == nil {
			contract = now.Contract
			continue
		}
		contract = min(contract, heartbeat.Contract)
		if next.ByName(heartbeat.Name) == nil {
			m.Name = heartbeat.Name
		}
		m.Addr = t.transport.Addr
		if m.ID != t.identity.ID {
			m.Addr = t.peers.AddrOf(m.ID)
		}
		if !m.Voter && heartbeat.Ready && heartbeat.HasFiles && !now.IsLeaving(m.ID) {
			fit = append(fit, m)
		}
	}
	for _, h := range t.feeds.Heartbeats() {
		contract = min(contract, h.Contract)
	}
	next.Contract = max(now.Contract, contract)
	next.Region = t.Settings.Region
	t.sets.CopyFromOtherSets(next)
	// Promote a learner only if an odd number of voters can be reached. Two voters are less available than
	// one, because losing either loses the quorum.
	if voters := len(now.IDs(true)); voters < t.Settings.Voters && len(fit) > voters%2 {
		fit[0].Voter = true
		t.Log.Info("promoting node to voter", "node", fit[0].Name)
		return t.change(fit[0].ID, raft.Voter, next)
	}
	if bytes.Equal(next.Text(), now.Text()) {
		return nil
	}
	return t.propose(t.number, &replica.Entry{Membership: next})
}

// change proposes a new role for a member and waits until it is applied. The caller must hold changeMu.
func (t *term) change(id uint64, role raft.Role, next *membership.State) error {
	data, err := (&replica.Entry{Membership: next}).Encode()
	if err != nil {
		return err
	}
	result := make(chan error, 1)
	t.member.ProposeRoleChange(t.number, id, role, data, func(err error) { result <- err })
	return proposalError(<-result)
}

func (t *term) invite(i membership.InvitationRecord) (none struct{}, err error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.Membership.Load().Clone()
	next.Invitations = slices.DeleteFunc(next.Invitations, func(i membership.InvitationRecord) bool { return t.Now().After(i.Until) })
	if len(next.Invitations) >= membership.MaxInvitations {
		return none, errTooManyClusterInvitations.With(membership.MaxInvitations)
	}
	next.Invitations = append(next.Invitations, i)
	return none, proposalError(t.propose(t.number, &replica.Entry{Membership: next}))
}

// admit adds a node as a learner. If a member with the same name is down, the new node replaces it.
func (t *term) admit(a membership.Admission) (none struct{}, err error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.Membership.Load().Clone()
	if err := next.UseInvitation(a, t.Now()); err != nil {
		return none, err
	}
	namesake := next.ByName(a.Name)
	elsewhere, otherSet := next.InOtherSet(a.Name)
	switch {
	case next.ByID(a.Id) != nil:
		return none, nil
	case a.Id == 0 || a.Id>>63 != 0 || !membership.ValidName.MatchString(a.Name) || membership.CheckAddresses(a.Address, "") != nil || slices.Contains(next.Removed, a.Id):
		return none, transport.ErrNodeCannotJoin
	case next.Backup != "":
		return none, errRestoreInProgress
	case elsewhere != nil:
		return none, transport.ErrNodeInOtherSet.With(a.Name, otherSet)
	case a.Contract < next.Contract:
		return none, transport.ErrNodeVersionTooOld
	case a.Region != t.Settings.Region:
		return none, errNodeRegionMismatch.With(a.Region, t.Settings.Region)
	case namesake != nil && (namesake.ID == t.identity.ID || t.peers.Get(namesake.ID).Silence() < gossip.DownTimeout):
		return none, errNodeNameInUse.With(a.Name)
	case namesake != nil:
		t.Log.Warn("replacing node that rejoined with an empty data directory", "node", a.Name)
		old := namesake.ID
		if err := t.change(old, raft.Removed, t.machine.Membership.Load().Without(old)); err != nil {
			return none, err
		}
		next = next.Without(old)
	case len(next.Members) >= transport.MaxMembers:
		return none, errTooManyNodes.With(transport.MaxMembers)
	}
	next.Region = a.Region
	next.Members = append(next.Members, membership.Member{ID: a.Id, Name: a.Name, Addr: a.Address})
	t.Log.Info("adding node", "node", a.Name, "address", a.Address)
	return none, t.change(a.Id, raft.Learner, next)
}

func (g *group) memberByName(name string) (*membership.Member, error) {
	r := g.machine.Membership.Load()
	if m := r.ByName(name); m != nil && !r.IsLeaving(m.ID) {
		return m, nil
	}
	return nil, errNodeNotFound.With(name)
}

func (t *term) transferLeadershipTo(name string) (none struct{}, err error) {
	m, err := t.memberByName(name)
	if err != nil || m.ID == t.identity.ID {
		return none, err
	}
	if p := t.heartbeatOf(m.ID); !m.Voter || p == nil || p.Unfit {
		return none, errNodeCannotLead.With(name)
	}
	if err := t.stepDown(func() bool { return t.member.TransferLeadership(m.ID) }); err != nil {
		return none, err
	}
	return none, transport.ErrNoLeader // Makes the caller retry on the new leader, which verifies the transfer.
}

// stepDown calls handOver repeatedly until the term ends. It fails after transferTimeout.
func (t *term) stepDown(handOver func() bool) error {
	ctx, cancel := context.WithTimeout(t.ctx, transferTimeout)
	defer cancel()
	for handOver(); transport.Sleep(ctx, gossip.HeartbeatInterval); {
		handOver()
	}
	if t.ctx.Err() == nil {
		return errLeadershipTransferFailed
	}
	return nil
}

// compareAll proposes an entry that makes every node hash its entire store. It returns a lower bound for
// that entry's index.
func (t *term) compareAll(struct{}) (uint64, error) {
	shards := []uint32{membership.NodeShard}
	before := t.member.Status().Applied.Index
	for shard := range uint32(entity.Shards) {
		shards = append(shards, shard)
	}
	return before + 1, proposalError(t.propose(t.number, &replica.Entry{Compare: shards}))
}

// Remove permanently removes the named node from the cluster.
func (n *Node) Remove(name string) error {
	_, err := n.rpcs.remove(n.setOfNode(name), name)
	return err
}

// TransferLeadership makes the named node the leader of its replica set, and waits for the transfer.
func (n *Node) TransferLeadership(name string) error {
	_, err := n.rpcs.lead(n.setOfNode(name), name)
	return err
}

// setOfNode returns the ID of the named node's replica set, or of this node's set if the name is unknown.
func (n *Node) setOfNode(name string) uint16 {
	for _, set := range n.Status().Sets {
		if slices.ContainsFunc(set.Nodes, func(s health.NodeStatus) bool { return s.Name == name }) {
			return set.ID
		}
	}
	return n.Owned().First
}
