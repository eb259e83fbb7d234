package nodedir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/storage"
	"kith.example/storage/keyring"
)

// Recovery describes a planned recovery for the operator to confirm.
type Recovery struct {
	Name    string   // this node's name
	Lost    []string // names of the other members
	Entries int      // number of log entries not yet applied to the store
	HasLog  bool

	// Shards is the node's replica set. The fields below it are set only if there are other sets.
	Shards  entity.ShardRange
	Checked bool   // a node of another set has confirmed that this set is down
	Missing uint64 // log entries that other sets have received from this set, but that this node lacks
}

// Recover makes a stopped member the only member of its replica set after a permanent loss of quorum. It applies
// every entry in the local log, committed or not, and changes nothing unless agree returns nil.
//
// Writes that never reached this node are lost. The set therefore gets a new incarnation, which makes
// clients resync, and the old members are locked out.
func Recover(ctx context.Context, s membership.Settings, f Folders, db *storage.DB, log *slog.Logger, agree func(Recovery) error) error {
	c, err := f.ReadIdentity()
	if err != nil {
		return err
	}
	if c == nil || c.Cluster == 0 {
		return recoverWithoutIdentity(db, s, agree)
	}
	// The log must be closed before it is deleted: an open store creates files in the background.
	if err := confirmAndApplyLog(ctx, s, f, db, c, log, agree); err != nil {
		return err
	}
	r, applied, err := membership.Read(db, c.Cluster)
	switch {
	case err != nil:
		return err
	case r.Sets == nil:
		return resetToStandalone(f, db, c)
	case r.Split != nil:
		return errRecoverDuringSplit
	}
	return recoverSet(f, db, c, r, applied, log)
}

// confirmAndApplyLog checks that the cluster is lost, asks agree, and applies the log entries that the store lacks.
func confirmAndApplyLog(ctx context.Context, s membership.Settings, f Folders, db *storage.DB, c *Identity, log *slog.Logger, agree func(Recovery) error) error {
	r, applied, err := membership.Read(db, c.Cluster)
	if r == nil {
		return errors.Join(err, errNoMember)
	}
	plan := Recovery{Name: s.NodeName(), Shards: r.Shards}
	own := applied
	logStore, entries, err := f.OpenLog(c, log)
	if errors.Is(err, keyring.ErrUnknownKey) || errors.Is(err, storage.ErrKeyRequired) { // The log is intact, so it must not be discarded.
		return err
	}
	plan.HasLog = err == nil
	if plan.HasLog {
		defer logStore.Close() //nolint:errcheck // The log is either unchanged or about to be deleted.
		own = entries.Last()
		plan.Entries = int(max(own.Index, applied.Index) - applied.Index)
	}
	for _, m := range r.Members {
		if m.ID != c.ID {
			plan.Lost = append(plan.Lost, m.Name)
		}
	}
	l, err := transport.NewClient(c.Key)
	if err != nil {
		return err
	}
	defer l.Close()
	l.Cluster, l.ID = c.Cluster, c.ID
	l.Contract = func() uint32 { return r.Contract }
	if err := requireNoMajority(ctx, l, r, own); err != nil {
		return err
	}
	if err := plan.askOtherSets(ctx, l, r, max(own.Index, applied.Index)); err != nil {
		return err
	}
	if err := agree(plan); err != nil {
		return err
	}
	if plan.HasLog {
		m := &replica.StateMachine{DB: db, OnApplied: func(uint64, *replica.Entry) {}}
		if err := entries.EntriesAfter(applied, m.Apply); err != nil && !errors.Is(err, raft.ErrBehind) {
			return err
		}
	}
	return nil
}

var (
	errRecoverWithoutIdentity = errors.New("this node has only one replica set's data, and has lost the cluster key; " +
		"recover another node of its set, or restore the whole cluster from a backup")
	errRecoverDuringSplit = errors.New("this node has not seen the end of a split, so two sets could own the same shards; " +
		"recover another node of its set, or restore the whole cluster from a backup")
)

var errNoMember = errors.New("this data directory does not belong to a cluster, so there is nothing to recover; start it with kith serve")

// recoverWithoutIdentity converts a cluster store whose identity file is missing into a single server's
// store.
func recoverWithoutIdentity(db *storage.DB, s membership.Settings, agree func(Recovery) error) error {
	if r, _, err := membership.Read(db, db.Incarnation()); r == nil {
		return cmp.Or(err, errNoMember)
	} else if r.Sets != nil {
		return errRecoverWithoutIdentity
	}
	if err := agree(Recovery{Name: s.NodeName(), Shards: entity.AllShards}); err != nil {
		return err
	}
	return db.Reincarnate()
}

// requireNoMajority contacts the other members to prevent a split brain. It fails if the cluster can still
// reach a quorum, was already recovered, or has a running member with a newer log.
func requireNoMajority(ctx context.Context, l *transport.Client, r *membership.State, own raft.EntryID) error {
	running := map[uint64]bool{l.ID: true}
	names := []string{}
	for _, m := range r.Members {
		if m.ID == l.ID {
			continue
		}
		asking, cancel := context.WithTimeout(ctx, transport.ConnectTimeout)
		s, err := l.To(transport.Address{Addr: m.Addr}).Probe(asking, &clusterpb.Empty{})
		cancel()
		switch {
		case transport.IsRemote(err):
			return fmt.Errorf("%s is running in a cluster that no longer includes this node (%w). Do not recover a second time: move this data directory aside and rejoin",
				m.Name, err)
		case err != nil:
		case s.Leader != 0:
			return fmt.Errorf("the cluster is working: %s has a leader. Start this node with kith serve, or move its data directory aside and rejoin", m.Name)
		case s.LastTerm > own.Term || s.LastTerm == own.Term && s.LastIndex > own.Index:
			return fmt.Errorf("%s is running and has newer data than this node; stop it and run the recovery there", m.Name)
		default:
			running[m.ID] = true
			names = append(names, m.Name)
		}
	}
	if len(names) > 0 && r.QuorumMargin(func(id uint64) bool { return running[id] }) >= 0 {
		return fmt.Errorf("this node forms a majority with %s, so no recovery is needed; start it with kith serve", strings.Join(names, " and "))
	}
	return nil
}

// resetToStandalone converts the member into a single server that bootstraps a cluster with the same key
// and address on its next start. If it is interrupted, the node cannot start until recovery is run again.
func resetToStandalone(f Folders, db *storage.DB, old *Identity) error {
	if err := cmp.Or(db.Sync(), db.Reincarnate()); err != nil {
		return err
	}
	if err := f.WriteIdentity(&Identity{ID: membership.NewID(), Key: old.Key, Listen: old.Listen, Recovered: true, Replaces: old.Cluster}); err != nil {
		return err
	}
	return os.RemoveAll(f.Log())
}
