package cluster

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"kith.example/actors/cluster/raft"
	"kith.example/actors/entity"
)

// This file implements the leader's side of membership changes and leadership transfers.

// manageMembers keeps the membership up to date until the term ends.
func (t *term) manageMembers() {
	for compared := time.Now(); sleep(t.ctx, heartbeatInterval); {
		if t.heartbeat.Load().Unfit {
			t.transferLeadership()
		}
		if err := errors.Join(t.finishSplit(), t.updateMembership()); err != nil && t.ctx.Err() == nil {
			t.Log.Warn("failed to update cluster membership", "error", err)
		}
		if time.Since(compared) >= compareInterval {
			compared = time.Now()
			shard := uint32(compared.Unix()/int64(compareInterval.Seconds())) % entity.Shards
			_ = t.propose(t.number, &entry{compare: []uint32{shard, nodeShard}}) // If leadership is lost, the next leader continues the checks.
		}
	}
}

// transferLeadership starts a transfer to a healthy voter. It returns false if no such voter exists.
func (g *group) transferLeadership() bool {
	fit := slices.DeleteFunc(g.machine.membership.Load().ids(true), func(id uint64) bool {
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
	now := t.machine.membership.Load()
	next := now.clone()
	contract := uint32(entity.Contract)
	var fit []*member
	for i := range next.Members {
		m := &next.Members[i]
		heartbeat := t.heartbeatOf(m.ID)
		if heartbeat == nil {
			contract = now.Contract
			continue
		}
		contract = min(contract, heartbeat.Contract)
		if next.byName(heartbeat.Name) == nil {
			m.Name = heartbeat.Name
		}
		m.Addr = t.transport.addr
		if m.ID != t.identity.ID {
			m.Addr = t.addrOf(m.ID)
		}
		if !m.Voter && heartbeat.Ready && heartbeat.HasFiles && !now.isLeaving(m.ID) {
			fit = append(fit, m)
		}
	}
	for _, h := range t.gatewayHeartbeats() {
		contract = min(contract, h.Contract)
	}
	next.Contract = max(now.Contract, contract)
	next.Region = t.Settings.Region
	t.copyFromOtherSets(next)
	// Promote a learner only if an odd number of voters can be reached. Two voters are less available than
	// one, because losing either loses the quorum.
	if voters := len(now.ids(true)); voters < t.Settings.Voters && len(fit) > voters%2 {
		fit[0].Voter = true
		t.Log.Info("promoting node to voter", "node", fit[0].Name)
		return t.change(fit[0].ID, raft.Voter, next)
	}
	if bytes.Equal(next.text(), now.text()) {
		return nil
	}
	return t.propose(t.number, &entry{membership: next})
}

func (g *group) addrOf(id uint64) string {
	if p := g.peer(id); p != nil {
		return *p.addr.Load()
	}
	return ""
}

// change proposes a new role for a member and waits until it is applied. The caller must hold changeMu.
func (t *term) change(id uint64, role raft.Role, next *membership) error {
	data, err := (&entry{membership: next}).encode()
	if err != nil {
		return err
	}
	result := make(chan error, 1)
	t.member.ProposeRoleChange(t.number, id, role, data, func(err error) { result <- err })
	return proposalError(<-result)
}

func (t *term) invite(i invitationRecord) (none struct{}, err error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.membership.Load().clone()
	next.Invitations = slices.DeleteFunc(next.Invitations, func(i invitationRecord) bool { return t.Now().After(i.Until) })
	if len(next.Invitations) >= maxInvitations {
		return none, errTooManyClusterInvitations.With(maxInvitations)
	}
	next.Invitations = append(next.Invitations, i)
	return none, proposalError(t.propose(t.number, &entry{membership: next}))
}

// admit adds a node as a learner. If a member with the same name is down, the new node replaces it.
func (t *term) admit(a admission) (none struct{}, err error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.membership.Load().clone()
	if err := next.useInvitation(a, t.Now()); err != nil {
		return none, err
	}
	namesake := next.byName(a.Name)
	elsewhere, otherSet := next.inOtherSet(a.Name)
	switch {
	case next.byID(a.Id) != nil:
		return none, nil
	case a.Id == 0 || a.Id>>63 != 0 || !validName.MatchString(a.Name) || checkAddresses(a.Address, "") != nil || slices.Contains(next.Removed, a.Id):
		return none, errNodeCannotJoin
	case next.Backup != "":
		return none, errRestoreInProgress
	case elsewhere != nil:
		return none, errNodeInOtherSet.With(a.Name, otherSet)
	case a.Contract < next.Contract:
		return none, errNodeVersionTooOld
	case a.Region != t.Settings.Region:
		return none, errNodeRegionMismatch.With(a.Region, t.Settings.Region)
	case namesake != nil && (namesake.ID == t.identity.ID || t.peer(namesake.ID).silence() < downTimeout):
		return none, errNodeNameInUse.With(a.Name)
	case namesake != nil:
		t.Log.Warn("replacing node that rejoined with an empty data directory", "node", a.Name)
		old := namesake.ID
		if err := t.change(old, raft.Removed, t.machine.membership.Load().without(old)); err != nil {
			return none, err
		}
		next = next.without(old)
	case len(next.Members) >= maxMembers:
		return none, errTooManyNodes.With(maxMembers)
	}
	next.Region = a.Region
	next.Members = append(next.Members, member{ID: a.Id, Name: a.Name, Addr: a.Address})
	t.Log.Info("adding node", "node", a.Name, "address", a.Address)
	return none, t.change(a.Id, raft.Learner, next)
}

// useInvitation marks the invitation of a node without the cluster key as used, or fails if it is not valid.
func (r *membership) useInvitation(a admission, now time.Time) error {
	if a.HasKey {
		return nil
	}
	i := r.invitation(a.Secret, now)
	if i == nil || i.UsedBy != 0 && i.UsedBy != a.Id {
		return errClusterInvitationExpired
	}
	if i.isClaimed() && !bytes.HasPrefix(i.Hash, invitationHash(a.Secret, []byte(a.Name))) {
		return errClusterInvitationClaimed
	}
	i.UsedBy = a.Id
	return nil
}

func (g *group) memberByName(name string) (*member, error) {
	r := g.machine.membership.Load()
	if m := r.byName(name); m != nil && !r.isLeaving(m.ID) {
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
	return none, errNoLeader // Makes the caller retry on the new leader, which verifies the transfer.
}

// stepDown calls handOver repeatedly until the term ends. It fails after transferTimeout.
func (t *term) stepDown(handOver func() bool) error {
	ctx, cancel := context.WithTimeout(t.ctx, transferTimeout)
	defer cancel()
	for handOver(); sleep(ctx, heartbeatInterval); {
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
	shards := []uint32{nodeShard}
	before := t.member.Status().Applied.Index
	for shard := range uint32(entity.Shards) {
		shards = append(shards, shard)
	}
	return before + 1, proposalError(t.propose(t.number, &entry{compare: shards}))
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
		if slices.ContainsFunc(set.Nodes, func(s NodeStatus) bool { return s.Name == name }) {
			return set.ID
		}
	}
	return n.Owned().First
}
