package kith

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFileStorage_SurvivesDamageToAnyPage(t *testing.T) {
	path := filepath.Join(t.TempDir(), "kith.db")
	s, err := OpenFileStorage(path)
	must(t, err)
	pageSize := os.Getpagesize()
	entries := map[string][]byte{outboxPrefix + "1": []byte("unsent")}
	for id := range uint64(8) {
		entries[chatKey(id)] = bytes.Repeat([]byte("cached"), pageSize/40)
	}
	must(t, s.Write(entries))
	must(t, s.Close())
	intact, err := os.ReadFile(path)
	must(t, err)
	for start := 0; start < len(intact); start += pageSize {
		damaged := bytes.Clone(intact)
		path := fmt.Sprint(path, start)
		copy(damaged[start:], bytes.Repeat([]byte{0xA5}, pageSize))
		must(t, os.WriteFile(path, damaged, 0o600))
		s, err := OpenFileStorage(path)
		must(t, err)
		must(t, s.Write(map[string][]byte{outboxPrefix + "2": []byte("new")}))
		got, err := s.Read("")
		must(t, err)
		if bytes.Contains(intact[start:start+pageSize], []byte("cached")) && (s.Corruption() == nil || len(got) != 2) {
			t.Errorf("damage at %d: %d entries and the error %v, want only the outbox and an error", start, len(got), s.Corruption())
		}
		must(t, s.Close())
	}
}

func TestFileStorage_DoesNotReplaceFileInUse(t *testing.T) {
	path := filepath.Join(t.TempDir(), "kith.db")
	s, err := OpenFileStorage(path)
	must(t, err)
	defer s.Close()
	if _, err := OpenFileStorage(path); !hasCode(err, CodeStorage) {
		t.Errorf("the second OpenFileStorage = %v, want a storage error", err)
	}
}

func TestSignOut_LeavesNoTextInFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "kith.db")
	s, err := OpenFileStorage(path)
	must(t, err)
	defer s.Close()
	c, err := Open(t.Context(), Options{URL: "http://127.0.0.1:1", Token: "e30.eyJzdWIiOiJhbm4ifQ.", Storage: s}) // {"sub":"ann"}
	must(t, err)
	_, err = c.Send(17, strings.Repeat("private text", 4000)) // More pages than the next write can reuse.
	must(t, err)
	stored := func() bool {
		file, err := os.ReadFile(path)
		must(t, err)
		return bytes.Contains(file, []byte("private text"))
	}
	before := stored()
	must(t, c.SignOut(t.Context()))
	if !before || stored() {
		t.Errorf("the file has the text: %t before and %t after, want true and false", before, stored())
	}
}
