// Package datadirtest decrypts the files of data directories and backups, for tests that search them. A search
// of the encrypted bytes would find nothing, whatever the server had stored.
package datadirtest

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/wal"

	"kith.example/storage/cryptfs"
	"kith.example/storage/keyring"
)

// defaultKeyFile repeats names from datadir. Importing it would add all of the server's dependencies to test/clients.
const defaultKeyFile = "keys/_encryption.key"

// pebbleFile matches the names of the files that are written through cryptfs.
var pebbleFile = regexp.MustCompile(`^(\d+\.(log|sst)|(MANIFEST|OPTIONS)-\d+|temporary\.\d+\.dbtmp)$`)

// Files maps paths to their content.
type Files map[string][]byte

// ReadRaw returns the files at or below root as they are on disk.
func ReadRaw(t testing.TB, root string) Files {
	t.Helper()
	return readAll(t, root, os.ReadFile)
}

// ReadDecrypted is like ReadRaw, but decrypts secrets and the files of all stores. It uses the keyring and the
// default key file of the data directory that contains root. Uploads stay encrypted, because their keys are in rows.
func ReadDecrypted(t testing.TB, root string) Files {
	t.Helper()
	keys := findKeyring(t, root)
	return readAll(t, root, func(path string) ([]byte, error) {
		if keyring.IsSealed(path) {
			return keys.ReadSecret(path)
		}
		if !pebbleFile.MatchString(filepath.Base(path)) {
			return os.ReadFile(path)
		}
		if keys == nil {
			t.Fatalf("there is no keyring for %s; use ReadRaw for an unencrypted store", path)
		}
		f, err := cryptfs.FS{FS: vfs.Default, Keys: keys}.Open(path)
		if err != nil {
			return nil, err
		}
		content, err := io.ReadAll(f)
		return content, errors.Join(err, f.Close())
	})
}

// Find returns "TEXT in PATH" for each text that a file contains. It also searches the uncompressed rows of
// SSTables, and the reassembled records of write-ahead logs.
func (f Files) Find(t testing.TB, texts ...string) (found []string) {
	t.Helper()
	for path, content := range f {
		content = bytes.Join(append(f.RowVersions(t, path), f.walRecords(t, path), content), nil)
		for _, text := range texts {
			if bytes.Contains(content, []byte(text)) {
				found = append(found, text+" in "+path)
			}
		}
	}
	slices.Sort(found)
	return found
}

// RowVersions returns the key and value of each row in an SSTable, including deleted and overwritten ones. It
// returns nil for other files, and for a table that is encrypted or still being written.
func (f Files) RowVersions(t testing.TB, path string) (all [][]byte) {
	t.Helper()
	const footerMagic = "\xf0\x9f\xaa\xb3\xf0\x9f\xaa\xb3"
	if !bytes.HasSuffix(f[path], []byte(footerMagic)) {
		return nil
	}
	o := &pebble.Options{}
	o.EnsureDefaults()
	r, err := sstable.NewMemReader(f[path], o.MakeReaderOptions())
	must(t, err)
	it, err := r.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	must(t, err)
	for kv := it.First(); kv != nil; kv = it.Next() {
		val, _, err := kv.Value(nil)
		must(t, err)
		all = append(all, slices.Concat(kv.K.UserKey, val))
	}
	must(t, errors.Join(it.Close(), r.Close()))
	return all
}

// walRecords returns the concatenated records of a write-ahead log, or nil for other files. On disk, a header
// interrupts each record that crosses a 32 KiB block boundary. Reading stops at the first invalid record, because the
// log can be encrypted, recycled or still being written.
func (f Files) walRecords(t testing.TB, path string) []byte {
	t.Helper()
	name := filepath.Base(path)
	if _, _, isWAL := wal.ParseLogFilename(name); !isWAL {
		return nil
	}
	memory := vfs.NewMem()
	file, err := memory.Create(name, vfs.WriteCategoryUnspecified)
	must(t, err)
	_, err = file.Write(slices.Clone(f[path])) // Write may modify its argument.
	must(t, errors.Join(err, file.Close()))
	logs, err := wal.Scan(wal.Dir{FS: memory})
	must(t, err)
	r := logs[0].OpenForRead()
	var records bytes.Buffer
	for err == nil {
		var record io.Reader
		if record, _, err = r.NextRecord(); err == nil {
			_, err = records.ReadFrom(record)
		}
	}
	must(t, r.Close())
	return records.Bytes()
}

func readAll(t testing.TB, root string, read func(path string) ([]byte, error)) Files {
	t.Helper()
	all := Files{}
	must(t, filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			all[path], err = read(path)
		}
		if errors.Is(err, fs.ErrNotExist) && path != root {
			return nil // A running server has just renamed or deleted it.
		}
		return err
	}))
	return all
}

// findKeyring returns the keyring of the closest data directory at or above path, or nil.
func findKeyring(t testing.TB, path string) *keyring.Keyring {
	t.Helper()
	for dir := path; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		keyFile := filepath.Join(dir, defaultKeyFile)
		if _, err := os.Stat(keyFile); err == nil {
			keys, err := keyring.Open(context.Background(), dir, keyring.Holders{ByName: map[string]keyring.Holder{"default": keyring.FileHolder(keyFile)}})
			must(t, err)
			return keys
		}
	}
	return nil
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
