package runner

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
func (r *Runner) newestCheckpoint() (backup.Info, bool) {
	return r.Repository.NewestOf(*r.listed.Load(), r.log.history, r.node.Now())
}

// logHeads returns the newest known segment of each replica set.
func (r *Runner) logHeads() map[uint16]backup.Segment {
	heads := map[uint16]backup.Segment{}
	maps.Copy(heads, *r.log.heads.Load())
	if s := r.log.shipper.Load(); s != nil {
		if head, ok := s.Head(); ok {
			heads[r.node.Owned().First] = head
		}
	}
	return heads
}

func (r *Runner) logBytes() (bytes int64) {
	for _, head := range r.logHeads() {
		bytes += head.Total
	}
	return bytes
}

// hasLog reports whether the node's log is being continued.
func (r *Runner) hasLog() bool {
	return r.log.shipper.Load() != nil && r.supportsLog() && !r.log.diverged.Load()
}

// checkpointInterval returns the longest time between two checkpoints. The older one must be replaced before it expires.
func (r *Runner) checkpointInterval() time.Duration {
	interval := r.Config.Backup.MaxAge / 10 * 9
	if r.hasLog() || r.schedule != nil {
		return interval
	}
	return min(interval, withoutLogInterval)
}

// lacksCheckpoint reports whether a restore could not reach the newest commits of the log.
func (r *Runner) lacksCheckpoint() bool {
	b, ok := r.newestCheckpoint()
	if !ok || len(b.Revisions) != len(r.node.Sets()) {
		return true
	}
	for set, head := range r.logHeads() {
		if head.Since > b.Revisions[set] {
			return true
		}
	}
	return false
}

// logNeedsCheckpoint reports whether the log has no usable checkpoint, has outgrown it, or has newer keys.
func (r *Runner) logNeedsCheckpoint() bool {
	if !r.hasLog() {
		return false
	}
	if r.lacksCheckpoint() {
		return true
	}
	b, _ := r.newestCheckpoint()
	keys := r.Config.Keyring
	grown := r.logBytes()
	if grown >= b.LogBytes { // Otherwise the whole log has expired, and the count has restarted.
		grown -= b.LogBytes
	}
	return grown > max(b.Bytes, minLogBytes) ||
		keys != nil && b.Node == r.node.Name() && b.Key != keys.Active().ID ||
		r.node.Now().Sub(b.At) > r.checkpointInterval()
}

// continueWithLog starts to record commits, and describes the log in the manifest of a checkpoint that is about to be taken.
func (r *Runner) continueWithLog(b *backup.Info) error {
	if !r.supportsLog() {
		return nil
	}
	r.startRecording()
	ancestors, err := entity.ReadAncestors(r.DB, r.DB.Incarnation())
	if err != nil {
		return err
	}
	b.Ancestors = map[string]uint64{}
	for incarnation, inherited := range ancestors {
		b.Ancestors[backup.History(b.Store, incarnation)] = inherited
	}
	revision, _, err := entity.ReadRevision(r.DB)
	b.History = r.log.history
	b.Revisions = map[uint16]uint64{0: revision} // Bucket.Finish replaces it for several sets.
	b.LogBytes = r.logBytes()
	b.Destination = r.Repository.Destination()
	b.Node = r.node.Name()
	if keys := r.Config.Keyring; keys != nil {
		b.Key = keys.Active().ID
	}
	return err
}

// backupLag returns for how long commits or files have waited for continuous backup. It is 0 unless this node ships them.
func (r *Runner) backupLag() time.Duration {
	l := &r.log
	s := l.shipper.Load()
	if s == nil || r.node.Leading() == nil {
		return 0
	}
	var lag time.Duration
	if since, _ := s.Spool.Backlog(); !since.IsZero() {
		lag = time.Since(since)
	}
	if since := l.files.Oldest(); !since.IsZero() {
		lag = max(lag, r.node.Now().Sub(since))
	}
	if at := l.cutAt.Load(); at != nil {
		lag = max(lag, time.Since(*at)-cutInterval)
	}
	if b, ok := r.newestCheckpoint(); ok && r.lacksCheckpoint() {
		lag = max(lag, r.node.Now().Sub(b.At))
	}
	return lag
}

// NewestSafeCommit returns the time of the newest commit that a restore would reach, or the zero time if this node cannot tell.
func (r *Runner) NewestSafeCommit() time.Time {
	s := r.activeShipper()
	if s == nil {
		return time.Time{}
	}
	b, _ := r.newestCheckpoint()
	if head, ok := s.Head(); ok && !r.lacksCheckpoint() && head.To.Revision > b.Revisions[r.node.Owned().First] {
		return head.To.Time()
	}
	return b.At
}
