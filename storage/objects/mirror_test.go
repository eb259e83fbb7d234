package objects_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/storage/objects"
)

func TestMirror_ReplacesObjectsAcrossDisks(t *testing.T) {
	froms := []string{t.TempDir()}
	if dir, err := os.MkdirTemp("/dev/shm", "kith-"); err == nil { // On Linux, /dev/shm is a separate file system.
		defer os.RemoveAll(dir)
		froms = append(froms, dir)
	}
	name := "1/" + strings.Repeat("a", 32)
	file := filepath.Join("1", "aaa", strings.Repeat("a", 32))
	for _, from := range froms {
		to := t.TempDir()
		for dir, content := range map[string]string{from: "whole", to: "ha"} {
			if err := errors.Join(
				os.MkdirAll(filepath.Join(dir, "1", "aaa"), 0o700),
				os.WriteFile(filepath.Join(dir, file), []byte(content), 0o600),
			); err != nil {
				t.Fatal(err)
			}
		}
		m, err := objects.NewMirror(from, to)
		if err != nil {
			t.Fatal(err)
		}
		_, added := m.Add(t.Context(), name)
		_, missing := m.Add(t.Context(), "1/"+strings.Repeat("b", 32))
		got, err := os.ReadFile(filepath.Join(to, file))
		if err = errors.Join(err, added, m.Close()); err != nil || string(got) != "whole" || !errors.Is(missing, objects.ErrNotFound) {
			t.Errorf("from %s the copy is %q: %v; for a missing object: %v", from, got, err, missing)
		}
	}
}
