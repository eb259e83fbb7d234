package cli

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"

	"kith.example/internal/server/servertest"
)

func TestRestore_AcceptsKeySavedByAnEditor(t *testing.T) {
	t.Parallel()
	f := newBackupFixture(t)
	key := strings.TrimSpace(string(servertest.ReadFile(t, f.Config.DefaultKeyFile()))) + "\r\n"
	for name, enc := range map[string]encoding.Encoding{
		"UTF-8":    unicode.UTF8BOM,
		"UTF-16LE": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		text, err := enc.NewEncoder().String(key)
		must(t, err)
		saved := filepath.Join(t.TempDir(), name)
		must(t, os.WriteFile(saved, []byte(text), 0o600))
		dest, _ := mustRestore(t, RestoreCmd{Src: f.backup, UnlockFlags: withKeys(saved)})
		f.wantRestored(dest)
	}
}

func TestRestore_GivesRootsFilesToDirectoryOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	t.Parallel()
	const uid, gid = 4711, 4712
	f := newBackupFixture(t)
	dest := t.TempDir()
	must(t, os.Chown(dest, uid, gid))
	must(t, (&RestoreCmd{Src: f.backup, Dest: dest, UnlockFlags: withKeys(f.saveKey(t))}).Execute(io.Discard, io.Discard))
	must(t, filepath.WalkDir(dest, func(path string, entry fs.DirEntry, err error) error {
		must(t, err)
		info, err := entry.Info()
		must(t, err)
		if got := info.Sys().(*syscall.Stat_t); got.Uid != uid || got.Gid != gid {
			t.Errorf("%s belongs to %d:%d, want %d:%d", path, got.Uid, got.Gid, uid, gid)
		}
		return nil
	}))
	f.wantRestored(dest)
}
