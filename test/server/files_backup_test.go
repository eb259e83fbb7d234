package server_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
	"kith.example/internal/service/files"
	"kith.example/storage/objects"
	"kith.example/storage/objects/objectstest"
)

// checkFiles runs kith files check.
func (s *testServer) checkFiles(t testing.TB, deleteUnnamed bool) (done files.CheckResult, failed error) {
	t.Helper()
	var out bytes.Buffer
	failed = (&cli.FilesCheckCmd{AdminFlags: s.adminFlags(), Delete: deleteUnnamed, JSON: true}).Execute(&out)
	if err := json.Unmarshal(out.Bytes(), &done); err != nil {
		t.Fatal(failed, err)
	}
	return done, failed
}

// awaitObjects waits until the objects in a files directory have exactly the given contents.
func awaitObjects(t *testing.T, dir string, want ...string) {
	t.Helper()
	for began := time.Now(); ; time.Sleep(servertest.PollInterval) {
		got := slices.Sorted(maps.Keys(objectFiles(t, dir)))
		if slices.Equal(got, want) {
			return
		}
		if time.Since(began) > servertest.Timeout {
			t.Fatalf("the objects are %q, want %q", got, want)
		}
	}
}

func TestFilesBackup_RestoresFilesWithRows(t *testing.T) {
	t.Parallel()
	old := t.TempDir()
	s := startServer(t, filepath.Join(t.TempDir(), "data"), "files.dir="+old)
	ref := s.sendDocument(t, "ann", s.OpenDirect(t), "letter")
	backup, said := s.backUp(t, "now")
	if !strings.Contains(said, "It contains 1 uploaded file (38 B)") {
		t.Errorf("kith backup printed %s", said)
	}
	original, err := os.Stat(objectFiles(t, old)["letter"])
	must(t, err)
	if linked, err := os.Stat(objectFiles(t, filepath.Join(backup, datadir.Files))["letter"]); err != nil || !os.SameFile(original, linked) {
		t.Errorf("the object in the backup is no link: %v", err)
	}
	s.Close(t)
	restored := ""
	for _, c := range []cli.RestoreCmd{
		{Src: backup, Salvage: true}, {Src: backup, FilesDir: t.TempDir()}, {Src: s.Dir, FilesFrom: old}, {Src: backup}, {Src: "the last one"},
	} {
		c.Dest = s.newDataDirWithKeys(t)
		if c.Src == "the last one" {
			c.Src = filepath.Join(restored, datadir.Store)
		}
		must(t, c.Execute(io.Discard, io.Discard))
		again := startServer(t, c.Dest, "files.dir="+c.FilesDir)
		if got, err := again.download(t, "ann", ref); got != "letter" {
			t.Errorf("after %+v the file is %q: %v", c, got, err)
		}
		again.Close(t)
		restored = c.Dest
	}
	// Restore in place, as the help text describes: remove only the store.
	must(t, os.RemoveAll(filepath.Join(restored, datadir.Store)))
	var hints bytes.Buffer
	must(t, (&cli.RestoreCmd{Src: backup, Dest: restored}).Execute(io.Discard, &hints))
	if !strings.Contains(hints.String(), "kith files check") {
		t.Errorf("a restore among other files says %q", hints.String())
	}
}

// Each upload replaces an identical file, whose object is deleted within milliseconds.
func TestFilesBackup_MissesNoObjectDuringDeduplication(t *testing.T) {
	t.Parallel()
	s := startServer(t, filepath.Join(t.TempDir(), "data"))
	var over atomic.Bool
	var uploading sync.WaitGroup
	users := []string{"ann", "bob", "cat"}
	for _, user := range users {
		s.Upload(t, user, "same", "of "+user)
		uploading.Go(func() {
			for !over.Load() {
				s.Upload(t, user, "same", "of "+user)
			}
		})
	}
	var backups []string
	for i := range 5 {
		backup, said := s.backUp(t, fmt.Sprint(i))
		backups = append(backups, backup)
		if strings.Contains(said, "lost") {
			t.Errorf("kith backup printed %s", said)
		}
		if done, err := s.checkFiles(t, true); err != nil || done.Deleted > 0 {
			t.Errorf("a check finds %+v", done)
		}
	}
	over.Store(true)
	uploading.Wait()
	for _, backup := range backups {
		data := s.newDataDirWithKeys(t)
		must(t, restore(backup, data))
		again := startServer(t, data)
		again.AwaitSettled()
		// A consumer deletes the duplicates that were in flight, and AwaitSettled does not wait for consumers.
		var done files.CheckResult
		var err error
		servertest.Eventually(t, "the duplicates are deleted", func() bool {
			done, err = again.checkFiles(t, false)
			return done.Unnamed.Objects == 0 || done.Missing.Objects > 0
		})
		if err != nil || done.Objects < int64(len(users)) {
			t.Errorf("the backup %s has %+v", filepath.Base(backup), done)
		}
		again.Close(t)
	}
}

func TestFilesBackup_RestoreDeletesFilesOfErasedUser(t *testing.T) {
	t.Parallel()
	s := startServer(t, filepath.Join(t.TempDir(), "data"))
	ab := s.OpenDirect(t)
	s.sendDocument(t, "ann", ab, "of ann")
	s.Upload(t, "ann", "unsent", "unsent, of ann")
	s.sendDocument(t, "bob", ab, "of bob")
	backup, _ := s.backUp(t, "before")
	learnObjectKeys(t)
	s.erase(t, "ann")
	awaitObjects(t, s.Config.FilesDir(), "of bob")
	data := s.newDataDirWithKeys(t)
	must(t, restore(backup, data))
	awaitObjects(t, filepath.Join(data, datadir.Files), "of ann", "of bob", "unsent, of ann")
	awaitObjects(t, startServer(t, data).Config.FilesDir(), "of bob")
}

func TestFilesBackup_OmitsOrphansAndReportsLosses(t *testing.T) {
	t.Parallel()
	s := startServer(t, filepath.Join(t.TempDir(), "data"))
	s.Upload(t, "ann", "a", "kept")
	s.Upload(t, "ann", "b", "lost")
	s.AwaitSettled()
	must(t, os.Remove(objectFiles(t, s.Config.FilesDir())["lost"]))
	s.addOrphanObject(t, strings.Repeat("0", 32), "stray", 0)
	backup, said := s.backUp(t, "now")
	awaitObjects(t, filepath.Join(backup, datadir.Files), "kept")
	if !strings.Contains(said, "damaged files: 1.") {
		t.Errorf("kith backup printed %s", said)
	}
}

func TestFilesBackup_VerifyAndRestoreRejectMissingFiles(t *testing.T) {
	t.Parallel()
	s := startServer(t, filepath.Join(t.TempDir(), "data"), "files.dir="+t.TempDir())
	s.Upload(t, "ann", "a", "kept")
	s.Upload(t, "ann", "b", "harmed")
	s.clientFor(t, "ann").beginUpload(9)
	s.AwaitSettled()
	for name, c := range map[string]struct {
		harm func(dir, object string) error
		want string
	}{
		"whole": {func(_, _ string) error { return nil }, "problems: 0"},
		"one":   {func(_, object string) error { return os.Remove(object) }, "problems: 1"},
		"all":   {func(dir, _ string) error { return os.RemoveAll(dir) }, "problems: 2"},
		"shorter": {func(_, object string) error {
			return errors.Join(os.Remove(object), os.WriteFile(object, []byte("h"), 0o600))
		}, "problems: 1"},
	} {
		backup, _ := s.backUp(t, name)
		dir := filepath.Join(backup, datadir.Files)
		must(t, c.harm(dir, objectFiles(t, dir)["harmed"]))
		var out bytes.Buffer
		if err := (&cli.VerifyCmd{Dir: backup, Most: 9}).Execute(&out, io.Discard); (err == nil) != (name == "whole") ||
			!strings.Contains(out.String(), c.want) {
			t.Errorf("%s: verify says %q and %v, want %s", name, &out, err, c.want)
		}
		if err := restore(backup, s.newDataDirWithKeys(t)); (err == nil) != (name == "whole") {
			t.Errorf("%s: restore says %v", name, err)
		}
		must(t, (&cli.RestoreCmd{Src: backup, Dest: s.newDataDirWithKeys(t), NoVerify: true}).Execute(io.Discard, io.Discard))
	}
	s.Close(t)
	var out bytes.Buffer
	if err := (&cli.VerifyCmd{Dir: s.Dir}).Execute(&out, io.Discard); err != nil || !strings.Contains(out.String(), "were not checked") {
		t.Errorf("with the files in another place, verify says %q and %v", &out, err)
	}
	must(t, os.Remove(objectFiles(t, s.Config.FilesDir())["harmed"]))
	if err := (&cli.RestoreCmd{Src: s.Dir, Dest: s.newDataDirWithKeys(t), FilesFrom: s.Config.FilesDir()}).Execute(io.Discard, io.Discard); err == nil {
		t.Error("a restore with --files-from does not notice a lost file")
	}
}

// addOrphanObject stores an object of the given age that no row refers to.
func (s *testServer) addOrphanObject(t *testing.T, object, content string, age time.Duration) {
	t.Helper()
	store, err := objects.Folder(filepath.Join(s.Config.FilesDir(), datadir.Objects))
	must(t, err)
	path := filepath.Join(t.TempDir(), "stray")
	must(t, os.WriteFile(path, []byte(content), 0o600))
	must(t, store.Put(t.Context(), files.Name(1, object), path))
	must(t, os.Chtimes(objectFiles(t, s.Config.FilesDir())[content], time.Time{}, time.Now().Add(-age)))
}

func TestFilesBackup_OmitsS3Objects(t *testing.T) {
	t.Parallel()
	bucket := objectstest.NewServer(t)
	c := bucket.Config
	settings := []string{
		"files.s3.url=" + c.URL,
		"files.s3.bucket=" + c.Bucket,
		"files.s3.access_key=" + c.AccessKey,
		"files.s3.secret_key_file=" + c.SecretKeyFile,
	}
	s := startServer(t, filepath.Join(t.TempDir(), "data"), settings...)
	ref := s.Upload(t, "ann", "a", "before")
	backup, said := s.backUp(t, "now")
	if _, err := os.Stat(filepath.Join(backup, datadir.Files)); err == nil || !strings.Contains(said, "they are stored in S3") {
		t.Errorf("the backup has files: %t; kith backup printed %s", err == nil, said)
	}
	s.Upload(t, "ann", "b", "afterwards")
	s.Close(t)
	all, err := filepath.Glob(filepath.Join(bucket.Dir, "1", "*"))
	must(t, err)
	for _, path := range all {
		must(t, os.Chtimes(path, time.Time{}, time.Now().Add(-2*time.Hour)))
	}
	data := s.newDataDirWithKeys(t)
	must(t, restore(backup, data))
	again := startServer(t, data, settings...)
	if done, err := again.checkFiles(t, true); err != nil || done.Deleted != 1 || done.Unnamed.Bytes != storedBytes("afterwards") {
		t.Errorf("the check has found %+v: %v", done, err)
	}
	if got, err := again.download(t, "ann", ref); got != "before" {
		t.Errorf("the file is %q: %v", got, err)
	}
	other := s.newDataDirWithKeys(t)
	must(t, restore(backup, other))
	servertest.Eventually(t, "a start with another prefix is refused", func() bool {
		wrong, err := tryStartServer(t, other, append(settings, "files.s3.prefix=another/")...)
		if err == nil { // The start succeeds if the bucket answers too late.
			wrong.Close(t)
		}
		return err != nil && strings.Contains(err.Error(), "no objects under its prefix")
	})
	bucket.Stop()
	if err := (&cli.FilesCheckCmd{AdminFlags: again.adminFlags()}).Execute(io.Discard); err == nil || strings.Contains(err.Error(), "cannot be downloaded") {
		t.Errorf("a check without S3: %v, want its error", err)
	}
}
