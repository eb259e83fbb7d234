package datadir

import (
	"fmt"
	"strings"

	"kith.example/storage"
)

// StoreID returns the ID of a store and its backups. It distinguishes stores that share a backup
// directory.
func StoreID(db *storage.DB) string {
	secret := db.Secret()
	return Fingerprint(secret[:])
}

// CheckDamage returns an error if the store is known to be damaged.
func CheckDamage(db *storage.DB) error {
	if bad := db.Damaged(); len(bad) > 0 {
		return fmt.Errorf("parts of %s are damaged and cannot be read; stop the server and run kith verify for details and recovery steps",
			strings.Join(bad, ", "))
	}
	return nil
}
