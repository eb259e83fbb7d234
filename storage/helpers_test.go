package storage

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/cryptfs"
	"kith.example/storage/keyring"
	"kith.example/storage/kv"
)

// rounds returns few, or many if the tests may take long.
func rounds(few, many int) int {
	if *long {
		return many
	}
	return few
}

// testKeys encrypts the stores of all tests that do not rotate keys.
var testKeys = keyring.InMemory()

// decrypted returns the files of fs as Pebble sees them.
func decrypted(fs vfs.FS) vfs.FS { return cryptfs.FS{FS: fs, Keys: testKeys} }

func encryptedAt(dir string) Location { return Location{dir, testKeys} }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// small is the configuration of a small encrypted store on fs.
func small(fs vfs.FS) Config {
	return Config{FS: fs, Dir: "db", Keys: testKeys, CacheBytes: 1 << 20, MemTableBytes: 256 << 10,
		Random: rand.NewChaCha8([32]byte{})}
}

func mustOpen(t testing.TB, cfg Config) *DB {
	t.Helper()
	d, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func mustClose(t testing.TB, d *DB) {
	t.Helper()
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
}

func mustCommit(t testing.TB, d *DB, group ...kv.Write) {
	t.Helper()
	if err := d.Commit(group); err != nil {
		t.Fatal(err)
	}
}

func row(key, val string) kv.Write { return kv.Write{Key: []byte(key), Val: []byte(val)} }

func gone(key string) kv.Write { return kv.Write{Key: []byte(key)} }

func goneRange(key, end string) kv.Write {
	return kv.Write{Key: []byte(key), End: []byte(end)}
}

// dump returns all rows of r as "key=val ", in order.
func dump(t testing.TB, r kv.Reader) string {
	t.Helper()
	var b strings.Builder
	err := r.Scan(nil, nil, false, func(key, val []byte) bool {
		b.WriteString(string(key) + "=" + string(val) + " ")
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func write(t testing.TB, fs vfs.FS, path string, b []byte) {
	t.Helper()
	f, err := fs.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Write(bytes.Clone(b)); err != nil { // Write may change its argument
		t.Fatal(err)
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		t.Fatal(err)
	}
}

func read(t testing.TB, fs vfs.FS, path string) []byte {
	t.Helper()
	f, err := fs.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	b, err := io.ReadAll(f)
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	return b
}
