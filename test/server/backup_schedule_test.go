package server_test

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/actors/host"
	"kith.example/internal/backup"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
	"kith.example/storage/objects/objectstest"
)

const dailyBackups = "backup.schedule=@every 24h"

// awaitBackups waits until the server lists count backups, and returns them.
func (s *testServer) awaitBackups(t *testing.T, count int) (all []backup.Info) {
	t.Helper()
	servertest.Eventually(t, fmt.Sprint("there are ", count, " backups"), func() bool {
		all = s.Console.Backups().Backups
		return len(all) == count
	})
	return all
}

func TestBackupSchedule_SurvivesRestartAndExpires(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), dailyBackups)
	first := s.awaitBackups(t, 1)[0]
	s.Close(t)

	s = startServerLater(t, s.Dir, time.Hour, dailyBackups)
	if next := s.Console.Backups().Next; next.Unix() != first.At.Add(24*time.Hour).Unix() {
		t.Errorf("after a restart the next backup is at %v, want a day after %v", next, first.At)
	}
	s.backUp(t, "named")
	s.Close(t)

	s = startServerLater(t, s.Dir, 26*time.Hour, dailyBackups) // The server missed a scheduled backup.
	s.awaitBackups(t, 3)
	s.Close(t)

	cfg := servertest.Config(t, s.Dir)
	cfg.Clock = servertest.Later(host.SystemClock(), 40*24*time.Hour)
	cfg.Storage.MinFreeBytes = 1 << 60 // No new backup fits.
	s, err := startWithConfig(t, cfg)
	must(t, err)
	last := s.awaitBackups(t, 1)[0] // The named backup has expired too.
	wantContains(t, "the warnings", fmt.Sprint(s.Notices()), "last successful backup is 1 month old", "older than backup.max_age")
	if at := s.metric(t, "kith_backup_last_success_timestamp_seconds", ""); at != float64(last.At.Unix()) ||
		s.metric(t, "kith_backup_overdue_seconds", "") == 0 {
		t.Errorf("the metric is %v, want %v and an overdue backup", at, last.At.Unix())
	}
	s.Close(t)

	s = startServerLater(t, s.Dir, 41*24*time.Hour) // Even without a schedule, the server replaces an expired backup.
	servertest.Eventually(t, "the old backup is gone", func() bool {
		all := s.Console.Backups().Backups
		return len(all) == 1 && all[0].At.After(last.At)
	})
	s.backUp(t, "")
	s.backUp(t, "") // Both backups usually start within the same second.
	s.awaitBackups(t, 3)
}

func TestBackupSchedule_RunsOncePerCluster(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a", dailyBackups)
	first := a.awaitBackups(t, 1)[0]
	b, c := a.addTwoNodes(t, dailyBackups)
	for _, s := range []*testServer{b, c} {
		servertest.Eventually(t, "a follower knows only the time of the leader's backup", func() bool {
			status := s.Console.Backups()
			return len(status.Backups) == 0 && status.Last.Equal(first.At)
		})
	}
	b.makeLeader(t)
	b.awaitBackups(t, 1) // Its log needs a checkpoint on its own disk.
	c.awaitBackups(t, 0)
}

func TestBackup_RefusesToFillDisk(t *testing.T) {
	t.Parallel()
	cfg := servertest.Config(t, t.TempDir())
	startServer(t, cfg.DataDir).Close(t)
	cfg.Storage.MinFreeBytes = 1 << 60
	s, err := startWithConfig(t, cfg)
	must(t, err)
	servertest.WantError(t, "a backup", (&cli.BackupCmd{AdminFlags: s.adminFlags()}).Execute(io.Discard), "not enough disk space")
	s.awaitBackups(t, 0)
}

func TestBackup_RestoresFromS3OnNewMachine(t *testing.T) {
	t.Parallel()
	bucket := objectstest.NewServer(t)
	flags := cli.StoreFlags{Set: append(backupBucketSettings(bucket), "data_dir="+t.TempDir(), "backup.keep=1")}
	bucket.Stop()
	s := startServer(t, t.TempDir(), flags.Set...)
	s.awaitListNotice(t, true)
	servertest.WantError(t, "a backup without S3", (&cli.BackupCmd{AdminFlags: s.adminFlags()}).Execute(io.Discard), "s3: list")
	bucket.Start()
	s.backUp(t, "")
	s.awaitListNotice(t, false)
	chat := s.OpenDirect(t)
	s.sendDocument(t, "ann", chat, "of ann")
	ref := s.sendDocument(t, "bob", chat, "of bob")
	s.backUp(t, "")
	location := s.awaitBackups(t, 1)[0].Location
	s.erase(t, "ann")
	data := s.newDataDirWithKeys(t)
	s.Close(t)
	if left := filesIn(s.BackupDir); len(left) != 1 {
		t.Errorf("the folder has %v, want only the erasure list", left)
	}
	must(t, os.RemoveAll(s.Dir))

	var out bytes.Buffer
	must(t, (&cli.BackupListCmd{StoreFlags: flags}).Execute(&out))
	wantContains(t, "the list", out.String(), location)
	refused := cli.RestoreCmd{StoreFlags: flags, Src: location, Dest: filepath.Join(t.TempDir(), "data")}
	servertest.WantError(t, "a restore without the key", refused.Execute(&out, &out), "no key was found")
	if _, err := os.Stat(refused.Dest); err == nil {
		t.Error("a refused restore created its destination")
	}
	saved := cli.UnlockFlags{KeyFiles: []string{filepath.Join(data, datadir.Keys, datadir.EncryptionKeyFile)}}
	must(t, (&cli.VerifyCmd{StoreFlags: flags, UnlockFlags: saved, Dir: location}).Execute(&out, &out))
	must(t, (&cli.RestoreCmd{StoreFlags: flags, Src: location, Dest: data}).Execute(&out, &out))
	again := startServer(t, data) // This server has no bucket, so the restore must have copied the erasure list.
	if card := again.annAsSeenByBob(t); !strings.Contains(card, `"gone":true`) {
		t.Errorf("bob sees %s, want an erased user", card)
	}
	awaitObjects(t, again.Config.FilesDir(), "of bob")
	if got, err := again.download(t, "bob", ref); got != "of bob" {
		t.Errorf("the file is %q: %v", got, err)
	}
	must(t, (&cli.BackupDeleteCmd{StoreFlags: flags, Name: location}).Execute(&out))
	if left := filesIn(filepath.Join(bucket.Dir, "chat")); len(left) != 1 {
		t.Errorf("the bucket has %v, want only the erasure list", left)
	}
}
