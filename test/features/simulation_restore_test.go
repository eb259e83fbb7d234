package features_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	kithserver "kith.example/internal/server"
	"kith.example/internal/server/servertest"
	"kith.example/storage"
	"kith.example/test/sim"
)

// storeSecret is not zero, as in a real store, so that a command that omits it derives wrong IDs.
var storeSecret = entity.Secret{1}

// The commands must know the simulation's own feature, as in a server that was built with it.
func init() { kithserver.Features = append(slices.Clone(feature.All), sim.BackfillFeature) }

// tablesIn returns the tables that have a row.
func tablesIn(t *testing.T, reg *entity.Registry, rows entity.Reader) map[string]bool {
	tables := map[string]bool{}
	err := rows.Scan(nil, nil, false, func(key, _ []byte) bool {
		table, _ := reg.TableOf(key) // The simulation reports a wrong key.
		tables[table] = true
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	return tables
}

// verifyAndRestore writes rows to an encrypted data directory, runs kith verify and kith restore on it, and checks that
// the copy has the same rows.
func verifyAndRestore(t *testing.T, rows entity.Reader) {
	want := allRows(t, rows)
	from := t.TempDir()
	writeDataDir(t, from, want)
	var out strings.Builder
	if err := (&cli.VerifyCmd{Dir: from, Most: 10}).Execute(&out, &out); err != nil {
		t.Errorf("kith verify: %v\n%s", err, &out)
	}
	to := filepath.Join(t.TempDir(), "data")
	if err := (&cli.RestoreCmd{Src: from, Dest: to}).Execute(io.Discard, io.Discard); err != nil {
		t.Errorf("kith restore: %v", err)
		return
	}
	db := servertest.OpenStore(t, to)
	if got := allRows(t, db); !reflect.DeepEqual(got, want) {
		t.Errorf("the restored store has %d rows, which differ from the original's %d", len(got), len(want))
	}
	if err := db.Close(); err != nil {
		t.Error(err)
	}
}

func allRows(t *testing.T, rows entity.Reader) (all []entity.Write) {
	err := rows.Scan(nil, nil, false, func(key, val []byte) bool {
		all = append(all, entity.Write{Key: bytes.Clone(key), Val: append([]byte{}, val...)})
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func writeDataDir(t *testing.T, dir string, rows []entity.Write) {
	cfg := servertest.Config(t, dir)
	if err := cfg.UnlockOrCreate(t.Context()); err != nil {
		t.Fatal(err)
	}
	db, err := storage.Open(storage.Config{
		Dir: filepath.Join(dir, datadir.Store), Keys: cfg.Keyring, MemTableBytes: 1 << 20, Logger: slog.New(slog.DiscardHandler),
		Random: io.MultiReader(bytes.NewReader(storeSecret[:]), rand.Reader), // A new store first reads its secret.
	})
	if err == nil {
		err = errors.Join(db.Commit(rows), db.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
}
