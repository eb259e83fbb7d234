// Package filestore opens the storage of a node's uploaded files and maintains it: checks, pending deletions, the sync
// with other nodes, and the move to S3. Package files handles the uploads and downloads.
package filestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/cluster"
	"kith.example/actors/cluster/mirror"
	"kith.example/actors/entity"
	feature "kith.example/actors/feature/messaging/files"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/service/files"
	"kith.example/internal/workgroup"
	"kith.example/storage"
	"kith.example/storage/objects"
)

// Deps are the dependencies of a Store.
type Deps struct {
	Config   config.Config
	DB       *storage.DB
	Host     *cluster.Node
	Tenants  *tenancy.Registry
	Log      *slog.Logger
	Draining workgroup.Draining

	// QueueForBackup wraps a store on the disk, so that its new objects are backed up.
	QueueForBackup func(objects.Store) objects.Store
	// SendErasures sends the erasure list to the other nodes, before each sync.
	SendErasures func() error
	// CountPlaintext counts the unencrypted files again, after a check has encrypted some.
	CountPlaintext func() (files, bytes uint64, err error)
	// RequestContext returns the context for the operator's requests to other nodes.
	RequestContext func() context.Context
}

// A Store maintains a node's uploaded files.
type Store struct {
	Deps
	Files *files.Service // handles uploads and downloads
	Peers *mirror.Files  // exchanges objects with the other nodes

	checking      sync.Mutex    // held during a file check
	peerConnected chan struct{} // wakes SyncWithPeers
	fileSync      fileSyncState
	fileScans     fileScans
	fileMove      fileMove
}

// Open checks the file storage, creates the file service, and registers RPCs. Call it before the host opens. It sets the
// fields of service that concern storage.
func Open(deps Deps, service files.Deps) (*Store, error) {
	s := &Store{Deps: deps, peerConnected: make(chan struct{}, 1)}
	if err := s.open(service); err != nil {
		return nil, err
	}
	return s, nil
}

// Run moves files on request and retries deletions, until the node stops.
func (s *Store) Run() {
	var moves sync.WaitGroup
	moves.Go(s.runFileMoves)
	s.cleanUpFiles()
	moves.Wait()
}

func (s *Store) open(service files.Deps) error {
	s.registerFileScans()
	registry := s.Host.Registry
	if err := cmp.Or(s.Config.RequireNoStrayObjects(), s.requireFilesDisk(registry)); err != nil {
		return fmt.Errorf("file storage: %w", err)
	}
	store, err := s.Config.Objects()
	if err == nil {
		err = s.requireBucket(registry, store)
	}
	if err != nil {
		return fmt.Errorf("file storage: %w", err)
	}
	s.openFileMove(store)
	uploads := filepath.Join(s.Config.FilesDir(), datadir.Uploads)
	if IsBorrowed(s.Config) {
		store = readOnlyStore{store}
		uploads = filepath.Join(s.Config.DataDir, datadir.Files, datadir.Uploads)
	}
	if !s.Config.Files.S3.Set() {
		store = s.QueueForBackup(store)
	}
	if s.Peers, err = s.Host.Files(store, filepath.Join(uploads, "incoming")); err != nil {
		return fmt.Errorf("file storage: %w", err)
	}
	var storedBytes func(*tenancy.Tenant) uint64
	if !s.Config.Files.S3.Set() {
		store = s.Peers
		storedBytes = s.storedBytes
	} else if s.fileMove.store != nil {
		store = peerReadingStore{store, s.Peers}
	}
	service.Store = store
	service.Peers = s.Peers
	service.Dir = uploads
	service.StoredBytes = storedBytes
	s.Files, err = files.New(service)
	return err
}

// storedBytes returns the size of a tenant's objects in this replica set.
func (s *Store) storedBytes(t *tenancy.Tenant) uint64 {
	rows := s.DB.Snapshot()
	defer rows.Close()                                                         //nolint:errcheck // A view that was only read has no error.
	bytes, _ := feature.StoredBytes(s.Host.Registry, rows, t.Number, t.Policy) // A separate metric reports store damage.
	return bytes
}

// requireFilesDisk returns an error if the objects directory looks new but the store has recorded files,
// which suggests an unmounted disk. Deletions would then appear to succeed without removing anything, and
// mounting the disk later would hide new uploads. Cluster members are exempt because they reconcile their
// files with their peers.
func (s *Store) requireFilesDisk(registry *entity.Registry) error {
	dir := filepath.Join(s.Config.FilesDir(), datadir.Objects)
	all, missing := os.ReadDir(dir) // A tenant's directory outlives its rows.
	if s.Config.Files.S3.Set() ||
		s.Config.ClusterFolders().IsMember() ||
		slices.ContainsFunc(all, func(e fs.DirEntry) bool { return e.Name() != "lost+found" }) {
		return nil
	}
	if has, ever := s.stored(registry); !has && (!ever || !errors.Is(missing, fs.ErrNotExist)) { // A restore without objects leaves an empty directory.
		return nil
	}
	return fmt.Errorf("%s is missing or empty, but users have uploaded files: mount its disk, or correct files.dir or "+
		"files.s3. If the files are permanently lost, create the directory %s", dir, filepath.Join(dir, "0"))
}

// bucketTimeout limits the S3 check at startup. It is short because messaging works without S3.
const bucketTimeout = 3 * time.Second

// requireBucket is the S3 counterpart of requireFilesDisk: it detects a wrong bucket or prefix. An
// unreachable bucket is not an error.
func (s *Store) requireBucket(registry *entity.Registry, store objects.Store) error {
	if !s.Config.Files.S3.Set() {
		return nil
	}
	if has, _ := s.stored(registry); !has {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), bucketTimeout)
	defer cancel()
	empty := true
	if unanswered := store.List(ctx, func(string, int64, time.Time) bool {
		empty = false
		return false
	}) != nil; unanswered || !empty {
		return nil
	}
	return fmt.Errorf("the bucket has no objects under its prefix, but users have uploaded files: correct files.s3. If the "+
		"files are permanently lost, upload any file with the name %s", files.Name(0, strings.Repeat("0", 32)))
}

// stored reports whether the blob indexes contain any objects now, and whether they ever did.
func (s *Store) stored(registry *entity.Registry) (has, ever bool) {
	rows := s.DB.Snapshot()
	defer rows.Close()                              //nolint:errcheck // A view that was only read has no error.
	tenants, _ := entity.ReadTenants(rows)          // Ignore read errors in this function; normal use of these rows reports damage.
	pol, _ := policy.Profile(config.DefaultProfile) // The sizes do not depend on the policy.
	for _, t := range tenants {
		bytes, _ := feature.StoredBytes(registry, rows, t, &pol)
		once, _ := feature.EverStored(registry, rows, t, &pol)
		has = has || bytes > 0
		ever = ever || once
	}
	return has, ever
}

// StoredObject returns the description with which o is read from an object store.
func StoredObject(o feature.Object) objects.Object {
	return objects.Object{Name: files.Name(o.Tenant, o.Name), Bytes: int64(o.Bytes), Key: o.Key, MatchesHash: o.MatchesHash}
}

// Collector returns the gauge for the total size of uploaded files. It reads 16 rows per tenant.
func (s *Store) Collector() prometheus.Collector {
	read := func(all []*tenancy.Tenant) (sum float64) {
		rows := s.DB.Snapshot()
		defer rows.Close() //nolint:errcheck // A view that was only read has no error.
		for _, t := range all {
			bytes, err := feature.StoredBytes(s.Host.Registry, rows, t.Number, t.Policy)
			if err != nil {
				return math.NaN() // A separate metric reports store damage.
			}
			sum += float64(bytes)
		}
		return sum
	}
	var total tenancy.Summary[float64]
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "kith_files_stored_bytes",
		Help: "Total size of uploaded files and thumbnails, after deduplication. Each replica set reports its own part.",
	}, func() float64 { return total.Get(s.Tenants, time.Now(), read) })
}
