package server_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
)

func TestSearch_DeletesIndexBehindSymlink(t *testing.T) {
	t.Parallel()
	dir, disk := t.TempDir(), t.TempDir()
	must(t, os.Symlink(disk, filepath.Join(dir, datadir.Index)))
	s := startServer(t, dir)
	s.sendIndexedOnly(t, "kingfisher")
	must(t, (&cli.SearchRebuildCmd{AdminFlags: s.adminFlags()}).Execute(io.Discard))
	if _, err := os.Readlink(filepath.Join(dir, datadir.Index)); err != nil {
		t.Errorf("after a rebuild the link is gone: %v", err)
	}
	s.wantFound(t, "kingfisher")
	s.Close(t)
	startServer(t, dir, "search=false")
	if left := filesIn(disk); len(left) > 0 {
		t.Errorf("without search there is still %v", left)
	}
}

func TestSearch_WrongSymlinkDeletesNoFiles(t *testing.T) {
	t.Parallel()
	dir, disk := t.TempDir(), t.TempDir()
	must(t, errors.Join(os.Symlink(disk, filepath.Join(dir, datadir.Index)), os.WriteFile(filepath.Join(disk, "thesis.txt"), nil, 0o600)))
	if _, err := tryStartServer(t, dir); err == nil || !strings.Contains(err.Error(), "thesis.txt") {
		t.Errorf("the start says %v", err)
	}
	startServer(t, dir, "search=false")
	servertest.ReadFile(t, filepath.Join(disk, "thesis.txt"))
}

func TestSearch_ReportsIncompleteResultsOnCorruption(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	id := s.OpenDirect(t)
	words := []string{}
	for initial := 'a'; initial <= 'z'; initial++ { // Each initial has its own index row, which fills a block.
		var text []string
		for range 150 {
			text = append(text, fmt.Sprintf("%c%x", initial, randomBytes(9)[1:]))
		}
		words = append(words, text[0])
		s.SendText(t, "ann", id, strings.Join(text, " "))
	}
	s.sendIndexedOnly(t, "the end")
	must(t, s.Index.Purge(t.Context())) // The purge writes the whole index to an SSTable.
	s.Close(t)
	for _, path := range filesIn(filepath.Join(s.Dir, datadir.Index)) {
		if table := servertest.ReadFile(t, path); filepath.Ext(path) == ".sst" && len(table) > 20_000 {
			table[len(table)/2] ^= 1
			must(t, os.WriteFile(path, table, 0o600))
		}
	}
	s = startServer(t, s.Dir)
	for _, word := range words {
		out, err := s.Call("bob", "Search.Messages", `{"filter":{"words":"`+word+`"}}`)
		if err != nil || !strings.Contains(out, word) && !strings.Contains(out, "unindexed") {
			t.Errorf("a search for %s returns %s, %v", word, out, err)
		}
	}
}
