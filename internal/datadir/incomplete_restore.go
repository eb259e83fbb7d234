package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"kith.example/storage/keyfile"
)

// IncompleteRestoreFile holds the time of a restored state whose later changes are unknown. It exists from the restore
// until the server has ended all sessions.
const IncompleteRestoreFile = "incomplete-restore.txt"

// MarkIncompleteRestore durably records that dataDir is restored to its state at the given time, and that the sign-outs
// and other revocations since then could not be repeated. At its next start, the server makes all users sign in again,
// and sends them a service message with the date. Call it before the store is in place, so that a crash cannot leave
// an unmarked store.
func MarkIncompleteRestore(dataDir string, at time.Time) error {
	if err := keyfile.Replace(filepath.Join(dataDir, IncompleteRestoreFile), []byte(at.UTC().Format(time.RFC3339Nano)+"\n")); err != nil {
		return fmt.Errorf("mark the restore as incomplete: %w", err)
	}
	return nil
}

// IncompleteRestore returns the time that MarkIncompleteRestore recorded, and whether dataDir is marked.
func IncompleteRestore(dataDir string) (at time.Time, marked bool, err error) {
	path := filepath.Join(dataDir, IncompleteRestoreFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return at, false, nil
	}
	if err != nil {
		return at, false, err
	}
	if at, err = time.Parse(time.RFC3339Nano, strings.TrimSpace(string(text))); err != nil {
		return at, false, fmt.Errorf("%s is damaged; it must hold the time of the restored backup, such as 2026-05-31T12:00:00Z", path)
	}
	return at, true, nil
}

// ClearIncompleteRestore removes the mark of MarkIncompleteRestore, if there is one.
func ClearIncompleteRestore(dataDir string) error {
	return os.RemoveAll(filepath.Join(dataDir, IncompleteRestoreFile))
}
