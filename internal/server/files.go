package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	feature "kith.example/actors/feature/messaging/files"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/httpapi"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/service/files"
	"kith.example/storage/objects"
)

func (n *Node) fileService() service {
	return service{
		Open: n.openFiles,
		Consumers: func() map[string]host.Consumer {
			all := map[string]host.Consumer{}
			for name, c := range n.Files.Consumers() {
				all[name] = c
			}
			return all
		},
		Mount: func(h *httpapi.Server) error { return n.Files.Mount(h) },
		Run: func() {
			n.background.Go(n.runFileMoves)
			n.cleanUpFiles()
		},
		Stop: infallible(func() { n.Files.Stop() }), StopAt: stopRequests,
	}
}

// openFiles creates the file service, which handles uploads and downloads.
func (n *Node) openFiles() error {
	n.registerFileScans()
	registry := n.registry
	if err := cmp.Or(n.Config.RequireNoStrayObjects(), n.requireFilesDisk(registry)); err != nil {
		return fmt.Errorf("file storage: %w", err)
	}
	store, err := n.Config.Objects()
	if err == nil {
		err = n.requireBucket(registry, store)
	}
	if err != nil {
		return fmt.Errorf("file storage: %w", err)
	}
	n.openFileMove(store)
	uploads := filepath.Join(n.Config.FilesDir(), datadir.Uploads)
	if n.borrowsFiles() {
		store = readOnlyStore{store}
		uploads = filepath.Join(n.Config.DataDir, datadir.Files, datadir.Uploads)
	}
	if !n.Config.Files.S3.Set() {
		store = queuingStore{store, n}
	}
	if n.clusterFiles, err = n.Host.Files(store, filepath.Join(uploads, "incoming")); err != nil {
		return fmt.Errorf("file storage: %w", err)
	}
	var storedBytes func(*tenancy.Tenant) uint64
	if !n.Config.Files.S3.Set() {
		store = n.clusterFiles
		storedBytes = n.storedBytes
	} else if n.fileMove.store != nil {
		store = peerReadingStore{store, n.clusterFiles}
	}
	n.Files, err = files.New(files.Deps{
		Registry:           registry,
		Store:              store,
		Peers:              n.clusterFiles,
		Dir:                uploads,
		MaxTransfers:       n.Config.MaxTransfers(),
		UploadStallTimeout: n.Config.Files.UploadStallTimeout,
		KeepFree:           2 * uint64(n.Config.Storage.MinFreeBytes), // As the disk fills, reject uploads well before messages.
		MemoryBytes:        n.Config.Files.MemoryBytes,
		Post:               n.Webhooks.Post,
		Log:                n.Log,
		Metrics:            n.Metrics,
		Tenants:            n.Tenants,
		Scanner:            func(t *tenancy.Tenant) files.Scanner { return settingsOf(t).Scanner },
		Pool:               n.outbound,
		EncryptAtRest:      n.DB.Keys() != nil,
		StoredBytes:        storedBytes,
	})
	return err
}

// storedBytes returns the size of a tenant's objects in this replica set.
func (n *Node) storedBytes(t *tenancy.Tenant) uint64 {
	rows := n.DB.Snapshot()
	defer rows.Close()                                                    //nolint:errcheck // A view that was only read has no error.
	bytes, _ := feature.StoredBytes(n.registry, rows, t.Number, t.Policy) // A separate metric reports store damage.
	return bytes
}

// requireFilesDisk returns an error if the objects directory looks new but the store has recorded files,
// which suggests an unmounted disk. Deletions would then appear to succeed without removing anything, and
// mounting the disk later would hide new uploads. Cluster members are exempt because they reconcile their
// files with their peers.
func (n *Node) requireFilesDisk(registry *entity.Registry) error {
	dir := filepath.Join(n.Config.FilesDir(), datadir.Objects)
	all, missing := os.ReadDir(dir) // A tenant's directory outlives its rows.
	if n.Config.Files.S3.Set() ||
		n.Config.ClusterFolders().IsMember() ||
		slices.ContainsFunc(all, func(e fs.DirEntry) bool { return e.Name() != "lost+found" }) {
		return nil
	}
	if has, ever := n.stored(registry); !has && (!ever || !errors.Is(missing, fs.ErrNotExist)) { // A restore without objects leaves an empty directory.
		return nil
	}
	return fmt.Errorf("%s is missing or empty, but users have uploaded files: mount its disk, or correct files.dir or "+
		"files.s3. If the files are permanently lost, create the directory %s", dir, filepath.Join(dir, "0"))
}

// bucketTimeout limits the S3 check at startup. It is short because messaging works without S3.
const bucketTimeout = 3 * time.Second

// requireBucket is the S3 counterpart of requireFilesDisk: it detects a wrong bucket or prefix. An
// unreachable bucket is not an error.
func (n *Node) requireBucket(registry *entity.Registry, store objects.Store) error {
	if !n.Config.Files.S3.Set() {
		return nil
	}
	if has, _ := n.stored(registry); !has {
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
func (n *Node) stored(registry *entity.Registry) (has, ever bool) {
	rows := n.DB.Snapshot()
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

// cleanupInterval is how often to retry file deletions that the journal consumer has not completed.
const cleanupInterval = time.Hour

// cleanUpFiles deletes stale uploads once, then retries pending file deletions until the node stops.
func (n *Node) cleanUpFiles() {
	if !n.Host.Clustered() { // In a cluster, syncWithPeers does this after catching up.
		if err := n.Files.DeleteStaleUploads(n.unfinishedUploads); err != nil && n.checkRunning() == nil {
			n.Log.Warn("failed to delete stale uploads", "error", err)
		}
	}
	for !n.borrowsFiles() && n.checkRunning() == nil {
		for _, t := range n.Tenants.All() {
			if err := n.deleteDiscarded(t); err != nil && n.checkRunning() == nil {
				n.Log.Warn("failed to remove deleted files from storage; retrying in 1 hour", "tenant", t.Name, "error", err)
			}
		}
		n.sleep(cleanupInterval)
	}
}

// deleteDiscarded processes a tenant's pending file deletions in batches. It stops when none are left, or
// after a batch with an error.
func (n *Node) deleteDiscarded(t *tenancy.Tenant) error {
	for n.Host.Leading() != nil && n.checkRunning() == nil {
		rows := n.DB.Snapshot()
		all, err := feature.PendingDeletions(n.Host.Registry, rows, t.Number, t.Policy)
		err = errors.Join(err, rows.Close())
		all = slices.DeleteFunc(all, func(e entity.JournalEntry) bool { return !n.Host.Owns(e.Ref) }) // Left by an unfinished split.
		for _, e := range all {
			if n.checkRunning() != nil {
				return nil
			}
			err = cmp.Or(n.Files.DeleteDiscarded(e), err)
		}
		if err != nil || len(all) == 0 {
			return err
		}
	}
	return nil
}

// A backend executes client calls. It also reports BeginFileRequest results to the file service, which
// those calls bypass.
type backend struct {
	*cluster.Node
	submit      func(*entity.Call, func(entity.Result))
	fileService *files.Service
}

// Submit implements session.Backend and invoke.Submitter.
func (b backend) Submit(c *entity.Call, done func(entity.Result)) {
	req, begins := c.Req.(*pb.BeginFileRequest)
	if !begins {
		b.submit(c, done)
		return
	}
	b.submit(c, func(r entity.Result) {
		var err error
		if r.Err != nil {
			err = r.Err
		}
		b.fileService.ObserveBegin(req, err)
		done(r)
	})
}

// scannerLink returns the URL from which a scanner can download a file.
func (n *Node) scannerLink(owner entity.Caller, ref string) string {
	select {
	case <-n.Socket.Started(): // The port may be unknown until the listener starts.
	case <-n.Draining:
		return ""
	}
	if t := n.Tenants.Get(owner.Tenant); t != nil {
		return n.PublicURL(t.Name) + n.Files.ScannerLink(owner, ref)
	}
	return ""
}

// CheckFiles implements adminapi.Admin.
func (o Operator) CheckFiles(req adminapi.FilesCheckRequest) (any, error) {
	if req.Encrypt && !o.Files.EncryptAtRest {
		return nil, entity.ErrFieldInvalid.With("encrypt", "requires an encrypted store; see kith restore --encrypt")
	}
	if !o.checking.TryLock() {
		return nil, errFilesCheckInProgress
	}
	defer o.checking.Unlock()
	if err := o.Host.CatchUp(); err != nil {
		return nil, err
	}
	done, err := o.checkFiles(req.Delete, time.Time{})
	if err == nil && (req.Read || req.Encrypt) {
		err = o.readObjects(req, &done)
	}
	if done.Missing.Objects > 0 && o.Host.Clustered() {
		o.clusterFiles.Repair()
	}
	o.Log.Info("file check finished", "objects", done.Objects, "missing", done.Missing.Objects, "truncated", done.Truncated.Objects,
		"changed", done.Changed.Objects, "unnamed", done.Unnamed.Objects, "deleted", done.Deleted, "encrypted", done.Encrypted, "complete", err == nil)
	return done, err
}

// readObjects verifies or encrypts objects. This can take hours, so it avoids a snapshot, which would pin
// deleted rows.
func (n *Node) readObjects(req adminapi.FilesCheckRequest, done *files.CheckResult) error {
	err := feature.Objects(n.Host.Registry, unpinnedReader{n.Host}, func(o feature.Object) error {
		switch {
		case req.Encrypt && o.IsPlaintext() && o.Replace != nil && n.Tenants.Get(o.Tenant) != nil:
			return n.Files.EncryptObject(o.Tenant, StoredObject(o), o.Replace, done)
		case req.Read && o.Bytes > 0:
			return n.Files.Reread(StoredObject(o), &done.Changed)
		}
		return nil
	})
	if err != nil || !req.Encrypt {
		return err
	}
	if err := n.Host.CatchUp(); err != nil {
		return err
	}
	left, _, err := n.countPlaintextFiles()
	done.Plaintext = int64(left)
	return err
}

// StoredObject returns the description with which o is read from an object store.
func StoredObject(o feature.Object) objects.Object {
	return objects.Object{Name: files.Name(o.Tenant, o.Name), Bytes: int64(o.Bytes), Key: o.Key, MatchesHash: o.MatchesHash}
}

func (n *Node) checkFiles(deleteUnnamed bool, settled time.Time) (files.CheckResult, error) {
	ctx, cancel := n.untilDraining()
	defer cancel()
	return n.Files.Check(func(yield func(string, int64) error) error {
		rows, err := n.Host.ConsistentView(ctx) // ClusterView could miss a reference while a tell moves it to another set.
		if err != nil {
			return err
		}
		return errors.Join(n.namedObjects(rows, yield), rows.Close())
	}, deleteUnnamed, settled)
}

// namedObjects calls yield for each object that rows reference. See files.ObjectLister.
func (n *Node) namedObjects(rows entity.Reader, yield func(name string, bytes int64) error) error {
	return feature.Objects(n.Host.Registry, rows, func(o feature.Object) error {
		return yield(files.Name(o.Tenant, o.Name), StoredObject(o).StoredBytes())
	})
}

// storedFiles returns the gauge for the total size of uploaded files. It reads 16 rows per tenant.
func (n *Node) storedFiles() prometheus.Collector {
	read := func(all []*tenancy.Tenant) (sum float64) {
		rows := n.DB.Snapshot()
		defer rows.Close() //nolint:errcheck // A view that was only read has no error.
		for _, t := range all {
			bytes, err := feature.StoredBytes(n.Host.Registry, rows, t.Number, t.Policy)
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
	}, func() float64 { return total.Get(n.Tenants, time.Now(), read) })
}
