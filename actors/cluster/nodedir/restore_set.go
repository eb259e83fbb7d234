package nodedir

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/storage"
)

// A backup of several replica sets is restored onto one node for each set. The node of set 0 creates a new cluster,
// in which the other sets have no members yet. Each other node then joins it as the first member of its own set.
// The cluster's ID is not derived from the backup, because clients must notice a second restore of the same backup.

// PrepareRestoredSet makes the store of one restored replica set part of a cluster. backup identifies the backup,
// and must be the same for all sets. Unless the store is that of set 0, it retries until it has joined or ctx is done.
// Call it before Prepare. It can be repeated.
func PrepareRestoredSet(ctx context.Context, s membership.Settings, f Folders, db *storage.DB, backup string, log *slog.Logger) error {
	c, err := f.ReadIdentity()
	if err != nil || c != nil && c.Cluster != 0 {
		return err
	}
	old, err := membership.ReadStored(db)
	if err != nil || old == nil {
		return cmp.Or(err, errors.New("the restored store does not belong to a replica set"))
	}
	next := &membership.State{Contract: entity.Contract, Region: s.Region, Shards: old.Shards, RolledBack: true, Backup: backup}
	if next.Shards.Has(0) {
		c, err = createRestoredCluster(s, db, old, next)
	} else {
		c, err = joinRestoredCluster(ctx, s, f, c, next, log)
	}
	if err != nil {
		return err
	}
	next.Cluster = c.Cluster
	next.Members = []membership.Member{{ID: c.ID, Name: s.NodeName(), Addr: cmp.Or(s.Advertise, c.Listen), Voter: true}}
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
	if err := db.Commit([]entity.Write{entity.ClusterRow(membership.StateRow, next.Text()), membership.AppliedWrite(applied)}); err != nil {
		return err
	}
	return f.startNewLog(c, log)
}

// createRestoredCluster returns the identity of the first node of set 0, and sets next.Sets.
func createRestoredCluster(s membership.Settings, db *storage.DB, old, next *membership.State) (c *Identity, err error) {
	switch {
	case s.Listen == "":
		return nil, errors.New("this node has restored replica set 0; set cluster.listen, so that the other sets can join it")
	case slices.ContainsFunc(s.Join, membership.NodeInvitation.Matches):
		return nil, errors.New("this node has restored replica set 0, and creates a new cluster; remove cluster.join")
	}
	for _, set := range old.Sets {
		next.Sets = append(next.Sets, membership.Set{Shards: set.Shards})
	}
	c = &Identity{ID: membership.NewID(), Cluster: db.Incarnation()}
	if c.Key, err = NewKey(s.SecretFile); err != nil {
		return nil, err
	}
	c.Listen, err = transport.FreeAddress(s.Listen)
	return c, err
}

// joinRestoredCluster returns the identity of the first node of another set, and sets next.Sets. c is from an earlier
// attempt, or nil.
func joinRestoredCluster(ctx context.Context, s membership.Settings, f Folders, c *Identity, next *membership.State, log *slog.Logger) (*Identity, error) {
	if len(s.Join) == 0 || s.IsGateway() {
		return nil, errors.New("this node has restored one of several replica sets; restore and start set 0 first, " +
			"run kith cluster invite there, and set cluster.join to the invitation")
	}
	c, given, err := requestAdmission(ctx, s, f, c, next, log)
	if err != nil {
		return nil, err
	}
	known, err := membership.Decode(given.Sets)
	if err != nil || known == nil {
		return nil, cmp.Or(err, transport.ErrMalformed)
	}
	next.Sets = known.Sets
	return c, nil
}
