package server_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
)

// corruptDataDir returns the data directory of a stopped server with two conversations. One block of the messages in
// bad is corrupt, and good is intact.
func corruptDataDir(t *testing.T) (dir string, bad, good json.Number) {
	t.Helper()
	dir = t.TempDir()
	s := startServer(t, dir)
	bad = s.OpenDirect(t)
	var other struct {
		ID json.Number `json:"conversation_id"`
	}
	s.MustCall(t, "bob", "Directs.Open", `{"user_id":"cat"}`, &other)
	good = other.ID
	noise := rand.NewChaCha8([32]byte{})
	for range 100 {
		text := make([]byte, 600)
		_, _ = noise.Read(text) // Read never fails.
		s.SendText(t, "ann", bad, base64.StdEncoding.EncodeToString(text))
	}
	s.SendText(t, "bob", good, "hello")
	s.corruptBlock(t, 0.5)
	return dir, bad, good
}

// corruptBlock stops a server, and damages one block of its store. The position is a fraction of the store's size.
func (s *testServer) corruptBlock(t *testing.T, position float64) {
	t.Helper()
	s.Close(t)
	startServer(t, s.Dir).Close(t) // A restart flushes the write-ahead log to an SSTable.
	tables, err := filepath.Glob(filepath.Join(s.Dir, datadir.Store, "*.sst"))
	must(t, err)
	var largest []byte
	var name string
	for _, table := range tables {
		b, err := os.ReadFile(table)
		must(t, err)
		if len(b) > len(largest) {
			largest = b
			name = table
		}
	}
	largest[int(position*float64(len(largest)))] ^= 1
	must(t, os.WriteFile(name, largest, 0o600))
}

// With one corrupt block, only requests that read the block fail. The server reports the corruption to the operator,
// and the remaining data can be salvaged.
func TestStore_CorruptBlockLosesOnlyItsRows(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	dir, bad, good := corruptDataDir(t)
	s := startServer(t, dir)
	refused := 0
	for after := range 100 {
		_, err := s.Call("ann", "Messages.History", fmt.Sprintf(`{"conversation_id":%s,"after":%d,"limit":1}`, bad, after))
		if err != nil && !strings.Contains(err.Error(), "corrupted") {
			t.Errorf("the history after %d: %v", after, err)
		}
		if err != nil {
			refused++
		}
	}
	if refused == 0 || refused > 40 {
		t.Errorf("%d pages of 100 are refused", refused)
	}
	if texts := s.History(t, good); len(texts) == 0 {
		t.Error("the other conversation cannot be read")
	}
	s.SendText(t, "ann", bad, "we go on")
	if err := (&cli.BackupCmd{AdminFlags: s.adminFlags(), Name: "now"}).Execute(io.Discard); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("kith backup = %v, want a failure", err)
	}
	resp, err := servertest.HTTPClient.Get("http://" + s.InternalPort.Addr().String() + "/readyz")
	must(t, err)
	var ready struct {
		Ready  bool
		Checks map[string]string
	}
	must(t, json.NewDecoder(resp.Body).Decode(&ready))
	must(t, resp.Body.Close())
	if !ready.Ready || !strings.Contains(ready.Checks["store"], ".sst") {
		t.Errorf("/readyz says %+v, want ready, and the file", ready)
	}
	s.Close(t)

	var out bytes.Buffer
	err = (&cli.VerifyCmd{Dir: dir, Most: 100}).Execute(&out, &out)
	if err == nil || !strings.Contains(err.Error(), "kith restore --salvage") {
		t.Errorf("kith verify = %v", err)
	}
	if want := fmt.Sprintf(".sst is damaged: rows of 1/CONVERSATION/%s cannot be read\n", bad); !strings.Contains(out.String(), want) {
		t.Errorf("%q is not in\n%s", want, out.String())
	}
	to := filepath.Join(t.TempDir(), "saved")
	if err := (&cli.RestoreCmd{Src: dir, Dest: to}).Execute(&out, &out); err == nil || !strings.Contains(err.Error(), "--salvage") {
		t.Errorf("kith restore = %v", err)
	}
	out.Reset()
	must(t, (&cli.RestoreCmd{Src: dir, Dest: to, Salvage: true, JSON: true}).Execute(&out, &out))
	if !strings.Contains(out.String(), `"lost":["`) {
		t.Errorf("kith restore --salvage printed %s", out.String())
	}
	again := startServer(t, to)
	if n := len(again.History(t, bad)); n < 60 || n > 101 {
		t.Errorf("%d messages are left of 101", n)
	}
	again.SendText(t, "ann", bad, "and on")
}
