package filestore

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	feature "kith.example/actors/feature/messaging/files"
	"kith.example/internal/service/files"
	"kith.example/storage/objects"
)

// ShareLinkKey installs the cluster-wide key for file links, so that a link works on every node.
func (s *Store) ShareLinkKey() error {
	if key := s.Host.SharedKey("links to files"); key != nil {
		return s.Files.SetLinkKey(key)
	}
	return nil
}

// fileSyncState tracks whether this node has every file of its cluster.
type fileSyncState struct {
	requested, completed atomic.Uint64 // sync generations; equal when no sync is pending
	at                   atomic.Uint64 // see cluster.NodeInfo.FilesAt
}

func (s *fileSyncState) isComplete() bool {
	return s.at.Load() > 0 && s.completed.Load() == s.requested.Load()
}

// begin starts a sync pass and returns a function to call once all files are present.
func (s *fileSyncState) begin(requested, entry uint64) (hasAll func()) {
	return func() {
		s.at.Store(entry)
		s.completed.Store(requested)
	}
}

// The pause after a file sync is 10 times the sync's duration, within these bounds. The maximum is low
// because an operator may be waiting for the next sync.
const minSyncPause, maxSyncPause = 500 * time.Millisecond, 10 * time.Second

// SyncWithPeers reconciles files and erasures with the other nodes, hourly and whenever a peer connects.
// It fetches missing files and removes deleted ones. It runs until the node stops.
func (s *Store) SyncWithPeers() {
	ctx, cancel := s.Draining.Context()
	defer cancel()
	for wait := cleanupInterval; ; {
		select {
		case <-ctx.Done():
			return
		case <-s.peerConnected:
		case <-time.After(wait):
		}
		if !s.Host.Clustered() {
			continue
		}
		requested := s.fileSync.requested.Load()
		began := time.Now()
		err := s.Host.CatchUp()
		wait = time.Second
		if err != nil {
			continue
		}
		wait = cleanupInterval
		err = errors.Join(s.SendErasures(), s.repairFiles(ctx, requested))
		if err != nil && ctx.Err() == nil {
			wait = time.Minute
			s.Log.Warn("file sync with peers failed; retrying in 1 minute", "error", err)
		}
		s.Draining.Sleep(min(max(minSyncPause, 10*time.Since(began)), maxSyncPause))
	}
}

// repairFiles fetches missing objects and deletes orphaned ones. requested is the sync generation, which
// the caller must read before catching up with the leader.
func (s *Store) repairFiles(ctx context.Context, requested uint64) error {
	hasAll := s.fileSync.begin(requested, s.Host.Applied())
	if s.Config.Files.S3.Set() || s.Host.Sharded() {
		hasAll()
		return s.Files.DeleteStaleUploads(s.unfinishedUploads)
	}
	fetched := int64(0)
	failed := error(nil)
	err := feature.Objects(s.Host.Registry, s.DB, func(o feature.Object) error {
		if o.Bytes == 0 {
			return ctx.Err()
		}
		switch got, err := s.repairObject(ctx, StoredObject(o)); {
		case errors.Is(err, objects.ErrNotFound): // The object was just deleted, or is lost and will be reported by `kith files check`.
		case err != nil:
			failed = err
		case got:
			fetched++
		}
		return ctx.Err()
	})
	if err == nil && failed == nil {
		hasAll()
	}
	settled := time.Now()
	if err == nil {
		err = s.Host.CatchUp() // A lagging node would mistake new objects for orphans.
	}
	if err != nil {
		return err
	}
	checked, err := s.checkFiles(true, settled)
	if fetched+checked.Deleted > 0 {
		s.Log.Info("synced files with the cluster", "fetched", fetched, "deleted", checked.Deleted)
	}
	return errors.Join(failed, err, s.Files.DeleteStaleUploads(s.unfinishedUploads))
}

// repairObject fetches an object from a peer if the local copy is missing or known to be corrupt.
func (s *Store) repairObject(ctx context.Context, o objects.Object) (fetched bool, err error) {
	if !s.Files.IsCorrupt(o.Name) || o.MatchesHash == nil {
		return s.Peers.Fetch(ctx, o)
	}
	if err := s.Peers.Replace(ctx, o); err != nil {
		return false, err
	}
	return true, s.Files.Reread(o, &files.Finding{}) // Rereading clears the corruption warning.
}

// PeerConnected requests a sync with the other nodes.
func (s *Store) PeerConnected() {
	s.fileSync.requested.Add(1)
	select {
	case s.peerConnected <- struct{}{}:
	default: // A wakeup for SyncWithPeers is already pending.
	}
}

// SyncState returns cluster.NodeInfo.FilesAt, and whether this node has every file of its cluster.
func (s *Store) SyncState() (at uint64, isComplete bool) {
	return s.fileSync.at.Load(), s.fileSync.isComplete()
}
