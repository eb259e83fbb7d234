package storage

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// oldStore returns a store after flushes and compactions, with rows in its log, that
// was either closed or lost power. groups is how many groups were committed.
func oldStore(t *testing.T, clean bool) (fs *vfs.MemFS, groups int) {
	t.Helper()
	mem := vfs.NewCrashableMem()
	d := mustOpen(t, small(mem))
	commit := func(n int) {
		for range n {
			mustCommit(t, d, numbered(groups)...)
			groups++
		}
	}
	for range 3 {
		commit(60)
		if err := d.db.Flush(); err != nil {
			t.Fatal(err)
		}
	}
	if err := d.db.Compact(t.Context(), []byte("0"), []byte("1"), false); err != nil {
		t.Fatal(err)
	}
	commit(60)
	if err := d.db.Flush(); err != nil {
		t.Fatal(err)
	}
	commit(40)
	if !clean {
		fs = mem.CrashClone(vfs.CrashCloneCfg{})
	}
	mustClose(t, d)
	if clean {
		fs = mem.CrashClone(vfs.CrashCloneCfg{})
	}
	return fs, groups
}

// A corruption is damage to one file.
type corruption struct {
	what string
	do   func(b []byte) []byte // nil: the file is deleted
}

// corruptions returns ways to damage a file of the given size.
func corruptions(size int) []corruption {
	all := []corruption{{"missing", func([]byte) []byte { return nil }}}
	cut := func(at int) {
		all = append(all, corruption{fmt.Sprintf("cut off at %d of %d", at, size), func(b []byte) []byte { return b[:at] }})
	}
	for i := range min(size, rounds(20, 200)) {
		cut(size * i / rounds(20, 200))
	}
	for i := range min(size, 8) {
		cut(size - i - 1)
	}
	for i := range min(size, rounds(6, 60)) {
		at := size * i / rounds(6, 60)
		all = append(all, corruption{fmt.Sprintf("bit flipped at %d of %d", at, size), func(b []byte) []byte {
			b[at] ^= 1 << (at % 8)
			return b
		}}, corruption{fmt.Sprintf("sector zeroed at %d of %d", at, size), func(b []byte) []byte {
			clear(b[at-at%sector : min(len(b), at-at%sector+sector)])
			return b
		}})
	}
	return all
}

// Whatever happens to one file of a store, either all acknowledged data is readable, or
// the damage is detected, the file is named, and nothing is deleted.
func TestCorruption_NeverReturnsWrongRows(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for _, clean := range []bool{true, false} {
		whole, groups := oldStore(t, clean)
		names, err := whole.List("db")
		if err != nil {
			t.Fatal(err)
		}
		slices.Sort(names)
		newest, _ := newestLog(t, whole)
		needed := neededTables(t, whole)
		found := map[string]int{}
		for _, name := range names {
			b := read(t, whole, "db/"+name)
			for _, br := range corruptions(len(b)) {
				what := fmt.Sprintf("clean stop %v, %s %s", clean, name, br.what)
				fs := whole.CrashClone(vfs.CrashCloneCfg{})
				if bad := br.do(bytes.Clone(b)); bad != nil {
					write(t, fs, "db/"+name, bad)
				} else if err := fs.Remove("db/" + name); err != nil {
					t.Fatal(err)
				}
				got, err := readBroken(t, fs)
				switch {
				case err != nil:
					found[kindOf(name)]++
					if !strings.Contains(err.Error(), strings.TrimSuffix(name, filepath.Ext(name))) && !strings.HasPrefix(name, "marker.") {
						t.Errorf("%s: the error does not name it: %v", what, err)
					}
					for _, table := range needed {
						if _, err := fs.Stat("db/" + table); err != nil && table != name {
							t.Errorf("%s: %s was deleted", what, table)
						}
					}
				case got < groups && (clean || "db/"+name != newest || !tornMayBe(b, br)):
					t.Errorf("%s: %d of %d groups are there, and no error", what, got, groups)
				}
			}
		}
		for _, kind := range []string{"sst", "log", "MANIFEST", "KITH"} {
			if found[kind] == 0 {
				t.Errorf("clean stop %v: damage was found in %v, want some in %s", clean, found, kind)
			}
		}
	}
}

func TestCorruption_DetectedInOptionsFile(t *testing.T) {
	for _, part := range []string{"comparer=", "merger="} {
		disk := vfs.NewMem()
		mustClose(t, mustOpen(t, small(disk)))
		names, err := disk.List("db")
		if err != nil {
			t.Fatal(err)
		}
		at := slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, "OPTIONS-") })
		b := read(t, decrypted(disk), "db/"+names[at])
		b[bytes.Index(b, []byte(part))+len(part)] ^= 1
		write(t, decrypted(disk), "db/"+names[at], b)
		if _, err := Open(small(disk)); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), names[at]) {
			t.Errorf("with another %s Open = %v, want ErrDamaged and the file's name", part, err)
		}
	}
}

// kindOf returns the kind of a file of a store.
func kindOf(name string) string {
	if ext := filepath.Ext(name); ext == ".sst" || ext == ".log" {
		return ext[1:]
	}
	kind, _, _ := strings.Cut(name, "-")
	return kind
}

// readBroken opens a store and reads all of it.
func readBroken(t *testing.T, fs vfs.FS) (groups int, err error) {
	t.Helper()
	cfg := small(fs)
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.Fatal = func(err error) { t.Errorf("the process ends: %v", err) }
	d, err := Open(cfg)
	if err != nil {
		if !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrForeign) {
			t.Errorf("Open = %v, want ErrDamaged", err)
		}
		return 0, err
	}
	rows := 0
	err = d.Scan(nil, nil, false, func(key, val []byte) bool {
		var n, i int
		if _, err := fmt.Sscanf(string(key), "%05d/%d", &n, &i); err != nil || !bytes.Equal(val, numbered(n)[i].Val) {
			t.Errorf("row %q is not what was written", key)
		}
		rows++
		return true
	})
	mustClose(t, d)
	if err != nil && !errors.Is(err, ErrDamaged) {
		t.Errorf("a reader got %v, want ErrDamaged", err)
	}
	return rows / 3, err
}

// neededTables returns the tables of a store that still exist after it has been opened.
func neededTables(t *testing.T, store *vfs.MemFS) []string {
	t.Helper()
	fs := store.CrashClone(vfs.CrashCloneCfg{})
	mustClose(t, mustOpen(t, small(fs)))
	before, err := store.List("db")
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(before, func(name string) bool {
		_, err := fs.Stat("db/" + name)
		return err != nil || filepath.Ext(name) != ".sst"
	})
}

// tornMayBe reports whether the damage to the newest log could come from a power cut:
// the log ends somewhere, and nothing follows.
func tornMayBe(b []byte, br corruption) bool {
	bad := br.do(bytes.Clone(b))
	if bad == nil {
		return false
	}
	from := 0
	for from < len(bad) && bad[from] == b[from] {
		from++
	}
	return from > len(b)-3*2200 || len(bad) < len(b)
}
