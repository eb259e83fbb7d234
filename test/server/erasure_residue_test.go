package server_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/datadir/datadirtest"
	"kith.example/internal/erasure"
	"kith.example/internal/server/servertest"
	"kith.example/storage"
)

// canaries are texts that only ann writes, so any match in a file is her data.
var canaries = []string{"canary-name", "canary-bio", "canary-word", "canary-contact", "canary-draft", "canary-request", "4915112345678"}

// storedCanaries omits the phone number, which is stored as a hash.
var storedCanaries = canaries[:len(canaries)-1]

// writeCanaries makes ann write all canaries, and returns her conversation with bob.
func (s *testServer) writeCanaries(t *testing.T) json.Number {
	t.Helper()
	var ignored json.RawMessage
	s.MustCall(t, "ann", "Profiles.Change", `{"first_name":"canary-name","bio":"canary-bio"}`, &ignored)
	id := s.OpenDirect(t)
	s.SendText(t, "ann", id, "canary-word")
	s.SendText(t, "bob", id, "hello ann")
	s.MustCall(t, "ann", "Contacts.Save", `{"user_id":"bob","first_name":"canary-contact"}`, &ignored)
	s.MustCall(t, "ann", "Dialogs.SetDraft", `{"conversation_id":`+id.String()+`,"text":"canary-draft"}`, &ignored)
	s.MustCall(t, "ann", "Friends.SendRequest", `{"user_id":"bob","text":"canary-request"}`, &ignored)
	s.MustCall(t, "ann", "Consents.Give", `{"purpose":"contacts","version":1}`, &ignored)
	s.MustCall(t, "ann", "Contacts.Import", `{"contacts":[{"phone_number":"+4915112345678","first_name":"canary-contact"}]}`, &ignored)
	return id
}

// uploadedFile matches the paths of objects and unfinished uploads.
var uploadedFile = regexp.MustCompile(`/(objects/.*/|uploads/\d+-)[0-9a-f]+$`)

// findInFiles returns the canaries that the decrypted files of a folder contain. It fails the test if it cannot
// decrypt a file.
func findInFiles(t *testing.T, dir string, canaries ...string) []string {
	t.Helper()
	files := datadirtest.ReadDecrypted(t, dir)
	for path, stored := range files {
		if len(stored) == 0 || !uploadedFile.MatchString(path) {
			continue
		}
		plaintext, err := readStoredFile(t, path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) || bytes.Equal(plaintext, stored) {
			t.Fatalf("cannot decrypt %s (%v); call learnObjectKeys while its row exists", path, err)
		}
		files[path] = plaintext
	}
	return files.Find(t, canaries...)
}

// wantInFiles checks that findInFiles finds every canary. Call it before checking that they are gone.
func wantInFiles(t *testing.T, dir string, canaries ...string) {
	t.Helper()
	for _, canary := range canaries { // A running server can move a row to a new file during the search.
		servertest.Eventually(t, fmt.Sprintf("the search finds %q in %s", canary, dir), func() bool { return len(findInFiles(t, dir, canary)) > 0 })
	}
}

// purgeAndClose advances the purger's clock, waits for the resulting purge, and stops the server.
func (s *testServer) purgeAndClose(t *testing.T, passed time.Duration) {
	t.Helper()
	s.AwaitSettled()
	purged := s.AgePurge(passed)
	for since := time.Now(); !purged(); time.Sleep(servertest.PollInterval) {
		if time.Since(since) > servertest.Timeout {
			t.Fatalf("%v later there is no purge", passed)
		}
	}
	s.Close(t)
}

func TestErasure_LeavesNoResidue(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	for _, restarts := range []bool{false, true} {
		s := startServer(t, t.TempDir())
		s.writeCanaries(t)
		if restarts {
			s.Close(t)
			s = startServer(t, s.Dir)
		}
		wantInFiles(t, s.Dir, storedCanaries...)
		var out bytes.Buffer
		must(t, (&cli.EraseCmd{AdminFlags: s.adminFlags(), User: "ann", Yes: true}).Execute(nil, &out))
		if !strings.HasPrefix(out.String(), "ann was erased at ") {
			t.Errorf("kith erase printed %q", out.String())
		}
		if restarts {
			s.Close(t)
			s = startServer(t, s.Dir)
		}
		s.purgeAndClose(t, erasure.PurgeAfter)
		must(t, (&cli.VerifyCmd{Dir: s.Dir, Most: 10}).Execute(io.Discard, io.Discard))
		if left := findInFiles(t, s.Dir, canaries...); len(left) > 0 {
			t.Errorf("restarts: %v; after the erasure there is still %v", restarts, left)
		}
	}
}

func TestErasure_PurgesRevokedMessageAfterOneDay(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir())
	id := s.OpenDirect(t)
	seq := s.SendText(t, "ann", id, "canary-word")
	wantInFiles(t, s.Dir, "canary-word")
	s.MustCall(t, "ann", "Messages.Revoke", fmt.Sprintf(`{"conversation_id":%s,"seq":%d}`, id, seq), new(json.RawMessage))
	s.purgeAndClose(t, 24*time.Hour)
	if left := findInFiles(t, s.Dir, canaries...); len(left) > 0 {
		t.Errorf("there is still %v", left)
	}
}

// annAsSeenByBob returns ann's card as bob sees it.
func (s *testServer) annAsSeenByBob(t *testing.T) string {
	t.Helper()
	out, err := s.Call("bob", "People.Get", `{"user_ids":["ann"]}`)
	must(t, err)
	return out
}

// The whole data folder is lost after the erasure; only the folder for backups is left.
func TestErasure_SurvivesRestore(t *testing.T) {
	t.Parallel()
	s := startServer(t, filepath.Join(t.TempDir(), "data"))
	id := s.writeCanaries(t)
	must(t, (&cli.BackupCmd{AdminFlags: s.adminFlags(), Name: "before"}).Execute(io.Discard))
	s.erase(t, "ann")
	s.AwaitSettled()
	backups := filepath.Join(t.TempDir(), "elsewhere")
	data := s.newDataDirWithKeys(t)
	s.Close(t)
	must(t, os.Rename(filepath.Join(s.Dir, "backups"), backups))
	must(t, os.RemoveAll(s.Dir))

	var said bytes.Buffer
	must(t, (&cli.RestoreCmd{Src: filepath.Join(backups, "before"), Dest: data}).Execute(io.Discard, &said))
	if said.Len() > 0 {
		t.Errorf("kith restore said %q", said.String())
	}
	wantInFiles(t, data, storedCanaries...)
	again := startServer(t, data)
	if card := again.annAsSeenByBob(t); !strings.Contains(card, `"gone":true`) {
		t.Errorf("after the restore bob sees %s", card)
	}
	if got := again.History(t, id); got[2] != "" || got[3] != "hello ann" {
		t.Errorf("after the restore the conversation has %v", got)
	}
	again.purgeAndClose(t, erasure.PurgeAfter)
	if left := findInFiles(t, data, canaries...); len(left) > 0 {
		t.Errorf("after the restore there is still %v", left)
	}
}

// A copy of the data directory also works as a backup, provided that the backup directory is outside it.
func TestErasure_SurvivesCopiedDataDir(t *testing.T) {
	t.Parallel()
	s := startServer(t, filepath.Join(t.TempDir(), "data"))
	s.writeCanaries(t)
	s.Close(t)
	old := filepath.Join(t.TempDir(), "copy")
	_, err := storage.Copy(storage.Location{Dir: filepath.Join(s.Dir, datadir.Store), Keys: s.DB.Keys()}, storage.Location{Dir: old, Keys: s.DB.Keys()}, nil)
	must(t, err)
	s = startServer(t, s.Dir)
	s.erase(t, "ann")
	s.Close(t)
	must(t, os.RemoveAll(filepath.Join(s.Dir, datadir.Store)))
	must(t, os.Rename(old, filepath.Join(s.Dir, datadir.Store)))
	if card := startServer(t, s.Dir).annAsSeenByBob(t); !strings.Contains(card, `"gone":true`) {
		t.Errorf("with the copy bob sees %s", card)
	}
}
