package cli

import (
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/host"
	"kith.example/internal/backup"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
	"kith.example/storage/objects/objectstest"
)

// pastClock starts at a given time, so that a stored data directory never expires.
type pastClock struct {
	host.Clock
	start time.Time
}

func (c pastClock) Now() time.Time         { return c.start.Add(c.Elapsed()) }
func (pastClock) Status() host.ClockStatus { return host.ClockStatus{} }

// If this test fails, add a migration. Never replace the archives; see test/compatibility/README.md.
func TestCompatibility_OpensEarlierData(t *testing.T) {
	t.Parallel()
	archives, _ := filepath.Glob("../../test/compatibility/*/data.tar.gz") // The pattern is valid.
	if len(archives) == 0 {
		t.Fatal("no archives found")
	}
	for _, archive := range archives {
		dir := t.TempDir()
		must(t, exec.Command("tar", "--no-same-owner", "-C", dir, "-xzf", archive).Run())
		written, err := os.Stat(filepath.Join(dir, datadir.Store))
		must(t, err)
		cfg := servertest.Config(t, dir)
		cfg.Clock = pastClock{host.SystemClock(), written.ModTime().Add(time.Minute)}
		started, err := servertest.Start(t, cfg)
		must(t, err)
		s := &testServer{started}

		chat := s.OpenDirect(t)
		s.SendText(t, "ann", chat, "after the upgrade")
		if texts := slices.Collect(maps.Values(s.History(t, chat))); !slices.Contains(texts, "before the upgrade") {
			t.Errorf("%s: history = %q", archive, texts)
		}
		must(t, (&FilesCheckCmd{AdminFlags: s.adminFlags(), Read: true}).Execute(io.Discard))
		s.Close(t)
		var report strings.Builder
		if err := (&VerifyCmd{Dir: dir, Most: 10}).Execute(&report, &report); err != nil {
			t.Errorf("%s: %v\n%s", archive, err, &report)
		}
	}
}

func TestCompatibility_RestoresEarlierBackups(t *testing.T) {
	t.Parallel()
	archives, _ := filepath.Glob("../../test/compatibility/*/backups-*.tar.gz") // The pattern is valid.
	if len(archives) == 0 {
		t.Fatal("no archives found")
	}
	for _, archive := range archives {
		dir := t.TempDir()
		must(t, exec.Command("tar", "--no-same-owner", "-C", dir, "-xzf", archive).Run())
		manifest, err := backup.ReadManifest(filepath.Join(dir, "dir", "old"))
		must(t, err)
		keys := withKeys(filepath.Join(dir, "saved.key"))
		restore := func(t *testing.T, flags StoreFlags, named string) {
			must(t, (&VerifyCmd{StoreFlags: flags, UnlockFlags: keys, Dir: named}).Execute(io.Discard, io.Discard))
			for _, src := range []string{named, ""} { // Without a source, it restores the destination's latest point.
				dest, _ := mustRestore(t, RestoreCmd{StoreFlags: flags, UnlockFlags: keys, Src: src})
				wantEarlierBackup(t, dest, manifest.At)
			}
		}
		t.Run(filepath.Base(archive)+"/directory", func(t *testing.T) {
			restore(t, StoreFlags{Set: []string{"backup.dir=" + filepath.Join(dir, "dir")}}, filepath.Join(dir, "dir", "old"))
		})
		t.Run(filepath.Base(archive)+"/S3", func(t *testing.T) {
			s3 := objectstest.NewServer(t)
			must(t, os.CopyFS(s3.Dir, os.DirFS(filepath.Join(dir, "bucket", "kith"))))
			restore(t, StoreFlags{Set: bucketSettings("backup", s3.Config)}, "s3:old")
		})
	}
}

// wantEarlierBackup starts a restored server soon after its backup was made, and checks its message and its file.
func wantEarlierBackup(t *testing.T, dir string, at time.Time) {
	t.Helper()
	cfg := servertest.Config(t, dir)
	cfg.Clock = pastClock{host.SystemClock(), at.Add(time.Hour)}
	started, err := servertest.Start(t, cfg)
	must(t, err)
	s := &testServer{started}
	defer s.Close(t)
	if texts := slices.Collect(maps.Values(s.History(t, s.OpenDirect(t)))); !slices.Contains(texts, "before the upgrade") {
		t.Errorf("history = %q", texts)
	}
	if !datadir.HasAnyFile(filepath.Join(dir, datadir.Files, datadir.Objects)) {
		t.Error("the sticker's file is missing")
	}
	must(t, (&FilesCheckCmd{AdminFlags: s.adminFlags(), Read: true}).Execute(io.Discard))
}
