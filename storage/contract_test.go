package storage

import (
	"bytes"
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/kv"
)

// Builds of contract 1 cannot parse the line, so a node that may be rolled back must not have it.
func TestRaiseContract_LeavesContractOneUnmarked(t *testing.T) {
	fs := vfs.NewMem()
	db := mustOpen(t, Config{FS: fs, Dir: "db"})
	defer mustClose(t, db)
	for _, step := range []struct {
		contract uint32
		marked   bool
	}{{1, false}, {2, true}, {1, true}} {
		if err := db.RaiseContract(step.contract); err != nil {
			t.Fatal(err)
		}
		if got := read(t, fs, "db/KITH"); bytes.Contains(got, []byte("\ncontract ")) != step.marked {
			t.Errorf("after RaiseContract(%d), the identity is %q", step.contract, got)
		}
	}
}

func TestOpen_RejectsNewerContract(t *testing.T) {
	fs := vfs.NewMem()
	cfg := small(fs)
	db := mustOpen(t, cfg)
	if err := errors.Join(db.RaiseContract(kv.Contract+1), db.Checkpoint("copy")); err != nil {
		t.Fatal(err)
	}
	mustClose(t, db)
	for _, dir := range []string{"db", "copy"} {
		before := read(t, fs, dir+"/KITH")
		cfg.Dir = dir
		if _, err := Open(cfg); !errors.Is(err, ErrNewer) {
			t.Errorf("Open(%s) = %v, want ErrNewer", dir, err)
		}
		if got := read(t, fs, dir+"/KITH"); !bytes.Equal(got, before) {
			t.Errorf("the identity in %s became %q", dir, got)
		}
	}
}
