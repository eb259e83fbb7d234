package servertest

import (
	"log/slog"
	"path/filepath"
	"testing"

	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/storage"
	"kith.example/storage/keyring"
)

// Keyring unlocks a data directory with its default key file. It returns nil if the directory is not encrypted.
func Keyring(t testing.TB, dir string) *keyring.Keyring {
	t.Helper()
	c := config.Config{DataDir: dir}
	must(t, c.Unlock(t.Context()))
	return c.Keyring
}

// OpenStore opens the store in the data directory of a stopped server. The caller must close it.
func OpenStore(t testing.TB, dir string) *storage.DB {
	t.Helper()
	db, err := storage.Open(storage.Config{
		Dir:       filepath.Join(dir, datadir.Store),
		Keys:      Keyring(t, dir),
		MustExist: true,
		Logger:    slog.New(slog.DiscardHandler),
	})
	must(t, err)
	return db
}
