package datadir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

// secretPaths lists the secrets other than signing keys: the cluster key, ACME accounts and ACME certificates.
var secretPaths = []string{"cluster/member.json", Certificates + "/acme", Certificates + "/certificates"}

// SigningKeys returns the paths of the token signing keys and the master key in a data directory.
// It recognizes them by their fingerprint or their encryption, because the same directory can contain a key
// holder's file, which must never be copied or encrypted.
func SigningKeys(dir string) ([]string, error) {
	paths, err := listFiles(filepath.Join(dir, Keys))
	return slices.DeleteFunc(paths, func(path string) bool {
		name, isKey := strings.CutSuffix(filepath.Base(path), ".key")
		_, missing := os.Lstat(filepath.Join(dir, Fingerprints, name))
		return !isKey || filepath.Dir(path) != filepath.Join(dir, Keys) || missing != nil && !keyring.IsSealed(path)
	}), err
}

// Secrets returns the paths of all secrets that the server has generated outside its stores.
func Secrets(dir string) ([]string, error) {
	all, err := SigningKeys(dir)
	for _, path := range secretPaths {
		paths, listErr := listFiles(filepath.Join(dir, path))
		all = append(all, paths...)
		err = errors.Join(err, listErr)
	}
	return all, err
}

// ResealSecrets rewrites all Secrets with the active key of to. Each may be plain, or encrypted with either
// keyring, so an interrupted call can be repeated. It does nothing if to is nil.
func ResealSecrets(dir string, from, to *keyring.Keyring) error {
	paths, err := Secrets(dir)
	for _, path := range paths {
		if err := resealSecret(path, from, to); err != nil && !errors.Is(err, fs.ErrNotExist) { // A running server may delete a certificate.
			return err
		}
	}
	return err
}

// SealPlainSecrets encrypts the Secrets that are not encrypted yet, such as keys saved from an unencrypted
// server. It does nothing if keys is nil.
func SealPlainSecrets(dir string, keys *keyring.Keyring) error {
	paths, err := Secrets(dir)
	for _, path := range slices.DeleteFunc(paths, keyring.IsSealed) {
		err = errors.Join(err, keys.ResealSecret(path))
	}
	return err
}

func resealSecret(path string, from, to *keyring.Keyring) error {
	if err := to.ResealSecret(path); from == nil || !errors.Is(err, keyring.ErrUnknownKey) {
		return err
	}
	text, err := from.ReadSecret(path)
	if err != nil {
		return err
	}
	return to.ReplaceSecret(path, text)
}

// listFiles returns the files at or below root, except temporary ones. root may be absent or a symbolic link.
func listFiles(root string) (paths []string, err error) {
	parent := filepath.Dir(root)
	err = fs.WalkDir(os.DirFS(parent), filepath.Base(root), func(path string, e fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return err
		case e.IsDir() && e.Name() == "lost+found":
			return fs.SkipDir
		case !e.IsDir() && !strings.HasPrefix(e.Name(), keyfile.TempPrefix):
			paths = append(paths, filepath.Join(parent, path))
		}
		return nil
	})
	return paths, err
}
