package server

import (
	"context"
	"crypto/sha256"
	"encoding/json"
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
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/policy"
	"kith.example/gateway/adminapi"
	"kith.example/internal/admin/auditlog"
	"kith.example/internal/backup/rollback"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/monitor"
	"kith.example/storage"
)

// Prepare joins the cluster if the data directory is empty, or downloads a copy of the store if the node
// is too far behind. Call it before New. It waits for other nodes until ctx is done.
func Prepare(ctx context.Context, cfg config.Config, log *slog.Logger) error {
	keepFilesPrivate()
	if err := cfg.UnlockOrCreate(ctx); err != nil {
		return err
	}
	if err := rollback.PrepareRestoredSet(ctx, cfg, log); err != nil {
		return err
	}
	return nodedir.Prepare(ctx, cfg.ClusterSettings(), cfg.ClusterFolders(), log)
}

func (n *Node) clusterService() service {
	return service{
		Open:   n.openCluster,
		Run:    func() { n.fileStore.SyncWithPeers() },
		Stop:   infallible(func() { n.Host.Leave() }),
		StopAt: stopLeadership,
	}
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
		ServeHTTP:       func(ctx context.Context, c net.Conn) error { return n.Socket.ServeTunnel(ctx, c) },
		OnReconnect:     func() { n.fileStore.PeerConnected() },
		OnShardsDeleted: func() { n.Purger.NoteErasure() },
		Fail:            func(err error) { n.Failed <- err },
	}, n.registry, n.Log)
	n.backups.Attach(n.Host)
	return nil
}

// overdueFor is how late a timer must be for a new leader to run it before serving. Timers are this late
// only after an outage of the whole cluster.
const overdueFor = 10 * time.Second

func (n *Node) lead(ctx context.Context, h *host.Host) {
	h.BeginTimers()
	n.catchUp(ctx, h, h.Now().Add(-overdueFor))
}

func (n *Node) about() gossip.NodeInfo {
	filesAt, hasFiles := n.fileStore.SyncState()
	return gossip.NodeInfo{
		Settings: n.settingsHash, FilesAt: filesAt, HasFiles: hasFiles, Connections: n.hub.Sessions(), FreeBytes: n.DB.FreeBytes(),
		Backup: n.backups.LastListed(), Capacity: n.Config.MaxConnections, Load: n.recentLoad(),
		Files: n.fileStore.Location(), LacksRelayAddress: n.lacksRelayAddress,
	}
}

func (n *Node) recentLoad() gossip.Load {
	m := n.monitor.Load()
	if m == nil {
		return gossip.Load{}
	}
	s := m.Latest()
	return gossip.Load{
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

// localSubmitter submits calls without consulting other nodes. Journal consumers use it, because
// they run on the leader.
type localSubmitter struct{ *cluster.Node }

// Submit implements invoke.Submitter.
func (s localSubmitter) Submit(c *entity.Call, done func(entity.Result)) { s.SubmitLocal(c, done) }

// Recover makes a stopped node the only member of its replica set. It calls agree first, and changes nothing if
// agree returns an error.
func Recover(cfg config.Config, log *slog.Logger, agree func(nodedir.Recovery) error) error {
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
	err = nodedir.Recover(context.Background(), cfg.Cluster, cfg.ClusterFolders(), db, log, func(r nodedir.Recovery) error {
		if err := agree(r); err != nil {
			return err
		}
		return os.RemoveAll(filepath.Join(cfg.DataDir, datadir.RestoredFile)) // The next start counts as a restore.
	})
	return errors.Join(err, db.Close())
}

// exportSetup implements cluster.Config.ExportSetup. It rereads the configuration, so that the new machine gets the
// settings that this node will have after its next restart.
func (n *Node) exportSetup(forGateway bool) ([]byte, error) {
	setup, err := config.ExportSetup(n.ConfigFlags, os.Environ(), forGateway)
	if err != nil && forGateway { // The details can quote settings that a gateway must not see.
		n.Log.Warn("failed to send the configuration to a gateway", "error", err)
		return nil, errConfigurationUnreadable
	} else if err != nil {
		return nil, err
	}
	setup.PublicURL = n.Config.PublicURLOf("")
	setup.ProbePath = n.proxyProbePath()
	return json.Marshal(setup)
}

// auditSetup implements cluster.Config.AuditSetup.
func (n *Node) auditSetup(name, address string) error {
	return n.audit.RecordIn(auditlog.Server, adminapi.OperatorAction{Operator: "invitation", Action: "cluster.keys_sent", Detail: name + " at " + address})
}
