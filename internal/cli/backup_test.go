package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestBackup_ExplainsErrors(t *testing.T) {
	t.Parallel()
	s := startServer(t, filepath.Join(t.TempDir(), "data"))
	taken := t.TempDir()
	good := filepath.Join(s.Dir, "backups", "good")
	var out bytes.Buffer
	must(t, (&BackupCmd{AdminFlags: s.adminFlags(), Name: good}).Execute(&out)) // The name can be an absolute path.
	for dest, want := range map[string]string{
		"good": "already exists", taken: "backups are only written to " + filepath.Dir(good), filepath.Join(taken, "new"): "backups are only written to",
		"../new": "backups are only written to", "a/b": "backups are only written to", ".": "backups are only written to", "..": "backups are only written to",
	} {
		err := (&BackupCmd{AdminFlags: s.adminFlags(), Name: dest}).Execute(&out)
		if err == nil || ExitCode(err) != exitRefused || !strings.Contains(err.Error(), want) {
			t.Errorf("a backup to %s: %v, want %q", dest, err, want)
		}
	}
	if err := (&BackupCmd{AdminFlags: AdminFlags{Addr: "127.0.0.1:1"}, Name: taken}).Execute(&out); err == nil || ExitCode(err) != exitError {
		t.Errorf("a backup without a server: %v", err)
	}
	full := t.TempDir()
	must(t, os.WriteFile(filepath.Join(full, "letter"), nil, 0o600))
	for _, c := range []struct{ name, src, dest, want string }{
		{"a store that is served", s.Dir, filepath.Join(taken, "a"), "the store is already open"},
		{"no store", taken, filepath.Join(taken, "a"), "there is no store or backup in " + taken},
		{"a folder with something in it", good, full, "is not empty (it contains letter)"},
	} {
		if err := (&RestoreCmd{Src: c.src, Dest: c.dest}).Execute(&out, &out); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
	if err := (&VerifyCmd{Dir: s.Dir}).Execute(&out, &out); err == nil || !strings.Contains(err.Error(), "stop the process that is using it") {
		t.Errorf("a store that is served was verified: %v", err)
	}
}
