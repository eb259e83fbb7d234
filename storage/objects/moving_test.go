package objects_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/storage/objects"
)

// interceptedStore lets a test act in the middle of a move.
type interceptedStore struct {
	objects.Store
	beforePut func(copyPath string) error
}

func (s interceptedStore) Put(ctx context.Context, name, path string) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	copyPath := path + ".sent"
	if err := errors.Join(os.WriteFile(copyPath, content, 0o600), s.beforePut(copyPath)); err != nil {
		return err
	}
	return s.Store.Put(ctx, name, copyPath)
}

func TestMoving_Move(t *testing.T) {
	name := "1/" + strings.Repeat("a", 32)
	for what, tt := range map[string]struct {
		duringPut               func(m *objects.Moving, copyPath string) error
		fails                   bool
		inSource, inDestination bool
	}{
		"intact copy": {func(*objects.Moving, string) error { return nil }, false, false, true},
		"altered copy": {func(_ *objects.Moving, path string) error { return os.WriteFile(path, []byte("other"), 0o600) },
			true, true, true},
		"concurrent deletion": {func(m *objects.Moving, _ string) error { return m.Delete(t.Context(), name) }, true, false, false},
	} {
		dir := t.TempDir()
		upload := filepath.Join(t.TempDir(), "upload")
		from, fromErr := objects.Folder(dir)
		to, toErr := objects.Folder(t.TempDir())
		if err := errors.Join(fromErr, toErr, os.WriteFile(upload, []byte("whole"), 0o600), from.Put(t.Context(), name, upload)); err != nil {
			t.Fatal(err)
		}
		var m *objects.Moving
		m = objects.NewMoving(dir, interceptedStore{to, func(path string) error { return tt.duringPut(m, path) }})
		_, err := m.Move(t.Context(), name)
		has := func(s objects.Store) bool {
			body, err := s.Open(t.Context(), name, 0, 5)
			return err == nil && body.Close() == nil
		}
		if (err != nil) != tt.fails || has(from) != tt.inSource || has(to) != tt.inDestination || has(m) != tt.inDestination {
			t.Errorf("%s: error = %v, in source = %v, in destination = %v, readable = %v", what, err, has(from), has(to), has(m))
		}
	}
}
