package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/storage"
	"kith.example/storage/keyfile"
)

// logRetentionAfterSnapshot is how long log compaction stays paused after a snapshot is sent, so that the
// receiver can catch up from the log.
const logRetentionAfterSnapshot = time.Minute

// Snapshot implements clusterpb.ClusterServer.
func (s service) Snapshot(req *clusterpb.SnapshotRequest, stream clusterpb.Cluster_SnapshotServer) error {
	g := s.group
	state := s.member.Status()
	switch r, from := g.machine.membership.Load(), numberField(stream.Context(), fromField); {
	case r.Sets != nil && (r.byID(from) == nil || r.isLeaving(from)):
		return errWrongSet
	// The leader must retain its log for the receiver, so followers serve snapshots only if there is no leader.
	case state.Leader != g.identity.ID && g.alive(state.Leader):
		return errNoLeader
	case state.Applied.Index < req.MinIndex || len(g.DB.Damaged()) > 0:
		return errSnapshotUnavailable
	}
	return g.sendChunks(stream.Send, func(w chunkWriter) error {
		g.copies.Add(1)
		defer g.copies.Add(-1)
		defer g.retainLog()
		dir := filepath.Join(g.Folders.own("copies"), strconv.FormatUint(newID(), 36))
		err := os.MkdirAll(filepath.Dir(dir), 0o700)
		if err == nil {
			err = g.DB.Send(w, dir)
		}
		if err != nil {
			g.Log.Warn("failed to send snapshot", "node", g.nameOf(numberField(stream.Context(), fromField)), "error", err)
		}
		return err
	})
}

// retainLog pauses log compaction for logRetentionAfterSnapshot.
func (g *group) retainLog() { g.retainedAt.Store(int64(time.Since(g.started))) }

func (g *group) retainsLog() bool {
	last := time.Duration(g.retainedAt.Load())
	return g.copies.Load() > 0 || last != 0 && time.Since(g.started)-last < logRetentionAfterSnapshot
}

// fetchSnapshot replaces the store with a snapshot from another node. An interrupted fetch is repeated on the
// next start.
func fetchSnapshot(ctx context.Context, f Folders, c *identity, log *slog.Logger) error {
	l, err := newTransport(c.Key)
	if err != nil {
		return err
	}
	defer l.close()
	l.cluster, l.id = c.Cluster, c.ID
	fetched := f.own("fetched")
	old := f.own("old")
	began := time.Now()
	log.Info("fetching snapshot", "addresses", c.Fetch)
	for try, said := 0, began; ; try++ {
		err := fetchInto(ctx, l, c, c.Fetch[try%len(c.Fetch)], storage.Location{Dir: fetched, Keys: f.Keys})
		if err == nil {
			break
		}
		if errors.Is(err, errNodeRemoved) {
			return ErrRemoved
		}
		if time.Since(said) > purgeWait {
			said = time.Now()
			log.Warn("failed to fetch snapshot; retrying", "error", err)
		}
		if !sleep(ctx, redialAfter) {
			return fmt.Errorf("fetch a snapshot: %w", err)
		}
	}
	if err := os.RemoveAll(old); err != nil {
		return err
	}
	if err := os.Rename(f.Store, old); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := errors.Join(os.Rename(fetched, f.Store), os.RemoveAll(old), keyfile.SyncFolder(f.Data), keyfile.SyncFolder(f.own(""))); err != nil {
		return err
	}
	log.Info("snapshot installed", "took", time.Since(began).Round(time.Millisecond))
	c.Fetch = nil
	c.After = 0
	return f.writeIdentity(c)
}

func fetchInto(ctx context.Context, l *transport, c *identity, addr string, to storage.Location) error {
	if err := os.RemoveAll(to.Dir); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := l.bulkClient(address{addr: addr}).Snapshot(ctx, &clusterpb.SnapshotRequest{MinIndex: c.After})
	if err != nil {
		return err
	}
	var streamErr error
	err = storage.Receive(newChunkReader(func() (chunk *clusterpb.Chunk, err error) {
		defer time.AfterFunc(rpcTimeout, cancel).Stop() // Time spent writing to the local disk is not a stall.
		chunk, streamErr = stream.Recv()
		return chunk, streamErr
	}), to, c.Cluster)
	if err != nil && isRemote(streamErr) {
		return streamErr
	}
	return err
}
