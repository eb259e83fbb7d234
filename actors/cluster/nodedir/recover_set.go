package nodedir

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/storage"
)

// One of several replica sets is recovered in place, and keeps the cluster's ID. Its log index, term and revision skip
// to the next entity.Generation. To the other sets, it is then a set whose feed cannot resume, so they make their
// clients reconnect. Positions and sync tokens from the old generation are rejected. The store's incarnation cannot
// mark the recovery, because it is also the cluster's ID.

// DescribeSetMethod asks a node about the replica set with an ID.
var DescribeSetMethod = transport.NewMethod(clusterpb.ControlClient.DescribeSet, transport.ShardCodec, setDescriptionCodec)

var setDescriptionCodec = transport.Codec[membership.SetDescription, *clusterpb.SetDescription]{
	Encode: func(v membership.SetDescription) *clusterpb.SetDescription {
		return &clusterpb.SetDescription{
			Shards:    clusterpb.ShardsToProto(v.Shards),
			Index:     v.Index,
			Available: v.Available,
		}
	},
	Decode: func(m *clusterpb.SetDescription) membership.SetDescription {
		return membership.SetDescription{
			Shards:    clusterpb.ShardsFromProto(m.GetShards()),
			Index:     m.GetIndex(),
			Available: m.GetAvailable(),
		}
	},
}

// askOtherSets sets Checked and Missing, given the index of the node's last entry. It fails if the node's set is working
// without it, or has changed its shards.
func (p *Recovery) askOtherSets(ctx context.Context, l *transport.Client, r *membership.State, last uint64) error {
	if r.Split != nil {
		return errRecoverDuringSplit
	}
	for _, set := range r.Sets {
		for i := 0; set.Shards != r.Shards && i < len(set.Members); i++ {
			asking, cancel := context.WithTimeout(ctx, transport.ConnectTimeout)
			seen, err := DescribeSetMethod.Call(asking, l, transport.Address{Addr: set.Members[i].Addr}, r.Shards.First)
			cancel()
			switch name := set.Members[i].Name; {
			case err != nil:
				continue
			case seen.Available:
				return fmt.Errorf("replica set %d is working: %s can reach its leader. Start this node with kith serve, or move its data directory aside and rejoin",
					r.Shards.First, name)
			case seen.Shards != r.Shards:
				return errRecoverDuringSplit
			case entity.Generation(seen.Index) > entity.Generation(last):
				return fmt.Errorf("%s reports that replica set %d was already recovered from another node; start that node instead", name, r.Shards.First)
			}
			p.Checked = true
			p.Missing = max(p.Missing, max(seen.Index, last)-last)
		}
	}
	return nil
}

// recoverSet removes the other members from a stopped node's replica set, and starts the next generation. If it is
// interrupted, it can be repeated.
func recoverSet(f Folders, db *storage.DB, c *Identity, r *membership.State, applied raft.EntryID, log *slog.Logger) error {
	revision, meta, err := entity.ReadRevision(db)
	if err != nil {
		return err
	}
	next := r.Clone()
	for _, m := range r.Members {
		if m.ID != c.ID {
			next = next.Without(m.ID)
		}
	}
	if len(next.Members) == 0 {
		return membership.ErrRemoved
	}
	next.Members[0].Voter = true
	next.Invitations = nil
	next.RolledBack = true
	start := entity.GenerationStart(max(entity.Generation(applied.Index), entity.Generation(revision)) + 1)
	err = db.Commit([]entity.Write{
		entity.ClusterRow(membership.StateRow, next.Text()), membership.AppliedWrite(raft.EntryID{Index: start, Term: start}), entity.RevisionRow(start, meta),
	})
	if err != nil {
		return err
	}
	return f.startNewLog(c, log)
}

// startNewLog gives a member an empty Raft log, which continues from its store, and writes its identity.
func (f Folders) startNewLog(c *Identity, log *slog.Logger) error {
	c.Log = 0
	c.Fetch = nil
	c.After = 0
	logStore, _, err := f.OpenLog(c, log)
	if err != nil {
		return err
	}
	return errors.Join(logStore.Close(), f.WriteIdentity(c))
}
