package storage

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/kv"
)

func TestScratch_NeverAheadOfStoreAfterPowerCut(t *testing.T) {
	disk := vfs.NewCrashableMem()
	d := mustOpen(t, Config{FS: disk, Dir: "store", Keys: testKeys})
	defer mustClose(t, d)
	s, err := OpenScratch(Config{FS: disk, Dir: "index"}, d)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := d.Apply([]kv.Write{row("message", "hello")}); err != nil {
		t.Fatal(err)
	}
	if err := s.Commit([]kv.Write{row("hello", "message")}); err != nil {
		t.Fatal(err)
	}
	after := mustOpen(t, Config{FS: disk.CrashClone(vfs.CrashCloneCfg{}), Dir: "store", Keys: testKeys})
	defer mustClose(t, after)
	view := after.Snapshot()
	defer view.Close()
	if got := dump(t, view); got != "message=hello " {
		t.Errorf("the store has %q, want the row from which the scratch was computed", got)
	}
}
