package server

import (
	"maps"
	"time"

	"kith.example/actors/entity"
	"kith.example/internal/backup"
)

const (
	// minLogBytes is the smallest log that calls for a new checkpoint. A smaller one replays within seconds.
	minLogBytes = 16 << 20
	// withoutLogInterval is the time between the checkpoints of a server that has neither a log nor a schedule.
	withoutLogInterval = 24 * time.Hour
)

// newestCheckpoint returns the newest listed backup that the node's log continues.
func (n *Node) newestCheckpoint() (backup.Info, bool) {
	return n.backups.NewestOf(*n.backups.listed.Load(), n.backups.log.history, n.Host.Now())
}

// logHeads returns the newest known segment of each replica set.
func (n *Node) logHeads() map[uint16]backup.Segment {
	heads := map[uint16]backup.Segment{}
	maps.Copy(heads, *n.backups.log.heads.Load())
	if s := n.backups.log.shipper.Load(); s != nil {
		if head, ok := s.Head(); ok {
			heads[n.Host.Owned().First] = head
		}
	}
	return heads
}

func (n *Node) logBytes() (bytes int64) {
	for _, head := range n.logHeads() {
		bytes += head.Total
	}
	return bytes
}

// hasLog reports whether the node's log is being continued.
func (n *Node) hasLog() bool {
	return n.backups.log.shipper.Load() != nil && n.supportsLog() && !n.backups.log.diverged.Load()
}

// checkpointInterval returns the longest time between two checkpoints. The older one must be replaced before it expires.
func (n *Node) checkpointInterval() time.Duration {
	interval := n.Config.Backup.MaxAge / 10 * 9
	if n.hasLog() || n.backups.schedule != nil {
		return interval
	}
	return min(interval, withoutLogInterval)
}

// lacksCheckpoint reports whether a restore could not reach the newest commits of the log.
func (n *Node) lacksCheckpoint() bool {
	b, ok := n.newestCheckpoint()
	if !ok || len(b.Revisions) != len(n.Host.Sets()) {
		return true
	}
	for set, head := range n.logHeads() {
		if head.Since > b.Revisions[set] {
			return true
		}
	}
	return false
}

// logNeedsCheckpoint reports whether the log has no usable checkpoint, has outgrown it, or has newer keys.
func (n *Node) logNeedsCheckpoint() bool {
	if !n.hasLog() {
		return false
	}
	if n.lacksCheckpoint() {
		return true
	}
	b, _ := n.newestCheckpoint()
	keys := n.Config.Keyring
	grown := n.logBytes()
	if grown >= b.LogBytes { // Otherwise the whole log has expired, and the count has restarted.
		grown -= b.LogBytes
	}
	return grown > max(b.Bytes, minLogBytes) ||
		keys != nil && b.Node == n.Host.Name() && b.Key != keys.Active().ID ||
		n.Host.Now().Sub(b.At) > n.checkpointInterval()
}

// continueWithLog starts to record commits, and describes the log in the manifest of a checkpoint that is about to be taken.
func (n *Node) continueWithLog(b *backup.Info) error {
	if !n.supportsLog() {
		return nil
	}
	n.startRecording()
	ancestors, err := entity.ReadAncestors(n.DB, n.DB.Incarnation())
	if err != nil {
		return err
	}
	b.Ancestors = map[string]uint64{}
	for incarnation, inherited := range ancestors {
		b.Ancestors[backup.History(b.Store, incarnation)] = inherited
	}
	revision, _, err := entity.ReadRevision(n.DB)
	b.History = n.backups.log.history
	b.Revisions = map[uint16]uint64{0: revision} // Bucket.Finish replaces it for several sets.
	b.LogBytes = n.logBytes()
	b.Destination = n.backups.Destination()
	b.Node = n.Host.Name()
	if keys := n.Config.Keyring; keys != nil {
		b.Key = keys.Active().ID
	}
	return err
}

// backupLag returns for how long commits or files have waited for continuous backup. It is 0 unless this node ships them.
func (n *Node) backupLag() time.Duration {
	l := &n.backups.log
	s := l.shipper.Load()
	if s == nil || n.Host.Leading() == nil {
		return 0
	}
	var lag time.Duration
	if since, _ := s.Spool.Backlog(); !since.IsZero() {
		lag = time.Since(since)
	}
	if since := l.files.Oldest(); !since.IsZero() {
		lag = max(lag, n.Host.Now().Sub(since))
	}
	if at := l.cutAt.Load(); at != nil {
		lag = max(lag, time.Since(*at)-cutInterval)
	}
	if b, ok := n.newestCheckpoint(); ok && n.lacksCheckpoint() {
		lag = max(lag, n.Host.Now().Sub(b.At))
	}
	return lag
}

// newestSafeCommit returns the time of the newest commit that a restore would reach, or the zero time if this node cannot tell.
func (n *Node) newestSafeCommit() time.Time {
	s := n.activeShipper()
	if s == nil {
		return time.Time{}
	}
	b, _ := n.newestCheckpoint()
	if head, ok := s.Head(); ok && !n.lacksCheckpoint() && head.To.Revision > b.Revisions[n.Host.Owned().First] {
		return head.To.Time()
	}
	return b.At
}
