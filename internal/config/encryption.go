package config

import (
	"path/filepath"

	"kith.example/internal/datadir"
	"kith.example/storage/keyring"
)

// DefaultHolder is the name of the key holder that is used if none is configured.
const DefaultHolder = "default"

// DefaultKeyFile returns the path of DefaultHolder's key.
func (c Config) DefaultKeyFile() string {
	return filepath.Join(c.DataDir, datadir.Keys, datadir.EncryptionKeyFile)
}

// KeyHolders returns the configured key holders, or else DefaultHolder.
func (c Config) KeyHolders() keyring.Holders {
	holders := c.Encryption.Build()
	if len(holders.ByName) == 0 {
		holders.ByName[DefaultHolder] = keyring.FileHolder(c.DefaultKeyFile())
	}
	return holders
}
