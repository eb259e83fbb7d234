package cluster

import (
	"os"
	"path/filepath"
	"strconv"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/transport"
)

// logRetentionAfterSnapshot is how long log compaction stays paused after a snapshot is sent, so that the
// receiver can catch up from the log.
const logRetentionAfterSnapshot = time.Minute

// Snapshot implements clusterpb.ClusterServer.
func (s service) Snapshot(req *clusterpb.SnapshotRequest, stream clusterpb.Cluster_SnapshotServer) error {
	g := s.group
	state := s.member.Status()
	switch r, from := g.machine.Membership.Load(), transport.NumberField(stream.Context(), transport.FromField); {
	case r.Sets != nil && (r.ByID(from) == nil || r.IsLeaving(from)):
		return transport.ErrWrongSet
	// The leader must retain its log for the receiver, so followers serve snapshots only if there is no leader.
	case state.Leader != g.identity.ID && g.alive(state.Leader):
		return transport.ErrNoLeader
	case state.Applied.Index < req.MinIndex || len(g.DB.Damaged()) > 0:
		return errSnapshotUnavailable
	}
	return g.SendChunks(stream.Send, func(w transport.ChunkWriter) error {
		g.copies.Add(1)
		defer g.copies.Add(-1)
		defer g.retainLog()
		dir := filepath.Join(g.Folders.Path("copies"), strconv.FormatUint(membership.NewID(), 36))
		err := os.MkdirAll(filepath.Dir(dir), 0o700)
		if err == nil {
			err = g.DB.Send(w, dir)
		}
		if err != nil {
			g.Log.Warn("failed to send snapshot", "node", g.peers.NameOf(transport.NumberField(stream.Context(), transport.FromField)), "error", err)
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
