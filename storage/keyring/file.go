package keyring

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"kith.example/storage/keyfile"
)

// FileName and CopyName are the names of a keyring's two copies. Either is sufficient.
const (
	FileName = "keyring"
	CopyName = "keyring.copy"
)

const (
	fileFormat      = 1
	dataKeysPurpose = "data keys"
)

// storedKeyring is the first line of a keyring file, as JSON. The second line is its SHA-256, which tells an
// invalid file from a wrong key.
type storedKeyring struct {
	Format     int     `json:"format"`
	Generation uint64  `json:"generation"` // increases with each change
	Sharing    sharing `json:"sharing"`
	Keys       []byte  `json:"keys"` // a JSON array of Key, encrypted with the root key
}

// Exists reports whether dir may contain a keyring. It returns false only if both copies are known to be absent.
func Exists(dir string) bool {
	_, first := os.Lstat(filepath.Join(dir, FileName))
	_, second := os.Lstat(filepath.Join(dir, CopyName))
	return !errors.Is(first, fs.ErrNotExist) || !errors.Is(second, fs.ErrNotExist)
}

func (s *state) encode() []byte {
	keys, _ := json.Marshal(s.keys) // Neither type can fail to encode.
	line, _ := json.Marshal(storedKeyring{fileFormat, s.generation, s.sharing, encrypt(s.root, dataKeysPurpose, keys)})
	return withChecksum(line)
}

func withChecksum(line []byte) []byte {
	return fmt.Appendf(nil, "%s\nsha256 %x\n", line, sha256.Sum256(line))
}

func (f *storedKeyring) decrypt(root []byte) (*state, error) {
	s := &state{generation: f.Generation, root: root, sharing: f.Sharing}
	keys, err := decrypt(root, dataKeysPurpose, f.Keys)
	if err != nil || json.Unmarshal(keys, &s.keys) != nil || len(s.keys) == 0 {
		return nil, ErrDamaged
	}
	return s, nil
}

// readNewest returns the newer of the valid copies. They differ after a crash between the two writes.
func readNewest(dir string) (*storedKeyring, error) {
	first, firstErr := readFile(filepath.Join(dir, FileName))
	second, secondErr := readFile(filepath.Join(dir, CopyName))
	switch {
	case firstErr == nil && (secondErr != nil || first.Generation >= second.Generation):
		return first, nil
	case secondErr == nil:
		return second, nil
	case errors.Is(firstErr, ErrMissing):
		firstErr = secondErr
	}
	return nil, fmt.Errorf("%s: %w", dir, firstErr)
}

func readFile(path string) (*storedKeyring, error) {
	text, err := keyfile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrMissing
	}
	if err != nil {
		return nil, err
	}
	line, _, _ := bytes.Cut(text, []byte("\n"))
	stored := new(storedKeyring)
	if !bytes.Equal(text, withChecksum(line)) || json.Unmarshal(line, stored) != nil {
		return nil, ErrDamaged
	}
	if stored.Format != fileFormat {
		return nil, fmt.Errorf("the keyring has format %d, which requires a different version of kith", stored.Format)
	}
	return stored, nil
}

// createFiles is like writeFiles, but never replaces a keyring, even one that another process is creating.
func createFiles(dir string, text []byte) error {
	path := filepath.Join(dir, FileName)
	if !Exists(dir) {
		if err := keyfile.Make(path, text); err != nil {
			return fmt.Errorf("create the keyring: %w", err)
		}
	}
	if written, err := keyfile.Read(path); err != nil || !bytes.Equal(written, text) {
		return fmt.Errorf("create %s: %w", path, fs.ErrExist)
	}
	return keyfile.Make(filepath.Join(dir, CopyName), text)
}

func writeFiles(dir string, text []byte) error {
	for _, name := range []string{FileName, CopyName} {
		if err := keyfile.Replace(filepath.Join(dir, name), text); err != nil {
			return fmt.Errorf("write the keyring: %w", err)
		}
	}
	return nil
}

func copiesMatch(dir string) bool {
	first, firstErr := keyfile.Read(filepath.Join(dir, FileName))
	second, secondErr := keyfile.Read(filepath.Join(dir, CopyName))
	return firstErr == nil && secondErr == nil && bytes.Equal(first, second)
}
