package datadir

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

// RevocationsFile holds the commands that a restored server repeats before it serves clients, one per line. It is encrypted
// like the store, because a password change contains the new hash.
const RevocationsFile = "revocations"

// WriteRevocations durably replaces the revocations of dataDir. keys is nil on a server without encryption.
func WriteRevocations(dataDir string, keys *keyring.Keyring, lines [][]byte) error {
	path := filepath.Join(dataDir, RevocationsFile)
	if len(lines) == 0 {
		return errors.Join(os.RemoveAll(path), keyfile.SyncFolder(dataDir))
	}
	text := bytes.Join(lines, []byte("\n"))
	if keys != nil {
		text = keys.Seal(text)
	}
	return keyfile.Replace(path, text)
}

// ReadRevocations returns the lines that WriteRevocations has stored.
func ReadRevocations(dataDir string, keys *keyring.Keyring) ([][]byte, error) {
	path := filepath.Join(dataDir, RevocationsFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil && keys != nil {
		text, err = keys.Unseal(text)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w; run kith restore again", path, err)
	}
	return bytes.Split(text, []byte("\n")), nil
}
