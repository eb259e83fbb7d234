package keyfile

import (
	"os"
	"path/filepath"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestKeyFile_CreatedOnceAndReplacedAtomically(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a", "b", "key")
	for _, step := range []struct {
		write      func(string, []byte) error
		text, want string
	}{{Make, "first", "first"}, {Make, "second", "first"}, {Replace, "third", "third"}} {
		must(t, step.write(path, []byte(step.text)))
		if got, err := ReadPrivate(path); err != nil || string(got) != step.want {
			t.Errorf("after writing %q, the file has %q (%v), want %q", step.text, got, err, step.want)
		}
	}
	for at, want := range map[string]os.FileMode{path: 0o600, filepath.Dir(path): 0o700 | os.ModeDir, filepath.Dir(filepath.Dir(path)): 0o700 | os.ModeDir} {
		if info, err := os.Stat(at); err != nil || info.Mode() != want {
			t.Errorf("%s has mode %v (%v), want %v", at, info.Mode(), err, want)
		}
	}
	if files, err := os.ReadDir(filepath.Dir(path)); err != nil || len(files) != 1 {
		t.Errorf("there are %d files (%v), want only the key", len(files), err)
	}
}
