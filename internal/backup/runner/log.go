package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/internal/backup"
	"kith.example/internal/datadir"
	"kith.example/internal/workgroup"
	"kith.example/storage/objects"
	"kith.example/storage/tick"
)

// Continuous backup is on if a destination or a schedule is configured, or a backup exists. Every node then records its commits
// and its new files, and the leader of each replica set ships them.

const (
	// shipInterval is how often commits and files are shipped. A lost disk loses this much, plus the time of one upload.
	shipInterval = 2 * time.Second
	// shipTimeout limits one round of uploads of commits. The next round continues a larger backlog.
	shipTimeout = 2 * time.Minute
	// finalShipTimeout limits the uploads at shutdown. The next start ships the rest.
	finalShipTimeout = 5 * time.Second
	// logCheckInterval is how often a leader stores a heartbeat, and looks for changes that others have made at the destination.
	logCheckInterval = backup.HeartbeatInterval
	// followerBacklog is how long a follower keeps commits and files, in case it becomes the leader before they are shipped.
	followerBacklog = 5 * time.Minute
)

// backupLog is a node's state of continuous backup.
type backupLog struct {
	history string
	files   *backup.FileQueue

	switching sync.Mutex                     // held while shipper is set or cleared
	shipper   atomic.Pointer[backup.Shipper] // nil while continuous backup is off

	heads       atomic.Pointer[map[uint16]backup.Segment] // by set ID, as of the last check
	cutAt       atomic.Pointer[time.Time]                 // of the last cut; nil unless this node takes them
	failing     atomic.Bool                               // the last upload of commits failed
	diverged    atomic.Bool                               // with backup.ErrDiverged
	otherWriter atomic.Bool                               // a copy of this server writes to the same destination
}

// RunLog ships commits and files, and records cuts, until the node stops.
func (r *Runner) RunLog() {
	var loops sync.WaitGroup
	loops.Go(r.runCommitShipping)
	loops.Go(r.runFileShipping)
	loops.Go(r.runCuts)
	workgroup.Every(r.Draining, shipInterval, r.rotateBacklog)
	loops.Wait()
}

func (r *Runner) backlogDir() string {
	return filepath.Join(r.Config.DataDir, datadir.Backlog, r.log.history)
}

func (r *Runner) openBackupLog() error {
	l := &r.log
	l.history = backup.History(datadir.StoreID(r.DB), r.DB.Incarnation())
	l.files = backup.NewFileQueue(filepath.Join(r.backlogDir(), datadir.Files), filepath.Join(r.Config.FilesDir(), datadir.Objects))
	l.heads.Store(new(map[uint16]backup.Segment))
	wasOn := false
	earlier, _ := filepath.Glob(filepath.Join(r.Config.DataDir, datadir.Backlog, "*")) // The pattern is valid.
	for _, dir := range earlier {
		if dir == r.backlogDir() {
			wasOn = true
		} else if err := os.RemoveAll(dir); err != nil { // It is from before a restore.
			return err
		}
	}
	if wasOn || r.backupsConfigured() {
		r.startRecording()
	}
	return nil
}

func (r *Runner) backupsConfigured() bool {
	return !r.Config.Backup.ManualOnly && (r.Config.Backup.HasDestination() || r.schedule != nil)
}

// IsOn reports whether the node keeps its backups current by itself.
func (r *Runner) IsOn() bool {
	return r.backupsConfigured() || !r.Config.Backup.ManualOnly && !r.Last().IsZero()
}

// supportsLog reports whether a log can continue the node's checkpoints. Without S3, the checkpoint of several replica sets is
// one merged store, to which the commits of each set do not apply.
func (r *Runner) supportsLog() bool {
	return !r.Config.Backup.ManualOnly && (r.Repository.Bucket != nil || !r.node.Sharded())
}

// startRecording turns continuous backup on. A failure leaves a gap, which rotateBacklog retries to end.
func (r *Runner) startRecording() {
	l := &r.log
	l.switching.Lock()
	defer l.switching.Unlock()
	if l.shipper.Load() != nil {
		return
	}
	spool, err := backup.OpenSpool(r.DB, r.backlogDir())
	if err != nil {
		r.noteShipping(fmt.Errorf("record commits in %s: %w", r.backlogDir(), err))
		return
	}
	l.shipper.Store(&backup.Shipper{Spool: spool, Log: r.Repository.Log(l.history), Keys: r.Config.Keyring, SigningKeys: r.signingKeys})
}

// stopRecording turns continuous backup off, and deletes the backlog.
func (r *Runner) stopRecording() error {
	l := &r.log
	l.switching.Lock()
	defer l.switching.Unlock()
	if s := l.shipper.Swap(nil); s != nil {
		return errors.Join(s.Spool.Close(), os.RemoveAll(r.backlogDir()))
	}
	return nil
}

// rotateBacklog hands the latest commits to the shipper, and limits the backlog. It never waits for the destination.
func (r *Runner) rotateBacklog() {
	l := &r.log
	switch {
	case r.IsOn() && r.supportsLog():
		r.startRecording()
	case r.isListed.Load() && r.running.TryLock():
		if err := r.stopRecording(); err != nil {
			r.Log.Warn("failed to delete the backup backlog", "error", err)
		}
		r.running.Unlock()
	}
	s := l.shipper.Load()
	if s == nil {
		return
	}
	if err := s.Spool.Rotate(); err != nil {
		r.noteShipping(fmt.Errorf("record commits in %s: %w", r.backlogDir(), err))
	}
	if r.node.Leading() == nil {
		s.Spool.Trim(time.Now().Add(-followerBacklog), backup.MaxBacklogBytes)
		l.files.Trim(r.node.Now().Add(-followerBacklog))
		return
	}
	// Deleted data must not outlive backup.max_age in the backlog either.
	expired := time.Now().Add(-r.Config.Backup.MaxAge)
	limit := min(backup.MaxBacklogBytes, int64(r.DB.FreeBytes()/2))
	if s.Spool.Trim(expired, limit) && !l.failing.Swap(true) {
		r.Log.Error("the backup backlog is full, so its oldest commits were dropped; a new checkpoint will cover them")
	}
	l.files.Trim(expired)
}

// activeShipper returns the shipper if this node must ship, and nil otherwise.
func (r *Runner) activeShipper() *backup.Shipper {
	if _, ok := r.newestCheckpoint(); !ok || r.node.Leading() == nil {
		return nil
	}
	return r.log.shipper.Load()
}

// shippingDelay returns the pause between two rounds of runCommitShipping.
func (r *Runner) shippingDelay() time.Duration {
	if r.log.shipper.Load() == nil {
		return tick.Delay(time.Second)
	}
	return tick.Delay(shipInterval / 4)
}

func (r *Runner) runCommitShipping() {
	ctx, cancel := r.Draining.Context()
	defer cancel()
	var leadsSince, checkedAt time.Time
	for ; ctx.Err() == nil; workgroup.Sleep(ctx, r.shippingDelay()) {
		s := r.log.shipper.Load()
		if s == nil {
			continue
		}
		if r.node.Leading() == nil {
			leadsSince = time.Time{}
			s.Reset()
			continue
		}
		if leadsSince.IsZero() {
			leadsSince = r.node.Now()
			checkedAt = time.Time{}
		}
		// A restored message would be useless without its file, so give files a head start.
		if since, _ := s.Spool.Backlog(); time.Since(since) < shipInterval && !r.log.files.Oldest().IsZero() {
			continue
		}
		round, endRound := context.WithTimeout(ctx, shipTimeout)
		var err error
		if _, ok := r.newestCheckpoint(); !ok {
			_, err = r.List(round) // Another node may have written it.
		} else if err = s.Ship(round, r.node.Owned().First); err == nil && time.Since(checkedAt) > logCheckInterval {
			checkedAt = time.Now()
			err = r.checkLog(round, s, leadsSince.Add(logCheckInterval)) // The former leader may still finish an upload.
		}
		endRound()
		if ctx.Err() == nil {
			r.noteShipping(err)
		}
		if _, ok := s.Head(); err != nil || !ok {
			workgroup.Sleep(ctx, shipInterval)
		}
	}
}

// checkLog must follow a successful Ship. It stores a heartbeat, and reads the state of the destination.
// A commit after the given time that this node did not ship is another writer's.
func (r *Runner) checkLog(ctx context.Context, s *backup.Shipper, after time.Time) error {
	l := &r.log
	shipped, _ := s.Head()
	if err := s.Log.PutHeartbeat(ctx, r.node.Owned().First, shipped.To.Revision, r.node.MaxNow()); err != nil {
		return err
	}
	inThisHistory, err := s.Check(ctx, after)
	if err != nil || !r.runsBackupSchedule() {
		return err
	}
	inAnother, err := r.Repository.OtherWriter(ctx, datadir.StoreID(r.DB), l.history, after)
	if err != nil {
		return err
	}
	if found := inThisHistory || inAnother; l.otherWriter.Swap(found) != found && found {
		r.Log.Error(otherWriterWarning)
	}
	heads := map[uint16]backup.Segment{}
	for _, set := range r.node.Sets() {
		if heads[set.First], err = s.Log.Head(ctx, set.First); err != nil {
			return err
		}
	}
	l.heads.Store(&heads)
	_, err = r.List(ctx)
	return err
}

// noteShipping records the result of an attempt, and logs a change.
func (r *Runner) noteShipping(err error) {
	l := &r.log
	l.diverged.Store(errors.Is(err, backup.ErrDiverged))
	switch wasFailing := l.failing.Swap(err != nil); {
	case err != nil && !wasFailing:
		r.Log.Error("continuous backup has stopped; retrying", "error", err)
	case err == nil && wasFailing:
		r.Log.Info("continuous backup has resumed")
	}
}

func (r *Runner) runFileShipping() {
	ctx, cancel := r.Draining.Context()
	defer cancel()
	files := r.log.files
	for wasFailing := false; ctx.Err() == nil; {
		added := files.Added()
		if wasFailing {
			added = nil
		}
		select {
		case <-added:
		case <-time.After(shipInterval):
		case <-ctx.Done():
		}
		s := r.activeShipper()
		if s == nil || ctx.Err() != nil {
			continue
		}
		err := files.Ship(ctx, s.Log)
		if err != nil && !wasFailing && ctx.Err() == nil {
			r.Log.Error("cannot back up uploaded files; retrying", "error", err)
		}
		wasFailing = err != nil
	}
	_ = files.Wait() // The canceled transfers stay queued.
}

// shipNow ships the commits and the files that are waiting.
func (r *Runner) shipNow(ctx context.Context, s *backup.Shipper) error {
	files := r.log.files
	return errors.Join(s.Spool.Rotate(), s.Ship(ctx, r.node.Owned().First), files.Ship(ctx, s.Log), files.Wait())
}

// Close ships the last commits of a leader, so that a restore after a clean shutdown loses nothing.
func (r *Runner) Close(ctx context.Context) error {
	s := r.log.shipper.Load()
	if s == nil {
		return nil
	}
	if _, hasShipped := s.Head(); hasShipped {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalShipTimeout)
		defer cancel()
		if err := r.shipNow(ctx, s); err != nil {
			r.Log.Warn("the last commits are not backed up yet", "error", err)
		}
	}
	return s.Spool.Close()
}

// QueueNewFiles wraps the store of uploaded files, so that continuous backup ships each new object.
func (r *Runner) QueueNewFiles(store objects.Store) objects.Store { return queuingStore{store, r} }

// queuingStore adds each stored object to the files that continuous backup ships.
type queuingStore struct {
	objects.Store
	runner *Runner
}

func (s queuingStore) Put(ctx context.Context, name, path string) error {
	l := &s.runner.log
	if err := s.Store.Put(ctx, name, path); err != nil || l.shipper.Load() == nil {
		return err
	}
	return l.files.Add(name, s.runner.node.Now())
}
