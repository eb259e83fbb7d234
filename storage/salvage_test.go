package storage

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"kith.example/storage/kv"
)

// tables returns the tables of a store on the machine's disk, largest first.
func tables(t *testing.T, dir string) []string {
	t.Helper()
	all, err := filepath.Glob(filepath.Join(dir, "*.sst"))
	if err != nil || len(all) == 0 {
		t.Fatalf("there are the tables %v, %v", all, err)
	}
	size := func(name string) int64 {
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		return info.Size()
	}
	slices.SortFunc(all, func(a, b string) int { return int(size(b) - size(a)) })
	return all
}

// damageFile overwrites some bytes in the middle of a file.
func damageFile(t *testing.T, path string) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	copy(b[len(b)/2:], "\x13\x57\x9b\xdf")
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestSalvage_SavesReadableRows(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "db")
	d := mustOpen(t, onDisk(dir))
	const groups = 300
	for i := range groups {
		mustCommit(t, d, numbered(i)...)
	}
	if err := d.db.Flush(); err != nil {
		t.Fatal(err)
	}
	mustCommit(t, d, numbered(groups)...)
	mustCommit(t, d, numbered(groups+1)...)
	secret := d.Secret()
	born := d.Incarnation()
	mustClose(t, d)
	damageFile(t, tables(t, dir)[0])
	logs, err := filepath.Glob(filepath.Join(dir, "*.log"))
	if err != nil || len(logs) == 0 {
		t.Fatalf("there are the logs %v, %v", logs, err)
	}
	damageFile(t, logs[len(logs)-1])

	var lost []Gap
	var bad []string
	to := filepath.Join(t.TempDir(), "saved")
	done, err := Salvage(
		encryptedAt(dir),
		encryptedAt(to),
		false,
		func(l Gap) { lost = append(lost, l) },
		func(file string, _ error) { bad = append(bad, file) },
		nil,
	)
	if err != nil {
		t.Fatal(err)
	}
	if len(lost) != 1 || lost[0].File != filepath.Base(tables(t, dir)[0]) || len(lost[0].After) == 0 || len(lost[0].Before) == 0 {
		t.Errorf("lost is %+v, want one gap in the largest table", lost)
	}
	if want := []string{filepath.Base(logs[len(logs)-1])}; !slices.Equal(bad, want) {
		t.Errorf("the damaged logs are %v, want %v", bad, want)
	}
	// A block has 4 KB. A row has 700 bytes of compressible text.
	if all := int64(3 * (groups + 2)); done.Rows >= all || done.Rows < all-300 {
		t.Errorf("%d rows of %d were saved", done.Rows, all)
	}
	saved := mustOpen(t, onDisk(to))
	if saved.Secret() != secret || saved.Incarnation() == born {
		t.Errorf("the secret is the same: %v; the incarnation is %x and was %x", saved.Secret() == secret, saved.Incarnation(), born)
	}
	if n := strings.Count(dump(t, saved), "="); int64(n) != done.Rows {
		t.Errorf("%d rows are there, want %d", n, done.Rows)
	}
	mustClose(t, saved)
}

func TestCorruption_UnreadableBlockFailsOnlyItsReaders(t *testing.T) {
	mem := vfs.NewMem()
	d := mustOpen(t, small(mem))
	mustCommit(t, d, row("a", "1"))
	mustClose(t, d)
	bad := errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileReadAt && filepath.Ext(op.Path) == ".sst" {
			return errorfs.ErrInjected
		}
		return nil
	})
	toggle := &errorfs.Toggle{Injector: bad}
	cfg := small(errorfs.Wrap(mem, toggle))
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.Fatal = func(err error) { t.Errorf("the process ends: %v", err) }
	d = mustOpen(t, cfg)
	toggle.On()
	_, _, err := d.Get([]byte("a"))
	if !errors.Is(err, ErrDamaged) || !errors.Is(err, kv.ErrCorrupted) {
		t.Errorf("the reader got %v, want ErrDamaged and kv.ErrCorrupted", err)
	}
	if got := d.Damaged(); len(got) != 1 {
		t.Errorf("the damaged files are %v, want one", got)
	}
	mustCommit(t, d, row("b", "2"))
	mustCommit(t, d, goneRange("a", "b"))
	toggle.Off()
	if _, there, err := d.Get([]byte("a")); there || err != nil {
		t.Errorf("after its range was deleted the row is there: %t, %v", there, err)
	}
	mustClose(t, d)
}

// This must work for every way to copy and restore: a new directory may contain the original
// file, and the original directory may have been refilled.
func TestIncarnation_ChangesOnRestore(t *testing.T) {
	for _, c := range []struct{ copy, back string }{
		{"cp -a db older", "mv db newer; cp -a older db"},
		{"cp -al db older", "mv db newer; mv older db"},
		{"cp -a db older", "rm db/*; cp -a older/. db"},
	} {
		around := t.TempDir()
		run := func(script string) {
			t.Helper()
			do := exec.Command("sh", "-ec", script)
			do.Dir = around
			if out, err := do.CombinedOutput(); err != nil {
				t.Fatalf("%s: %v: %s", script, err, out)
			}
		}
		cfg := onDisk(filepath.Join(around, "db"))
		cfg.Logger = slog.New(slog.DiscardHandler)
		d := mustOpen(t, cfg)
		mustCommit(t, d, row("a", "1"))
		born := d.Incarnation()
		is := func(want bool, what string) {
			t.Helper()
			if same := d.Incarnation() == born; same != want {
				t.Errorf("%s, %s: %s has the same incarnation: %v", c.copy, c.back, what, same)
			}
			mustClose(t, d)
		}
		is(true, "the store")
		run(c.copy)
		d = mustOpen(t, cfg)
		mustCommit(t, d, row("a", "2"))
		is(true, "what was not copied")
		run(c.back)
		look := cfg
		look.ReadOnly = true
		d = mustOpen(t, look)
		is(true, "what is only looked at")
		d = mustOpen(t, cfg)
		drawn := d.Incarnation()
		is(false, "the copy")
		d = mustOpen(t, cfg)
		born = drawn
		is(true, "the copy that was opened again")
	}
}

// A copy that replaces a deleted store often gets the same inodes.
func TestIncarnation_ChangesWhenCopyReplacesOriginal(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "db")
	mustClose(t, mustOpen(t, onDisk(dir)))
	known := map[uint64]bool{}
	for round := range 20 {
		for _, do := range [][]string{
			{"cp", "-a", dir, dir + ".older"},
			nil,
			{"rm", "-r", dir},
			{"cp", "-a", dir + ".older", dir},
			{"rm", "-r", dir + ".older"},
		} {
			if do == nil {
				d := mustOpen(t, onDisk(dir))
				known[d.Incarnation()] = true
				mustClose(t, d)
			} else if out, err := exec.Command(do[0], do[1:]...).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
		}
		d := mustOpen(t, onDisk(dir))
		if known[d.Incarnation()] {
			t.Errorf("round %d: what was put back has the incarnation of what was removed", round)
		}
		mustClose(t, d)
	}
}

// Whatever part of a copy survives a power cut, no empty store is created in its place.
func TestCopy_InterruptedDoesNotBecomeEmptyStore(t *testing.T) {
	from := filepath.Join(t.TempDir(), "db")
	to := filepath.Join(t.TempDir(), "deep", "copy")
	d := mustOpen(t, onDisk(from))
	mustCommit(t, d, row("a", "1"))
	mustClose(t, d)
	tries := 0
	cut := errors.New("the power goes")
	err := createDirAtomically(vfs.Default, to, func(made string) error {
		_, err := copyFiles(encryptedAt(from), encryptedAt(made), func(CopyProgress) {
			tries++
			if _, err := Open(onDisk(to)); !errors.Is(err, ErrIncompleteRestore) {
				t.Errorf("after %d files: %v, want ErrIncompleteRestore", tries, err)
			}
		})
		return errors.Join(err, cut)
	})
	if !errors.Is(err, cut) || tries == 0 {
		t.Fatalf("%v after %d files", err, tries)
	}
	if _, err := os.Stat(to); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s is there: %v", to, err)
	}
	if _, err := Copy(encryptedAt(from), encryptedAt(to), nil); err != nil {
		t.Fatalf("the second attempt: %v", err)
	}
	if err := os.Mkdir(to+TempSuffix, 0o700); err != nil { // Another attempt was interrupted earlier.
		t.Fatal(err)
	}
	d = mustOpen(t, onDisk(to))
	if got := dump(t, d); got != "a=1 " {
		t.Errorf("the copy has %q", got)
	}
	mustClose(t, d)
}

// If the power fails while a data folder is created from a copy, a server that starts there
// must not create an empty store.
func TestCopy_CreatesParentAtomically(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	mem := vfs.NewCrashableMem()
	half := 0
	whole := 0
	cut := func() {
		for range 20 {
			cfg := small(mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rng}))
			cfg.Dir = "data/store"
			if names, err := cfg.FS.List(""); err != nil || len(names) == 0 {
				continue // The copy has not begun.
			}
			d, err := Open(cfg)
			if errors.Is(err, ErrIncompleteRestore) {
				half++
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := dump(t, d); got != "a=1 " {
				t.Fatalf("the rows are %q, with\n%s", got, cfg.FS)
			}
			whole++
			mustClose(t, d)
		}
	}
	cfg := small(errorfs.Wrap(mem, everySync{cut}))
	err := createDirAtomically(cfg.FS, "data/store", func(made string) error {
		cfg.Dir = made
		d := mustOpen(t, cfg)
		mustCommit(t, d, row("a", "1"))
		return d.Close()
	})
	cut()
	if err != nil || half == 0 || whole == 0 {
		t.Errorf("%v; %d stores were half made and %d whole", err, half, whole)
	}
	made := small(mem.CrashClone(vfs.CrashCloneCfg{}))
	made.Dir = "data/store"
	made.MustExist = true
	mustClose(t, mustOpen(t, made))
}

// noLogs makes the creation of logs fail.
func noLogs() *errorfs.Toggle {
	return &errorfs.Toggle{Injector: errorfs.InjectorFunc(func(op errorfs.Op) error {
		if (op.Kind == errorfs.OpCreate || op.Kind == errorfs.OpReuseForWrite) && isLog(op.Path) {
			return errorfs.ErrInjected
		}
		return nil
	})}
}

func TestFault_OnFailedLogCreation(t *testing.T) {
	if dir := os.Getenv("KITH_STORAGE_NO_LOG"); dir != "" {
		disk := noLogs()
		cfg := onDisk(dir)
		cfg.FS = errorfs.Wrap(vfs.Default, disk)
		d := mustOpen(t, cfg)
		disk.On()
		for i := 0; ; i++ {
			mustCommit(t, d, numbered(i)...)
		}
	}
	child := exec.Command(os.Args[0], "-test.run=^TestFault_OnFailedLogCreation$")
	child.Env = append(os.Environ(), "KITH_STORAGE_NO_LOG="+filepath.Join(t.TempDir(), "db"))
	out, _ := child.CombinedOutput() // The exit code is checked below.
	if code := child.ProcessState.ExitCode(); code != ExitFault || bytes.Contains(out, []byte("panic")) || !bytes.Contains(out, []byte("create a WAL file")) {
		t.Errorf("the process ended with %d, want %d and a sentence:\n%s", code, ExitFault, out)
	}
}

// If the process continues after the fault, Pebble must not end it.
func TestFault_LogCreationErrorIsHiddenFromPebble(t *testing.T) {
	disk := noLogs()
	cfg := small(errorfs.Wrap(vfs.NewMem(), disk))
	cfg.Fatal = func(error) {}
	d := mustOpen(t, cfg)
	disk.On()
	go func() { // This goroutine blocks forever while it holds Pebble's locks.
		for i := 0; d.Commit(numbered(i)) == nil; i++ {
		}
	}()
	waits := regexp.MustCompile(`\[select \(no cases\)\]:\n.*/storage\.\(\*DB\)\.failLogCreation`)
	for stacks := make([]byte, 1<<20); !waits.Match(stacks[:runtime.Stack(stacks, true)]); {
		runtime.Gosched()
	}
	if err := d.Close(); !errors.Is(err, errorfs.ErrInjected) {
		t.Errorf("Close = %v, want the fault", err)
	}
}

func TestCorruption_DoesNotBlockCompactions(t *testing.T) {
	mem := vfs.NewMem()
	d := mustOpen(t, small(mem))
	for i := range 90 {
		mustCommit(t, d, numbered(i)...)
		if i%30 == 29 {
			if err := d.db.Flush(); err != nil {
				t.Fatal(err)
			}
		}
	}
	mustCommit(t, d, numbered(90)...) // Opening the store writes the fourth table, which starts a compaction.
	mustClose(t, d)
	names, err := mem.List("db")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if filepath.Ext(name) == ".sst" {
			b := read(t, mem, "db/"+name)
			b[len(b)/3] ^= 1
			write(t, mem, "db/"+name, b)
		}
	}
	cfg := small(mem)
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.Fatal = func(err error) { t.Errorf("the process ends: %v", err) }
	d = mustOpen(t, cfg)
	soon, cancel := context.WithTimeout(t.Context(), time.Second) // If another compaction has already found the damage, this one waits.
	defer cancel()
	if err := d.db.Compact(soon, []byte("0"), []byte("1"), false); err == nil || d.pacer.until.Load() == 0 {
		t.Errorf("a compaction over damage: %v, and the next one may begin at %d", err, d.pacer.until.Load())
	}
	mustCommit(t, d, numbered(91)...)
	mustClose(t, d)
}

// Each read of a bad block is slow, because Pebble looks for a flipped bit.
func TestSalvage_MeasuresGapOnce(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "db")
	d := mustOpen(t, onDisk(dir))
	for i := range 300 {
		mustCommit(t, d, numbered(i)...)
	}
	if err := d.db.Flush(); err != nil {
		t.Fatal(err)
	}
	mustClose(t, d)
	damageFile(t, tables(t, dir)[0])
	d = mustOpen(t, Config{Dir: dir, Keys: testKeys, Logger: slog.New(slog.DiscardHandler), Salvage: func(string, error) {}})
	view := d.View()
	rows := SkipDamaged(view, func(Gap) {})
	for _, reverse := range []bool{false, true} {
		across := func() (keys []string, reads float64) {
			before := values(t, d)["kith_storage_corruptions_total"]
			if err := rows.Scan([]byte("00100"), []byte("00250"), reverse, func(key, _ []byte) bool {
				keys = append(keys, string(key))
				return true
			}); err != nil {
				t.Fatal(err)
			}
			return keys, values(t, d)["kith_storage_corruptions_total"] - before
		}
		first, _ := across()
		if again, reads := across(); reads < 1 || reads > 2 || !slices.Equal(again, first) || len(again) < 300 {
			t.Errorf("reverse: %v; another scan reads the bad block %v times, and finds %d rows after %d", reverse, reads, len(again), len(first))
		}
	}
	if err := view.Close(); err != nil {
		t.Fatal(err)
	}
	mustClose(t, d)
}
