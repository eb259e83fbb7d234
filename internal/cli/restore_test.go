package cli

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
)

func TestSalvage_RefusesStoreWithoutNodeRows(t *testing.T) {
	t.Parallel()
	for what, row := range map[string]entity.Write{"tenant": entity.TenantRow("demo", 1, 0), "last commit": entity.RevisionRow(1, entity.CommitMeta{})} {
		s := startServer(t, t.TempDir())
		s.OpenDirect(t)
		s.Close(t)
		db, err := s.Config.OpenStore(s.Log)
		must(t, err)
		must(t, db.Commit([]entity.Write{{Key: row.Key}}))
		must(t, db.Close())
		if err := (&RestoreCmd{Src: s.Dir, Dest: t.TempDir(), Salvage: true}).Execute(io.Discard, io.Discard); !errors.Is(err, entity.ErrNodeLost) {
			t.Errorf("a salvage without the %s: %v, want a failure", what, err)
		}
		if _, err := tryStartServer(t, s.Dir, "tenants.acme.profile=bench"); !errors.Is(err, entity.ErrNodeLost) {
			t.Errorf("a start without the %s: %v, want a refusal", what, err)
		}
	}
}

func TestSalvage_FailsIfNothingIsSaved(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.OpenDirect(t)
	s.Close(t)
	startServer(t, s.Dir).Close(t) // Reopening flushes the write-ahead log to an SSTable.
	tables, err := filepath.Glob(filepath.Join(s.Dir, datadir.Store, "*.sst"))
	must(t, err)
	for _, table := range tables {
		must(t, os.WriteFile(table, make([]byte, len(servertest.ReadFile(t, table))), 0o600))
	}
	if err := (&RestoreCmd{Src: s.Dir, Dest: t.TempDir(), Salvage: true}).Execute(io.Discard, io.Discard); !errors.Is(err, entity.ErrNodeLost) {
		t.Errorf("the salvage: %v, want a failure", err)
	}
}

// The newest SSTable can hold rows of any entity, so if it is lost, any remaining row may be stale.
func TestSalvage_CanUseOlderRows(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	for name, spoil := range map[string]func(table string) error{
		"is missing": os.Remove,
		"is empty": func(table string) error {
			return os.WriteFile(table, make([]byte, len(servertest.ReadFile(t, table))), 0o600)
		},
	} {
		s := startServer(t, t.TempDir())
		id := s.OpenDirect(t)
		s.SendText(t, "ann", id, "old")
		must(t, s.DB.Purge(t.Context())) // Compacts all data into the last level.
		s.SendText(t, "ann", id, "lost")
		s.Close(t)
		db, err := s.Config.OpenStore(s.Log) // Reopening flushes the write-ahead log to an SSTable.
		must(t, err)
		lost, _, err := entity.ReadRevision(db)
		must(t, errors.Join(err, db.Close()))
		tables, err := filepath.Glob(filepath.Join(s.Dir, datadir.Store, "*.sst"))
		must(t, errors.Join(err, spoil(tables[len(tables)-1])))

		to := t.TempDir()
		if err := (&RestoreCmd{
			Src:     s.Dir,
			Dest:    t.TempDir(),
			Salvage: true,
		}).Execute(io.Discard, io.Discard); err == nil || !strings.Contains(err.Error(), "--older") {
			t.Errorf("the table %s; a salvage: %v, want a failure that names --older", name, err)
		}
		must(t, (&RestoreCmd{Src: s.Dir, Dest: to, Salvage: true, Older: true}).Execute(io.Discard, io.Discard))
		again := startServer(t, to)
		again.SendText(t, "ann", id, "new")
		if got := again.History(t, id); got[2] != "old" || got[3] != "new" {
			t.Errorf("the table %s; the conversation has %v", name, got)
		}
		if revision, _, err := entity.ReadRevision(again.DB); err != nil || revision < lost+skippedCommits/2 {
			t.Errorf("the last commit is %d (%v), and %d was used before", revision, err, lost)
		}
		again.Close(t)
		must(t, (&VerifyCmd{Dir: to, Most: 10}).Execute(io.Discard, io.Discard))
	}
}
