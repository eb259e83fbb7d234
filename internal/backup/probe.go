package backup

import (
	"errors"
	"os"

	"kith.example/storage/keyfile"
)

// ProbeDir tests that backups can be written to dir, which it creates if needed.
func ProbeDir(dir string) error {
	if err := keyfile.MakeFolder(dir); err != nil {
		return err
	}
	f, err := os.CreateTemp(dir, keyfile.TempPrefix)
	if err != nil {
		return err
	}
	_, err = f.WriteString("probe")
	return errors.Join(err, f.Sync(), f.Close(), os.Remove(f.Name()))
}
