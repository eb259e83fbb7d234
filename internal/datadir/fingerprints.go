package datadir

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"kith.example/storage/keyfile"
)

// CopyFingerprints copies key fingerprints between data directories or backups and returns their tenant
// names. It never overwrites a fingerprint, because the operator may have rotated that key.
func CopyFingerprints(from, to string) (tenants []string, err error) {
	from, to = filepath.Join(from, Fingerprints), filepath.Join(to, Fingerprints)
	files, err := os.ReadDir(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, f := range files {
		if strings.HasPrefix(f.Name(), keyfile.TempPrefix) {
			continue
		}
		text, err := keyfile.Read(filepath.Join(from, f.Name()))
		if err == nil {
			err = keyfile.Make(filepath.Join(to, f.Name()), text)
		}
		if err != nil {
			return nil, err
		}
		tenants = append(tenants, f.Name())
	}
	return tenants, err
}

// Fingerprint identifies a secret without revealing it.
func Fingerprint(secret []byte) string {
	sum := sha256.Sum256(append([]byte("fingerprint "), secret...))
	return fmt.Sprintf("%x", sum[:8])
}
