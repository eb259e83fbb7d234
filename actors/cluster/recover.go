package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"kith/actors/cluster/raft"
	"kith/storage"
)

// raftState is a running node's answer to a node that is about to recover the cluster.
type raftState struct {
	ID, Leader uint64
	Last       raft.EntryID
}

// A Recovery says what Recover is going to do.
type Recovery struct {
	Name    string   // of this node
	Lost    []string // the other members
	Entries int      // of its log that its store did not have yet
	HasLog  bool
}

// Recover makes the folder of a stopped member a cluster of one, when most of its cluster is lost for ever. It keeps everything
// that its log has. What the others have acknowledged without it is lost, so the store gets a new incarnation: clients load
// everything again, and old members are refused. Nothing changes unless agree returns nil.
func Recover(ctx context.Context, s Settings, f Folders, db *storage.DB, log *slog.Logger, agree func(Recovery) error) error {
	c, err := f.readIdentity()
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
	return resetToStandalone(f, db, c)
}

// confirmAndApplyLog checks that the cluster is lost, asks agree, and applies the log entries that the store lacks.
func confirmAndApplyLog(ctx context.Context, s Settings, f Folders, db *storage.DB, c *identity, log *slog.Logger, agree func(Recovery) error) error {
	r, applied, err := readMembership(db, c.Cluster)
	if r == nil {
		return errors.Join(err, errNoMember)
	}
	plan, own := Recovery{Name: s.name()}, applied
	logStore, entries, err := f.openLog(c, log)
	if plan.HasLog = err == nil; plan.HasLog {
		defer logStore.Close() //nolint:errcheck // It is deleted, or was only read.
		own = entries.Last()
		plan.Entries = int(max(own.Index, applied.Index) - applied.Index)
	}
	for _, m := range r.Members {
		if m.ID != c.ID {
			plan.Lost = append(plan.Lost, m.Name)
		}
	}
	if err := requireNoMajority(ctx, c, r, own); err != nil {
		return err
	}
	if err := agree(plan); err != nil {
		return err
	}
	if plan.HasLog {
		m := &stateMachine{db: db, applied: func(uint64, *entry) {}}
		if err := entries.EntriesAfter(applied, m.Apply); err != nil && !errors.Is(err, ErrBehind) {
			return err
		}
	}
	return nil
}

var errNoMember = errors.New("this data folder is no member of a cluster, so there is nothing to recover; start it with kith serve")

// recoverWithoutIdentity makes a single server of a store whose member is lost.
func recoverWithoutIdentity(db *storage.DB, s Settings, agree func(Recovery) error) error {
	if r, _, err := readMembership(db, db.Incarnation()); r == nil {
		return cmp.Or(err, errNoMember)
	}
	if err := agree(Recovery{Name: s.name()}); err != nil {
		return err
	}
	return db.Reincarnate()
}

// requireNoMajority asks the other members. To recover beside a cluster that lives would make two.
func requireNoMajority(ctx context.Context, c *identity, r *membership, own raft.EntryID) error {
	l, err := newTransport(c.Key)
	if err != nil {
		return err
	}
	defer l.close()
	l.cluster, l.id = c.Cluster, c.ID
	running, names := map[uint64]bool{c.ID: true}, []string{}
	for _, m := range r.Members {
		var s raftState
		asking, cancel := context.WithTimeout(ctx, connectTimeout)
		if m.ID != c.ID {
			err = l.call(asking, address{addr: m.Addr}, "/standing", struct{}{}, &s)
		}
		switch cancel(); {
		case m.ID == c.ID:
		case statusOf(err) != 0:
			return fmt.Errorf("%s is running, and has gone on without this node (%w). Do not recover a second time: move this folder aside, and let it join", m.Name, err)
		case err != nil:
		case s.Leader != 0:
			return fmt.Errorf("the cluster is working: %s has a leader. Start this node with kith serve, or move its folder aside and let it join", m.Name)
		case s.Last.Term > own.Term || s.Last.Term == own.Term && s.Last.Index > own.Index:
			return fmt.Errorf("%s is running, and has more than this node; stop it, and recover there", m.Name)
		default:
			running[m.ID], names = true, append(names, m.Name)
		}
	}
	if len(names) > 0 && r.spare(func(id uint64) bool { return running[id] }) >= 0 {
		return fmt.Errorf("with %s, this node is a majority, and nothing has to be given up: start it with kith serve", strings.Join(names, " and "))
	}
	return nil
}

// resetToStandalone leaves a single server, which founds a cluster with the same key and address when it starts. If it is
// interrupted, the folder is refused until it is recovered again.
func resetToStandalone(f Folders, db *storage.DB, old *identity) error {
	if err := cmp.Or(db.Sync(), db.Reincarnate()); err != nil {
		return err
	}
	if err := f.writeIdentity(&identity{ID: newID(), Key: old.Key, Listen: old.Listen, Recovered: true, Replaces: old.Cluster}); err != nil {
		return err
	}
	return os.RemoveAll(f.own("log"))
}
