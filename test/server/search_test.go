package server_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
)

// sendIndexedOnly sends a text, followed by enough messages that a search can find the text only through the index. It
// waits until the messages are indexed.
func (s *testServer) sendIndexedOnly(t *testing.T, text string) (conversation json.Number, seq uint64) {
	t.Helper()
	conversation = s.OpenDirect(t)
	seq = s.SendText(t, "ann", conversation, text)
	for range 40 {
		s.SendText(t, "bob", conversation, "hello")
	}
	s.awaitIndexed(t)
	return conversation, seq
}

func (s *testServer) awaitIndexed(t *testing.T) {
	t.Helper()
	servertest.Eventually(t, "the index has everything", func() bool {
		status, _ := s.Host.IndexStatus()
		return status.Built == 1 && status.Behind == 0
	})
}

func (s *testServer) wantFound(t *testing.T, word string) {
	t.Helper()
	if out, err := s.Call("bob", "Search.Messages", `{"filter":{"words":"`+word+`"}}`); err != nil || !strings.Contains(out, word) {
		t.Errorf("a search for %s returns %s, %v", word, out, err)
	}
}

func TestSearch_PurgesDeletedWords(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	for _, erased := range []bool{false, true} {
		s := startServer(t, t.TempDir())
		id, seq := s.sendIndexedOnly(t, "kingfisher")
		s.Close(t)
		if len(findInFiles(t, filepath.Join(s.Dir, datadir.Index), "kingfisher")) == 0 {
			t.Fatal("the test does not find the word in the index")
		}
		s = startServer(t, s.Dir)
		if erased {
			s.erase(t, "ann")
		} else {
			s.MustCall(t, "ann", "Messages.Revoke", fmt.Sprintf(`{"conversation_id":%s,"seq":%d}`, id, seq), new(json.RawMessage))
		}
		s.purgeAndClose(t, 24*time.Hour) // Purge immediately, so that the purge has to wait for the index.
		if left := findInFiles(t, s.Dir, "kingfisher"); len(left) > 0 {
			t.Errorf("erased: %v; there is still %v", erased, left)
		}
	}
}

func TestSearch_RebuildsOnRequest(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.sendIndexedOnly(t, "kingfisher")
	var out bytes.Buffer
	must(t, (&cli.SearchRebuildCmd{AdminFlags: s.adminFlags()}).Execute(&out))
	must(t, (&cli.SearchStatusCmd{AdminFlags: s.adminFlags(), JSON: true}).Execute(&out))
	if !strings.HasPrefix(out.String(), "The search index is up to date.") ||
		!strings.Contains(out.String(), `"built":1`) || s.metric(t, "kith_index_builds_total", "asked") != 1 {
		t.Errorf("the commands print %s", out.String())
	}
	s.wantFound(t, "kingfisher")
}

func TestSearch_RebuildsCorruptIndex(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	for name, spoil := range map[string]func(file string, content []byte) []byte{
		"cut off in a write": func(file string, b []byte) []byte {
			if filepath.Ext(file) == ".sst" {
				return b[:len(b)/2]
			}
			return b
		},
		"emptied": func(string, []byte) []byte { return nil },
	} {
		t.Run(name, func(t *testing.T) {
			s := startServer(t, t.TempDir())
			s.sendIndexedOnly(t, "kingfisher")
			must(t, s.Index.Purge(t.Context())) // The purge writes the whole index to an SSTable.
			s.Close(t)
			for _, file := range filesIn(filepath.Join(s.Dir, datadir.Index)) {
				must(t, os.WriteFile(file, spoil(file, servertest.ReadFile(t, file)), 0o600))
			}
			s = startServer(t, s.Dir)
			servertest.Eventually(t, "the index is begun anew", func() bool { return s.metric(t, "kith_index_builds_total", "") > 0 })
			s.awaitIndexed(t)
			s.wantFound(t, "kingfisher")
		})
	}
}

func TestSearch_RefusesRebuildOnFullDisk(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "storage.min_free_bytes=1024GiB")
	if !s.DB.Low() {
		t.Skip("this disk has more room than a server can be told to keep")
	}
	if err := (&cli.SearchRebuildCmd{AdminFlags: s.adminFlags()}).Execute(io.Discard); err == nil || !strings.Contains(err.Error(), "nearly full") {
		t.Errorf("kith search rebuild says %v", err)
	}
}

func TestSearch_KeepsNoIndexWhenDisabled(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.sendIndexedOnly(t, "kingfisher")
	s.Close(t)
	s = startServer(t, s.Dir, "search=false")
	if files := filesIn(filepath.Join(s.Dir, datadir.Index)); len(files) > 0 {
		t.Errorf("there is still %v", files)
	}
	if err := (&cli.SearchRebuildCmd{AdminFlags: s.adminFlags()}).Execute(io.Discard); err == nil || !strings.Contains(err.Error(), "search = false") {
		t.Errorf("kith search rebuild says %v", err)
	}
	s.wantFound(t, "kingfisher") // The word is in one of the latest messages.
}
