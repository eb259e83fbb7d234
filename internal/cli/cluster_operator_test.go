package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"kith/actors/cluster"
	"kith/actors/entity"
	"kith/gateway/httpapi"
	"kith/internal/datadir"
	"kith/storage"
)

func wantRefusal(t *testing.T, what string, err error, advice string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), advice) {
		t.Errorf("%s: %v; want an error with %q", what, err, advice)
	}
}

func (s *served) status() string {
	var out bytes.Buffer
	_ = (&ClusterStatusCmd{clusterFlags{AdminFlags: s.admin()}}).run(&out) // It prints also when it fails.
	return out.String()
}

func (s *served) recovers(answer string) error {
	return (&ClusterRecoverCmd{Flags: onLoopback(s.dir, "cluster.name="+s.Config.Cluster.Name)}).run(strings.NewReader(answer), io.Discard)
}

// overwrite gives the files of a folder the contents of those in another, as a snapshot of a disk does.
func overwrite(t *testing.T, dir, with string) {
	t.Helper()
	for _, path := range filesIn(dir) {
		if _, err := os.Stat(strings.Replace(path, dir, with, 1)); err != nil {
			must(t, os.Remove(path))
		}
	}
	for _, path := range filesIn(with) {
		must(t, os.WriteFile(strings.Replace(path, with, dir, 1), bytesIn(t, path), 0o600))
	}
}

func copyOfFolder(t *testing.T, dir string) string {
	t.Helper()
	to := t.TempDir()
	must(t, os.CopyFS(to, os.DirFS(dir)))
	for _, path := range filesIn(to) {
		must(t, os.Chmod(path, 0o600))
	}
	return to
}

func TestFoldersThatCannotBeAMemberAreRefused(t *testing.T) {
	a, b, c := trio(t)
	id := a.direct(t)
	c.end(t)
	lastWeek := copyOfFolder(t, c.dir)
	c = c.again(t).ready(t)
	seq := c.say(t, "ann", id, "this week")
	a.wantEqualStores(t, 3)
	c.end(t)

	_, err := tryNode(t, lastWeek, "c")
	wantRefusal(t, "a copy of a folder", err, "move it aside and join again")
	overwrite(t, c.dir, lastWeek)
	if c, err = tryNode(t, c.dir, "c"); err == nil {
		err = c.fails(t)
	}
	wantRefusal(t, "a folder from an earlier time", err, "move it aside and join again")

	single := serve(t, t.TempDir())
	single.end(t)
	join := a.invitation(t)
	_, err = tryNode(t, single.dir, "d", join...)
	wantRefusal(t, "the folder of another server", err, "Use an empty data folder")
	_, err = tryNode(t, t.TempDir(), "c", join[0])
	wantRefusal(t, "an empty folder without an invitation", err, "set cluster.join")

	c = aNode(t, t.TempDir(), "c", join...) // It takes the place of the old one.
	whole(t, a, b, c)
	if c.history(t, id)[seq] != "this week" {
		t.Error("the new node lacks a message")
	}
	_, err = tryNode(t, t.TempDir(), "d", join...)
	wantRefusal(t, "an invitation that was used", err, "get a new one")
	a.wantEqualStores(t, 3)
}

func TestAWipedNodeWithTheSettingsOfItsInvitationServesNoEmptyStore(t *testing.T) {
	t.Parallel()
	a := aNode(t, t.TempDir(), "a")
	var advice bytes.Buffer
	must(t, (&ClusterInviteCmd{clusterFlags{AdminFlags: a.admin()}, "127.0.0.1:0"}).run(&advice))
	var usual []string
	if kept := regexp.MustCompile(`\[cluster\]\s+listen = "(.+)"`).FindStringSubmatch(advice.String()); kept != nil {
		usual = []string{"cluster.listen=" + strings.Replace(kept[1], "ADDRESS:8004", "127.0.0.1:0", 1)}
	}
	_, err := tryNode(t, t.TempDir(), "b", usual...)
	wantRefusal(t, "an empty folder with the configuration that the invitation advises", err, "would serve an empty one")

	join, dir := a.invitation(t), t.TempDir()
	aNode(t, t.TempDir(), "b", join...)
	_, err = tryNode(t, dir, "c", join...)
	wantRefusal(t, "an invitation that was used", err, "get a new one")
	_, err = tryNode(t, dir, "c")
	wantRefusal(t, "a folder that has failed to join", err, "would serve an empty one")
}

func TestANodeOfAnotherClusterAtAnOldAddressIsNotHeard(t *testing.T) {
	a, _, c := trio(t)
	other := aNode(t, t.TempDir(), "c")
	other.invitation(t)
	address := regexp.MustCompile(`(?m)^c .* (\S+)$`).FindStringSubmatch(a.status())[1]
	c.end(t)
	other.end(t)
	other = other.again(t, "cluster.listen="+address).ready(t)
	soon(t, "the status says why", func() bool { return strings.Contains(a.status(), "another cluster") })
	a.say(t, "ann", a.direct(t), "for this cluster")
	if out, _ := other.call("bob", "Dialogs.List", "{}"); strings.Contains(out, "ann") {
		t.Errorf("the other cluster has %s", out)
	}
}

// With c away for the purge, a drops its log. Then b goes, so that c has to get its copy without a leader.
func TestANodeThatIsTooFarBehindFetchesACopy(t *testing.T) {
	a, b, c := trio(t)
	a.leads(t)
	id := a.direct(t)
	c.end(t)
	seq := a.say(t, "ann", id, "while c was away")
	must(t, a.Host.PurgeLog(t.Context(), true))
	if err := c.again(t).fails(t); !errors.Is(err, cluster.ErrBehind) {
		t.Fatal(err)
	}
	b.end(t)
	soon(t, "no node leads", func() bool { return a.Host.Status().Leader == "" })
	if c = c.again(t).ready(t); c.history(t, id)[seq] != "while c was away" {
		t.Error("the copy lacks a message")
	}
	a.wantEqualStores(t, 2)
}

func TestOneNodeGoesOnWhenTwoAreLostForEver(t *testing.T) {
	a, b, c := trio(t)
	a.leads(t)
	id := a.direct(t)
	seq, epoch := c.say(t, "ann", id, "before the fire"), c.epoch(t, id)
	c.end(t)
	wantRefusal(t, "to recover beside a majority", c.recovers("c\n"), "the cluster is working")
	a.end(t)
	b.end(t)
	wantRefusal(t, "another answer than its name", c.recovers("yes\n"), "nothing was changed")
	must(t, c.recovers("c\n"))
	if c = c.again(t).ready(t); c.history(t, id)[seq] != "before the fire" || c.epoch(t, id) == epoch {
		t.Error("the message is lost, or clients would not load everything again")
	}
	wantRefusal(t, "a second recover", b.recovers("b\n"), "Do not recover a second time")
	d, _ := c.grow(t)
	d.say(t, "bob", id, "after it")
	c.wantEqualStores(t, 3)
}

func TestNodesAreRemovedAndTheirVotesGoToOthers(t *testing.T) {
	a, b, c := trio(t)
	a.leads(t)
	d := aNode(t, t.TempDir(), "d", b.invitation(t)...).ready(t)
	wantRefusal(t, "to lead without a vote", a.Host.GiveLead("d"), "it has no vote")
	must(t, b.Host.Remove("a"))
	if err := a.fails(t); !errors.Is(err, cluster.ErrRemoved) {
		t.Errorf("the removed leader ends with %v", err)
	}
	whole(t, b, c, d)
	d.leads(t)
	c.end(t)
	soon(t, "c is away", func() bool { return strings.Contains(d.status(), "One more loss would stop the cluster") })
	wantRefusal(t, "to remove a node that is needed", d.Host.Remove("b"), "add a node first")
}

func TestNoNodeIsRemovedThatIsNeededSinceAMoment(t *testing.T) {
	a, b, c := trio(t)
	a.leads(t)
	c.end(t) // Its last pulse is still fresh.
	wantRefusal(t, "to remove a node that is needed", a.Host.Remove("b"), "add a node first")
	if !t.Failed() {
		must(t, b.Host.Remove("c"))
	}
}

func TestABackupOfAFollowerBecomesASingleServer(t *testing.T) {
	a, b, _ := trio(t)
	a.leads(t)
	id := a.direct(t)
	seq := a.say(t, "ann", id, "for the backup")
	a.carry(t, "ann", id, `{"file":{"media":{"ref":%q}}}`, a.store(t, "ann", "letter", "dear bob"))
	backup, _ := b.backUp(t, "nightly")
	to := b.withKeys(t)
	must(t, restore(backup, to))
	s := serve(t, to)
	if s.history(t, id)[seq] != "for the backup" || s.Host.Clustered() {
		t.Error("the restored server lacks a message, or is a member")
	}
	awaitObjects(t, s.Config.FilesDir(), "dear bob")
}

func TestNodesWithOneSecretFindEachOtherAndGetANewTenant(t *testing.T) {
	t.Parallel()
	secret := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(secret, noise(32), 0o600))
	set := []string{"cluster.listen=127.0.0.1:0", "cluster.secret_file=" + secret, "cluster.founder=a"}
	a := aNode(t, t.TempDir(), "a", set...).ready(t)
	set = append(set, "cluster.join="+a.Host.Status().Nodes[0].Address)
	all := []*served{a, aNode(t, t.TempDir(), "b", set...), aNode(t, t.TempDir(), "c", set...)}
	whole(t, all...)
	for i, s := range all {
		s.end(t)
		all[i] = s.again(t, "tenants.shop.profile=bench")
		if whole(t, all...); i == 0 {
			soon(t, "the status says that the settings differ", func() bool { return strings.Contains(all[1].status(), "make them equal") })
		}
	}
	token, err := mintWith(t, time.Now(), "--data-dir", all[1].dir, "--set", "tenants.shop.profile=bench", "--tenant", "shop", "ann")
	must(t, err)
	must(t, all[2].post(t, strings.TrimSpace(token), "Profiles.Change", `{"first_name":"Ann"}`))
	all[0].wantEqualStores(t, 3)
}

// setContract writes into a stopped node what all nodes of its cluster know.
func (s *served) setContract(t *testing.T, contract int) {
	t.Helper()
	db, err := storage.Open(storage.Config{Dir: filepath.Join(s.dir, datadir.Store), MustExist: true, Logger: slog.New(slog.DiscardHandler)})
	must(t, err)
	roster, err := entity.ReadClusterRow(db, "roster")
	must(t, err)
	roster = regexp.MustCompile(`"contract":\d+`).ReplaceAll(roster, fmt.Appendf(nil, `"contract":%d`, contract))
	must(t, errors.Join(db.Commit([]entity.Write{entity.ClusterRow("roster", roster)}), db.Close()))
}

// To a cluster with the contract 0, all methods are new. An upgrade between two programs is tested in docs/example.
func TestNewMethodsWaitForTheLastNode(t *testing.T) {
	a, b, c := trio(t)
	a.wantEqualStores(t, 3)
	for _, s := range []*served{a, b, c} {
		s.end(t)
		s.setContract(t, 0)
	}
	a.again(t)
	b = b.again(t)
	b.ready(t)
	time.Sleep(time.Second) // The leader looks at the versions several times.
	_, err := b.call("ann", "Profiles.Change", `{"first_name":"Ann"}`)
	wantRefusal(t, "a new method", err, "when all nodes of the cluster are upgraded")
	c = c.again(t)
	soon(t, "the method works", func() bool {
		_, err := b.call("ann", "Profiles.Change", `{"first_name":"Ann"}`)
		return err == nil
	})
	c.end(t)
	c.setContract(t, entity.Contract+1)
	_, err = tryNode(t, c.dir, "c")
	wantRefusal(t, "an older program", err, "use the newer one")
}

func TestAFolderOfAnotherClusterThanTheSettingsNameIsRefused(t *testing.T) {
	a, other, secret := aNode(t, t.TempDir(), "a"), aNode(t, t.TempDir(), "b"), filepath.Join(t.TempDir(), "secret")
	own := other.invitation(t)
	other.end(t)
	must(t, os.WriteFile(secret, noise(32), 0o600))
	for _, set := range [][]string{a.invitation(t), {"cluster.secret_file=" + secret}} {
		_, err := tryNode(t, other.dir, "b", set...)
		wantRefusal(t, set[0], err, "belongs to another cluster")
	}
	other.again(t, own...).ready(t)
}

func TestTheStatusDoesNotCountOnANodeThatHasJustStopped(t *testing.T) {
	a, _, c := trio(t)
	a.leads(t)
	c.end(t)
	wantRefusal(t, "the status", (&ClusterStatusCmd{clusterFlags{AdminFlags: a.admin()}}).run(io.Discard), "no node can be spared")
}

func TestLostNodesThatReturnAfterARecoveryEnd(t *testing.T) {
	a, b, c := trio(t)
	a.leads(t)
	for _, s := range []*served{b, c, a} {
		s.end(t)
	}
	must(t, a.recovers("a\n"))
	a.again(t).ready(t)
	for _, s := range []*served{b, c} {
		wantRefusal(t, "a lost node", s.again(t).fails(t), "given this node up")
	}
}

// As after a restore, the last cluster has the key of the lost nodes, and does not know them.
func TestBothSidesWarnIfTwoClustersHaveOneKey(t *testing.T) {
	a, b, c := trio(t)
	b.end(t)
	c.end(t)
	for range 2 {
		a.end(t)
		must(t, a.recovers("a\n"))
		a = a.again(t).ready(t)
	}
	for _, s := range []*served{a, b.again(t)} {
		soon(t, "the status warns", func() bool { return strings.Contains(s.status(), "are both running") })
	}
}

func TestANodeThatRemovesItselfShowsNoOldStatus(t *testing.T) {
	a, b, _ := trio(t)
	a.leads(t)
	var out strings.Builder
	must(t, (&clusterFlags{AdminFlags: b.admin()}).change(&out, httpapi.ClusterRequest{Do: httpapi.ClusterRemove, Name: "b"}))
	wantIn(t, "its answer", out.String(), "b is removed", "!voter")
	_ = b.fails(t)
}

func TestNodesThatAreRemovedLeaveTheirFiles(t *testing.T) {
	a, b, c := trio(t)
	c.leads(t)
	a.store(t, "ann", "letter", "dear bob")
	awaitObjects(t, c.Config.FilesDir(), "dear bob")
	for _, path := range filesIn(c.Config.FilesDir()) {
		must(t, os.RemoveAll(path)) // As if it had been away.
	}
	for _, s := range []*served{a, b} {
		must(t, c.Host.Remove(s.Config.Cluster.Name))
	}
	awaitObjects(t, c.Config.FilesDir(), "dear bob")
}

func TestARestoreTakesTheErasuresThatOnlyAnotherNodeKnows(t *testing.T) {
	s, other := serve(t, t.TempDir()), filepath.Join(t.TempDir(), "erased.txt")
	backup, _ := s.backUp(t, "nightly")
	to, erased := s.withKeys(t), datadir.Erasure{At: 1, User: 7, Tenant: "demo"}
	must(t, datadir.WriteErased(other, datadir.FormatErased([]datadir.Erasure{erased})))
	must(t, (&RestoreCmd{Src: backup, Dest: to, Erased: []string{other}}).run(io.Discard, io.Discard))
	if list, err := datadir.ReadErased(datadir.ListsIn(to)...); !slices.Contains(list, erased) {
		t.Errorf("the new list has %v, %v", list, err)
	}
}
