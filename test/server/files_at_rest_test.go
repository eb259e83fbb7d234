package server_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/messaging/files"
	"kith.example/actors/pb"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
	"kith.example/storage/objects"
	"kith.example/storage/objects/objectstest"
)

const fileCanary = "canary in a file"

// countFilesWith returns how many files in dir contain text as they are stored, and how many after decryption.
func countFilesWith(t *testing.T, dir, text string) (stored, decrypted int) {
	t.Helper()
	for _, path := range filesIn(dir) {
		if content, err := os.ReadFile(path); err == nil && bytes.Contains(content, []byte(text)) {
			stored++
		}
		if content, err := readStoredFile(t, path); err == nil && bytes.Contains(content, []byte(text)) {
			decrypted++
		}
	}
	return stored, decrypted
}

func wantOnlyEncrypted(t *testing.T, dir, text string, files int) {
	t.Helper()
	servertest.Eventually(t, fmt.Sprintf("%d files in %s contain %q, all encrypted", files, dir, text), func() bool {
		stored, decrypted := countFilesWith(t, dir, text)
		return stored == 0 && decrypted == files
	})
}

func (s *testServer) referencedObjects(t *testing.T) (all []feature.Object) {
	t.Helper()
	must(t, feature.Objects(s.Host.Registry, s.DB, func(o feature.Object) error {
		all = append(all, o)
		return nil
	}))
	return all
}

func (s *testServer) encryptFiles() (string, error) {
	var out bytes.Buffer
	err := (&cli.FilesCheckCmd{AdminFlags: s.adminFlags(), Encrypt: true}).Execute(&out)
	return out.String(), err
}

func TestFilesAtRest_HideContentAndKeys(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "backup.dir="+t.TempDir())
	ann := s.clientFor(t, "ann")
	s.OpenDirect(t)
	hold := s.openLegalCase(t)
	hold.decide(`"outcome":"HOLD"`)
	hold.awaitCopy()
	ann.upload([]byte(fileCanary), "")
	ann.upload([]byte(blankPNG(t, 400)), "")
	ann.uploadEncrypted(fileCanary)
	ann.patch(ann.beginUpload(99), 0, []byte(fileCanary)).Want(t, 204, "")
	s.AwaitSettled()
	backup, _ := s.backUp(t, "now")
	wantOnlyEncrypted(t, filepath.Join(backup, datadir.Files), fileCanary, 2)
	for text, files := range map[string]int{fileCanary: 3, "\x89PNG\r\n": 1, "index.html": 1} {
		wantOnlyEncrypted(t, s.Config.FilesDir(), text, files)
	}

	all := s.referencedObjects(t)
	shown := bytes.NewBufferString(fmt.Sprint(s.exportFiles(t, "ann")))
	refs := []entity.Ref{entity.User(1, "ann"), entity.Case(1, hold.id)}
	for _, o := range all {
		if o.Replace == nil {
			continue
		}
		if req, ok := o.Replace(nil).(*pb.ReplaceObjectRequest); ok {
			refs = append(refs, entity.Name(1, req.Shard))
		}
	}
	s.Close(t)
	for _, ref := range refs {
		must(t, (&cli.RowsCmd{Entity: ref.String(), Dir: s.Dir, Most: 1000}).Execute(shown, io.Discard))
	}
	wantContains(t, "kith rows", shown.String(), "OwnFile ", "IndexedBlob ", "EncryptedFile ", "DataCopyPart ")
	for _, o := range all {
		if strings.Contains(shown.String(), base64.StdEncoding.EncodeToString(o.Key)) {
			t.Errorf("the export or kith rows shows the key of %s", o.Name)
		}
	}
}

func TestFilesAtRest_HideContentInBucket(t *testing.T) {
	t.Parallel()
	bucket := objectstest.NewServer(t)
	c := bucket.Config
	s := startServer(t, t.TempDir(), "files.s3.url="+c.URL, "files.s3.bucket="+c.Bucket,
		"files.s3.access_key="+c.AccessKey, "files.s3.secret_key_file="+c.SecretKeyFile)
	s.Files.EncryptAtRest = false
	s.Upload(t, "ann", "old", fileCanary+" that is old")
	s.Files.EncryptAtRest = true
	s.Upload(t, "ann", "new", fileCanary)
	s.AwaitSettled()
	said, err := s.encryptFiles()
	must(t, err)
	wantContains(t, "kith files check", said, "encrypted: 1,")
	wantOnlyEncrypted(t, bucket.Dir, fileCanary, 2)
}

func TestFilesAtRest_ConvertPlaintextInCluster(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	a.makeLeader(t)
	a.Files.EncryptAtRest = false
	a.OpenDirect(t)
	hold := a.openLegalCase(t)
	hold.decide(`"outcome":"HOLD"`)
	hold.awaitCopy()
	ann := a.clientFor(t, "ann")
	long := []byte(fileCanary + " that was resumed")
	attachment := ann.uploadEncrypted(fileCanary)
	ref := ann.beginUpload(len(long))
	ann.patch(ref, 0, long[:7]).Want(t, 204, "")
	if _, err := a.encryptFiles(); err == nil || !strings.Contains(err.Error(), "requires an encrypted store") {
		t.Errorf("conversion on an unencrypted node: %v", err)
	}
	b.clientFor(t, "ann").patch(ref, 7, long[7:]).Want(t, 204, "")
	b.clientFor(t, "ann").wantFile("/v1/files/"+ref, long)
	a.AwaitSettled()
	servertest.Eventually(t, "the node has all objects", func() bool { return len(objectFiles(t, b.Config.FilesDir())) == 3 })

	said, err := b.encryptFiles()
	must(t, err)
	wantContains(t, "kith files check", said, "encrypted: 3, still plaintext: 0")
	for _, s := range []*testServer{a, b, c} {
		wantOnlyEncrypted(t, s.Config.FilesDir(), fileCanary, 2)
		wantOnlyEncrypted(t, s.Config.FilesDir(), "index.html", 1)
	}
	ann.wantFile("/v1/files/"+ref, long)
	ann.wantFile(attachment.downloadPath(), []byte(fileCanary))
	hold.disclose()
	ann.call("EncryptedFiles.Delete", `{"id":%q,"delete_token":%q}`, attachment.id, attachment.token)
	ann.call("Files.Delete", `{"ref":%q}`, ref)
	wantOnlyEncrypted(t, a.Config.FilesDir(), fileCanary, 0)
}

func TestFilesAtRest_ConversionResumesAndSkipsCorruptObjects(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.Files.EncryptAtRest = false
	path := "/v1/files/" + s.Upload(t, "ann", "a", fileCanary)
	s.AwaitSettled()
	old := s.referencedObjects(t)[0]
	interrupted := strings.Repeat("1", 32)
	submit := func(key objects.Key) bool {
		req := old.Replace(&pb.ObjectReplacement{OldObject: old.Name, NewObject: interrupted, Key: key}).(*pb.ReplaceObjectRequest)
		resp, err := s.CallOn(entity.Name(1, req.Shard), entity.Caller{Tenant: 1}, "Files.ReplaceObject", req)
		must(t, err)
		return resp.(*pb.ReplaceObjectResponse).Accepted
	}
	submit(nil)
	s.addOrphanObject(t, interrupted, "unfinished copy", 2*time.Hour)
	s.Close(t)
	s = startServer(t, s.Dir)
	ann := s.clientFor(t, "ann")
	ann.wantFile(path, []byte(fileCanary))
	if done, err := s.checkFiles(t, true); err != nil || done.Deleted > 0 {
		t.Errorf("a check with a reserved copy = %+v, %v", done, err)
	}

	object := objectFiles(t, s.Config.FilesDir())[fileCanary]
	flipMiddleBit(t, object)
	if said, err := s.encryptFiles(); err == nil || !strings.Contains(said, old.Name+" is corrupted") || !strings.Contains(said, "still plaintext: 1") {
		t.Errorf("conversion of a corrupt object = %q, %v", said, err)
	}
	ann.request("GET", path, nil, "Range", "bytes=1-").Want(t, 500, "missing or damaged on the server")
	if submit(objects.NewKey()) {
		t.Error("a superseded attempt replaced the object")
	}
	flipMiddleBit(t, object)
	awaitObjects(t, s.Config.FilesDir(), fileCanary)
	_, err := s.encryptFiles()
	must(t, err)
	wantOnlyEncrypted(t, s.Config.FilesDir(), fileCanary, 1)
	ann.wantFile(path, []byte(fileCanary))
}

func TestFilesAtRest_UploadKeepsItsFirstKey(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.clientFor(t, "ann")
	ref := ann.beginUpload(len(fileCanary))
	ann.patch(ref, 0, []byte(fileCanary[:5])).Want(t, 204, "")
	for _, key := range []objects.Key{objects.NewKey(), nil} {
		_, err := s.CallAs(entity.UserCaller(1, "ann", "test"), "Files.Progress", &pb.FileProgressRequest{Ref: ref, Received: 9, Key: key})
		if err == nil || entity.Public(err).Code != entity.Conflict {
			t.Errorf("progress with another key of %d bytes: %v, want a conflict", len(key), err)
		}
	}
	ann.patch(ref, 5, []byte(fileCanary[5:])).Want(t, 204, "")
	ann.wantFile("/v1/files/"+ref, []byte(fileCanary))
}
