// Package datadir manages the files of a data directory other than the store: their names, key
// fingerprints and the list of erased users. Both the server and `kith restore` use it.
package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kith.example/storage"
	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

// Names of the files and subdirectories in a data directory.
const (
	Store         = "store"
	Files         = "files" // contains Objects and Uploads
	Objects       = "objects"
	Uploads       = "uploads"
	Index         = "index" // the search index
	Backups       = "backups"
	Backlog       = "backlog" // commits and files that continuous backup has not shipped yet
	Certificates  = "certificates"
	Keys          = "keys"
	Fingerprints  = "fingerprints" // key fingerprints, kept outside Keys to detect lost keys
	SocketFile    = "operator.sock"
	RestoredFile  = "restored.txt"  // the store's incarnation and the time it was first served
	FiguresFile   = "figures.json"  // metric history for the console
	PurgedFile    = "purged.txt"    // purge scheduling state
	TenantsFile   = "tenants.txt"   // one name per line
	RehearsalFile = "rehearsal.txt" // marks a test copy

	KeyNetworksFile = "key-networks.json" // hashes of the networks that each server key was used from
	RestoredSetFile = "restored-set.txt"  // the backup's ID, from the restore of one replica set until its first start
	NodesFile       = "nodes.json"        // a gateway's list of the cluster's nodes

	EncryptionKeyFile = "_encryption.key"  // in Keys; the default key holder. No tenant can have this name.
	KeyVerifiedFile   = "key-verified.txt" // identifies the root key that the operator has saved
)

// besideStore lists the entries allowed in a data directory that has no store.
var besideStore = []string{
	Keys, Fingerprints, Certificates, Backups, Files, Index, ErasedFile, FiguresFile, SocketFile, RestoredFile, PurgedFile,
	TenantsFile, RehearsalFile, RestoredSetFile, KeyVerifiedFile, KeyNetworksFile, keyring.FileName, keyring.CopyName,
	Backlog, RevocationsFile, Store + storage.TempSuffix, "lost+found", IncompleteRestoreFile,
}

// MayRestore returns an error unless dir is a safe restore destination. It may be absent, empty, or a data
// directory without a store. Leftovers from an interrupted restore and lost+found are allowed.
func MayRestore(dir string) error {
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, f := range files {
		if !slices.Contains(besideStore, f.Name()) && !strings.HasPrefix(f.Name(), keyfile.TempPrefix) {
			return fmt.Errorf("%s is not empty (it contains %s); use another directory", dir, f.Name())
		}
	}
	return nil
}

// RehearsalNote is the text of RehearsalFile.
const RehearsalNote = "This is a rehearsal copy. It sends no notifications or webhooks, makes no background requests to " +
	"models or scanners, ignores [backup] and operator.socket, and treats files.dir and S3 as read-only."

// IsRehearsal reports whether dir is a test copy created by `kith restore --rehearsal`. It returns false
// for an unreadable directory, which is safe because no server can start there.
// The mark is a file, because a flag could be forgotten at a later start.
func IsRehearsal(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, RehearsalFile))
	return err == nil
}

// SameFolder reports whether two paths refer to the same directory.
func SameFolder(a, b string) bool {
	one, errA := os.Stat(a)
	other, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(one, other)
}

// Contains reports whether the existing file at path is below dir, after resolving symbolic links.
func Contains(dir, path string) bool {
	path, err := filepath.Abs(path)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	for ; err == nil && path != filepath.Dir(path); path = filepath.Dir(path) {
		if SameFolder(dir, filepath.Dir(path)) {
			return true
		}
	}
	return false
}

// HasAnyFile reports whether dir or any of its subdirectories contains a file.
func HasAnyFile(dir string) (has bool) {
	_ = fs.WalkDir(os.DirFS(dir), ".", func(_ string, e fs.DirEntry, err error) error { // dir usually does not exist.
		has = err == nil && !e.IsDir()
		if has {
			return fs.SkipAll
		}
		return nil
	})
	return has
}
