package datadir

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestIncompleteRestore_KeepsTimeUntilCleared(t *testing.T) {
	dir := t.TempDir()
	want := time.UnixMilli(1_800_000_000_123)
	if err := MarkIncompleteRestore(dir, want); err != nil {
		t.Fatal(err)
	}
	if got, marked, err := IncompleteRestore(dir); !got.Equal(want) || !marked || err != nil {
		t.Errorf("IncompleteRestore = %v, %t, %v, want %v", got, marked, err, want)
	}
	if err := MayRestore(dir); err != nil {
		t.Errorf("an interrupted restore cannot be repeated: %v", err)
	}
	if err := ClearIncompleteRestore(dir); err != nil {
		t.Fatal(err)
	}
	if _, marked, err := IncompleteRestore(dir); marked || err != nil {
		t.Errorf("IncompleteRestore after clearing = %t, %v, want false", marked, err)
	}
}

func TestIncompleteRestore_RejectsDamagedFile(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, IncompleteRestoreFile), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := IncompleteRestore(dir); err == nil {
		t.Error("IncompleteRestore accepted an empty file")
	}
}
