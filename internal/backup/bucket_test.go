package backup

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"kith.example/actors/entity"
	"kith.example/internal/datadir"
	"kith.example/storage/objects/objectstest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A bucketFixture backs up one directory to a bucket.
type bucketFixture struct {
	*Bucket
	t       *testing.T
	objects string // the S3 server's directory
	dir     string
}

func newBucketFixture(t *testing.T) *bucketFixture {
	server := objectstest.NewServer(t)
	s, err := OpenBucket(server.Config)
	must(t, err)
	return &bucketFixture{s, t, server.Dir, t.TempDir()}
}

func (fx *bucketFixture) write(name, text string) {
	must(fx.t, os.WriteFile(filepath.Join(fx.dir, name), []byte(text), 0o600))
}

// upload runs all steps of a backup except Finish.
func (fx *bucketFixture) upload(name string) (Upload, []Set) {
	fx.t.Helper()
	existing, err := Repository{Bucket: fx.Bucket}.List(fx.t.Context())
	must(fx.t, err)
	u, err := fx.Begin(fx.t.Context(), Info{Name: name, At: time.Now(), FilesInS3: true}, existing)
	must(fx.t, err)
	set, err := fx.UploadSet(fx.t.Context(), u, "a", entity.AllShards, fx.dir)
	must(fx.t, err)
	return u, []Set{set}
}

func (fx *bucketFixture) backUp(name string) Info {
	fx.t.Helper()
	u, sets := fx.upload(name)
	must(fx.t, fx.Finish(fx.t.Context(), u, sets))
	b, err := fx.readManifest(fx.t.Context(), name)
	must(fx.t, err)
	return b
}

func (fx *bucketFixture) remove(b Info) {
	fx.t.Helper()
	must(fx.t, errors.Join(fx.delete(fx.t.Context(), b), fx.DeleteUnused(fx.t.Context(), time.Now())))
}

// download returns the content of a backup's files, in the order of their names.
func (fx *bucketFixture) download(name string) (string, error) {
	dirs, err := fx.Download(fx.t.Context(), name, fx.t.TempDir(), nil)
	if err != nil {
		return "", err
	}
	paths, _ := filepath.Glob(filepath.Join(dirs[0], "*"))
	var all []string
	for _, path := range paths {
		text, _ := os.ReadFile(path)
		all = append(all, string(text))
	}
	return strings.Join(all, " "), nil
}

func (fx *bucketFixture) wantContent(name, want string) {
	fx.t.Helper()
	if got, err := fx.download(name); got != want {
		fx.t.Errorf("backup %s has %q, %v; want %q", name, got, err, want)
	}
}

func (fx *bucketFixture) storedKeys() []string {
	keys, err := fx.listKeys(fx.t.Context(), objectsDir, uploadsDir, manifestsDir, fullDataDir, fullManifestsDir)
	must(fx.t, err)
	return slices.Sorted(maps.Keys(keys))
}

func TestBucket_SharesUnchangedFilesUntilTheLastBackupIsDeleted(t *testing.T) {
	fx := newBucketFixture(t)
	fx.write("a", "kept")
	fx.write("b", "old")
	first := fx.backUp("до upgrade+1?#%")
	fx.write("b", "newer")
	second := fx.backUp("second")
	if got := second.Sets[0]; got.Uploaded != 5 || got.Bytes != 9 {
		t.Errorf("the second backup uploaded %d of %d bytes, want 5 of 9", got.Uploaded, got.Bytes)
	}
	fx.wantContent(first.Name, "kept old")
	fx.remove(first)
	fx.wantContent("second", "kept newer")
	if got := fx.storedKeys(); len(got) != 4 {
		t.Errorf("the bucket has %v, want a manifest, an index and two files", got)
	}
	fx.remove(second)
	if got := fx.storedKeys(); len(got) > 0 {
		t.Errorf("the bucket still has %v", got)
	}
}

func TestBucket_InterruptedUploadIsNotABackup(t *testing.T) {
	fx := newBucketFixture(t)
	fx.write("a", "kept")
	fx.backUp("first")
	complete := fx.storedKeys()
	fx.write("b", "new")
	fx.upload("crashed")
	running := fx.storedKeys()
	aborted, _ := fx.upload("aborted")
	fx.Abort(aborted)
	for later, want := range [][]string{running, complete} {
		must(t, fx.DeleteUnused(t.Context(), time.Now().Add(uploadTimeout+time.Duration(later)*abandonedAfter)))
		if got := fx.storedKeys(); !slices.Equal(got, want) {
			t.Errorf("cleanup %d leaves %v, want %v", later, got, want)
		}
	}
	if all, err := fx.list(t.Context()); err != nil || len(all) != 1 {
		t.Errorf("list = %+v, %v; want only the complete backup", all, err)
	}
	fx.wantContent("first", "kept")
}

func TestBucket_UploadFailsIfItsBaseIsDeleted(t *testing.T) {
	fx := newBucketFixture(t)
	fx.write("a", "shared")
	base := fx.backUp("base")
	u, sets := fx.upload("second")
	fx.remove(base)
	if err := fx.Finish(t.Context(), u, sets); !errors.Is(err, errBaseDeleted) {
		t.Errorf("Finish = %v, want errBaseDeleted", err)
	}
}

func TestBucket_DetectsMissingAndForeignObjects(t *testing.T) {
	fx := newBucketFixture(t)
	fx.write("a", "rows")
	first := fx.backUp("first")
	object := filepath.Join(fx.objects, objectsDir, first.UploadID, "0", "a")
	for _, damage := range []func() error{func() error { return os.WriteFile(object, []byte("rowz"), 0o600) }, func() error { return os.Remove(object) }} {
		must(t, damage())
		if _, err := fx.download("first"); !errors.Is(err, ErrIncomplete) {
			t.Errorf("Download = %v, want ErrIncomplete", err)
		}
	}
	second := fx.backUp("second")
	fx.wantContent("second", "rows")

	must(t, os.Rename(filepath.Join(fx.objects, indexKey(first.UploadID, 0)), filepath.Join(fx.objects, indexKey(second.UploadID, 0))))
	if _, err := fx.download("second"); err == nil || !strings.Contains(err.Error(), "another backup") {
		t.Errorf("Download with the index of another backup = %v, want an error that says so", err)
	}
	before := fx.storedKeys()
	if err := fx.DeleteUnused(t.Context(), time.Now()); err == nil || !slices.Equal(fx.storedKeys(), before) {
		t.Errorf("DeleteUnused = %v; want an error, and no change while an index is damaged", err)
	}
}

func TestBucket_KeepsAndRestoresFullCopies(t *testing.T) {
	fx := newBucketFixture(t)
	const id = "2026-01-02-030405_ID"
	must(t, errors.Join(
		fx.s3.Put(t.Context(), fullManifestsDir+"old.json", []byte(`{"name":"old","parts":1,"bytes":4,"files_in_s3":true,"upload_id":"`+id+`"}`)),
		fx.s3.Put(t.Context(), fullDataDir+id+"/a", []byte("rows")),
		fx.s3.Put(t.Context(), fullDataDir+id+"/b", []byte("manifest")),
	))
	fx.write("a", "new")
	fx.remove(fx.backUp("new"))
	fx.wantContent("old", "rows manifest")
	must(t, fx.s3.Delete(t.Context(), fullDataDir+id+"/a"))
	if _, err := fx.download("old"); !errors.Is(err, ErrIncomplete) {
		t.Errorf("Download without an object = %v, want ErrIncomplete", err)
	}
	old, err := fx.readManifest(t.Context(), "old")
	must(t, err)
	fx.remove(old)
	if got := fx.storedKeys(); len(got) > 0 {
		t.Errorf("the bucket still has %v", got)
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
