package backup

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"kith/internal/datadir"
	"kith/storage/objects/objectstest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestBucket_PartialUploadIsNotABackup(t *testing.T) {
	server := objectstest.NewServer(t)
	dir := t.TempDir()
	ctx := t.Context()
	s, err := OpenBucket(server.Config)
	must(t, err)
	b := Info{Name: "до upgrade+1?#%", At: time.Now()}
	must(t, errors.Join(os.WriteFile(filepath.Join(dir, "a"), []byte("rows"), 0o600), b.WriteManifest(dir), s.Upload(ctx, dir, b)))
	must(t, s.uploadData(ctx, dir, b.At.UTC().Format(NameLayout)+"_crashed"))
	must(t, os.Symlink("unreadable", filepath.Join(dir, "z")))
	if err := s.Upload(ctx, dir, Info{Name: "failed", At: b.At.Add(-2 * abandonedAfter)}); err == nil {
		t.Error("an upload with an unreadable file succeeded")
	}
	if all, err := s.list(ctx); err != nil || len(all) != 1 || all[0].Name != b.Name {
		t.Fatalf("list = %+v, %v; want only the complete backup", all, err)
	}
	var left []string
	for i, later := range []time.Duration{uploadTimeout, abandonedAfter + time.Hour} {
		must(t, s.DeleteAbandoned(ctx, b.At.Add(later)))
		left, _ = filepath.Glob(filepath.Join(server.Dir, dataDir, b.At.UTC().Format(NameLayout)+"*", "a"))
		if len(left) != 2-i {
			t.Fatalf("after %v the bucket has %v, want %d uploads", later, left, 2-i)
		}
	}
	_, err = s.Download(ctx, b.Name, t.TempDir())
	must(t, errors.Join(err, os.Remove(left[0])))
	if _, err := s.Download(ctx, b.Name, t.TempDir()); !errors.Is(err, ErrIncomplete) {
		t.Errorf("Download without an object = %v, want ErrIncomplete", err)
	}
}

func TestSyncErasures_ConcurrentWritersLoseNothing(t *testing.T) {
	s, err := OpenBucket(objectstest.S3(t))
	must(t, err)
	const writers = 3
	var group errgroup.Group
	for user := range uint64(writers) {
		group.Go(func() error {
			_, err := s.SyncErasures(t.Context(), []datadir.Erasure{{At: 1, User: user, Tenant: "demo"}})
			return err
		})
	}
	must(t, group.Wait())
	if all, err := s.SyncErasures(t.Context(), nil); err != nil || len(all) != writers {
		t.Errorf("the list is %v, %v; want %d entries", all, err, writers)
	}
}
