package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith/internal/datadir"
)

func TestAnIndexBehindALinkIsDeletedWhereItIs(t *testing.T) {
	dir, disk := t.TempDir(), t.TempDir()
	must(t, os.Symlink(disk, filepath.Join(dir, datadir.Index)))
	s := serve(t, dir)
	s.bury(t, "kingfisher")
	must(t, (&SearchRebuildCmd{AdminFlags: s.admin()}).run(io.Discard))
	if _, err := os.Readlink(filepath.Join(dir, datadir.Index)); err != nil {
		t.Errorf("after a rebuild the link is gone: %v", err)
	}
	s.wantFound(t, "kingfisher")
	s.end(t)
	serve(t, dir, "search=false")
	if left := filesIn(disk); len(left) > 0 {
		t.Errorf("without search there is still %v", left)
	}
}

func TestAWrongLinkForTheIndexCostsNoFiles(t *testing.T) {
	dir, disk := t.TempDir(), t.TempDir()
	must(t, errors.Join(os.Symlink(disk, filepath.Join(dir, datadir.Index)), os.WriteFile(filepath.Join(disk, "thesis.txt"), nil, 0o600)))
	if _, err := tryToServe(t, dir); err == nil || !strings.Contains(err.Error(), "thesis.txt") {
		t.Errorf("the start says %v", err)
	}
	serve(t, dir, "search=false")
	bytesIn(t, filepath.Join(disk, "thesis.txt"))
}

func TestASearchThatMeetsDamageSaysThatItIsIncomplete(t *testing.T) {
	s := serve(t, t.TempDir())
	id, words := s.direct(t), []string{}
	for letter := 'a'; letter <= 'z'; letter++ { // Each has a row of its own, which fills a block.
		var text []string
		for range 150 {
			text = append(text, fmt.Sprintf("%c%x", letter, noise(9)[1:]))
		}
		words = append(words, text[0])
		s.say(t, "ann", id, strings.Join(text, " "))
	}
	s.bury(t, "the end")
	must(t, s.Index.Purge(t.Context())) // Then it is all in a table.
	s.end(t)
	for _, path := range filesIn(filepath.Join(s.dir, datadir.Index)) {
		if table := bytesIn(t, path); filepath.Ext(path) == ".sst" && len(table) > 20_000 {
			table[len(table)/2] ^= 1
			must(t, os.WriteFile(path, table, 0o600))
		}
	}
	s = serve(t, s.dir)
	for _, word := range words {
		if out, err := s.call("bob", "Search.Messages", `{"sought":{"words":"`+word+`"}}`); err != nil || !strings.Contains(out, word) && !strings.Contains(out, "unindexed") {
			t.Errorf("a search for %s returns %s, %v", word, out, err)
		}
	}
}
