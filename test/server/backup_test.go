package server_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"kith.example/actors/entity"
	"kith.example/internal/cli"
)

// epoch returns the epoch of a conversation's log.
func (s *testServer) epoch(t *testing.T, conversation json.Number) string {
	t.Helper()
	number, _ := s.Host.Tenant("demo")
	id, err := conversation.Int64()
	must(t, err)
	bob := entity.Caller{Tenant: number, User: "bob", Number: entity.UserNumber(number, "bob"), Device: "cli"}
	at := make(chan entity.Position, 1)
	s.Host.Positions(bob, nil, []entity.Ref{entity.Conversation(number, uint64(id))}, func(p []entity.Position) { at <- p[0] })
	p := <-at
	if p.Err != nil {
		t.Fatal(p.Err)
	}
	return p.Epoch
}

// A backup is taken while messages are being sent. The restored server must have every message that was acknowledged
// before the backup, no gaps in the log, and a new epoch.
func TestBackup_UnderLoadIsRestorable(t *testing.T) {
	t.Parallel()
	s := startServer(t, filepath.Join(t.TempDir(), "data"))
	conversation := s.OpenDirect(t)
	const talkers, before = 3, 10
	stop, warm := make(chan struct{}), make(chan struct{}, talkers)
	var mu sync.Mutex // guards acknowledged
	acknowledged := map[uint64]string{}
	var talking sync.WaitGroup
	for talker := range talkers {
		talking.Go(func() {
			for n := 0; ; n++ {
				text := fmt.Sprintf("%d of talker %d", n, talker)
				seq := s.SendText(t, "ann", conversation, text)
				mu.Lock()
				acknowledged[seq] = text
				mu.Unlock()
				if n == before {
					warm <- struct{}{}
				}
				select {
				case <-stop:
					return
				default:
				}
			}
		})
	}
	for range talkers {
		<-warm
	}
	mu.Lock()
	want := maps.Clone(acknowledged)
	mu.Unlock()
	dest := filepath.Join(s.Dir, "backups", "now")
	var out bytes.Buffer
	err := (&cli.BackupCmd{AdminFlags: s.adminFlags(), Name: "now", JSON: true}).Execute(&out)
	close(stop)
	talking.Wait()
	must(t, err)
	if !strings.HasPrefix(out.String(), `{"dir":"`+dest+`","took_ms":`) {
		t.Errorf("kith backup printed %s", out.String())
	}
	must(t, (&cli.VerifyCmd{Dir: dest, Most: 10}).Execute(&out, &out))
	old := s.History(t, conversation)
	oldEpoch := s.epoch(t, conversation)

	data := s.newDataDirWithKeys(t)
	must(t, (&cli.RestoreCmd{Src: dest, Dest: data}).Execute(&out, &out))
	again := startServer(t, data)
	got := again.History(t, conversation)
	if len(got) < len(want) || len(got) > len(old) {
		t.Errorf("%d messages were restored; there were %d before the backup, and %d in the end", len(got), len(want), len(old))
	}
	for seq, text := range want {
		if got[seq] != text {
			t.Errorf("message %d was acknowledged before the backup as %q and is %q", seq, text, got[seq])
		}
	}
	for seq, text := range got {
		if old[seq] != text {
			t.Errorf("message %d is %q and was %q", seq, text, old[seq])
		}
	}
	if epoch := again.epoch(t, conversation); epoch == oldEpoch {
		t.Errorf("the epoch is %s still", epoch)
	}
	again.Close(t)
	must(t, (&cli.VerifyCmd{Dir: data, Most: 10}).Execute(&out, &out)) // Also checks that the logs have no gaps.
}

func TestDataDir_IsPrivateWithAnyUmask(t *testing.T) {
	// Not parallel: it changes the umask.
	defer syscall.Umask(syscall.Umask(0))
	s := startServer(t, filepath.Join(t.TempDir(), "data"))
	s.SendText(t, "ann", s.OpenDirect(t), "hello")
	must(t, (&cli.BackupCmd{AdminFlags: s.adminFlags(), Name: "now"}).Execute(io.Discard))
	files := 0
	must(t, filepath.WalkDir(s.Dir, func(path string, f fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := f.Info()
		if os.IsNotExist(err) {
			return nil // The server has just renamed the file.
		}
		if err == nil && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %v", path, info.Mode())
		}
		files++
		return err
	}))
	if files < 10 {
		t.Errorf("%d files were seen", files)
	}
}

func TestBackup_FailureIsReportedUntilSuccess(t *testing.T) {
	t.Parallel()
	backups, mount := unmountedDir(t)
	s := startServer(t, t.TempDir(), "backup.dir="+backups)
	backup := &cli.BackupCmd{AdminFlags: s.adminFlags(), Name: "now"}
	if err := backup.Execute(io.Discard); err == nil || !strings.Contains(fmt.Sprint(s.Notices()), "backup failed") {
		t.Errorf("the error is %v and the notices are %v, want both", err, s.Notices())
	}
	mount()
	cut := filepath.Join(backups, "yesterday.unfinished")
	must(t, os.Mkdir(cut, 0o700))
	must(t, backup.Execute(io.Discard))
	if _, err := os.Stat(cut); err == nil || len(s.problems()) > 0 {
		t.Errorf("an interrupted backup is left: %t; the notices are %v", err == nil, s.Notices())
	}
}

func TestBackup_RestoreRejectsTokenOfLaterSignUp(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.accounts=kith")
	must(t, (&cli.BackupCmd{AdminFlags: s.adminFlags(), Name: "before"}).Execute(io.Discard))
	signUp := `{` + installation + `,"request_id":"1","sign_up":true,"proof":{"name":"gardener","answer":"correct horse"}}`
	token := s.Post(t, "SignIn.Finish", signUp).Want(t, 200, "created").Field("access_token")
	data := s.newDataDirWithKeys(t)
	must(t, restore(filepath.Join(s.BackupDir, "before"), data))
	startServer(t, data, "tenants.demo.accounts=kith").Post(t, "Devices.List", `{}`, bearer(token)...).Want(t, 401, "")
}
