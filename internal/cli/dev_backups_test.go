package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"kith.example/internal/backup"
	"kith.example/internal/server/servertest"
)

func TestDev_KeepsKeyOnlyForItsBackups(t *testing.T) {
	t.Parallel()
	permanent, backups := t.TempDir(), t.TempDir()
	for _, backsUp := range []bool{true, false} {
		cfg := servertest.Config(t, t.TempDir(), "backup.dir="+backups)
		must(t, cfg.UnlockOrCreate(t.Context()))
		if backsUp {
			must(t, cfg.Keyring.SaveTo(filepath.Join(backups, "first", backup.MetaDir)))
		}
		var out strings.Builder
		must(t, keepBackupKey(&out, cfg, permanent))
		_, path, kept := strings.Cut(strings.TrimSpace(out.String()), "--key-file ")
		if kept != backsUp || kept && string(servertest.ReadFile(t, path)) != string(servertest.ReadFile(t, cfg.DefaultKeyFile())) {
			t.Errorf("printed %q, want a copy of the key: %v", out.String(), backsUp)
		}
	}
}
