package server_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/gateway/auth"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
)

func TestDataDir_RestoresInPlace(t *testing.T) {
	t.Parallel()
	p := eraseAfterBackup(t)
	must(t, os.RemoveAll(filepath.Join(p.Dir, datadir.Store)))
	must(t, os.Mkdir(filepath.Join(p.Dir, "certificates"), 0o700))
	must(t, os.WriteFile(filepath.Join(p.Dir, ".new-17"), nil, 0o600)) // A leftover from a power failure.
	restoreAndWantErased(t, p.backup, p.Dir)
	if _, err := os.Stat(filepath.Join(p.Dir, ".new-17")); err == nil {
		t.Error("the start has left a half-written file")
	}
}

func TestDataDir_RefusesMissingStore(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startServer(t, dir).Close(t)
	must(t, os.RemoveAll(filepath.Join(dir, datadir.Store)))
	if _, err := tryStartServer(t, dir); err == nil || !strings.Contains(err.Error(), "kith restore") {
		t.Errorf("the start: %v, want a refusal that says what to do", err)
	}
}

func TestDataDir_KeyChangeNeedsConfirmation(t *testing.T) {
	t.Parallel()
	for name, replace := range map[string]func(string) error{
		"lost":    func(string) error { return nil },
		"another": func(path string) error { return auth.MakeOwnKey(nil, path) },
	} {
		t.Run(name, func(t *testing.T) {
			s := startServer(t, t.TempDir(), "tenants.demo.accounts=kith")
			key := auth.OwnKeyPath(s.Dir, "demo")
			fingerprint := filepath.Join(s.Dir, "fingerprints", "demo")
			oldToken := s.DeviceToken(t, "ann", "phone", 0)
			must(t, os.Remove(key))
			must(t, replace(key))
			s.Reload()
			if !s.ReloadFailed.Load() {
				t.Error("a reload has accepted it")
			}
			s.Close(t)
			if _, err := tryStartServer(t, s.Dir); err == nil || !strings.Contains(err.Error(), key) || !strings.Contains(err.Error(), fingerprint) {
				t.Fatalf("the start: %v, want a refusal that names both files", err)
			}
			must(t, os.Remove(fingerprint))
			s = startServer(t, s.Dir)
			s.OpenDirect(t)
			for token, status := range map[string]int{oldToken: 401, s.DeviceToken(t, "ann", "phone", 0): 200} {
				s.Post(t, "Dialogs.List", "{}", "Authorization", "Bearer "+token).Want(t, status, "")
			}
		})
	}
}

func TestDataDir_OnlyRestoreChangesRestoreTime(t *testing.T) {
	t.Parallel()
	p := eraseAfterBackup(t)
	must(t, os.WriteFile(filepath.Join(p.Dir, "restored.txt"), fmt.Appendln(nil, p.DB.Incarnation(), 17), 0o600))
	s := startServer(t, p.Dir)
	s.Close(t)
	if s.Host.RestoredAt != 17 {
		t.Errorf("after a restart it is %d, want 17", s.Host.RestoredAt)
	}
	must(t, os.RemoveAll(filepath.Join(p.Dir, datadir.Store)))
	if got := restoreAndWantErased(t, p.backup, p.Dir).Host.RestoredAt; got <= 17 {
		t.Errorf("after a restore it is %d, want now", got)
	}
}

func TestDataDir_RefusesBackup(t *testing.T) {
	t.Parallel()
	if _, err := tryStartServer(t, eraseAfterBackup(t).backup); err == nil || !strings.Contains(err.Error(), "kith restore") {
		t.Errorf("the start: %v, want a refusal that says what to do", err)
	}
}

func TestDataDir_UnencryptedBackupNeedsSigningKeys(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "encryption.enabled=false")
	data := t.TempDir()
	backup, _ := s.backUp(t, "plain")
	key := auth.OwnKeyPath(data, "demo")
	var said strings.Builder
	must(t, (&cli.RestoreCmd{Src: backup, Dest: data}).Execute(&said, &said))
	wantContains(t, "the restore", said.String(), key)
	if _, err := tryStartServer(t, data); err == nil || !strings.Contains(err.Error(), key) {
		t.Fatalf("the start after the restore: %v, want a refusal that names the key", err)
	}
	must(t, os.CopyFS(filepath.Dir(key), os.DirFS(filepath.Join(s.Dir, "keys"))))
	startServer(t, data).Close(t)
}
