package server_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/monitor"
	"kith.example/internal/server/servertest"
)

func TestFilesCheck_FindsMissingTruncatedAndOrphanObjects(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	for _, content := range []string{"fine", "missing", "truncated"} {
		s.Upload(t, "ann", content, content)
	}
	if done, err := s.checkFiles(t, false); err != nil || done.Objects != 3 || done.Bytes != storedBytes("fine", "missing", "truncated") {
		t.Errorf("in the beginning: %+v, %v", done, err)
	}
	s.AwaitSettled()
	if report, err := s.Console.Monitor.Report(""); err != nil || report.Now[monitor.FileBytes] != 20 {
		t.Errorf("the console says %v, want 20 bytes of files: %v", report.Now, err)
	}
	var begun struct{ Ref string }
	s.MustCall(t, "ann", "Files.Begin", `{"bytes":100}`, &begun)
	ann, err := s.Operator.Person("demo", "ann")
	must(t, err)
	upload, err := s.CallAs(ann, "Files.Upload", &pb.UploadRequest{Ref: begun.Ref})
	must(t, err)
	s.addOrphanObject(t, upload.(*pb.UploadResponse).Object, "being finished", 2*time.Hour)
	s.addOrphanObject(t, strings.Repeat("1", 32), "old", 2*time.Hour)
	s.addOrphanObject(t, strings.Repeat("2", 32), "young", 0)
	if done, err := s.checkFiles(t, false); cli.ExitCode(err) != 1 || err == nil || done.Unnamed.Objects != 1 || done.Young != 1 || done.Deleted != 0 {
		t.Errorf("with strays: %+v, %v", done, err)
	}
	if done, err := s.checkFiles(t, true); err != nil || done.Deleted != 1 {
		t.Errorf("with --delete: %+v, %v", done, err)
	}
	awaitObjects(t, s.Config.FilesDir(), "being finished", "fine", "missing", "truncated", "young")

	paths := objectFiles(t, s.Config.FilesDir())
	must(t, os.Remove(paths["missing"]))
	must(t, os.Truncate(paths["truncated"], 2))
	var out bytes.Buffer
	if err := (&cli.FilesCheckCmd{AdminFlags: s.adminFlags(), Delete: true}).Execute(&out); err == nil || cli.ExitCode(err) != 1 {
		t.Errorf("with damage the error is %v", err)
	}
	for _, want := range []string{
		filepath.Base(paths["missing"]) + " is missing\n",
		filepath.Base(paths["truncated"]) + " has the wrong size\n",
		"missing: 1, truncated: 1,",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in\n%s", want, out.String())
		}
	}
}

func TestFilesCheck_FindsRecentOrphansAfterRestore(t *testing.T) {
	t.Parallel()
	s := startServer(t, filepath.Join(t.TempDir(), "data"))
	s.Upload(t, "ann", "a", "early")
	backup, _ := s.backUp(t, "now")
	s.Upload(t, "ann", "b", "late")
	s.Close(t)
	must(t, os.RemoveAll(filepath.Join(s.Dir, datadir.Store)))
	must(t, restore(backup, s.Dir))
	s = startServer(t, s.Dir)
	if done, err := s.checkFiles(t, true); err != nil || done.Deleted != 1 || done.Young != 0 {
		t.Fatalf("the check has found %+v, want one deletion: %v", done, err)
	}
	awaitObjects(t, s.Config.FilesDir(), "early")
}

// tablePrefix returns the key prefix of an entity's table. The table number must be at least 0x80.
func tablePrefix(ref entity.Ref, table uint16) entity.Key {
	key := entity.Key(binary.BigEndian.AppendUint16(nil, ref.Shard())).U32(uint32(ref.Tenant))
	return binary.BigEndian.AppendUint16(append(key, byte(ref.Kind)).U64(ref.ID), 0x8000|table)
}

const ownFileTable, blobIndexTable = 0x120, 0x125

// commitTo changes the rows of a stopped server.
func commitTo(t testing.TB, dir string, change func(commit func(...entity.Write))) {
	t.Helper()
	db := servertest.OpenStore(t, dir)
	change(func(writes ...entity.Write) { must(t, db.Commit(writes)) })
	must(t, db.Close())
}

// A salvage may lose the blob index, and a tell to it may become a dead letter.
func TestFilesCheck_KeepsObjectsMissingFromBlobIndex(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ref := s.Upload(t, "ann", "letter", "unindexed")
	s.AwaitSettled()
	learnObjectKeys(t)
	s.Close(t)
	must(t, os.Chtimes(objectFiles(t, s.Config.FilesDir())["unindexed"], time.Time{}, time.Now().Add(-2*time.Hour)))
	object := strings.Repeat("3", 32)
	s.addOrphanObject(t, object, "on its way", 2*time.Hour)
	request, err := proto.Marshal(&pb.RetainBlobRequest{Content: "a", Object: object, Bytes: uint64(len("on its way"))})
	must(t, err)
	deadLetter, err := (&pb.DeadLetter{Tell: &pb.Outbox{Method: "Files.RetainBlob", Request: request}}).MarshalVT()
	must(t, err)
	commitTo(t, s.Dir, func(commit func(...entity.Write)) {
		for i := range 16 {
			shard := entity.Name(1, fmt.Sprintf("shard %x", i))
			commit(entity.Write{Key: tablePrefix(shard, blobIndexTable), End: tablePrefix(shard, blobIndexTable+1)})
		}
		from := entity.User(1, "bob")
		key := append(entity.Key(binary.BigEndian.AppendUint16(nil, from.Shard())).U32(0), 0, 7) // Kind 0, table of the dead letters.
		for _, ref := range []entity.Ref{from, entity.Name(1, "shard a")} {
			key = append(key.U32(uint32(ref.Tenant)), byte(ref.Kind)).U64(ref.ID)
		}
		commit(entity.Write{Key: key.U64(1), Val: deadLetter})
	})
	s = startServer(t, s.Dir)
	if done, err := s.checkFiles(t, true); err != nil || done.Objects != 2 || done.Unnamed.Objects != 0 {
		t.Errorf("the check has found %+v: %v", done, err)
	}
	if got, err := s.download(t, "ann", ref); got != "unindexed" {
		t.Errorf("the file is %q: %v", got, err)
	}
}
