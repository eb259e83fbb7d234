package cli

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/datadir"
	"kith.example/internal/server"
	"kith.example/storage"
)

// inconsistentDataDir returns the data directory of a stopped server. Its store lacks one event, and has a row of an
// unknown table.
func inconsistentDataDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	s := startServer(t, dir)
	conversation := s.OpenDirect(t)
	s.SendText(t, "ann", conversation, "hello")
	s.Close(t)
	id, err := conversation.Int64()
	must(t, err)
	ref := entity.Conversation(1, uint64(id))
	key := binary.BigEndian.AppendUint16(nil, ref.Shard())
	key = entity.Key(key).U32(1)
	key = entity.Key(append(key, byte(pb.Kind_CONVERSATION))).U64(ref.ID)
	log := slices.Concat(key, entity.Key{1}.U64(1))
	strange := slices.Concat(key, []byte{0xEF, 0xFF})
	db, err := storage.Open(storage.Config{
		Dir:       filepath.Join(dir, datadir.Store),
		Keys:      s.Config.Keyring,
		MustExist: true,
		Logger:    slog.New(slog.DiscardHandler),
	})
	must(t, err)
	must(t, db.Commit([]entity.Write{{Key: log}, {Key: strange, Val: []byte{}}}))
	must(t, db.Close())
	return dir
}

func TestVerify_ReportsDamageAndBlocksRestore(t *testing.T) {
	t.Parallel()
	dir := inconsistentDataDir(t)
	var out bytes.Buffer
	err := (&VerifyCmd{Dir: dir, Most: 100}).Execute(&out, &out)
	if err == nil || err.Error() != "the store has 2 problems" || ExitCode(err) != exitError {
		t.Errorf("kith verify = %v\n%s", err, out.String())
	}
	for _, want := range []string{
		": events 1 to 1 are missing\n",
		": it has a row of the table 0x6fff, which this program does not know\n",
		"; problems: 2\n",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in\n%s", want, out.String())
		}
	}
	out.Reset()
	if err := (&VerifyCmd{Dir: dir, Most: 1, JSON: true}).Execute(&out, &out); err == nil {
		t.Error("as JSON nothing is wrong")
	}
	var report verifyReport
	must(t, json.Unmarshal(out.Bytes(), &report))
	if report.OK || report.Counts.Problems != 2 || len(report.Problems) != 1 || !strings.HasPrefix(report.Problems[0].Entity, "1/CONVERSATION/") {
		t.Errorf("the report is %+v", report)
	}
	to := filepath.Join(t.TempDir(), "new")
	err = (&RestoreCmd{Src: dir, Dest: to}).Execute(&out, &out)
	if err == nil || !strings.Contains(err.Error(), "the backup has 2 problems, starting with: 1/CONVERSATION/") {
		t.Errorf("what is damaged was restored: %v", err)
	}
	if _, err := os.Stat(to); err == nil {
		t.Error("something was restored")
	}
	must(t, (&RestoreCmd{Src: dir, Dest: to, NoVerify: true}).Execute(&out, &out))
}

func TestVerify_FindsStoreFromConfig(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	file := filepath.Join(t.TempDir(), "kith.toml")
	s.Close(t)
	must(t, os.WriteFile(file, fmt.Appendf(nil, "data_dir = %q\n", s.Dir), 0o600))
	must(t, (&VerifyCmd{StoreFlags: StoreFlags{File: file}}).Execute(io.Discard, io.Discard))
}

func TestVerify_NeedsStoresSecret(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	registry, err := server.Registry()
	must(t, err)
	if _, err := registry.Verify(s.DB, func(entity.Problem) {}, nil); !errors.Is(err, entity.ErrNoSecret) {
		t.Errorf("Verify = %v, want ErrNoSecret", err)
	}
}
