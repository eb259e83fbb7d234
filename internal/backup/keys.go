package backup

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

// signingKeysFile contains the signing keys by tenant, as sealed JSON. Unlike the key files of a data
// directory, it may have any mode, because many tools that copy backups do not preserve modes.
const signingKeysFile = MetaDir + "/signing-keys"

// WriteKeys adds the keyring and the encrypted signing keys to the backup in dir. keys must not be nil.
func WriteKeys(dir string, keys *keyring.Keyring, signing map[string][]byte) error {
	if err := keys.SaveTo(filepath.Join(dir, MetaDir)); err != nil {
		return err
	}
	return keyfile.Replace(filepath.Join(dir, signingKeysFile), sealSigningKeys(keys, signing))
}

func sealSigningKeys(keys *keyring.Keyring, signing map[string][]byte) []byte {
	text, _ := json.Marshal(signing) // The type cannot fail to encode.
	return keys.Seal(text)
}

// ReadSigningKeys returns the signing keys of the backup in dir, by tenant. keys is nil for an unencrypted
// backup, which has no signing keys.
func ReadSigningKeys(dir string, keys *keyring.Keyring) (signing map[string][]byte, err error) {
	if keys == nil {
		return nil, nil
	}
	text, err := keyfile.Read(filepath.Join(dir, signingKeysFile))
	if err == nil {
		text, err = keys.Unseal(text)
	}
	if err == nil {
		err = json.Unmarshal(text, &signing)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", signingKeysFile, err)
	}
	return signing, nil
}
