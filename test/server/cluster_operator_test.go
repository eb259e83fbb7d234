package server_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/entity"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server"
	"kith.example/internal/server/servertest"
)

func (s *testServer) clusterStatus() string {
	var out bytes.Buffer
	// The command prints the status even if it fails.
	_ = (&cli.ClusterStatusCmd{ClusterFlags: s.clusterFlags()}).Execute(&out)
	return out.String()
}

func (s *testServer) recoverCluster(answer string) error {
	return (&cli.ClusterRecoverCmd{Flags: servertest.Flags(s.Dir, "cluster.name="+s.Config.Cluster.Name)}).Execute(strings.NewReader(answer), io.Discard)
}

// overwriteDir replaces the contents of dir with the files of another directory, like restoring a disk snapshot.
func overwriteDir(t *testing.T, dir, with string) {
	t.Helper()
	for _, path := range filesIn(dir) {
		if _, err := os.Stat(strings.Replace(path, dir, with, 1)); err != nil {
			must(t, os.Remove(path))
		}
	}
	for _, path := range filesIn(with) {
		must(t, os.WriteFile(strings.Replace(path, with, dir, 1), servertest.ReadFile(t, path), 0o600))
	}
}

func copyDir(t *testing.T, dir string) string {
	t.Helper()
	to := t.TempDir()
	must(t, os.CopyFS(to, os.DirFS(dir)))
	for _, path := range filesIn(to) {
		must(t, os.Chmod(path, 0o600))
	}
	return to
}

func TestClusterJoin_RejectsInvalidDataDirs(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	id := a.OpenDirect(t)
	c.Close(t)
	lastWeek := copyDir(t, c.Dir)
	c = c.restart(t).awaitReady(t)
	seq := c.SendText(t, "ann", id, "this week")
	a.wantEqualStores(t, 3)
	c.Close(t)

	_, err := tryStartNode(t, lastWeek, "c")
	servertest.WantError(t, "a copy of a folder", err, "move the directory aside and join again")
	overwriteDir(t, c.Dir, lastWeek)
	if c, err = tryStartNode(t, c.Dir, "c"); err == nil {
		err = c.awaitFailure(t)
	}
	servertest.WantError(t, "a folder from an earlier time", err, "move the directory aside and join again")

	single := startServer(t, t.TempDir())
	single.Close(t)
	join := a.invite(t)
	_, err = tryStartNode(t, single.Dir, "d", join...)
	servertest.WantError(t, "the folder of another server", err, "Use an empty data directory")
	_, err = tryStartNode(t, t.TempDir(), "c", join[0])
	servertest.WantError(t, "an empty folder without an invitation", err, "set cluster.join")

	c = startNode(t, t.TempDir(), "c", join...) // The new node replaces the old node c.
	awaitHealthy(t, a, b, c)
	if c.History(t, id)[seq] != "this week" {
		t.Error("the new node lacks a message")
	}
	_, err = tryStartNode(t, t.TempDir(), "d", join...)
	servertest.WantError(t, "an invitation that was used", err, "get a new one")
	a.wantEqualStores(t, 3)
}

func TestClusterJoin_WipedNodeServesNoEmptyStore(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	var advice bytes.Buffer
	must(t, (&cli.ClusterInviteCmd{ClusterFlags: a.clusterFlags(), Listen: "127.0.0.1:0"}).Execute(&advice))
	var usual []string
	if kept := regexp.MustCompile(`\[cluster\]\s+listen = "(.+)"`).FindStringSubmatch(advice.String()); kept != nil {
		usual = []string{"cluster.listen=" + strings.Replace(kept[1], "ADDRESS:8004", "127.0.0.1:0", 1)}
	}
	_, err := tryStartNode(t, t.TempDir(), "b", usual...)
	servertest.WantError(t, "an empty folder with the configuration that the invitation advises", err, "would start with no data")

	join := a.invite(t)
	dir := t.TempDir()
	startNode(t, t.TempDir(), "b", join...)
	_, err = tryStartNode(t, dir, "c", join...)
	servertest.WantError(t, "an invitation that was used", err, "get a new one")
	_, err = tryStartNode(t, dir, "c")
	servertest.WantError(t, "a folder that has failed to join", err, "would start with no data")
}

func TestCluster_IgnoresForeignNodeAtOldAddress(t *testing.T) {
	t.Parallel()
	a, _, c := startCluster(t)
	other := startNode(t, t.TempDir(), "c")
	other.invite(t)
	address := regexp.MustCompile(`(?m)^c .* (\S+)$`).FindStringSubmatch(a.clusterStatus())[1]
	c.Close(t)
	other.Close(t)
	other = other.restart(t, "cluster.listen="+address).awaitReady(t)
	servertest.Eventually(t, "the status says why", func() bool { return strings.Contains(a.clusterStatus(), "another cluster") })
	a.SendText(t, "ann", a.OpenDirect(t), "for this cluster")
	if out, _ := other.Call("bob", "Dialogs.List", "{}"); strings.Contains(out, "ann") {
		t.Errorf("the other cluster has %s", out)
	}
}

// Node a purges its Raft log while c is down. Then b stops, so c must fetch a snapshot while there is no leader.
func TestCluster_NodeFarBehindFetchesSnapshot(t *testing.T) {
	t.Parallel()
	cfg := servertest.Config(t, t.TempDir(), "cluster.name=a")
	cfg.Cluster.PurgeWait = time.Millisecond
	a, err := startWithConfig(t, cfg)
	must(t, err)
	b, c := a.addTwoNodes(t)
	a.makeLeader(t)
	id := a.OpenDirect(t)
	c.Close(t)
	seq := a.SendText(t, "ann", id, "while c was away")
	a.wantEqualStores(t, 2)
	must(t, a.Host.PurgeLog(t.Context(), true))
	if err := c.restart(t).awaitFailure(t); !errors.Is(err, cluster.ErrBehind) {
		t.Fatal(err)
	}
	b.Close(t)
	servertest.Eventually(t, "no node leads", func() bool { return a.Host.Status().Leader == "" })
	c = c.restart(t).awaitReady(t)
	if c.History(t, id)[seq] != "while c was away" {
		t.Error("the copy lacks a message")
	}
	a.wantEqualStores(t, 2)
}

func TestClusterRecover_ContinuesWithOneNode(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	a.makeLeader(t)
	id := a.OpenDirect(t)
	seq := c.SendText(t, "ann", id, "before the fire")
	epoch := c.epoch(t, id)
	c.Close(t)
	servertest.WantError(t, "to recover beside a majority", c.recoverCluster("c\n"), "the cluster is working")
	a.Close(t)
	b.Close(t)
	servertest.WantError(t, "another answer than its name", c.recoverCluster("yes\n"), "nothing was changed")
	must(t, c.recoverCluster("c\n"))
	c = c.restart(t).awaitReady(t)
	if c.History(t, id)[seq] != "before the fire" || c.epoch(t, id) == epoch {
		t.Error("the message is lost, or clients would not load everything again")
	}
	servertest.WantError(t, "a second recover", b.recoverCluster("b\n"), "Do not recover a second time")
	d, _ := c.addTwoNodes(t)
	d.SendText(t, "bob", id, "after it")
	c.wantEqualStores(t, 3)
}

func TestClusterRemove_ReassignsVotes(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	a.makeLeader(t)
	d := startNode(t, t.TempDir(), "d", b.invite(t)...).awaitReady(t)
	servertest.WantError(t, "to lead without a vote", a.Host.TransferLeadership("d"), "it is not a voter")
	must(t, b.Host.Remove("a"))
	if err := a.awaitFailure(t); !errors.Is(err, membership.ErrRemoved) {
		t.Errorf("the removed leader ends with %v", err)
	}
	awaitHealthy(t, b, c, d)
	d.makeLeader(t)
	c.Close(t)
	servertest.Eventually(t, "c is away", func() bool {
		return strings.Contains(d.clusterStatus(), "One more voter failure would make the cluster unavailable")
	})
	servertest.WantError(t, "to remove a node that is needed", d.Host.Remove("b"), "add a node first")
}

func TestClusterRemove_KeepsQuorumRightAfterNodeLoss(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	a.makeLeader(t)
	c.Close(t) // Its last heartbeat is still fresh.
	servertest.WantError(t, "to remove a node that is needed", a.Host.Remove("b"), "add a node first")
	if !t.Failed() {
		must(t, b.Host.Remove("c"))
	}
}

func TestCluster_ReplicaBackupRestoresAsSingleServer(t *testing.T) {
	t.Parallel()
	a, b, _ := startCluster(t)
	a.makeLeader(t)
	id := a.OpenDirect(t)
	seq := a.SendText(t, "ann", id, "for the backup")
	a.sendContent(t, "ann", id, `{"file":{"media":{"ref":%q}}}`, a.Upload(t, "ann", "letter", "dear bob"))
	backup, _ := b.backUp(t, "nightly")
	to := b.newDataDirWithKeys(t)
	must(t, restore(backup, to))
	s := startServer(t, to)
	if s.History(t, id)[seq] != "for the backup" || s.Host.Clustered() {
		t.Error("the restored server lacks a message, or is a member")
	}
	awaitObjects(t, s.Config.FilesDir(), "dear bob")
}

func TestClusterJoin_BySecretSharesNewTenant(t *testing.T) {
	t.Parallel()
	secret := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(secret, randomBytes(32), 0o600))
	set := []string{"cluster.listen=" + servertest.UniqueAddr(), "cluster.secret_file=" + secret, "cluster.founder=a"}
	a := startNode(t, t.TempDir(), "a", set...).awaitReady(t)
	set = append(set, "cluster.join="+a.Host.Status().Nodes[0].Address)
	all := []*testServer{a, startNode(t, t.TempDir(), "b", set...), startNode(t, t.TempDir(), "c", set...)}
	awaitHealthy(t, all...)
	for i, s := range all {
		s.Close(t)
		all[i] = s.restart(t, "tenants.shop.profile=bench")
		awaitHealthy(t, all...)
		if i == 0 {
			servertest.Eventually(t, "the status says that the settings differ", func() bool {
				return strings.Contains(all[1].clusterStatus(), "Configure the same tenants")
			})
		}
	}
	token, err := all[1].Token("shop", "ann", "cli", time.Now())
	must(t, err)
	must(t, all[2].callWithToken(t, token, "Profiles.Change", `{"first_name":"Ann"}`))
	all[0].wantEqualStores(t, 3)
}

// setContract sets the cluster's contract version in the roster of a stopped node.
func (s *testServer) setContract(t *testing.T, contract int) {
	t.Helper()
	db := servertest.OpenStore(t, s.Dir)
	roster, err := entity.ReadClusterRow(db, "roster")
	must(t, err)
	roster = regexp.MustCompile(`"contract":\d+`).ReplaceAll(roster, fmt.Appendf(nil, `"contract":%d`, contract))
	must(t, errors.Join(db.Commit([]entity.Write{entity.ClusterRow("roster", roster)}), db.Close()))
}

// With contract version 0, every method counts as new. docs/example tests an upgrade between two real binaries.
func TestCluster_NewMethodsWaitForLastUpgrade(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	a.wantEqualStores(t, 3)
	for _, s := range []*testServer{a, b, c} {
		s.Close(t)
		s.setContract(t, 0)
	}
	// The leader records new names in the same step in which it checks the versions.
	startNode(t, a.Dir, "a2")
	b = startNode(t, b.Dir, "b2")
	b.awaitReady(t)
	servertest.Eventually(t, "the leader has checked both nodes", func() bool {
		nodes := b.Host.Status().Nodes
		return nodes[0].Name == "a2" && nodes[1].Name == "b2"
	})
	_, err := b.Call("ann", "Profiles.Change", `{"first_name":"Ann"}`)
	servertest.WantError(t, "a new method", err, "until all nodes of the cluster are upgraded")
	c = c.restart(t)
	servertest.Eventually(t, "the method works", func() bool {
		_, err := b.Call("ann", "Profiles.Change", `{"first_name":"Ann"}`)
		return err == nil
	})
	c.Close(t)
	c.setContract(t, entity.Contract+1)
	_, err = tryStartNode(t, c.Dir, "c")
	servertest.WantError(t, "an older program", err, "upgrade this node")
}

func TestClusterJoin_RejectsDataDirOfOtherCluster(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	other := startNode(t, t.TempDir(), "b")
	secret := filepath.Join(t.TempDir(), "secret")
	own := other.invite(t)
	other.Close(t)
	must(t, os.WriteFile(secret, randomBytes(32), 0o600))
	for _, set := range [][]string{a.invite(t), {"cluster.secret_file=" + secret}} {
		_, err := tryStartNode(t, other.Dir, "b", set...)
		servertest.WantError(t, set[0], err, "belongs to a different cluster")
	}
	other.restart(t, own...).awaitReady(t)
}

func TestClusterStatus_ExcludesJustStoppedNode(t *testing.T) {
	t.Parallel()
	a, _, c := startCluster(t)
	a.makeLeader(t)
	c.Close(t)
	servertest.WantError(t, "the status", (&cli.ClusterStatusCmd{ClusterFlags: a.clusterFlags()}).Execute(io.Discard), "cannot tolerate a node failure")
}

func TestClusterRecover_StopsReturningNodes(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	a.makeLeader(t)
	for _, s := range []*testServer{b, c, a} {
		s.Close(t)
	}
	must(t, a.recoverCluster("a\n"))
	a.restart(t).awaitReady(t)
	for _, s := range []*testServer{b, c} {
		servertest.WantError(t, "a lost node", s.restart(t).awaitFailure(t), "was replaced by kith cluster recover")
	}
}

// After two recoveries, the cluster shares its key with the lost nodes but has no record of them. A restore has the
// same effect.
func TestClusterStatus_WarnsOfTwoClustersWithOneKey(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	b.Close(t)
	c.Close(t)
	for range 2 {
		a.Close(t)
		must(t, a.recoverCluster("a\n"))
		a = a.restart(t).awaitReady(t)
	}
	for _, s := range []*testServer{a, b.restart(t)} {
		servertest.Eventually(t, "the status warns", func() bool { return strings.Contains(s.clusterStatus(), "are both running") })
	}
}

func TestClusterRemove_SelfShowsNoStaleStatus(t *testing.T) {
	t.Parallel()
	a, b, _ := startCluster(t)
	a.makeLeader(t)
	var out strings.Builder
	must(t, (&cli.ClusterRemoveCmd{ClusterFlags: b.clusterFlags(), Name: "b"}).Execute(&out))
	wantContains(t, "its answer", out.String(), "b was removed", "!voter")
	_ = b.awaitFailure(t)
}

func TestClusterRemove_HandsOverFiles(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	c.makeLeader(t)
	a.Upload(t, "ann", "letter", "dear bob")
	awaitObjects(t, c.Config.FilesDir(), "dear bob")
	for _, path := range filesIn(c.Config.FilesDir()) {
		must(t, os.RemoveAll(path)) // Simulate a node that was down during the uploads.
	}
	for _, s := range []*testServer{a, b} {
		must(t, c.Host.Remove(s.Config.Cluster.Name))
	}
	awaitObjects(t, c.Config.FilesDir(), "dear bob")
}

func TestCluster_RestoreMergesErasuresOfOtherNode(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	other := filepath.Join(t.TempDir(), "erased.txt")
	backup, _ := s.backUp(t, "nightly")
	to := s.newDataDirWithKeys(t)
	erased := datadir.Erasure{At: 1, User: 7, Tenant: "demo"}
	must(t, datadir.WriteErased(other, datadir.FormatErased([]datadir.Erasure{erased})))
	must(t, (&cli.RestoreCmd{Src: backup, Dest: to, Erased: []string{other}}).Execute(io.Discard, io.Discard))
	if list, err := datadir.ReadErased(datadir.ErasureListsIn(to)...); !slices.Contains(list, erased) {
		t.Errorf("the new list has %v, %v", list, err)
	}
}

// An open store compacts in the background, so it may create files in a directory that is being deleted.
func TestClusterRecover_ClosesLogBeforeDeletingIt(t *testing.T) {
	// Not parallel: a process that another test starts could keep the file open for a moment.
	a := startNode(t, t.TempDir(), "a")
	a.invite(t)
	a.Close(t)
	events, err := syscall.InotifyInit1(syscall.IN_CLOEXEC | syscall.IN_NONBLOCK)
	must(t, err)
	defer syscall.Close(events)
	must(t, server.Recover(a.Config, a.Log, func(nodedir.Recovery) error {
		// The log is open now. Deleting a file changes its link count, which is IN_ATTRIB.
		_, err := syscall.InotifyAddWatch(events, filepath.Join(a.Dir, "cluster", "log", "LOCK"), syscall.IN_CLOSE|syscall.IN_ATTRIB)
		return err
	}))
	first := make([]byte, syscall.SizeofInotifyEvent)
	_, err = syscall.Read(events, first)
	must(t, err)
	if mask := binary.NativeEndian.Uint32(first[4:]); mask&syscall.IN_CLOSE == 0 {
		t.Errorf("the first event of the log's lock file is %#x, want IN_CLOSE", mask)
	}
}
