package server

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	feature "kith.example/actors/feature/messaging/files"
	"kith.example/actors/host"
	"kith.example/actors/policy"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/auth"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/monitor"
	"kith.example/internal/service/files"
	"kith.example/storage"
	"kith.example/storage/objects"
)

// Prepare joins the cluster if the data directory is empty, or downloads a copy of the store if the node
// is too far behind. Call it before New. It waits for other nodes until ctx is done.
func Prepare(ctx context.Context, cfg config.Config, log *slog.Logger) error {
	keepFilesPrivate()
	if err := cfg.UnlockOrCreate(ctx); err != nil {
		return err
	}
	if err := prepareRestoredSet(ctx, cfg, log); err != nil {
		return err
	}
	return cluster.Prepare(ctx, cfg.ClusterSettings(), cfg.ClusterFolders(), log)
}

// openCluster creates the cluster node that executes calls. It is inactive until openHost is called.
func (n *Node) openCluster() error {
	n.settingsHash = hashOfSettings(n.Config)
	n.lacksRelayAddress = n.Config.LacksRelayAddress()
	n.Host = cluster.New(cluster.Config{
		Settings: n.Config.ClusterSettings(), Folders: n.Config.ClusterFolders(), DB: n.DB, Version: Version, Sessions: eventListener{n.hub, n},
		OnLead: n.lead, OnStepDown: n.stepDown, Describe: n.about, ExportTenant: exportTenant, ExportSetup: n.exportSetup,
		AuditSetup: n.auditSetup,
		VerifyToken: func(token string) *entity.Error {
			_, _, err := n.tokens.Verify(token, netip.Addr{})
			return err
		},
		ServeHTTP: func(ctx context.Context, c net.Conn) error { return n.Socket.ServeTunnel(ctx, c) },
		OnReconnect: func() {
			n.fileSync.requested.Add(1)
			select {
			case n.peerConnected <- struct{}{}:
			default: // A wakeup for syncWithPeers is already pending.
			}
		},
		OnShardsDeleted: func() { n.purger.noteErasure() },
		Fail:            func(err error) { n.Failed <- err },
	}, n.registry, n.Log)
	n.tail = cluster.AtEachLeader(n.Host, "tail", n.tailAtLeader)
	n.registerCallbackRPCs()
	n.registerRollbackRPCs()
	n.registerBackupRPCs()
	return nil
}

// overdueFor is how late a timer must be for a new leader to run it before serving. Timers are this late
// only after an outage of the whole cluster.
const overdueFor = 10 * time.Second

func (n *Node) lead(ctx context.Context, h *host.Host) {
	h.BeginTimers()
	n.catchUp(ctx, h, h.Now().Add(-overdueFor))
}

func (n *Node) about() cluster.NodeInfo {
	return cluster.NodeInfo{
		Settings: n.settingsHash, FilesAt: n.fileSync.at.Load(), HasFiles: n.fileSync.isComplete(), Connections: n.hub.Sessions(), FreeBytes: n.DB.FreeBytes(),
		Backup: n.lastListedBackup(), Capacity: n.Config.MaxConnections, Load: n.recentLoad(),
		Files: n.fileLocation(), LacksRelayAddress: n.lacksRelayAddress,
	}
}

func (n *Node) recentLoad() cluster.Load {
	m := n.monitor.Load()
	if m == nil {
		return cluster.Load{}
	}
	s := m.Latest()
	return cluster.Load{
		Commands:   s[monitor.Commands],
		CPUPercent: math.Round(100 * s[monitor.CoresUsed] / max(1, s[monitor.Cores])),
		StoreBytes: uint64(s[monitor.Stored]),
	}
}

// hashOfSettings hashes the settings that must match on all nodes: those that affect commands or tokens,
// the region, the S3 buckets, the backup schedule, and whether webhooks, scanners and push are configured.
func hashOfSettings(cfg config.Config) string {
	flat := config.Flat(config.Config{Assistants: cfg.Assistants})
	hash := sha256.New()
	keys := policy.Keys()
	for _, key := range slices.Sorted(maps.Keys(flat)) {
		if strings.HasPrefix(key, "assistants.") {
			fmt.Fprintln(hash, key, flat[key])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(cfg.Tenants)) {
		t := cfg.Tenants[name] // Addresses and paths of endpoints may differ between machines.
		fmt.Fprintln(hash, name, t.Profile, t.Accounts, t.Audience, t.Keys, t.Webhook.Set(), t.Scanner.URL != "", t.Push.Offer(), cfg.Transfers(name))
		for _, k := range keys {
			fmt.Fprintln(hash, k.Value(&t.Policy))
		}
	}
	fmt.Fprintln(hash, cfg.Region, cfg.Files.S3.Bucket, cfg.Backup.Schedule, cfg.Backup.S3.Bucket, cfg.Backup.S3.Prefix)
	return fmt.Sprintf("%x", hash.Sum(nil)[:4])
}

// deriveKeys derives each new tenant's key from the cluster secret, so that all nodes get the same key
// regardless of start order.
func (n *Node) deriveKeys() (err error) {
	for name := range n.Config.Tenants {
		err = errors.Join(err, n.deriveOwnKey(name))
	}
	return err
}

func (n *Node) deriveOwnKey(name string) error {
	if seed := n.Host.SharedKey("key of tenant " + name); seed != nil && !n.Config.HasHadOwnKey(name) {
		return auth.MakeOwnKeyFrom(n.Config.Keyring, auth.OwnKeyPath(n.Config.DataDir, name), seed)
	}
	return nil
}

// shareLinkKey installs the cluster-wide key for file links, so that a link works on every node.
func (n *Node) shareLinkKey() error {
	if key := n.Host.SharedKey("links to files"); key != nil {
		return n.Files.SetLinkKey(key)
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

// syncWithPeers reconciles files and erasures with the other nodes, hourly and whenever a peer connects.
// It fetches missing files and removes deleted ones. It runs until the node stops.
func (n *Node) syncWithPeers() {
	ctx, cancel := n.untilDraining()
	defer cancel()
	for wait := cleanupInterval; ; {
		select {
		case <-ctx.Done():
			return
		case <-n.peerConnected:
		case <-time.After(wait):
		}
		if !n.Host.Clustered() {
			continue
		}
		requested := n.fileSync.requested.Load()
		began := time.Now()
		err := n.Host.CatchUp()
		wait = time.Second
		if err != nil {
			continue
		}
		wait = cleanupInterval
		err = errors.Join(n.Erasures.sendToPeers(), n.repairFiles(ctx, requested))
		if err != nil && ctx.Err() == nil {
			wait = time.Minute
			n.Log.Warn("file sync with peers failed; retrying in 1 minute", "error", err)
		}
		n.sleep(min(max(minSyncPause, 10*time.Since(began)), maxSyncPause))
	}
}

// repairFiles fetches missing objects and deletes orphaned ones. requested is the sync generation, which
// the caller must read before catching up with the leader.
func (n *Node) repairFiles(ctx context.Context, requested uint64) error {
	hasAll := n.fileSync.begin(requested, n.Host.Applied())
	if n.Config.Files.S3.Set() || n.Host.Sharded() {
		hasAll()
		return n.Files.DeleteStaleUploads(n.unfinishedUploads)
	}
	fetched := int64(0)
	failed := error(nil)
	err := feature.Objects(n.Host.Registry, n.DB, func(o feature.Object) error {
		if o.Bytes == 0 {
			return ctx.Err()
		}
		switch got, err := n.repairObject(ctx, StoredObject(o)); {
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
		err = n.Host.CatchUp() // A lagging node would mistake new objects for orphans.
	}
	if err != nil {
		return err
	}
	checked, err := n.checkFiles(true, settled)
	if fetched+checked.Deleted > 0 {
		n.Log.Info("synced files with the cluster", "fetched", fetched, "deleted", checked.Deleted)
	}
	return errors.Join(failed, err, n.Files.DeleteStaleUploads(n.unfinishedUploads))
}

// repairObject fetches an object from a peer if the local copy is missing or known to be corrupt.
func (n *Node) repairObject(ctx context.Context, o objects.Object) (fetched bool, err error) {
	if !n.Files.IsCorrupt(o.Name) || o.MatchesHash == nil {
		return n.clusterFiles.Fetch(ctx, o)
	}
	if err := n.clusterFiles.Replace(ctx, o); err != nil {
		return false, err
	}
	return true, n.Files.Reread(o, &files.Finding{}) // Rereading clears the corruption warning.
}

// Cluster implements adminapi.Admin.
func (o Operator) Cluster(req adminapi.ClusterRequest) (answer any, err error) {
	switch req.Do {
	case adminapi.ClusterInvite, adminapi.ClusterInviteGateway:
		return o.inviteWithWarnings(req)
	case adminapi.ClusterRevoke:
		err = o.Host.RevokeGatewayInvitation(req.Name)
	case adminapi.ClusterSplit:
		if err := o.requireFilesInS3(); err != nil {
			return nil, err
		}
		err = o.Host.Split(req.Set, req.Onto)
	case adminapi.ClusterCheck:
		return o.Host.Compare()
	case adminapi.ClusterRemove:
		err = o.Host.Remove(req.Name)
	case adminapi.ClusterLead:
		err = o.Host.TransferLeadership(req.Name)
	case "":
		return o.Host.StatusNow(), nil
	default:
		return nil, entity.ErrFieldInvalid.With("do", "must be invite, invite_gateway, revoke, check, remove, lead or split")
	}
	if err == nil {
		_ = o.Host.CatchUp() // Include the change in the status. This fails if the node removed itself.
	}
	return o.Host.StatusNow(), err
}

func (o Operator) invite(req adminapi.ClusterRequest) (i adminapi.Invitation, err error) {
	switch {
	case o.Config.Rehearsal:
		return i, errRehearsalCannotCluster
	case req.Do == adminapi.ClusterInviteGateway:
		i.Join, i.ID, err = o.Host.InviteGateway(req.Listen)
	default:
		i.Join, err = o.Host.Invite(req.Listen)
	}
	if err == nil {
		err = o.shareLinkKey()
	}
	return i, err
}

// localSubmitter submits calls without consulting other nodes. Journal consumers use it, because
// they run on the leader.
type localSubmitter struct{ *cluster.Node }

// Submit implements invoke.Submitter.
func (s localSubmitter) Submit(c *entity.Call, done func(entity.Result)) { s.SubmitLocal(c, done) }

// Recover makes a stopped node the only member of its replica set. It calls agree first, and changes nothing if
// agree returns an error.
func Recover(cfg config.Config, log *slog.Logger, agree func(cluster.Recovery) error) error {
	keepFilesPrivate()
	if is, _ := storage.IsStore(cfg.ClusterFolders().Store); !is { // OpenStore would create an empty store.
		return fmt.Errorf("%s has no store; specify the surviving node's data directory", cfg.DataDir)
	}
	if err := cfg.Unlock(context.Background()); err != nil {
		return err
	}
	db, err := cfg.OpenStore(log)
	if err != nil {
		return err
	}
	err = cluster.Recover(context.Background(), cfg.Cluster, cfg.ClusterFolders(), db, log, func(r cluster.Recovery) error {
		if err := agree(r); err != nil {
			return err
		}
		return os.RemoveAll(filepath.Join(cfg.DataDir, datadir.RestoredFile)) // The next start counts as a restore.
	})
	return errors.Join(err, db.Close())
}
