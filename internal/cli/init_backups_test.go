package cli

import (
	"bufio"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/host"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/monitor"
	"kith.example/internal/server/servertest"
	"kith.example/storage/objects"
	"kith.example/storage/objects/objectstest"
)

// otherDisk returns a directory that does not exist yet, on another file system than t.TempDir.
func otherDisk(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "kith-test-") //nolint:usetesting // t.TempDir cannot choose the file system.
	if err != nil {
		t.Skip("needs /dev/shm")
	}
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	if datadir.OnSameDisk(dir, os.TempDir()) {
		t.Skip("TMPDIR is in /dev/shm")
	}
	return filepath.Join(dir, "kith")
}

// initWith answers the questions before the one about backups, and then gives more answers. It returns the output
// without its line breaks.
func initWith(c *InitCmd, answers ...string) (string, error) {
	var out strings.Builder
	err := c.Execute(strings.NewReader("chat.example.com\nproxy\n\n\n\n"+strings.Join(answers, "\n")), &out)
	return strings.Join(strings.Fields(out.String()), " "), err
}

// startInitialized starts a server from the file that c has written.
func startInitialized(t *testing.T, c *InitCmd) *testServer {
	t.Helper()
	flags := servertest.Flags("")
	flags.File = c.File
	cfg, err := config.Load(flags, nil)
	must(t, err)
	s, err := servertest.Start(t, cfg)
	must(t, err)
	return &testServer{s}
}

// bucketSettings returns the settings that point a section, such as "backup", to a bucket.
func bucketSettings(section string, c objects.S3Config) []string {
	key := section + ".s3."
	return []string{key + "url=" + c.URL, key + "bucket=" + c.Bucket, key + "access_key=" + c.AccessKey, key + "secret_key_file=" + c.SecretKeyFile}
}

func TestInit_DoctorFailsUnlessBackupsAreChosen(t *testing.T) {
	t.Parallel()
	dir := otherDisk(t)
	for _, test := range []struct{ answer, says, finding string }{
		{"", "you did not choose where backups go", "failed backups Backups are on the same disk as the data"},
		{"\n", "you did not choose where backups go", "failed backups Backups are on the same disk as the data"},
		{"data-disk", "on the data disk. If that disk fails, all data is lost", "skipped backups Backups are on the same disk as the data. You accepted"},
		{"none", "There are no backups", "skipped backups Backups are off"},
		{dir, "Backups go to " + dir, "backups The "},
	} {
		c := newInitCmd(t.TempDir())
		out, err := initWith(c, test.answer)
		if err != nil || !strings.Contains(out, test.says) {
			t.Fatalf("answer %q: kith init = %q, %v; want %q", test.answer, out, err, test.says)
		}
		s := startInitialized(t, c)
		wantFindings(t, s, "backups", test.finding)
		warns := slices.ContainsFunc(s.Notices(), func(n monitor.Notice) bool { return strings.Contains(n.Why, "backup.accept") })
		if want := strings.HasPrefix(test.finding, "failed"); warns != want {
			t.Errorf("answer %q: the console warns = %t, want %t", test.answer, warns, want)
		}
		s.Close(t)
	}
}

func TestInit_ScriptWithoutBackupsFlagReadsNoInput(t *testing.T) {
	t.Parallel()
	c := newInitCmd(t.TempDir())
	c.Domain = "chat.example.com"
	c.TLS = "proxy"
	c.Profile = "standard"
	c.MailServer = "none"
	must(t, c.Execute(nil, io.Discard))
	wantFindings(t, startInitialized(t, c), "backups", "failed backups")
}

func TestInit_RejectsUnsafeBackups(t *testing.T) {
	t.Parallel()
	for answer, want := range map[string]string{
		filepath.Join(t.TempDir(), "backups"): "is on the same disk as",
		"backups":                             `--backups "backups" is not valid`,
		"/dev/null/backups":                   "cannot use /dev/null/backups",
		"s3://kith":                           "pass --s3-url",
		"s3://kith\nhttp://127.0.0.1:1\n\nkey\nsecret": "cannot use s3://kith",
	} {
		dir := t.TempDir()
		_, err := initWith(newInitCmd(dir), answer)
		servertest.WantError(t, answer, err, want)
		if left, _ := os.ReadDir(dir); len(left) > 0 {
			t.Errorf("%s: %s was left behind", answer, left[0].Name())
		}
	}
}

func TestInit_AsksPersonUntilBackupsWork(t *testing.T) {
	t.Parallel()
	c := newInitCmd(t.TempDir())
	dir := otherDisk(t)
	p := &prompter{in: bufio.NewScanner(strings.NewReader("\n" + t.TempDir() + "\n" + dir)), out: io.Discard, interactive: true, asked: true}
	c.askBackups(p)
	if p.err != nil || c.Backup.Dir != dir {
		t.Errorf("backup.dir = %q, %v; want %q", c.Backup.Dir, p.err, dir)
	}
}

func TestInit_TestsBucket(t *testing.T) {
	t.Parallel()
	s3 := objectstest.NewServer(t)
	answers := []string{"s3://kith/chat", s3.Config.URL, "", s3.Config.AccessKey}
	c := newInitCmd(t.TempDir())
	_, err := initWith(c, append(answers, "wrong")...)
	servertest.WantError(t, "a wrong secret key", err, "403")

	c = &InitCmd{File: c.File, DataDir: c.DataDir, Tenant: c.Tenant}
	out, err := initWith(c, append(answers, objectstest.Secret)...)
	if err != nil || !strings.Contains(out, "kith restore --config "+c.File) || strings.Contains(out, objectstest.Secret) {
		t.Fatalf("kith init = %q, %v", out, err)
	}
	if datadir.HasAnyFile(s3.Dir) {
		t.Error("the probe is still in the bucket")
	}
	s := startInitialized(t, c)
	outputOf(t, &BackupCmd{AdminFlags: s.adminFlags()})
	wantFindings(t, s, "backups", "ok backups")

	again := newInitCmd(t.TempDir())
	again.BackupFlags = BackupFlags{Backups: "s3://kith/chat", S3URL: s3.Config.URL, S3AccessKey: s3.Config.AccessKey}
	if out, err := initWith(again, objectstest.Secret); err != nil || !strings.Contains(out, "already has backups") || !strings.Contains(out, "1. Restore") {
		t.Errorf("on a new machine, kith init = %q, %v", out, err)
	}
}

func TestDoctor_WarnsIfBucketKeepsDeletedData(t *testing.T) {
	t.Parallel()
	s3 := objectstest.NewServer(t)
	s3.EnableVersioning()
	c := s3.Denying("versionId")
	prefixes := []string{"files.s3.prefix=files", "backup.s3.prefix=backups"}
	s := startServer(t, t.TempDir(), slices.Concat(bucketSettings("files", c), bucketSettings("backup", c), prefixes)...)
	wantFindings(t, s, "files", "warning files The bucket kith keeps deleted data", "lifecycle rule")
	wantFindings(t, s, "backups", "warning backups The bucket kith keeps deleted data")
}

func TestDoctor_ExpectsNoBackupIfNoneIsAccepted(t *testing.T) {
	t.Parallel()
	for accept, want := range map[string]bool{"": true, "none": false} {
		cfg := servertest.Config(t, t.TempDir(), "backup.accept="+accept)
		cfg.Clock = pastClock{host.SystemClock(), time.Now().Add(30 * 24 * time.Hour)}
		s, err := servertest.Start(t, cfg)
		must(t, err)
		if got := slices.ContainsFunc(s.Notices(), func(n monitor.Notice) bool { return n.What == "There is no backup" }); got != want {
			t.Errorf("accept = %q: a backup is overdue = %t, want %t", accept, got, want)
		}
	}
}
