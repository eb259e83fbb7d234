package datadirtest

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/storage"
	"kith.example/storage/keyring"
)

func TestFind_SearchesEncryptedAndCompressedTables(t *testing.T) {
	dir := t.TempDir()
	canary := strings.Repeat("canary", 100)
	keyFile := filepath.Join(dir, defaultKeyFile)
	must(t, keyring.MakeKeyFile(keyFile))
	keys, err := keyring.Create(t.Context(), dir, keyring.Holders{Threshold: 1, ByName: map[string]keyring.Holder{"default": keyring.FileHolder(keyFile)}})
	must(t, err)
	for _, value := range []string{canary, "overwritten"} { // The second Open flushes the canary.
		db, err := storage.Open(storage.Config{Dir: filepath.Join(dir, "store"), Keys: keys, MemTableBytes: 1 << 20})
		must(t, err)
		must(t, errors.Join(db.Commit([]entity.Write{{Key: []byte("a"), Val: []byte(value)}}), db.Close()))
	}
	if found := ReadDecrypted(t, dir).Find(t, canary); !slices.ContainsFunc(found, func(s string) bool { return strings.HasSuffix(s, ".sst") }) {
		t.Errorf("Find = %v, want a table", found)
	}
}

func TestFind_SearchesAcrossBlocksOfWriteAheadLog(t *testing.T) {
	dir := t.TempDir()
	canary := strings.Repeat("canary", 10_000) // Longer than a block.
	db, err := storage.Open(storage.Config{Dir: dir})
	must(t, err)
	must(t, errors.Join(db.Commit([]entity.Write{{Key: []byte("a"), Val: []byte(canary)}}), db.Close()))
	if found := ReadRaw(t, dir).Find(t, canary); !slices.ContainsFunc(found, func(s string) bool { return strings.HasSuffix(s, ".log") }) {
		t.Errorf("Find returned %d files, and none is a write-ahead log", len(found))
	}
}
