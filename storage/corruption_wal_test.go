package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"kith.example/storage/cryptfs"
	"kith.example/storage/kv"
)

// sector is the size that every disk writes completely or not at all. Many disks write
// larger units.
const sector = 512

// checkStore checks a store as Open does before it opens Pebble.
func checkStore(t *testing.T, fs vfs.FS) error {
	t.Helper()
	return checkFiles(decrypted(fs), "db", identityOf(t, fs), nil)
}

func identityOf(t *testing.T, fs vfs.FS) identity {
	t.Helper()
	id, err := readIdentity(decrypted(fs), "db/"+identityFile)
	must(t, err)
	return id
}

// newestLog returns the path and the number of the newest log in fs.
func newestLog(t *testing.T, fs vfs.FS) (path string, number uint32) {
	t.Helper()
	names, err := fs.List("db")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		stem, isLog := strings.CutSuffix(name, ".log")
		if n, err := strconv.ParseUint(stem, 10, 32); isLog && err == nil && uint32(n) >= number {
			path = "db/" + name
			number = uint32(n)
		}
	}
	return path, number
}

// forgedChunk returns a valid record of a log, as Pebble would write it, with one byte
// of data.
func forgedChunk(log uint32) []byte {
	b := make([]byte, logHeader+chunkOffBytes+1)
	binary.LittleEndian.PutUint16(b[4:], 1)
	b[6] = 9
	binary.LittleEndian.PutUint32(b[chunkHeader:], log)
	binary.LittleEndian.PutUint64(b[logHeader:], 1<<40)
	binary.LittleEndian.PutUint32(b, chunkSum(b[6:]))
	return b
}

// tornLog returns a store whose last group is being committed. That group is a message
// of forged chunks. before is the log without the group, after the log with it.
func tornLog(t *testing.T, first, message int) (fs *vfs.MemFS, path string, before, after []byte) {
	t.Helper()
	mem := vfs.NewCrashableMem()
	d := mustOpen(t, small(mem))
	path, log := newestLog(t, mem)
	mustCommit(t, d, row("a", strings.Repeat("v", first)))
	before = read(t, mem, path)
	id := read(t, mem, "db/"+identityFile)
	mustCommit(t, d, kv.Write{Key: []byte("b"), Val: bytes.Repeat(forgedChunk(log), message/20)})
	fs = mem.CrashClone(vfs.CrashCloneCfg{})
	mustClose(t, d)
	write(t, fs, "db/"+identityFile, id) // The last group must not be recorded as durable.
	return fs, path, before, read(t, fs, path)
}

// tear simulates a torn write to a log: each sector has either its old or its new content.
func tear(before, after []byte, landed func(sector int) bool) []byte {
	b := make([]byte, len(after))
	copy(b, before)
	for at := 0; at < len(b); at += sector {
		if landed(at / sector) {
			end := min(at+sector, len(b))
			copy(b[at:end], after[at:end])
		}
	}
	return b
}

func TestWAL_ForgedRecordInTornLogIsNotDamage(t *testing.T) {
	rng := rand.New(rand.NewPCG(13, 14))
	for first := range 20 { // every position that a forged chunk can have in its block
		if first%5 != 0 && !*long {
			continue
		}
		for _, message := range []int{3_000, 31_000, 100_000} {
			fs, path, before, after := tornLog(t, 300+first, message)
			check := func(what string, landed func(sector int) bool) {
				t.Helper()
				write(t, fs, path, tear(before, after, landed))
				if err := checkStore(t, fs); err != nil {
					t.Fatalf("a message of %d after %d bytes, %s: %v", message, 300+first, what, err)
				}
			}
			from := len(before) / sector
			to := len(after) / sector
			check("whole", func(int) bool { return true })
			for _, n := range []int{from, from + 1, 31, 32, 63, 64, 65, 128, 129, rng.IntN(to + 1)} {
				check(fmt.Sprintf("sector %d is lost", n), func(s int) bool { return s != n })
				check(fmt.Sprintf("sectors from %d on are lost", n), func(s int) bool { return s < n })
				check(fmt.Sprintf("sectors up to %d are lost", n), func(s int) bool { return s > n })
			}
			lost := make([]bool, to+1)
			for i := range lost {
				lost[i] = rng.IntN(2) == 0
			}
			check("half is lost", func(s int) bool { return !lost[s] })
			if message > 3_000 {
				continue // Pebble would spend seconds looking for a flipped bit.
			}
			d := mustOpen(t, small(fs))
			if val, _, err := d.Get([]byte("a")); len(val) != 300+first || err != nil {
				t.Errorf("the group before the torn one has %d bytes, %v", len(val), err)
			}
			mustClose(t, d)
		}
	}
}

// chunksOf returns the positions of all chunk headers of a log.
func chunksOf(t *testing.T, b []byte, log uint32) (places []int) {
	t.Helper()
	for at := 0; at+logHeader <= len(b); {
		c, ok := parseLogChunk(b[at:min(len(b), at-at%recordBlock+recordBlock)], log)
		if !ok {
			t.Fatalf("no chunk at %d of %d", at, len(b))
		}
		places = append(places, at)
		at += c.size
		if left := recordBlock - at%recordBlock; left < logHeader+chunkOffBytes {
			at += left
		}
	}
	return places
}

func TestWAL_DetectsBadRecordInMiddle(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	mem := vfs.NewCrashableMem()
	d := mustOpen(t, small(mem))
	for i := range 40 {
		mustCommit(t, d, numbered(i)...)
	}
	whole := mem.CrashClone(vfs.CrashCloneCfg{})
	mustClose(t, d)
	path, log := newestLog(t, whole)
	b := read(t, decrypted(whole), path)
	places := chunksOf(t, b, log)
	for _, at := range places[:len(places)-1] {
		for _, in := range []int{0, 3, 6, 7, 10, 11, 18, 19, 40, 200} {
			for bit := at % 3; bit < 8; bit += rounds(5, 1) {
				bad := bytes.Clone(b)
				bad[at+in] ^= 1 << bit
				write(t, decrypted(whole), path, bad)
				if err := checkStore(t, whole); !errors.Is(err, ErrDamaged) {
					t.Errorf("bit %d of byte %d of the chunk at %d flipped: %v, want ErrDamaged", bit, in, at, err)
				}
			}
		}
	}
}

// If an operator restored an old manifest and its marker from a backup, Pebble would delete all tables that the
// manifest does not list.
func TestManifest_RejectsOlderCopy(t *testing.T) {
	fs := vfs.NewMem()
	one := func(named string) (name string) {
		t.Helper()
		names, err := fs.List("db")
		if err != nil {
			t.Fatal(err)
		}
		slices.Sort(names)
		return names[slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, named) })]
	}
	mustClose(t, mustOpen(t, small(fs)))
	old := one("MANIFEST-")
	backup := read(t, fs, "db/"+old)
	for i := range 5 {
		d := mustOpen(t, small(fs))
		mustCommit(t, d, numbered(i)...)
		mustClose(t, d)
	}
	if one("MANIFEST-") == old {
		t.Fatalf("%s is still there", old)
	}
	write(t, fs, "db/"+old, backup)
	marker := one("marker.manifest.")
	if err := fs.Rename("db/"+marker, "db/"+marker[:len(marker)-len(old)]+old); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(small(fs)); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), old) {
		t.Errorf("Open = %v, want ErrDamaged with the manifest", err)
	}
}

func TestWAL_NewLogHasNoOldBytes(t *testing.T) {
	disk := &reuseCounter{FS: vfs.NewMem()}
	d := mustOpen(t, small(disk))
	path, _ := newestLog(t, disk)
	logs := 1
	for i := 0; logs < 20; i++ {
		mustCommit(t, d, numbered(i)...)
		newest, log := newestLog(t, disk)
		if newest == path {
			continue
		}
		path = newest
		logs++
		chunksOf(t, read(t, decrypted(disk), path), log) // fails if there is anything else in the log
		if err := d.db.Flush(); err != nil {             // gives Pebble old logs that it could reuse
			t.Fatal(err)
		}
	}
	if n := disk.count.Load(); n > 0 {
		t.Errorf("%d logs were written over older ones", n)
	}
	mustClose(t, d)
}

// reuseCounter counts how often a file is overwritten.
type reuseCounter struct {
	vfs.FS
	count atomic.Int64
}

func (r *reuseCounter) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	r.count.Add(1)
	return r.FS.ReuseForWrite(oldname, newname, category)
}

func TestWAL_RefusesLostTail(t *testing.T) {
	t.Parallel()
	const groups = 200 // enough for several logs
	mem := vfs.NewCrashableMem()
	d := mustOpen(t, small(mem))
	defer mustClose(t, d)
	for i := range groups - 1 {
		mustCommit(t, d, numbered(i)...)
	}
	path, _ := newestLog(t, mem)
	boundary := len(read(t, mem, path))
	mustCommit(t, d, numbered(groups-1)...)
	log := read(t, mem, path)
	isWholeLog := func(f syncedPrefix) bool {
		return "db/"+f.name == path && f.bytes == int64(len(log)-cryptfs.HeaderBytes)
	}
	for end := time.Now().Add(time.Minute); !slices.ContainsFunc(identityOf(t, mem.CrashClone(vfs.CrashCloneCfg{})).files, isWholeLog); time.Sleep(purgePoll) {
		if time.Now().After(end) {
			t.Fatal("the length of the log was not recorded")
		}
	}
	for name, content := range map[string][]byte{
		"one byte short": log[:len(log)-1], "one record short": log[:boundary], "half": log[:len(log)/2], "empty": {}, "missing": nil,
		"zeroed header": slices.Concat(make([]byte, cryptfs.HeaderBytes), log[cryptfs.HeaderBytes:]),
		"zeroed tail":   slices.Concat(log[:boundary], make([]byte, len(log)-boundary)),
	} {
		disk := mem.CrashClone(vfs.CrashCloneCfg{})
		if content != nil {
			write(t, disk, path, content)
		} else if err := disk.Remove(path); err != nil {
			t.Fatal(err)
		}
		before := fileContents(t, disk)
		cfg := small(disk)
		if _, err := Open(cfg); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "--salvage") {
			t.Fatalf("%s: Open = %v, want ErrDamaged with advice", name, err)
		}
		reported := ""
		cfg.Salvage = func(file string, _ error) { reported = "db/" + file }
		salvaged := mustOpen(t, cfg)
		if got := survivors(t, salvaged); reported != path || got == 0 || got >= groups {
			t.Errorf("%s: a salvage reports %q and has %d groups, want %s and fewer than %d", name, reported, got, path, groups)
		}
		mustClose(t, salvaged)
		if !maps.Equal(before, fileContents(t, disk)) {
			t.Errorf("%s: the store was changed", name)
		}
	}
	preallocated := mem.CrashClone(vfs.CrashCloneCfg{})
	write(t, preallocated, path, slices.Concat(log, make([]byte, 2*recordBlock)))
	mustClose(t, mustOpen(t, small(preallocated)))
}

func fileContents(t *testing.T, disk vfs.FS) map[string]string {
	names, err := disk.List("db")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, name := range names {
		all[name] = string(read(t, disk, "db/"+name))
	}
	return all
}

// The nodes of a cluster apply groups without an fsync.
func TestWAL_DoesNotRecordUnsyncedBytes(t *testing.T) {
	mem := vfs.NewCrashableMem()
	d := mustOpen(t, small(mem))
	defer mustClose(t, d)
	for i := range 120 {
		store := d.Apply
		if i%50 == 0 {
			store = d.Commit
		}
		if err := errors.Join(store(numbered(i)), d.files.write(), checkStore(t, mem.CrashClone(vfs.CrashCloneCfg{}))); err != nil {
			t.Fatalf("group %d: %v", i, err)
		}
	}
}

func TestWAL_StalledRecordDoesNotBlockCommits(t *testing.T) {
	var armed atomic.Bool
	stalled, resume := make(chan struct{}), make(chan struct{})
	d := mustOpen(t, small(errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if !strings.HasSuffix(op.Path, identityFile+TempSuffix) || !armed.Swap(false) {
			return nil
		}
		close(stalled)
		<-resume
		return syscall.ENOSPC
	}))))
	mustCommit(t, d, numbered(0)...)
	armed.Store(true)
	var recorder sync.WaitGroup
	recorder.Go(func() { _ = d.files.write() }) // This write or the periodic one fails.
	<-stalled
	mustCommit(t, d, numbered(1)...)
	close(resume)
	recorder.Wait()
	mustCommit(t, d, numbered(2)...)
	mustClose(t, d)
}
