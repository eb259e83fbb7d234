package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/cryptfs"
	"kith.example/storage/keyring"
)

// All files of an encrypted store go through cryptfs, except the identity file. That file keeps its format and
// checksum readable, so that a wrong version, a wrong keyring and damage each get their own error:
//
//	kith store
//	format 5
//	encrypted 5eed…   (the whole plain identity, from Keyring.Seal)
//	crc32c 0badcafe

// Errors for a store that does not match Config.Keys.
var (
	ErrKeyRequired  = errors.New("the store is encrypted, and opening it requires its keyring")
	ErrNotEncrypted = errors.New("the store is not encrypted, but there is a keyring; kith restore --encrypt converts a store")
)

const sealedIdentityPrefix = "encrypted "

// A Location is a store's directory on the operating system's file system, and its keyring if it is encrypted.
type Location struct {
	Dir  string
	Keys *keyring.Keyring
}

func (l Location) disk() vfs.FS { return (&Config{Keys: l.Keys}).disk() }

// Keys returns the store's keyring, or nil if it is not encrypted.
func (d *DB) Keys() *keyring.Keyring { return d.cfg.Keys }

// IsEncrypted reports whether dir holds an encrypted store. It needs no key, and returns false if there is no
// store. It fails if the identity file is damaged or has another format.
func IsEncrypted(dir string) (bool, error) {
	switch _, err := readIdentity(vfs.Default, filepath.Join(dir, identityFile)); {
	case errors.Is(err, ErrKeyRequired):
		return true, nil
	case err == nil, errors.Is(err, fs.ErrNotExist):
		return false, nil
	default:
		return false, fmt.Errorf("cannot use the store in %s: %w", dir, err)
	}
}

// isKeyError reports whether err would go away with the right keyring.
func isKeyError(err error) bool {
	return errors.Is(err, ErrKeyRequired) || errors.Is(err, keyring.ErrUnknownKey)
}

// markDamagedHeader wraps err in ErrDamaged if it was caused by the named file's encryption header.
func markDamagedHeader(name string, err error) error {
	if errors.Is(err, cryptfs.ErrDamagedHeader) {
		return fmt.Errorf("%w: %s: %w", ErrDamaged, name, err)
	}
	return err
}

// unwrapEncryption returns the file system below the encryption, and the keyring or nil.
func unwrapEncryption(disk vfs.FS) (vfs.FS, *keyring.Keyring) {
	if encrypted, ok := disk.(cryptfs.FS); ok {
		return encrypted.FS, encrypted.Keys
	}
	return disk, nil
}

// sealIdentity returns the content of the identity file. keys may be nil.
func sealIdentity(id identity, keys *keyring.Keyring) []byte {
	if keys == nil {
		return id.encode()
	}
	return withChecksum(fmt.Appendf(nil, "kith store\nformat %d\n%s%x\n", id.format, sealedIdentityPrefix, keys.Seal(id.encode())))
}

// unsealIdentity is the inverse of sealIdentity.
func unsealIdentity(text []byte, keys *keyring.Keyring) (identity, error) {
	body, err := identityBody(text)
	encoded, isSealed := bytes.CutPrefix(body, []byte(sealedIdentityPrefix))
	switch {
	case err != nil:
		return identity{}, err
	case !isSealed && keys != nil:
		return identity{}, ErrNotEncrypted
	case !isSealed:
		return parseIdentity(text)
	case keys == nil:
		return identity{}, ErrKeyRequired
	}
	var sealed []byte
	if _, err = fmt.Sscanf(string(encoded), "%x", &sealed); err == nil {
		text, err = keys.Unseal(sealed)
	}
	if err != nil {
		return identity{}, fmt.Errorf("decrypt the %s file: %w", identityFile, err)
	}
	id, err := parseIdentity(text)
	id.key = keyring.SealedWith(sealed)
	return id, err
}

// checkKeys returns keyring.ErrUnknownKey if any file needs a key that the keyring lacks. Pebble would treat
// such a file as damaged.
func checkKeys(disk vfs.FS, dir string) error {
	encrypted, ok := disk.(cryptfs.FS)
	if !ok {
		return nil
	}
	names, err := disk.List(dir)
	for _, name := range names {
		if allowedInNewStore(name) { // In particular, closing the lock file would release the lock.
			continue
		}
		if id, err := encrypted.KeyID(disk.PathJoin(dir, name)); err == nil { // Other checks report damage.
			if _, err := encrypted.Keys.Key(id); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	return err
}
