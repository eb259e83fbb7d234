package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"kith.example/internal/backup"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

// keepBackupKey copies the key file of a temporary data directory to the permanent one, if a local backup needs it.
func keepBackupKey(out io.Writer, temporary config.Config, permanent string) error {
	key, err := keyfile.Read(temporary.DefaultKeyFile())
	if err != nil {
		return nil // The directory has other key holders, or is not encrypted.
	}
	backups, _ := os.ReadDir(temporary.Backup.Dir) // The directory usually does not exist.
	for _, b := range backups {
		if _, err := keyring.Open(context.Background(), filepath.Join(temporary.Backup.Dir, b.Name(), backup.MetaDir), temporary.KeyHolders()); err == nil {
			path := filepath.Join(permanent, datadir.Keys, filepath.Base(temporary.DataDir)+datadir.EncryptionKeyFile)
			fmt.Fprintf(out, "To restore a backup of this run, pass --key-file %s\n", path)
			return keyfile.Make(path, key)
		}
	}
	return nil
}
