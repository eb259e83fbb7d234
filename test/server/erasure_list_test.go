package server_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
	"kith.example/storage"
)

// erasureFixture is a stopped server that made a backup on another disk and then erased ann.
type erasureFixture struct {
	*testServer
	setting string // sets the backup directory
	backup  string
	list    string // path of the erasure list, next to the backup
}

func eraseAfterBackup(t *testing.T) erasureFixture {
	t.Helper()
	backups := t.TempDir()
	p := erasureFixture{setting: "backup.dir=" + backups, backup: filepath.Join(backups, "before"), list: filepath.Join(backups, datadir.ErasedFile)}
	p.testServer = startServer(t, t.TempDir(), p.setting)
	p.OpenDirect(t)
	must(t, (&cli.BackupCmd{AdminFlags: p.adminFlags(), Name: "before"}).Execute(io.Discard))
	p.erase(t, "ann")
	p.Close(t)
	return p
}

// restoreAndWantErased restores a backup, and checks that a server does not show ann.
func restoreAndWantErased(t *testing.T, from, to string, settings ...string) *testServer {
	t.Helper()
	must(t, restore(from, to))
	s := startServer(t, to, settings...)
	if card := s.annAsSeenByBob(t); !strings.Contains(card, `"gone":true`) {
		t.Errorf("after the restore of %s bob sees %s", from, card)
	}
	return s
}

// unmountedDir returns a folder that not even root can write, until mount is called.
func unmountedDir(t *testing.T) (dir string, mount func()) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "backups")
	disk := filepath.Join(t.TempDir(), "disk")
	must(t, os.Symlink(disk, dir))
	return dir, func() { must(t, os.Mkdir(disk, 0o700)) }
}

// awaitListNotice waits until the console's notice about the erasure list appears or, if want is false, disappears.
func (s *testServer) awaitListNotice(t *testing.T, want bool) {
	t.Helper()
	for began := time.Now(); strings.Contains(fmt.Sprint(s.Notices()), datadir.ErasedFile) != want; time.Sleep(servertest.PollInterval) {
		if time.Since(began) > servertest.Timeout {
			t.Fatalf("the notices are %v; want one about the list: %t", s.Notices(), want)
		}
	}
}

func TestErasureList_FailedRestoreLeavesNoStore(t *testing.T) {
	t.Parallel()
	p := eraseAfterBackup(t)
	must(t, os.WriteFile(p.list, []byte("junk\n"), 0o600))
	for _, salvage := range []bool{false, true} {
		data := p.newDataDirWithKeys(t)
		err := (&cli.RestoreCmd{Src: p.backup, Dest: data, Salvage: salvage}).Execute(io.Discard, io.Discard)
		if left, _ := storage.IsStore(filepath.Join(data, datadir.Store)); err == nil || left {
			t.Errorf("salvage %t: the error is %v, and a store is left: %t", salvage, err, left)
		}
	}
}

func TestErasureList_DetectsAnyCorruption(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	p := eraseAfterBackup(t)
	whole := servertest.ReadFile(t, p.list)
	damaged := [][]byte{make([]byte, len(whole))}
	for bit := range 8 * len(whole) {
		text := bytes.Clone(whole)
		text[bit/8] ^= 1 << (bit % 8)
		damaged = append(damaged, text)
	}
	for size := range len(whole) {
		damaged = append(damaged, whole[:size])
	}
	for _, text := range damaged {
		must(t, os.WriteFile(p.list, text, 0o600))
		if _, err := datadir.ReadErased(p.list); err == nil {
			t.Fatalf("%q is accepted in place of %q", text, whole)
		}
	}
	if _, err := tryStartServer(t, p.Dir, p.setting); err == nil || !strings.Contains(err.Error(), p.list+" is damaged") {
		t.Errorf("the start: %v, want the name of the damaged file", err)
	}
	_, byHand, _ := bytes.Cut(whole, []byte("\n")) // Remove the first line, as the error message advises.
	must(t, os.WriteFile(p.list, byHand, 0o600))
	restoreAndWantErased(t, p.backup, p.newDataDirWithKeys(t))
}

func TestErasureList_IsRewrittenIfLost(t *testing.T) {
	t.Parallel()
	p := eraseAfterBackup(t)
	must(t, os.Remove(p.list))
	s := startServer(t, p.Dir, p.setting)
	restoreAndWantErased(t, p.backup, p.newDataDirWithKeys(t))
	must(t, os.Remove(p.list))
	must(t, (&cli.BackupCmd{AdminFlags: s.adminFlags(), Name: "after"}).Execute(io.Discard))
	restoreAndWantErased(t, p.backup, p.newDataDirWithKeys(t))
}

func TestErasureList_MovesToNewMachineUnchanged(t *testing.T) {
	t.Parallel()
	p := eraseAfterBackup(t)
	for _, from := range []string{p.backup, p.Dir} {
		backups := t.TempDir()
		restoreAndWantErased(t, from, p.newDataDirWithKeys(t), "backup.dir="+backups)
		if got, want := servertest.ReadFile(t, filepath.Join(backups, datadir.ErasedFile)), servertest.ReadFile(t, p.list); !bytes.Equal(got, want) {
			t.Errorf("the new list is %q, want %q", got, want)
		}
	}
}

func TestErasureList_UnwritableBackupDirAllowsStart(t *testing.T) {
	t.Parallel()
	backups, _ := unmountedDir(t)
	p := eraseAfterBackup(t)
	restoreAndWantErased(t, p.backup, p.newDataDirWithKeys(t), "backup.dir="+backups).awaitListNotice(t, true)
}

func TestErasureList_IsFoundByAnyBackupPath(t *testing.T) {
	// Not parallel: it changes the working directory.
	p := eraseAfterBackup(t)
	link := filepath.Join(t.TempDir(), "latest")
	must(t, os.Symlink(p.backup, link))
	restoreAndWantErased(t, link, p.newDataDirWithKeys(t))
	t.Chdir(p.backup)
	restoreAndWantErased(t, ".", p.newDataDirWithKeys(t))
}

func TestErasureList_OfAnotherStoreErasesNobody(t *testing.T) {
	t.Parallel()
	startServer(t, t.TempDir(), eraseAfterBackup(t).setting).OpenDirect(t)
}

// If the disk is slow, an erasure retries its request. The retry must be answered without disk access.
func TestErasureList_RetryDoesNotWaitForDisk(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	for range 2 {
		q := &entity.PendingAsk{To: entity.Ref{Tenant: 1}, Req: &pb.RecordErasureRequest{User: 17, At: 2, ClaimedAt: 1}}
		done := make(chan struct{})
		s.Erasures.Answer(q, func() { close(done) })
		<-done
		if q.Outcome().Err != nil {
			t.Fatal(q.Outcome().Err)
		}
		must(t, os.WriteFile(filepath.Join(s.BackupDir, datadir.ErasedFile), []byte("junk\n"), 0o600))
	}
}

func TestErasureList_RestoreSendsNoErasedDataToWebhook(t *testing.T) {
	t.Parallel()
	const messages = 200
	h := newWebhookEndpoint(t)
	h.down.Store(true)
	s := startServer(t, t.TempDir(), h.settings...)
	id := s.OpenDirect(t)
	for range messages {
		s.SendText(t, "ann", id, "canary")
	}
	s.SendText(t, "bob", id, "the end")
	must(t, (&cli.BackupCmd{AdminFlags: s.adminFlags(), Name: "before"}).Execute(io.Discard))
	s.erase(t, "ann")
	h = newWebhookEndpoint(t)
	restoreAndWantErased(t, filepath.Join(s.BackupDir, "before"), t.TempDir(), h.settings...)
	for body := ""; !strings.Contains(body, "the end"); {
		body = servertest.Receive(t, h.bodies)
		if strings.Contains(body, "canary") {
			t.Fatalf("the webhook got %s", body)
		}
	}
}

// All users are in one shard, so that none of the server's own rows lie between the users' rows.
func TestErasureList_CorruptBlockAllowsStart(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir())
	var list []byte
	for i, people := 0, 0; people < 400; i++ {
		id := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, i)))
		if who := entity.User(1, id); who.Shard() == 0 {
			s.MustCall(t, id, "Profiles.Change", `{"first_name":"somebody"}`, new(json.RawMessage))
			// The erasure of an earlier user with the same ID.
			list = fmt.Appendf(list, "2001-01-01T00:00:00Z %d demo 1\n", who.ID)
			people++
		}
	}
	s.corruptBlock(t, 0.25) // The first shard fills about half of the store, and the name index the rest.
	must(t, os.MkdirAll(s.BackupDir, 0o700))
	must(t, os.WriteFile(filepath.Join(s.BackupDir, datadir.ErasedFile), list, 0o600))
	if len(startServer(t, s.Dir).DB.Damaged()) == 0 {
		t.Error("the damage is not reported")
	}
}

func TestErasureList_WriteFailureIsReportedUntilFixed(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.OpenDirect(t)
	backups, mount := unmountedDir(t)
	must(t, os.RemoveAll(s.BackupDir))
	must(t, os.Rename(backups, s.BackupDir))
	done := make(chan error, 1)
	go func() {
		done <- (&cli.EraseCmd{AdminFlags: s.adminFlags(), User: "ann", Yes: true}).Execute(nil, io.Discard)
	}()
	s.awaitListNotice(t, true)
	mount()
	must(t, <-done)
	s.awaitListNotice(t, false)
}

func TestErasureList_UnreadableCopyDoesNotPreventStart(t *testing.T) {
	t.Parallel()
	p := eraseAfterBackup(t)
	must(t, os.Remove(p.list))
	must(t, os.Symlink(p.list, p.list)) // Not even root can read a loop.
	s := startServer(t, p.Dir, p.setting)
	wantContains(t, "the notices", fmt.Sprint(s.Notices()), datadir.ErasedFile)
	if _, err := os.Readlink(p.list); err != nil {
		t.Errorf("the unreadable list was replaced: %v", err)
	}
}
