package config

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kith.example/internal/datadir"
	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

// KeyReminder tells the operator where the encryption key is and how to save it. It returns "" if the data is
// not encrypted, or if ConfirmKeySaved has succeeded since the last rewrap.
func (c Config) KeyReminder() string {
	if c.Keyring == nil || c.Rehearsal {
		return ""
	}
	verified, _ := keyfile.Read(filepath.Join(c.DataDir, datadir.KeyVerifiedFile)) // If in doubt, remind.
	if string(verified) == c.Keyring.RootID() {
		return ""
	}
	var places []string
	holders := c.KeyHolders().ByName
	for _, name := range slices.Sorted(maps.Keys(holders)) {
		if file, ok := holders[name].(keyring.FileHolder); ok {
			path, _ := filepath.Abs(string(file)) // It fails only without a working directory.
			if len(holders) == 1 {
				return "The encryption key is in " + path + ". If you lose it, you lose the data and every backup. Copy it to " +
					"another machine or a password manager, and test the copy on this machine with: kith verify BACKUP --key-file COPY"
			}
			name += " (" + path + ")"
		}
		places = append(places, name)
	}
	return fmt.Sprintf("The encryption key requires %d of these key holders: %s. If you lose their keys, you lose the data and every "+
		"backup. Back up each holder's key and the [encryption] settings, and test them on this machine with: kith verify BACKUP --config FILE",
		c.Keyring.Threshold(), strings.Join(places, ", "))
}

// ConfirmKeySaved turns off KeyReminder if holders open the data directory's current keyring without any key
// file in that directory. Call it after they have opened a backup.
func (c Config) ConfirmKeySaved(ctx context.Context, holders keyring.Holders) error {
	holders.ByName = maps.Clone(holders.ByName)
	maps.DeleteFunc(holders.ByName, func(_ string, h keyring.Holder) bool {
		file, ok := h.(keyring.FileHolder)
		return ok && datadir.Contains(c.DataDir, string(file))
	})
	keys, err := keyring.Open(ctx, c.DataDir, holders)
	if errors.As(err, new(*keyring.LockedError)) {
		return fmt.Errorf("the key is inside %s, or is not the server's current key; pass a saved copy with --key-file", c.DataDir)
	}
	if err != nil {
		return err
	}
	path := filepath.Join(c.DataDir, datadir.KeyVerifiedFile)
	if err := keyfile.Replace(path, []byte(keys.RootID())); err != nil || os.Geteuid() != 0 {
		return err
	}
	return os.Chmod(path, 0o644) // The server's user must be able to read root's file, which is no secret.
}

// OwnKeyFiles returns the decrypted files of the server-generated signing keys, by tenant. It returns the
// readable keys along with any error.
func (c Config) OwnKeyFiles() (map[string][]byte, error) {
	paths, failed := datadir.SigningKeys(c.DataDir)
	files := map[string][]byte{}
	for _, path := range paths {
		text, err := c.Keyring.ReadSecret(path)
		failed = errors.Join(failed, err)
		if err == nil {
			files[strings.TrimSuffix(filepath.Base(path), ".key")] = text
		}
	}
	return files, failed
}
