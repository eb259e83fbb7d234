package storage

import (
	"bytes"
	"math/rand/v2"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"kith.example/storage/kv"
)

func TestBufferedTable_BatchesWrites(t *testing.T) {
	mem := vfs.NewMem()
	var writes atomic.Int64
	count := errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileWrite && isTable(op.Path) {
			writes.Add(1)
		}
		return nil
	})
	cfg := small(errorfs.Wrap(mem, count))
	cfg.MemTableBytes = 8 << 20
	d := mustOpen(t, cfg)
	random := rand.NewChaCha8([32]byte{})
	for n := range 20 { // 2 MB in all
		val := make([]byte, 100<<10)
		_, _ = random.Read(val) // It never fails.
		mustCommit(t, d, kv.Write{Key: []byte{byte(n)}, Val: val})
	}
	if err := d.db.Flush(); err != nil {
		t.Fatal(err)
	}
	mustClose(t, d)
	names, err := mem.List("db")
	if err != nil {
		t.Fatal(err)
	}
	size := int64(0)
	for _, name := range names {
		if !isTable(name) {
			continue
		}
		info, err := mem.Stat("db/" + name)
		if err != nil {
			t.Fatal(err)
		}
		size += info.Size()
	}
	if n := writes.Load(); size < 2_000_000 || n == 0 || size/n < tableWriteBytes/2 {
		t.Errorf("%d bytes of tables were written in %d pieces", size, n)
	}
}

func TestBufferedTable_FlushesToFile(t *testing.T) {
	want := bytes.Repeat([]byte("0123456789"), tableWriteBytes/8) // more than one piece
	for name, end := range map[string]func(vfs.File) error{
		"Sync":     vfs.File.Sync,
		"SyncData": vfs.File.SyncData,
		"SyncTo": func(f vfs.File) error {
			_, err := f.SyncTo(int64(len(want)))
			return err
		},
		"Close": vfs.File.Close,
	} {
		mem := vfs.NewMem()
		raw, err := mem.Create("table", vfs.WriteCategoryUnspecified)
		if err != nil {
			t.Fatal(err)
		}
		f := createTable(raw)
		for part := range bytes.SplitSeq(want, []byte("9")) {
			if len(part) == 0 {
				break
			}
			if n, err := f.Write(append(bytes.Clone(part), '9')); err != nil || n != len(part)+1 {
				t.Fatal(n, err)
			}
		}
		if err := end(f); err != nil {
			t.Fatal(err)
		}
		if got, err := measure(mem, "table", -1); err != nil || got.bytes != int64(len(want)) {
			t.Errorf("after %s the file has %d bytes of %d, %v", name, got.bytes, len(want), err)
		}
	}
}
