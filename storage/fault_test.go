package storage

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"kith.example/storage/kv"
)

// failing makes the nth matching operation fail, counted from 1, and all later ones: a
// broken disk does not recover.
func failing(n int, match func(errorfs.Op) bool) (errorfs.Injector, *atomic.Int64) {
	var seen atomic.Int64
	return errorfs.InjectorFunc(func(op errorfs.Op) error {
		if !match(op) || seen.Add(1) < int64(n) {
			return nil
		}
		return errorfs.ErrInjected
	}), &seen
}

// changes reports whether an operation stores data.
func changes(op errorfs.Op) bool {
	switch op.Kind {
	case errorfs.OpFileWrite, errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpCreate, errorfs.OpRename:
		return true
	default:
		return false
	}
}

// numbered returns a group of three rows that contain its number.
func numbered(n int) []kv.Write {
	val := []byte(fmt.Sprintf("%d %s", n, strings.Repeat("v", 700)))
	group := make([]kv.Write, 3)
	for i := range group {
		group[i] = kv.Write{Key: fmt.Appendf(nil, "%05d/%d", n, i), Val: val}
	}
	return group
}

// survivors counts the groups in a store. It fails the test if a group is incomplete,
// or if one is missing before another.
func survivors(t *testing.T, r kv.Reader) int {
	t.Helper()
	rows := 0
	err := r.Scan(nil, nil, false, func(key, val []byte) bool {
		if want := numbered(rows / 3)[rows%3]; !bytes.Equal(key, want.Key) || !bytes.Equal(val, want.Val) {
			t.Errorf("row %d is %s, want %s", rows, key, want.Key)
			return false
		}
		rows++
		return true
	})
	if err != nil {
		t.Error(err)
	}
	if rows%3 != 0 {
		t.Errorf("%d rows: a group is there in part", rows)
	}
	return rows / 3
}

func TestFault_FailedLogWriteIsNotAcknowledged(t *testing.T) {
	for _, kind := range []errorfs.OpKind{errorfs.OpFileWrite, errorfs.OpFileSyncData, errorfs.OpFileSync} {
		for n := 1; n <= 100; n += 1 + n/rounds(2, 8) {
			mem := vfs.NewCrashableMem()
			injector, seen := failing(n, func(op errorfs.Op) bool {
				if op.Kind != kind || !isLog(op.Path) {
					return false
				}
				info, err := decrypted(mem).Stat(op.Path)
				return err == nil && info.Size() > 0 // Writing the header is part of creating the log, which has its own tests.
			})
			toggle := &errorfs.Toggle{Injector: injector}
			cfg := small(errorfs.Wrap(mem, toggle))
			var fatal []error
			cfg.Fatal = func(err error) { fatal = append(fatal, err) }
			d := mustOpen(t, cfg)
			toggle.On()
			acked := 0
			for ; acked < 100 && d.Commit(numbered(acked)) == nil; acked++ {
			}
			if seen.Load() < int64(n) {
				mustClose(t, d)
				continue // there are fewer operations of this kind
			}
			toggle.Off() // the disk works again, but the store must still refuse
			if err := d.Commit(numbered(acked)); !errors.Is(err, errorfs.ErrInjected) {
				t.Errorf("op %d.%d: a commit after the fault = %v, want the fault", kind, n, err)
			}
			if err := d.Close(); !errors.Is(err, errorfs.ErrInjected) {
				t.Errorf("op %d.%d: Close after the fault = %v, want the fault", kind, n, err)
			}
			if len(fatal) != 1 || !errors.Is(fatal[0], errorfs.ErrInjected) {
				t.Errorf("op %d.%d: Fatal was called with %v, want the fault once", kind, n, fatal)
			}
			if got := survivors(t, d); got != acked {
				t.Errorf("op %d.%d: the store shows %d groups after the fault, want the %d acknowledged", kind, n, got, acked)
			}
			after := mustOpen(t, small(mem.CrashClone(vfs.CrashCloneCfg{})))
			if got := survivors(t, after); got < acked {
				t.Errorf("op %d.%d: %d groups acknowledged, %d are there", kind, n, acked, got)
			}
			mustClose(t, after)
		}
	}
}

// A fault ends the process, wherever in Pebble it occurs, so this test starts child
// processes. Each opens the store that the previous one has left.
func TestFault_FailingDiskExitsWithoutLoss(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	if dir := os.Getenv("KITH_STORAGE_FAIL_DIR"); dir != "" {
		commitUntilTheDiskFails(t, dir)
		return
	}
	dir := filepath.Join(t.TempDir(), "db")
	acked := 0
	refused := 0
	ended := 0
	whole := 0
	for n := 1; whole == 0; n += 1 + n/rounds(4, 10) {
		child := exec.Command(os.Args[0], "-test.run=^TestFault_FailingDiskExitsWithoutLoss$")
		child.Env = append(os.Environ(), "KITH_STORAGE_FAIL_DIR="+dir,
			"KITH_STORAGE_FAIL_AT="+strconv.Itoa(n), "KITH_STORAGE_FIRST="+strconv.Itoa(acked))
		var stderr bytes.Buffer
		child.Stderr = &stderr
		out, _ := child.Output() // its exit code is checked below
		code := child.ProcessState.ExitCode()
		opened := bytes.Contains(out, []byte("opened\n"))
		switch injected := bytes.Contains(out, []byte("injected\n")); {
		case injected && code == 0:
			t.Errorf("op %d: the process went on after the fault", n)
		case !injected && code != 0:
			t.Errorf("op %d: exit code %d without a fault\n%s%s", n, code, out, stderr.Bytes())
		case !injected:
			whole++
		case opened:
			ended++
		default:
			refused++
		}
		acked += bytes.Count(out, []byte("acked\n"))
		if acked == 0 {
			continue // There may be no store yet.
		}
		d := mustOpen(t, Config{Dir: dir, MustExist: true, MemTableBytes: 256 << 10})
		got := survivors(t, d)
		mustClose(t, d)
		if got < acked {
			t.Fatalf("op %d: %d groups acknowledged, %d are there", n, acked, got)
		}
		acked = got
	}
	if refused < 3 || ended < 10 {
		t.Errorf("%d processes could not open and %d ended later, want more of both", refused, ended)
	}
}

func commitUntilTheDiskFails(t *testing.T, dir string) {
	n, err := strconv.Atoi(os.Getenv("KITH_STORAGE_FAIL_AT"))
	if err != nil {
		t.Fatal(err)
	}
	first, err := strconv.Atoi(os.Getenv("KITH_STORAGE_FIRST"))
	if err != nil {
		t.Fatal(err)
	}
	injector, _ := failing(n, changes)
	var once sync.Once
	told := errorfs.InjectorFunc(func(op errorfs.Op) error {
		err := injector.MaybeError(op)
		if err != nil {
			once.Do(func() { fmt.Println("injected") })
		}
		return err
	})
	d, err := Open(Config{FS: errorfs.Wrap(vfs.Default, told), Dir: dir, MemTableBytes: 256 << 10})
	if err != nil {
		t.Fatal(err)
	}
	fmt.Println("opened")
	for i := range 250 {
		if err := d.Commit(numbered(first + i)); err != nil {
			t.Fatal(err)
		}
		fmt.Println("acked")
	}
	mustClose(t, d)
}

func TestFault_OnStuckCommit(t *testing.T) {
	h, fs := holdSyncs(vfs.NewMem())
	cfg := small(fs)
	failed := make(chan error, 1)
	cfg.Fatal = func(err error) { failed <- err }
	d := mustOpen(t, cfg)
	d.checkCommit(1 << 62) // no commit is in progress
	mustCommit(t, d, row("a", "1"))
	d.checkCommit(1 << 62)
	h.arm = true
	committed := make(chan error)
	go func() { committed <- d.Commit([]kv.Write{row("a", "2")}) }()
	<-h.syncing
	late := time.Duration(d.commitBegan.Load()) + defaultCommitTimeout
	d.checkCommit(late)
	if len(failed) > 0 {
		t.Errorf("a commit within its time: %v", <-failed)
	}
	d.checkCommit(late + 1)
	if err := <-failed; !errors.Is(err, ErrStuck) {
		t.Errorf("the fault is %v, want ErrStuck", err)
	}
	h.arm = false
	h.release <- struct{}{}
	<-committed // the commit may or may not have been stored
	if err := d.Commit([]kv.Write{row("a", "3")}); !errors.Is(err, ErrStuck) {
		t.Errorf("the next commit = %v, want ErrStuck", err)
	}
}

// Otherwise a slow machine might never be able to open a store again after a crash.
func TestOpen_TimeoutGrowsWithLogSize(t *testing.T) {
	fs := vfs.NewMem()
	cfg := small(fs)
	cfg.MemTableBytes = 64 << 20
	d := mustOpen(t, cfg)
	for i := range 4000 { // 8 MiB
		mustCommit(t, d, numbered(i)...)
	}
	mustClose(t, d)
	cfg.OpenTimeout = 1
	mustClose(t, mustOpen(t, cfg))
}

func TestLow_TracksFreeSpace(t *testing.T) {
	fs := vfs.NewMem()
	cfg := small(fs)
	cfg.MinFreeBytes = 100 << 20
	d := mustOpen(t, cfg)
	for _, c := range []struct {
		free uint64
		low  bool
	}{{0, false}, {200 << 20, false}, {99 << 20, true}, {100 << 20, false}} {
		if c.free > 0 { // otherwise the file system cannot report it
			fs.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: c.free, TotalBytes: 1 << 30})
		}
		d.measureDisk()
		if got := d.Low(); got != c.low {
			t.Errorf("Low with %d bytes free = %v, want %v", c.free, got, c.low)
		}
	}
	mustClose(t, d)
	d = mustOpen(t, small(fs))
	fs.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: 1, TotalBytes: 1 << 30})
	d.measureDisk()
	if d.Low() {
		t.Error("Low without a minimum")
	}
	mustClose(t, d)
}
