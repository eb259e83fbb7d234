package server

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

// backupLogService must open before anything is committed.
func (n *Node) backupLogService() service {
	return service{
		Open: n.openBackupLog,
		Run: func() {
			n.background.Go(n.runCommitShipping)
			n.background.Go(n.runFileShipping)
			n.background.Go(n.runCuts)
			workgroup.Every(n.Draining, shipInterval, n.rotateBacklog)
		},
		Stop:   n.closeBackupLog,
		StopAt: stopStores,
	}
}

func (n *Node) backlogDir() string {
	return filepath.Join(n.Config.DataDir, datadir.Backlog, n.backups.log.history)
}

func (n *Node) openBackupLog() error {
	if err := n.openBackups(); err != nil {
		return err
	}
	l := &n.backups.log
	l.history = backup.History(n.StoreID(), n.DB.Incarnation())
	l.files = backup.NewFileQueue(filepath.Join(n.backlogDir(), datadir.Files), filepath.Join(n.Config.FilesDir(), datadir.Objects))
	l.heads.Store(new(map[uint16]backup.Segment))
	wasOn := false
	earlier, _ := filepath.Glob(filepath.Join(n.Config.DataDir, datadir.Backlog, "*")) // The pattern is valid.
	for _, dir := range earlier {
		if dir == n.backlogDir() {
			wasOn = true
		} else if err := os.RemoveAll(dir); err != nil { // It is from before a restore.
			return err
		}
	}
	if wasOn || n.backupsConfigured() {
		n.startRecording()
	}
	return nil
}

func (n *Node) backupsConfigured() bool {
	return !n.Config.Backup.ManualOnly && (n.Config.Backup.HasDestination() || n.backups.schedule != nil)
}

// wantsBackups reports whether the node keeps its backups current by itself.
func (n *Node) wantsBackups() bool {
	return n.backupsConfigured() || !n.Config.Backup.ManualOnly && !n.lastBackup().IsZero()
}

// supportsLog reports whether a log can continue the node's checkpoints. Without S3, the checkpoint of several replica sets is
// one merged store, to which the commits of each set do not apply.
func (n *Node) supportsLog() bool {
	return !n.Config.Backup.ManualOnly && (n.backups.Bucket != nil || !n.Host.Sharded())
}

// startRecording turns continuous backup on. A failure leaves a gap, which rotateBacklog retries to end.
func (n *Node) startRecording() {
	l := &n.backups.log
	l.switching.Lock()
	defer l.switching.Unlock()
	if l.shipper.Load() != nil {
		return
	}
	spool, err := backup.OpenSpool(n.DB, n.backlogDir())
	if err != nil {
		n.noteShipping(fmt.Errorf("record commits in %s: %w", n.backlogDir(), err))
		return
	}
	l.shipper.Store(&backup.Shipper{Spool: spool, Log: n.backups.Log(l.history), Keys: n.Config.Keyring, SigningKeys: n.signingKeys})
}

// stopRecording turns continuous backup off, and deletes the backlog.
func (n *Node) stopRecording() error {
	l := &n.backups.log
	l.switching.Lock()
	defer l.switching.Unlock()
	if s := l.shipper.Swap(nil); s != nil {
		return errors.Join(s.Spool.Close(), os.RemoveAll(n.backlogDir()))
	}
	return nil
}

// rotateBacklog hands the latest commits to the shipper, and limits the backlog. It never waits for the destination.
func (n *Node) rotateBacklog() {
	l := &n.backups.log
	switch {
	case n.wantsBackups() && n.supportsLog():
		n.startRecording()
	case n.backups.isListed.Load() && n.backups.running.TryLock():
		if err := n.stopRecording(); err != nil {
			n.Log.Warn("failed to delete the backup backlog", "error", err)
		}
		n.backups.running.Unlock()
	}
	s := l.shipper.Load()
	if s == nil {
		return
	}
	if err := s.Spool.Rotate(); err != nil {
		n.noteShipping(fmt.Errorf("record commits in %s: %w", n.backlogDir(), err))
	}
	if n.Host.Leading() == nil {
		s.Spool.Trim(time.Now().Add(-followerBacklog), backup.MaxBacklogBytes)
		l.files.Trim(n.Host.Now().Add(-followerBacklog))
		return
	}
	// Deleted data must not outlive backup.max_age in the backlog either.
	expired := time.Now().Add(-n.Config.Backup.MaxAge)
	limit := min(backup.MaxBacklogBytes, int64(n.DB.FreeBytes()/2))
	if s.Spool.Trim(expired, limit) && !l.failing.Swap(true) {
		n.Log.Error("the backup backlog is full, so its oldest commits were dropped; a new checkpoint will cover them")
	}
	l.files.Trim(expired)
}

// activeShipper returns the shipper if this node must ship, and nil otherwise.
func (n *Node) activeShipper() *backup.Shipper {
	if _, ok := n.newestCheckpoint(); !ok || n.Host.Leading() == nil {
		return nil
	}
	return n.backups.log.shipper.Load()
}

func (n *Node) runCommitShipping() {
	ctx, cancel := n.untilDraining()
	defer cancel()
	var leadsSince, checkedAt time.Time
	for ; ctx.Err() == nil; workgroup.Sleep(ctx, shipInterval/4) {
		s := n.backups.log.shipper.Load()
		if s == nil {
			continue
		}
		if n.Host.Leading() == nil {
			leadsSince = time.Time{}
			s.Reset()
			continue
		}
		if leadsSince.IsZero() {
			leadsSince = n.Host.Now()
			checkedAt = time.Time{}
		}
		// A restored message would be useless without its file, so give files a head start.
		if since, _ := s.Spool.Backlog(); time.Since(since) < shipInterval && !n.backups.log.files.Oldest().IsZero() {
			continue
		}
		round, endRound := context.WithTimeout(ctx, shipTimeout)
		var err error
		if _, ok := n.newestCheckpoint(); !ok {
			_, err = n.listBackups(round) // Another node may have written it.
		} else if err = s.Ship(round, n.Host.Owned().First); err == nil && time.Since(checkedAt) > logCheckInterval {
			checkedAt = time.Now()
			err = n.checkLog(round, s, leadsSince.Add(logCheckInterval)) // The former leader may still finish an upload.
		}
		endRound()
		if ctx.Err() == nil {
			n.noteShipping(err)
		}
		if _, ok := s.Head(); err != nil || !ok {
			workgroup.Sleep(ctx, shipInterval)
		}
	}
}

// checkLog must follow a successful Ship. It stores a heartbeat, and reads the state of the destination.
// A commit after the given time that this node did not ship is another writer's.
func (n *Node) checkLog(ctx context.Context, s *backup.Shipper, after time.Time) error {
	l := &n.backups.log
	shipped, _ := s.Head()
	if err := s.Log.PutHeartbeat(ctx, n.Host.Owned().First, shipped.To.Revision, n.Host.MaxNow()); err != nil {
		return err
	}
	inThisHistory, err := s.Check(ctx, after)
	if err != nil || !n.runsBackupSchedule() {
		return err
	}
	inAnother, err := n.backups.OtherWriter(ctx, n.StoreID(), l.history, after)
	if err != nil {
		return err
	}
	if found := inThisHistory || inAnother; l.otherWriter.Swap(found) != found && found {
		n.Log.Error(otherWriterWarning)
	}
	heads := map[uint16]backup.Segment{}
	for _, set := range n.Host.Sets() {
		if heads[set.First], err = s.Log.Head(ctx, set.First); err != nil {
			return err
		}
	}
	l.heads.Store(&heads)
	_, err = n.listBackups(ctx)
	return err
}

// noteShipping records the result of an attempt, and logs a change.
func (n *Node) noteShipping(err error) {
	l := &n.backups.log
	l.diverged.Store(errors.Is(err, backup.ErrDiverged))
	switch wasFailing := l.failing.Swap(err != nil); {
	case err != nil && !wasFailing:
		n.Log.Error("continuous backup has stopped; retrying", "error", err)
	case err == nil && wasFailing:
		n.Log.Info("continuous backup has resumed")
	}
}

func (n *Node) runFileShipping() {
	ctx, cancel := n.untilDraining()
	defer cancel()
	files := n.backups.log.files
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
		s := n.activeShipper()
		if s == nil || ctx.Err() != nil {
			continue
		}
		err := files.Ship(ctx, s.Log)
		if err != nil && !wasFailing && ctx.Err() == nil {
			n.Log.Error("cannot back up uploaded files; retrying", "error", err)
		}
		wasFailing = err != nil
	}
	_ = files.Wait() // The canceled transfers stay queued.
}

// shipNow ships the commits and the files that are waiting.
func (n *Node) shipNow(ctx context.Context, s *backup.Shipper) error {
	files := n.backups.log.files
	return errors.Join(s.Spool.Rotate(), s.Ship(ctx, n.Host.Owned().First), files.Ship(ctx, s.Log), files.Wait())
}

// closeBackupLog ships the last commits of a leader, so that a restore after a clean shutdown loses nothing.
func (n *Node) closeBackupLog(ctx context.Context) error {
	s := n.backups.log.shipper.Load()
	if s == nil {
		return nil
	}
	if _, hasShipped := s.Head(); hasShipped {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalShipTimeout)
		defer cancel()
		if err := n.shipNow(ctx, s); err != nil {
			n.Log.Warn("the last commits are not backed up yet", "error", err)
		}
	}
	return s.Spool.Close()
}

// queuingStore adds each stored object to the files that continuous backup ships.
type queuingStore struct {
	objects.Store
	node *Node
}

func (s queuingStore) Put(ctx context.Context, name, path string) error {
	l := &s.node.backups.log
	if err := s.Store.Put(ctx, name, path); err != nil || l.shipper.Load() == nil {
		return err
	}
	return l.files.Add(name, s.node.Host.Now())
}
