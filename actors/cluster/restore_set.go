package cluster

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"

	"kith.example/actors/cluster/raft"
	"kith.example/actors/entity"
	"kith.example/storage"
)

// A backup of several replica sets is restored onto one node for each set. The node of set 0 creates a new cluster,
// in which the other sets have no members yet. Each other node then joins it as the first member of its own set.
// The cluster's ID is not derived from the backup, because clients must notice a second restore of the same backup.

// PrepareRestoredSet makes the store of one restored replica set part of a cluster. backup identifies the backup,
// and must be the same for all sets. Unless the store is that of set 0, it retries until it has joined or ctx is done.
// Call it before Prepare. It can be repeated.
func PrepareRestoredSet(ctx context.Context, s Settings, f Folders, db *storage.DB, backup string, log *slog.Logger) error {
	c, err := f.readIdentity()
	if err != nil || c != nil && c.Cluster != 0 {
		return err
	}
	old, err := readStoredMembership(db)
	if err != nil || old == nil {
		return cmp.Or(err, errors.New("the restored store does not belong to a replica set"))
	}
	next := &membership{Contract: entity.Contract, Region: s.Region, Shards: old.Shards, RolledBack: true, Backup: backup}
	if next.Shards.Has(0) {
		c, err = createRestoredCluster(s, db, old, next)
	} else {
		c, err = joinRestoredCluster(ctx, s, f, c, next, log)
	}
	if err != nil {
		return err
	}
	next.Cluster = c.Cluster
	next.Members = []member{{ID: c.ID, Name: s.name(), Addr: cmp.Or(s.Advertise, c.Listen), Voter: true}}
	// Record this node's address in the list of replica sets now. Another set may join before the leader has updated
	// that list, and would then never learn how to reach set 0.
	for i, set := range next.Sets {
		if set.Shards == next.Shards {
			next.Sets[i].Members = next.Members
		}
	}
	revision, _, err := entity.ReadRevision(db)
	if err = cmp.Or(err, db.SetIncarnation(c.Cluster)); err != nil {
		return err
	}
	applied := raft.First
	applied.Index += entity.GenerationStart(entity.Generation(revision))
	if err := db.Commit([]entity.Write{entity.ClusterRow(membershipRow, next.text()), appliedWrite(applied)}); err != nil {
		return err
	}
	return f.startNewLog(c, log)
}

// createRestoredCluster returns the identity of the first node of set 0, and sets next.Sets.
func createRestoredCluster(s Settings, db *storage.DB, old, next *membership) (c *identity, err error) {
	switch {
	case s.Listen == "":
		return nil, errors.New("this node has restored replica set 0; set cluster.listen, so that the other sets can join it")
	case slices.ContainsFunc(s.Join, nodeInvitation.matches):
		return nil, errors.New("this node has restored replica set 0, and creates a new cluster; remove cluster.join")
	}
	for _, set := range old.Sets {
		next.Sets = append(next.Sets, setRecord{Shards: set.Shards})
	}
	c = &identity{ID: newID(), Cluster: db.Incarnation()}
	if c.Key, err = newKey(s.SecretFile); err != nil {
		return nil, err
	}
	c.Listen, err = freeAddress(s.Listen)
	return c, err
}

// joinRestoredCluster returns the identity of the first node of another set, and sets next.Sets. c is from an earlier
// attempt, or nil.
func joinRestoredCluster(ctx context.Context, s Settings, f Folders, c *identity, next *membership, log *slog.Logger) (*identity, error) {
	if len(s.Join) == 0 || s.IsGateway() {
		return nil, errors.New("this node has restored one of several replica sets; restore and start set 0 first, " +
			"run kith cluster invite there, and set cluster.join to the invitation")
	}
	c, given, err := requestAdmission(ctx, s, f, c, next, log)
	if err != nil {
		return nil, err
	}
	known, err := decodeMembership(given.Sets)
	if err != nil || known == nil {
		return nil, cmp.Or(err, errors.New("the cluster in cluster.join cannot admit a restored replica set; upgrade it"))
	}
	next.Sets = known.Sets
	return c, nil
}

// admitSet records the first member of a restored replica set, and returns the text of membership.setsOnly.
func (t *term) admitSet(a admission) ([]byte, error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.membership.Load().clone()
	if err := next.useInvitation(a, t.Now()); err != nil {
		return nil, err
	}
	next.Sets = slices.Clone(next.Sets)
	i := slices.IndexFunc(next.Sets, func(s setRecord) bool { return uint32(s.Shards.First) == a.Set })
	elsewhere, otherSet := next.inOtherSet(a.Name)
	switch {
	case a.Backup != next.Backup || i < 0 || next.Sets[i].Shards == next.Shards:
		return nil, errDifferentBackup
	case len(next.Sets[i].Members) > 0 && next.Sets[i].Members[0].ID == a.Id:
	case len(next.Sets[i].Members) > 0:
		return nil, errSetAlreadyRestored.With(a.Set)
	case elsewhere != nil || next.byName(a.Name) != nil:
		return nil, errNodeInOtherSet.With(a.Name, otherSet)
	case a.Region != t.Settings.Region:
		return nil, errNodeRegionMismatch.With(a.Region, t.Settings.Region)
	}
	next.Sets[i].Members = []member{{ID: a.Id, Name: a.Name, Addr: a.Address, Voter: true}}
	return next.setsOnly(), proposalError(t.propose(t.number, &entry{membership: next}))
}

// RolledBack reports whether the node's replica set was recovered or restored, and FinishRollback has not been called since.
func (n *Node) RolledBack() bool {
	g := n.group.Load()
	return g != nil && g.machine.membership.Load().RolledBack
}

// Restoring is like RolledBack, but only for a restore. The set then admits no nodes or gateways.
func (n *Node) Restoring() bool {
	g := n.group.Load()
	return g != nil && g.machine.membership.Load().Backup != ""
}

// FinishRollback records that the erasures have been applied to the node's replica set again.
func (n *Node) FinishRollback() error {
	_, err := n.rpcs.finishRollback(n.Owned().First, struct{}{})
	return err
}

func (t *term) finishRollback(struct{}) (none struct{}, err error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.membership.Load().clone()
	next.RolledBack = false
	next.Backup = ""
	return none, proposalError(t.propose(t.number, &entry{membership: next}))
}
