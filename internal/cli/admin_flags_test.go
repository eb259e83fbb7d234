package cli

import (
	"os"
	"path/filepath"
	"testing"
)

// Whoever may write to the working directory, such as /tmp, can own the folder "data" there.
func TestAdminFlags_DistrustsDefaultDirOwner(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "kith.toml")
	must(t, os.WriteFile(file, nil, 0o600))
	for want, flags := range map[string]AdminFlags{"": {}, "data": {File: file}, "/var/lib/kith": {Set: []string{"data_dir=/var/lib/kith"}}} {
		if got := flags.namedDataDir(); got != want {
			t.Errorf("with %+v the owner of %q is believed, want %q", flags, got, want)
		}
	}
}
