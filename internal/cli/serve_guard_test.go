package cli

import (
	"bufio"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"kith.example/internal/server/servertest"
)

// serveOnce runs kith serve until it is ready, and stops it. If the server does not start, the error is its output.
func serveOnce(t *testing.T, args ...string) error {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "serve", "--json", "--log-level=error", "--listen-ws=127.0.0.1:0",
		"--listen-internal=127.0.0.1:0", "--set=storage.min_free_bytes=0")
	cmd.Args = append(cmd.Args, args...)
	cmd.Env = append(os.Environ(), "RUN_AS_KITH=1")
	var log strings.Builder
	cmd.Stderr = &log
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	if bufio.NewScanner(out).Scan() {
		must(t, cmd.Process.Signal(syscall.SIGTERM))
	}
	if cmd.Wait() != nil {
		return errors.New(log.String())
	}
	return nil
}

// abandonFlag returns the flag that follows the advice in a refusal to start.
func abandonFlag(t *testing.T, refusal error) string {
	t.Helper()
	servertest.WantError(t, "kith serve", refusal, "kith restore")
	return "--set=abandon_stores=" + regexp.MustCompile(`abandon_stores = \["(\w+)"\]`).FindStringSubmatch(refusal.Error())[1]
}

func TestServe_RefusesEmptyDirectoryAfterHavingData(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	c := newInitCmd(t.TempDir())
	_, err := initWith(c, "none")
	must(t, err)
	config := "--config=" + c.File
	must(t, serveOnce(t, config))
	must(t, serveOnce(t, config))
	old := c.DataDir + ".old"
	must(t, os.Rename(c.DataDir, old))

	refusal := serveOnce(t, config)
	servertest.WantError(t, "kith serve", refusal, "kith restore --config "+c.File)
	if pathExists(c.DataDir) {
		t.Error("the refused server has written to its data directory")
	}
	for _, rehearsal := range []bool{true, false} {
		dest, _ := mustRestore(t, RestoreCmd{StoreFlags: StoreFlags{File: c.File}, Src: old, Rehearsal: rehearsal})
		must(t, serveOnce(t, config, "--data-dir="+dest))
	}

	abandon := abandonFlag(t, refusal)
	must(t, serveOnce(t, config, abandon))
	must(t, os.RemoveAll(c.DataDir))
	servertest.WantError(t, "the setting was left in place", serveOnce(t, config, abandon), "has had data")
}

func TestInit_NextStepsRestoreOnNewMachine(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	dir := otherDisk(t)
	lost := newInitCmd(t.TempDir())
	_, err := initWith(lost, dir)
	must(t, err)
	s := startInitialized(t, lost)
	servertest.Eventually(t, "the first backup has finished", func() bool {
		var out strings.Builder
		err := (&DoctorCmd{AdminFlags: s.adminFlags(), Checks: []string{"backups"}}).Execute(&out)
		return err == nil && strings.HasPrefix(out.String(), "ok")
	})
	id := s.StoreID()
	s.Close(t)

	c := newInitCmd(t.TempDir())
	_, err = initWith(c, dir)
	must(t, err)
	servertest.WantError(t, "kith serve", serveOnce(t, "--config="+c.File), dir+" has backups")
	must(t, (&RestoreCmd{StoreFlags: StoreFlags{File: c.File}, UnlockFlags: withKeys(lost.KeyFile())}).Execute(io.Discard, io.Discard))
	must(t, serveOnce(t, "--config="+c.File))
	if got := string(servertest.ReadFile(t, storeIDFile(c.File))); got != id+"\n" {
		t.Errorf("the new machine serves the store %q, want %q", got, id)
	}
}

func TestServe_RefusesEmptyDirectoryIfBackupsExist(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	f := newBackupFixture(t)
	invitation, err := f.Host.Invite(servertest.UniqueAddr())
	must(t, err)
	backups := "--set=backup.dir=" + f.BackupDir
	empty := func() string { return "--data-dir=" + filepath.Join(t.TempDir(), "data") }
	must(t, serveOnce(t, backups, empty(), "--set=cluster.name=b", "--set=cluster.listen="+servertest.UniqueAddr(), "--set=cluster.join="+invitation))
	f.Close(t)

	founder := serveOnce(t, backups, empty(), "--set=cluster.name=a", "--set=cluster.founder=a", "--set=cluster.listen="+servertest.UniqueAddr())
	servertest.WantError(t, "a cluster's founder", founder, "If other nodes still have the data")
	refusal := serveOnce(t, backups, empty())
	servertest.WantError(t, "a single server", refusal, f.BackupDir+" has backups")
	must(t, serveOnce(t, backups, empty(), abandonFlag(t, refusal)))
	servertest.WantError(t, "an unreadable destination", serveOnce(t, "--set=backup.dir=/dev/null/backups", empty()), "cannot be checked")
}
