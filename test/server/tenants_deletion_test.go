package server_test

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/erasure"
	"kith.example/internal/server/servertest"
)

// A filledTenant has a message, a scheduled message, a file and an unfinished upload, which all contain word.
type filledTenant struct {
	number                          entity.Tenant
	word, token, conversation, file string
}

func (s *testServer) fillTenant(t *testing.T, name, word string) filledTenant {
	t.Helper()
	s.runTenant(t, "create "+name+" --profile bench")
	f := filledTenant{word: word, token: s.tenantToken(t, name, "ann")}
	f.number, _ = s.Host.Tenant(name)
	ann := f.client(t, s)
	f.conversation = ann.call("Groups.Create", `{"request_id":"g","name":"group"}`).Field("conversation_id")
	for _, text := range append([]string{word}, slices.Repeat([]string{"hello"}, 40)...) { // The index omits recent messages.
		ann.call("Messages.Send", `{"conversation_id":%s,"content":{"text":{"text":%q}}}`, f.conversation, text)
	}
	ann.call("Timers.Schedule", `{"request_id":"s","conversation_id":%s,"at":%d,"content":{"text":{"text":%q}}}`,
		f.conversation, time.Now().Add(24*time.Hour).UnixMilli(), word)
	f.file = ann.upload([]byte(word), "name=a.txt")
	ann.patch(ann.beginUpload(1000), 0, []byte(word)).Want(t, 204, "")
	s.awaitIndexed(t)
	learnObjectKeys(t)
	wantInFiles(t, filepath.Join(s.Dir, datadir.Store), word)
	return f
}

func (f filledTenant) client(t *testing.T, s *testServer) httpClient {
	return httpClient{t, s.HTTPURL(), bearer(f.token)}
}

func (f filledTenant) wantIntact(t *testing.T, s *testServer) {
	t.Helper()
	s.awaitIndexed(t)
	f.client(t, s).call("Search.Messages", `{"filter":{"words":%q}}`, f.word).Want(t, 200, f.word)
	f.client(t, s).wantFile("/v1/files/"+f.file, []byte(f.word))
}

func (f filledTenant) hasFiles(s *testServer) bool {
	return slices.ContainsFunc(filesIn(s.Config.FilesDir()), func(path string) bool { return strings.Contains(path, fmt.Sprint("/", f.number)) })
}

// wantPurged waits for the tenant's deletion and the early purge, stops the nodes, and searches their files.
func (f filledTenant) wantPurged(t *testing.T, nodes ...*testServer) {
	t.Helper()
	var purges []func() bool
	for _, s := range nodes {
		servertest.Eventually(t, "the rows and files are deleted", func() bool { return s.Host.Deletions().Finished(f.number) && !f.hasFiles(s) })
		servertest.Eventually(t, "the deletion is listed", func() bool {
			return len(findInFiles(t, filepath.Join(s.Dir, datadir.ErasedFile), " 0 "+datadir.StoredTenantName(f.number))) > 0
		})
		purges = append(purges, s.AgePurge(erasure.PurgeAfter))
	}
	for _, purged := range purges {
		servertest.Eventually(t, "the node has purged", purged)
	}
	for _, s := range nodes {
		s.Close(t)
		must(t, (&cli.VerifyCmd{Dir: s.Dir, Most: 10}).Execute(io.Discard, io.Discard))
		if left := findInFiles(t, s.Dir, f.word); len(left) > 0 {
			t.Errorf("the data directory still has %v", left)
		}
	}
}

// restoreWithKeys restores a backup into a new data directory that has the server's encryption key.
func (s *testServer) restoreWithKeys(t *testing.T, backup string) (dir string) {
	t.Helper()
	dir = s.newDataDirWithKeys(t)
	must(t, restore(backup, dir))
	return dir
}

func TestTenantDeletion_LeavesNoResidueEvenAfterRestore(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir(), "backup.dir="+t.TempDir())
	deleted := s.fillTenant(t, "acme", "kingfisher")
	kept := s.fillTenant(t, "other", "woodpecker")
	before, _ := s.backUp(t, "before")
	ann := deleted.client(t, s)
	ann.stallUpload(ann.beginUpload(1<<20), 1<<20, []byte(strings.Repeat(deleted.word, 30_000)))
	servertest.Eventually(t, "the upload is in progress", func() bool { return s.metric(t, "kith_files_received_bytes_total", "") >= 256<<10 })
	wantOnlyEncrypted(t, s.Config.FilesDir(), kept.word, 2)
	s.runTenant(t, "delete acme --yes")
	during, _ := s.backUp(t, "during")
	successor := s.fillTenant(t, "acme", "nightingale")
	deleted.wantPurged(t, s)
	wantOnlyEncrypted(t, s.Config.FilesDir(), kept.word, 2)
	for _, dir := range []string{datadir.Store, datadir.Index} {
		if len(findInFiles(t, filepath.Join(s.Dir, dir), kept.word)) == 0 {
			t.Errorf("%s does not have the other tenant's text", dir)
		}
	}
	s = startServer(t, s.Dir)
	kept.wantIntact(t, s)
	successor.wantIntact(t, s)

	for _, backup := range []string{before, during} {
		restored := startServer(t, s.restoreWithKeys(t, backup))
		restored.wantAccess(t, 401, deleted.token)
		kept.wantIntact(t, restored)
		deleted.wantPurged(t, restored)
	}
}

func TestTenantDeletion_SurvivesFailoverAndOfflineNode(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	a.makeLeader(t)
	deleted := c.fillTenant(t, "acme", "kingfisher")
	kept := b.fillTenant(t, "other", "woodpecker")
	for _, s := range []*testServer{a, b, c} {
		servertest.Eventually(t, "the node has the file", func() bool { return deleted.hasFiles(s) })
		deleted.wantIntact(t, s)
	}
	c.Close(t)
	b.runTenant(t, "delete acme --yes")
	b.makeLeader(t)
	servertest.Eventually(t, "the rows are deleted", func() bool { return b.Host.Deletions().Finished(deleted.number) })
	c = c.restart(t).awaitReady(t)
	b.wantEqualStores(t, 3)
	for _, s := range []*testServer{a, b, c} {
		kept.wantIntact(t, s)
	}
	deleted.wantPurged(t, a, c, b)
}

func TestTenantDeletion_ReportsUnwritableErasureList(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.runTenant(t, "create acme")
	token := s.tenantToken(t, "acme", "ann")
	backup, _ := s.backUp(t, "before")
	list := filepath.Join(s.BackupDir, datadir.ErasedFile)
	must(t, os.WriteFile(list, []byte("junk\n"), 0o600))
	_, err := s.tryTenant("delete acme --yes")
	servertest.WantError(t, "kith tenant delete", err, "a restore could bring it back")
	s.Close(t)
	must(t, os.Remove(list))
	s = startServer(t, s.Dir)
	servertest.Eventually(t, "the deletion is listed", func() bool {
		entries, _ := datadir.ReadErased(list)
		return len(entries) == 1
	})
	startServer(t, s.restoreWithKeys(t, backup)).wantAccess(t, 401, token)
}

// The server does not serve a tenant whose secrets are lost. It must still keep the tenant and apply its erasures.
func TestTenantDeletion_SparesUnservedTenant(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir())
	kept := s.fillTenant(t, "acme", "woodpecker")
	deleted := s.fillTenant(t, "other", "kingfisher")
	httpClient{t, s.HTTPURL(), bearer(s.tenantToken(t, "acme", "bob"))}.call("Profiles.Change", `{"first_name":"Bob"}`)
	s.runTenant(t, "set acme webhook.url=https://acme.invalid/hook webhook.secret=whsec_"+strings.Repeat("abcd", 8))
	backup, _ := s.backUp(t, "before")
	must(t, (&cli.EraseCmd{AdminFlags: s.adminFlags(), Tenant: "acme", User: "bob", Yes: true}).Execute(nil, io.Discard))
	s.runTenant(t, "delete other --yes")

	dir := s.newDataDirWithKeys(t)
	must(t, restore(backup, dir))
	must(t, os.Remove(filepath.Join(dir, datadir.Fingerprints, "_master")))
	must(t, os.Remove(filepath.Join(dir, datadir.Keys, "_master.key")))
	s = startServer(t, dir)
	s.runTenant(t, "set acme webhook.url= webhook.secret=")
	if _, served := s.Host.Tenant("acme"); served {
		t.Error("the tenant is served before its erasures were reapplied")
	}
	wantContains(t, "list", s.runTenant(t, "list"), "restart the server")
	deleted.wantPurged(t, s)
	s = startServer(t, dir)
	kept.token = s.tenantToken(t, "acme", "ann")
	kept.wantIntact(t, s)
	kept.client(t, s).call("People.Get", `{"user_ids":["bob"]}`).Want(t, 200, `"gone":true`)
}
