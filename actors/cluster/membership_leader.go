package cluster

import (
	"bytes"
	"context"
	"crypto/sha256"
	"slices"
	"time"

	"kith/actors/cluster/raft"
	"kith/actors/entity"
)

// This file has what only the leader decides: who is a member, who votes, and who leads next.

// manageMembers keeps the membership up to date until the term ends.
func (t *term) manageMembers() {
	for compared := time.Now(); sleep(t.ctx, heartbeatInterval); {
		if t.heartbeat.Load().Unfit {
			t.transferLeadership()
		}
		if err := t.updateMembership(); err != nil && t.ctx.Err() == nil {
			t.Log.Warn("the list of the cluster's nodes cannot be changed", "error", err)
		}
		if time.Since(compared) >= compareInterval {
			compared = time.Now()
			shard := uint32(compared.Unix()/int64(compareInterval.Seconds())) % entity.Shards
			_ = t.propose(t.number, &entry{compare: []uint32{shard, nodeShard}}) // The next leader goes on.
		}
	}
}

// transferLeadership asks a voter that is fit to lead, and reports whether there is one.
func (g *group) transferLeadership() bool {
	fit := slices.DeleteFunc(g.machine.membership.Load().ids(true), func(id uint64) bool {
		p := g.heartbeatOf(id)
		return id == g.identity.ID || p == nil || p.Unfit
	})
	return len(fit) > 0 && g.member.TransferLeadership(fit...)
}

// updateMembership gives a vote to a node that has caught up, and notes new names, addresses and versions.
func (t *term) updateMembership() error {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	now := t.machine.membership.Load()
	next, contract := now.clone(), uint32(entity.Contract)
	var fit []*member
	for i := range next.Members {
		m := &next.Members[i]
		heartbeat := t.heartbeatOf(m.ID)
		if heartbeat == nil {
			contract = now.Contract
			continue
		}
		if contract = min(contract, heartbeat.Contract); next.byName(heartbeat.Name) == nil {
			m.Name = heartbeat.Name
		}
		if m.Addr = t.transport.addr; m.ID != t.identity.ID {
			m.Addr = t.addrOf(m.ID)
		}
		if !m.Voter && heartbeat.Ready && heartbeat.HasFiles {
			fit = append(fit, m)
		}
	}
	next.Contract = max(now.Contract, contract)
	// Two voters stop when either does, which is worse than one. So votes are given when that leads to an odd number.
	if voters := len(now.ids(true)); voters < t.Settings.Voters && len(fit) > voters%2 {
		fit[0].Voter = true
		t.Log.Info("a node gets a vote", "node", fit[0].Name)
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

// change gives a member another role. changing is held.
func (t *term) change(id uint64, role raft.Role, next *membership) error {
	data, err := (&entry{membership: next}).encode()
	if err != nil {
		return err
	}
	result := make(chan error, 1)
	t.member.ProposeRoleChange(t.number, id, role, data, func(err error) { result <- err })
	return lostAsRefusal(<-result)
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
	return none, lostAsRefusal(t.propose(t.number, &entry{membership: next}))
}

// admit adds a member without a vote. One that has the name of a member that is away takes its place.
func (t *term) admit(a joinRequest) (none struct{}, err error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.membership.Load().clone()
	if !a.HasKey {
		hash := sha256.Sum256(a.Secret)
		i := slices.IndexFunc(next.Invitations, func(i invitationRecord) bool { return bytes.Equal(i.Hash, hash[:]) })
		if i < 0 || t.Now().After(next.Invitations[i].Until) || next.Invitations[i].UsedBy != 0 && next.Invitations[i].UsedBy != a.ID {
			return none, errClusterInvitationExpired
		}
		next.Invitations[i].UsedBy = a.ID
	}
	namesake := next.byName(a.Name)
	switch {
	case next.byID(a.ID) != nil:
		return none, nil
	case a.ID == 0 || a.ID>>63 != 0 || !validName.MatchString(a.Name) || checkAddresses(a.Addr, "") != nil || slices.Contains(next.Removed, a.ID):
		return none, errNodeCannotJoin
	case a.Contract < next.Contract:
		return none, errNodeVersionTooOld
	case namesake != nil && (namesake.ID == t.identity.ID || t.peer(namesake.ID).silence() < downTimeout):
		return none, errNodeNameInUse.With(a.Name)
	case namesake != nil:
		t.Log.Warn("a node has come back with an empty folder, and joins as a new one", "node", a.Name)
		old := namesake.ID
		if err := t.change(old, raft.Removed, t.machine.membership.Load().without(old)); err != nil {
			return none, err
		}
		next = next.without(old)
	case len(next.Members) >= maxMembers:
		return none, errTooManyNodes.With(maxMembers)
	}
	next.Members = append(next.Members, member{ID: a.ID, Name: a.Name, Addr: a.Addr})
	t.Log.Info("a node joins", "node", a.Name, "address", a.Addr)
	return none, t.change(a.ID, raft.Learner, next)
}

func (g *group) memberByName(name string) (*member, error) {
	if m := g.machine.membership.Load().byName(name); m != nil {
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
	return none, errNoLeader // So the next leader says whether it is the one.
}

// stepDown returns nil when the term has ended.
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

// compareAll has all nodes add up their whole stores, and returns an entry that is not after the one that says so.
func (t *term) compareAll(struct{}) (uint64, error) {
	shards, before := []uint32{nodeShard}, t.member.Status().Applied.Index
	for shard := range uint32(entity.Shards) {
		shards = append(shards, shard)
	}
	return before + 1, lostAsRefusal(t.propose(t.number, &entry{compare: shards}))
}

// Remove takes a node out of the cluster for ever.
func (n *Node) Remove(name string) error {
	_, err := n.rpcs.remove(name)
	return err
}

// TransferLeadership returns when a node leads.
func (n *Node) TransferLeadership(name string) error {
	_, err := n.rpcs.lead(name)
	return err
}
