package server_test

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
	"kith.example/storage/objects/objectstest"
)

func TestSetsFiles_SurviveCleanupOnOtherSet(t *testing.T) {
	t.Parallel()
	c := objectstest.S3(t)
	bucket := []string{
		"files.s3.url=" + c.URL,
		"files.s3.bucket=" + c.Bucket,
		"files.s3.access_key=" + c.AccessKey,
		"files.s3.secret_key_file=" + c.SecretKeyFile,
	}
	a, b := startTwoSets(t, bucket...)
	owner := a.userIn(t, 0, "ann")
	file := randomBytes(2000)
	const objects = 12
	for i := range objects {
		a.Upload(t, owner, "a", fmt.Sprint("file ", i))
	}
	resumed := b.clientFor(t, owner).beginUpload(len(file))
	canceled := b.clientFor(t, owner).beginUpload(len(file))
	for _, ref := range []string{resumed, canceled} {
		b.clientFor(t, owner).patch(ref, 0, file[:1000]).Want(t, 204, "")
	}

	// A restart ends the grace period of all objects.
	stale := filepath.Join(b.Files.Dir, "1-"+strings.Repeat("f", 32))
	b.Close(t)
	must(t, os.WriteFile(stale, nil, 0o600))
	if err := (&cli.FilesCheckCmd{AdminFlags: a.adminFlags(), Delete: true}).Execute(io.Discard); err == nil {
		t.Error("kith files check succeeded while a set was down")
	}
	b = b.restart(t, bucket...).awaitReady(t)
	servertest.Eventually(t, "the stale upload is deleted", func() bool {
		b.Host.OnReconnect()
		return !slices.Contains(filesIn(b.Files.Dir), stale)
	})
	if done, err := b.checkFiles(t, true); err != nil || done.Objects != objects || done.Deleted+done.Young != 0 {
		t.Errorf("kith files check --delete = %+v, %v; want %d referenced objects", done, err, objects)
	}
	servertest.Eventually(t, "a reads all files", func() bool {
		return (&cli.FilesCheckCmd{AdminFlags: a.adminFlags(), Read: true, Encrypt: true}).Execute(io.Discard) == nil
	})

	onA := a.clientFor(t, owner)
	onA.patch(canceled, 1000, file[1000:1500]).Want(t, 204, "")
	onA.patch(resumed, 1000, file[1000:]).Want(t, 204, "")
	b.clientFor(t, owner).wantFile("/v1/files/"+resumed, file)
	onA.request("DELETE", "/v1/uploads/"+canceled, nil).Want(t, 204, "")
	onA.call("Files.Delete", `{"ref":%q}`, resumed)
	servertest.Eventually(t, "the partial copies are deleted", func() bool { return len(filesIn(a.Files.Dir))+len(filesIn(b.Files.Dir)) == 0 })
}
