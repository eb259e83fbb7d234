package storage

import (
	"errors"
	"log/slog"
	"sync"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A smallDisk has limited space.
type smallDisk struct {
	vfs.FS

	mu    sync.Mutex // guards the fields below
	room  int64
	taken map[string]int64
}

func (s *smallDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return vfs.DiskUsage{AvailBytes: uint64(s.room), TotalBytes: 1 << 40}, nil
}

func (s *smallDisk) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	s.give(name)
	f, err := s.FS.Create(name, category)
	return &smallFile{File: f, on: s, name: name}, err
}

func (s *smallDisk) Remove(name string) error {
	s.give(name)
	return s.FS.Remove(name)
}

func (s *smallDisk) Rename(from, to string) error {
	s.give(to)
	s.mu.Lock()
	s.taken[to] = s.taken[from]
	delete(s.taken, from)
	s.mu.Unlock()
	return s.FS.Rename(from, to)
}

// give releases the space of a file.
func (s *smallDisk) give(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.room += s.taken[name]
	delete(s.taken, name)
}

// take changes how much space a file uses.
func (s *smallDisk) take(name string, size int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	more := max(0, size-s.taken[name])
	if more > s.room {
		return syscall.ENOSPC
	}
	s.room -= more
	s.taken[name] += more
	return nil
}

// fill uses up the free space, except for the given number of bytes.
func (s *smallDisk) fill(but int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.room = but
}

type smallFile struct {
	vfs.File
	on   *smallDisk
	name string
	size int64
}

func (f *smallFile) Write(b []byte) (int, error) {
	if err := f.on.take(f.name, f.size+int64(len(b))); err != nil {
		return 0, err
	}
	f.size += int64(len(b))
	return f.File.Write(b)
}

func (f *smallFile) Preallocate(at, size int64) error { return f.on.take(f.name, at+size) }

func TestReserve_AllowsReadsAndDeletesOnFullDisk(t *testing.T) {
	disk := &smallDisk{FS: vfs.NewMem(), room: 64 << 20, taken: map[string]int64{}}
	cfg := small(disk)
	cfg.MinFreeBytes = 8 << 20
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.Fatal = func(err error) { t.Errorf("the process ends: %v", err) }
	d := mustOpen(t, cfg)
	for i := range 50 {
		mustCommit(t, d, numbered(i)...)
	}
	d.measureDisk()
	d.updateReserve()
	mustClose(t, d)

	disk.fill(10_000) // A little space is left, but not enough to open the store.
	d = mustOpen(t, cfg)
	if got := survivors(t, d); !d.Low() || got != 50 {
		t.Errorf("on a full disk Low is %v, and %d groups of 50 are there", d.Low(), got)
	}
	mustCommit(t, d, goneRange("00000", "00040"))
	disk.fill(100)
	table, err := d.files.Create("db/999999.sst", compactionCategory)
	if err != nil {
		t.Fatal(err)
	}
	_, err = table.Write(make([]byte, 200))
	if err == nil {
		err = table.Sync()
	}
	d.backgroundError(err)
	if !errors.Is(err, ErrFull) || d.pacer.until.Load() == 0 { // ErrFull is not a fault.
		t.Errorf("a compaction on a full disk: %v, want ErrFull; the next one may begin at %d", err, d.pacer.until.Load())
	}
	disk.fill(1 << 20)
	mustClose(t, d)

	disk.fill(0)
	if _, err := Open(cfg); !errors.Is(err, ErrFull) {
		t.Errorf("with nothing kept back: %v, want ErrFull", err)
	}
	disk.fill(64 << 20)
	mustClose(t, mustOpen(t, cfg))
}

func TestReserve_IsNotRecreatedImmediately(t *testing.T) {
	disk := &smallDisk{FS: vfs.NewMem(), room: 64 << 20, taken: map[string]int64{}}
	cfg := small(disk)
	cfg.MinFreeBytes = 1 << 20
	cfg.Logger = slog.New(slog.DiscardHandler)
	d := mustOpen(t, cfg)
	for free := int64(0); free < 4*d.cfg.reserveBytes(); free += 64 << 10 {
		disk.fill(free)
		var kept, low []bool
		for range 4 {
			d.measureDisk()
			low = append(low, d.Low())
			d.updateReserve()
			_, err := disk.Stat("db/" + reserveFile)
			kept = append(kept, err == nil)
		}
		if kept[2] != kept[1] || kept[3] != kept[2] || !low[0] && low[3] {
			t.Errorf("with %d bytes free the reserve is there: %v, and the disk is low: %v", free, kept, low)
		}
	}
	disk.fill(0) // Now the reserve is needed for deletions.
	d.measureDisk()
	d.updateReserve()
	mustCommit(t, d, goneRange("a", "b"))
	d.measureDisk()
	if d.freeBytes.Load() < d.cfg.openingBytes() {
		t.Errorf("%d bytes are free, want what was kept back", d.freeBytes.Load())
	}
	mustClose(t, d)
}
