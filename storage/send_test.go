package storage

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/keyring"
	"kith.example/storage/kv"
)

func mustApply(t *testing.T, d *DB, group ...kv.Write) {
	t.Helper()
	if err := d.Apply(group); err != nil {
		t.Fatal(err)
	}
}

func TestApply_VisibleAtOnceAndDurableAfterSync(t *testing.T) {
	disk := vfs.NewCrashableMem()
	d := mustOpen(t, small(disk))
	defer mustClose(t, d)
	afterCut := func() string {
		left := mustOpen(t, small(disk.CrashClone(vfs.CrashCloneCfg{})))
		defer mustClose(t, left)
		return dump(t, left)
	}
	mustCommit(t, d, row("a", "1"))
	mustApply(t, d, gone("a"), row("b", "2"))
	view := d.Snapshot()
	if got, err := dump(t, view), view.Close(); got != "b=2 " || err != nil {
		t.Errorf("the view has %q (%v), want the applied group", got, err)
	}
	if got := afterCut(); got != "a=1 " {
		t.Errorf("a power cut before Sync leaves %q, want the last commit", got)
	}
	if err := d.Sync(); err != nil {
		t.Fatal(err)
	}
	if got := afterCut(); got != "b=2 " {
		t.Errorf("a power cut after Sync leaves %q, want the applied group", got)
	}
	mustApply(t, d, row("c", "3"))
	mustCommit(t, d, row("d", "4"))
	if got := afterCut(); got != "b=2 c=3 d=4 " {
		t.Errorf("a power cut after a commit leaves %q, want the group before it, too", got)
	}
}

// sentRows lists the rows of the store that sent sends. Some are in a table, and the last one was never synced.
const sentRows = "a=1 b=2 c=3 "

// sent returns the stream that Send writes, and the start and end offsets of each file in the stream.
func sent(t *testing.T) (stream []byte, files map[string][2]int) {
	dir := t.TempDir()
	d := mustOpen(t, onDisk(filepath.Join(dir, "db")))
	defer mustClose(t, d)
	mustCommit(t, d, row("a", "1"))
	compactEverything(t, d)
	mustCommit(t, d, row("b", "2"))
	mustApply(t, d, row("c", "3"))
	var out bytes.Buffer
	if err := d.Send(&out, filepath.Join(dir, "checkpoint")); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "checkpoint")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the checkpoint is still there (%v)", err)
	}
	files = map[string][2]int{}
	rest := bytes.NewReader(out.Bytes())
	for in := tar.NewReader(rest); ; {
		file, err := in.Next()
		if err == io.EOF {
			return out.Bytes(), files
		} else if err != nil {
			t.Fatal(err)
		}
		at := out.Len() - rest.Len()
		files[file.Name] = [2]int{at, at + int(file.Size)}
	}
}

// received creates a store from a stream, and returns its rows and incarnation.
func received(t *testing.T, stream []byte) (rows string, incarnation uint64, err error) {
	dir := filepath.Join(t.TempDir(), "db")
	keys := keyring.InMemory() // Each node has its own keyring.
	if err := Receive(bytes.NewReader(stream), Location{dir, keys}, 77); err != nil {
		if _, statErr := os.Stat(filepath.Join(dir, identityFile)); statErr == nil {
			t.Errorf("a copy has its identity after the error %v", err)
		}
		return "", 0, err
	}
	cfg := onDisk(dir)
	cfg.Keys = keys
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.Fatal = func(error) {} // The read also returns the error.
	d, err := Open(cfg)
	if err != nil {
		return "", 0, err
	}
	err = d.Scan(nil, nil, false, func(key, val []byte) bool {
		rows += string(key) + "=" + string(val) + " "
		return true
	})
	return rows, d.Incarnation(), errors.Join(err, d.Close())
}

func TestReceive_HasAllAppliedWrites(t *testing.T) {
	stream, _ := sent(t)
	if rows, incarnation, err := received(t, stream); rows != sentRows || incarnation != 77 || err != nil {
		t.Errorf("the copy has %q and the incarnation %d (%v), want %q and 77", rows, incarnation, err, sentRows)
	}
}

func TestReceive_RejectsTruncatedStream(t *testing.T) {
	stream, files := sent(t)
	const header = 512
	for name, at := range files {
		for _, end := range []int{at[0] - header, at[0] - 1, at[1] - 1} {
			if rows, _, err := received(t, stream[:end]); err == nil {
				t.Errorf("a stream that ends at byte %d, near %s, has made a store with %q", end, name, rows)
			}
		}
	}
}

func TestReceive_DamagedStreamYieldsNoWrongRows(t *testing.T) {
	stream, files := sent(t)
	for name, at := range files {
		for _, place := range []int{at[0] - 500, at[0], (at[0] + at[1]) / 2, at[1] - 20} {
			damaged := bytes.Clone(stream)
			damaged[place] ^= 0x10
			if rows, _, err := received(t, damaged); err == nil && rows != sentRows {
				t.Errorf("with another byte %d in %s the copy has %q, want an error or %q", place-at[0], name, rows, sentRows)
			}
		}
	}
}

func TestReceive_RejectsPathTraversal(t *testing.T) {
	for _, name := range []string{"../escaped", "..", "/escaped", "below/escaped"} {
		var stream bytes.Buffer
		out := tar.NewWriter(&stream)
		if err := errors.Join(out.WriteHeader(&tar.Header{Name: name}), out.Close()); err != nil {
			t.Fatal(err)
		}
		if _, _, err := received(t, stream.Bytes()); err == nil || !strings.Contains(err.Error(), "invalid file name") {
			t.Errorf("the error for %q is %v, want the name to be refused", name, err)
		}
	}
}
