package storage

import (
	"errors"
	"maps"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"kith.example/storage/cryptfs"
	"kith.example/storage/keyring"
)

func TestEncryption_KeyProblemIsNotDamageAndChangesNothing(t *testing.T) {
	dropped := keyring.InMemory()
	for name, c := range map[string]struct {
		written, opened *keyring.Keyring
		want            error
	}{
		"no keyring":            {testKeys, nil, ErrKeyRequired},
		"another keyring":       {testKeys, keyring.InMemory(), keyring.ErrUnknownKey},
		"no key for the tables": {dropped, dropped, keyring.ErrUnknownKey},
		"unencrypted store":     {nil, testKeys, ErrNotEncrypted},
	} {
		t.Run(name, func(t *testing.T) {
			disk := vfs.NewMem()
			d := mustOpen(t, withKeys(disk, c.written))
			fill(t, d)
			mustClose(t, d)
			if c.written == dropped {
				must(t, dropped.Rotate())
				wantGroups(t, withKeys(disk, dropped), filledGroups)
				must(t, dropped.DropOldKeys())
			}
			write(t, disk, "db/"+reserveFile, nil)
			disk.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: 1, TotalBytes: 1 << 30}) // Open would delete the reserve.
			before := fileContents(t, disk)
			cfg := withKeys(disk, c.opened)
			check := func(_ any, err error) {
				t.Helper()
				if !errors.Is(err, c.want) || errors.Is(err, ErrDamaged) {
					t.Errorf("error = %v, want only %v", err, c.want)
				}
				if !maps.Equal(fileContents(t, disk), before) {
					t.Error("the files have changed")
				}
			}
			check(Open(cfg))
			if c.written != nil { // An unencrypted index beside an encrypted store is rebuilt.
				source := mustOpen(t, withKeys(vfs.NewMem(), c.opened))
				defer mustClose(t, source)
				check(OpenScratch(cfg, source))
			}
			cfg.Salvage = func(file string, err error) { t.Errorf("%s is reported as damaged: %v", file, err) }
			check(Open(cfg))
		})
	}
}

func TestEncryption_DamagedHeaderIsDamage(t *testing.T) {
	whole, groups := oldStore(t, true)
	detected := map[string]bool{}
	for name, content := range fileContents(t, whole) {
		if len(content) <= cryptfs.HeaderBytes {
			continue
		}
		disk := whole.CrashClone(vfs.CrashCloneCfg{})
		damaged := []byte(content)
		damaged[5] ^= 1 // In the key ID.
		write(t, disk, "db/"+name, damaged)
		got, err := readBroken(t, disk)
		if err == nil && got == groups {
			continue // The file is obsolete.
		}
		detected[kindOf(name)] = true
		if !errors.Is(err, ErrDamaged) || isKeyError(err) || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: error = %v, want ErrDamaged with the file's name", name, err)
		}
	}
	for _, kind := range []string{"sst", "log", "MANIFEST", "OPTIONS", "KITH"} {
		if !detected[kind] {
			t.Errorf("damage was detected in %v, want it in %s too", detected, kind)
		}
	}
}

func TestSalvage_DamagedHeaderLosesOnlyItsFile(t *testing.T) {
	for pattern, lostGroups := range map[string]int{"*.sst": 10, "*.log": 5, "OPTIONS-*": 0} {
		from := encryptedAt(t.TempDir())
		to := encryptedAt(filepath.Join(t.TempDir(), "saved"))
		d := mustOpen(t, onDisk(from.Dir))
		fill(t, d)
		mustClose(t, d)
		paths, err := filepath.Glob(filepath.Join(from.Dir, pattern))
		must(t, err)
		path := paths[len(paths)-1]
		content := read(t, vfs.Default, path)
		clear(content[:cryptfs.HeaderBytes])
		write(t, vfs.Default, path, content)

		if _, err := Copy(from, to, nil); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: Copy = %v, want ErrDamaged", pattern, err)
		}
		reported := ""
		done, err := Salvage(from, to, true, func(gap Gap) { reported = gap.File }, func(file string, _ error) { reported = file }, nil)
		if want := int64(3 * (filledGroups - lostGroups)); err != nil || done.Rows != want {
			t.Errorf("%s: Salvage = %d rows, %v, want %d", pattern, done.Rows, err, want)
		}
		if lostGroups > 0 && reported != filepath.Base(path) {
			t.Errorf("Salvage reports %q, want %s", reported, path)
		}
	}
}

func TestCopy_ConvertsBetweenKeyrings(t *testing.T) {
	from := Location{Dir: t.TempDir()}
	d := mustOpen(t, Config{Dir: from.Dir})
	mustCommit(t, d, row("a", canary))
	wantOnlyKey(t, d.BytesByKey, 0)
	mustClose(t, d)
	for i, keys := range []*keyring.Keyring{nil, testKeys, keyring.InMemory()} {
		to := Location{filepath.Join(t.TempDir(), "copy"), keys}
		_, err := Copy(from, to, nil)
		must(t, err)
		encrypted, err := IsEncrypted(to.Dir)
		if readable := strings.Contains(contents(t, to.Dir), canary); err != nil || encrypted != (keys != nil) || readable == encrypted {
			t.Errorf("copy %d: IsEncrypted = %t, %v, and the row is readable = %t", i, encrypted, err, readable)
		}
		d := mustOpen(t, Config{Dir: to.Dir, Keys: keys, ReadOnly: true})
		if got, want := dump(t, d), "a="+canary+" "; got != want {
			t.Errorf("copy %d has %q, want %q", i, got, want)
		}
		mustClose(t, d)
		from = to
	}
}

func TestEncryption_NoSpaceForCompactionHeaderIsNotFatal(t *testing.T) {
	full := &errorfs.Toggle{Injector: errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileWrite && isTable(op.Path) {
			return syscall.ENOSPC
		}
		return nil
	})}
	cfg := withKeys(errorfs.Wrap(vfs.NewMem(), full), testKeys)
	cfg.Fatal = func(err error) { t.Errorf("the process ends: %v", err) }
	d := mustOpen(t, cfg)
	defer mustClose(t, d)
	mustCommit(t, d, row("a", "1"))
	compactEverything(t, d)
	mustCommit(t, d, row("a", "2"))
	must(t, d.db.Flush())
	full.On()
	if err := d.db.Compact(t.Context(), nil, lastKey, false); !errors.Is(err, ErrFull) {
		t.Errorf("Compact = %v, want ErrFull", err)
	}
}
