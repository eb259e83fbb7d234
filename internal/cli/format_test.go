package cli

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
	"kith.example/storage"
)

// downgradeFormat sets a store's format to the previous version, and removes the lock file, which backups also lack.
func downgradeFormat(t *testing.T, store string) {
	t.Helper()
	path := filepath.Join(store, "KITH")
	identity, err := os.ReadFile(path)
	must(t, err)
	text, _, _ := strings.Cut(string(identity), "crc32c ")
	old := []byte(strings.Replace(text, fmt.Sprintln("format", storage.FormatVersion), fmt.Sprintln("format", storage.FormatVersion-1), 1))
	must(t, os.WriteFile(path, fmt.Appendf(old, "crc32c %08x\n", crc32.Checksum(old, crc32.MakeTable(crc32.Castagnoli))), 0o600))
	must(t, os.Remove(filepath.Join(store, "LOCK")))
}

// hashTree returns every path below dir with the hash of its content.
func hashTree(t *testing.T, dir string) map[string][sha256.Size]byte {
	t.Helper()
	hashes := map[string][sha256.Size]byte{}
	must(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		var content []byte
		if err == nil && e.Type().IsRegular() {
			content, err = os.ReadFile(path)
		}
		hashes[path] = sha256.Sum256(content)
		return err
	}))
	return hashes
}

func TestOldFormat_IsRefusedAndLeftUntouched(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.OpenDirect(t)
	s.Close(t)
	downgradeFormat(t, filepath.Join(s.Dir, datadir.Store))
	before := hashTree(t, s.Dir)
	dest := t.TempDir()
	restore := func(c RestoreCmd) func() error {
		c.Src = s.Dir
		c.Dest = dest
		return func() error { return c.Execute(io.Discard, io.Discard) }
	}
	for name, run := range map[string]func() error{
		"server": func() error {
			_, err := tryStartServer(t, s.Dir)
			return err
		},
		"cluster node": func() error {
			_, err := servertest.StartNode(t, s.Dir, "a")
			return err
		},
		"restore":             restore(RestoreCmd{}),
		"restore --no-verify": restore(RestoreCmd{NoVerify: true}),
		"restore --salvage":   restore(RestoreCmd{Salvage: true}),
	} {
		if err := run(); !errors.Is(err, storage.ErrVersion) {
			t.Errorf("%s: got %v, want ErrVersion", name, err)
		}
		if !maps.Equal(before, hashTree(t, s.Dir)) || len(hashTree(t, dest)) != 1 {
			t.Fatalf("%s changed the data folder or the destination", name)
		}
	}
}
