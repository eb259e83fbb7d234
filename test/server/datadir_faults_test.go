package server_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
)

// These tests break the data directory outside the store: uploaded files, backups, and restored copies.

func TestDataDir_RefusesUnmountedFilesDisk(t *testing.T) {
	t.Parallel()
	disk := filepath.Join(t.TempDir(), "disk")
	away := filepath.Join(t.TempDir(), "away")
	s := startServer(t, t.TempDir(), "files.dir="+disk)
	ref := s.Upload(t, "ann", "a", "letter")
	s.AwaitSettled()
	s.Close(t)
	must(t, os.Rename(disk, away))
	// Try an empty mount point, and a mount point that a server has used by mistake.
	for _, empty := range []string{disk, filepath.Join(disk, datadir.Objects)} {
		must(t, os.MkdirAll(empty, 0o700))
		if _, err := tryStartServer(t, s.Dir, "files.dir="+disk); err == nil || !strings.Contains(err.Error(), "mount") {
			t.Fatalf("with an empty %s the start says %v", empty, err)
		}
	}
	must(t, os.Mkdir(filepath.Join(disk, datadir.Objects, "0"), 0o700)) // The operator accepts the loss of the files.
	startServer(t, s.Dir, "files.dir="+disk).Close(t)
	must(t, errors.Join(os.RemoveAll(disk), os.Rename(away, disk)))
	if got, err := startServer(t, s.Dir, "files.dir="+disk).download(t, "ann", ref); got != "letter" {
		t.Errorf("with its disk the file is %q: %v", got, err)
	}
}

func TestDataDir_CorruptFileIsReportedAndNotServed(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	file := randomBytes(200_000)
	ann := s.clientFor(t, "ann")
	path := "/v1/files/" + ann.upload(file, "")
	s.AwaitSettled()
	object := objectFiles(t, s.Config.FilesDir())[string(file)]
	flipMiddleBit(t, object)

	unread, _ := s.backUp(t, "unread")
	var out bytes.Buffer
	if err := (&cli.VerifyCmd{Dir: unread, Most: 9}).Execute(&out, io.Discard); err == nil || !strings.Contains(out.String(), filepath.Base(object)) {
		t.Errorf("verify says %q and %v", &out, err)
	}
	if pages := s.exportFiles(t, "ann"); !strings.Contains(pages["files/1.html"], "This file is missing from the server.") {
		t.Errorf("the copy says %s", pages["files/1.html"])
	}
	ann.wantAbortedDownload(path, "Range", "bytes=99000-99009")
	ann.request("GET", path, nil, "Range", "bytes=199000-").Want(t, 206, string(file[199000:]))
	if ready := s.readiness(t); !strings.Contains(ready, filepath.Base(object)) {
		t.Errorf("/readyz says %s", ready)
	}
	if _, said := s.backUp(t, "known"); !strings.Contains(said, "damaged files: 1.") {
		t.Errorf("kith backup printed %s", said)
	}

	flipMiddleBit(t, object)
	ann.wantFile(path, file)
	ann.request("GET", path, nil, "Range", "bytes=99000-99009").Want(t, 206, "")
	if ready := s.readiness(t); strings.Contains(ready, filepath.Base(object)) {
		t.Errorf("after the repair /readyz says %s", ready)
	}
}

func TestFilesCheck_ReadFindsCorruptFile(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.Upload(t, "ann", "a", "letter")
	s.Upload(t, "ann", "b", "another")
	s.AwaitSettled()
	object := objectFiles(t, s.Config.FilesDir())["letter"]
	for _, changed := range []bool{true, false} {
		flipMiddleBit(t, object)
		var out bytes.Buffer
		err := (&cli.FilesCheckCmd{AdminFlags: s.adminFlags(), Read: true}).Execute(&out)
		ready := s.readiness(t)
		if (err != nil) != changed || strings.Contains(out.String(), filepath.Base(object)) != changed ||
			strings.Contains(ready, filepath.Base(object)) != changed {
			t.Errorf("changed = %t, but the check says %s and %v, and /readyz %s", changed, &out, err, ready)
		}
	}
}

func TestDataDir_StartDeletesObjectOfLostEvent(t *testing.T) {
	t.Parallel()
	disk := t.TempDir()
	s := startServer(t, t.TempDir(), "files.dir="+disk)
	s.Upload(t, "ann", "a", "letter")
	awaitObjects(t, disk, "letter")
	s.Close(t)
	mark := filepath.Join(s.Dir, datadir.RehearsalFile) // In a rehearsal, the consumer drops the deletion event.
	must(t, os.WriteFile(mark, nil, 0o600))
	s = startServer(t, s.Dir, "files.dir="+disk)
	s.erase(t, "ann")
	s.AwaitSettled()
	s.Close(t)
	awaitObjects(t, disk, "letter")
	must(t, os.Remove(mark))
	startServer(t, s.Dir, "files.dir="+disk)
	awaitObjects(t, disk)
}

func TestDataDir_StartDeletesOrphanUploads(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	file := randomBytes(1000)
	ann := s.clientFor(t, "ann")
	ref := ann.beginUpload(len(file))
	ann.patch(ref, 0, file[:500]).Want(t, 204, "")
	ann.upload(randomBytes(10), "")
	s.Close(t)
	uploads := filepath.Join(s.Config.FilesDir(), datadir.Uploads)
	left := filepath.Join(uploads, "1-"+strings.Repeat("f", 32))
	must(t, errors.Join(os.WriteFile(left, nil, 0o600), os.WriteFile(left+".clean", nil, 0o600), os.WriteFile(left+".vouched", nil, 0o600)))
	ann = startServer(t, s.Dir).clientFor(t, "ann")
	servertest.Eventually(t, "only the two files of the unfinished upload are left", func() bool { return len(filesIn(uploads)) == 2 })
	ann.patch(ref, 500, file[500:]).Want(t, 204, "")
	ann.wantFile("/v1/files/"+ref, file)
}

func TestDataDir_RestoreSendsNoErasedFileToScanner(t *testing.T) {
	t.Parallel()
	silent := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // The server detects a disconnect only after the body is read.
		<-r.Context().Done()
	}))
	t.Cleanup(silent.Close)
	s := startServer(t, t.TempDir(), "tenants.demo.scanner.url="+silent.URL)
	s.Upload(t, "ann", "diagnosis.pdf", "letter")
	backup, _ := s.backUp(t, "before")
	s.erase(t, "ann")
	data := s.newDataDirWithKeys(t)
	h := newWebhookEndpoint(t)
	must(t, restore(backup, data))
	_, url, _ := strings.Cut(h.settings[0], "=")
	startServer(t, data, "tenants.demo.scanner.url="+url).Upload(t, "bob", "recipe.pdf", "another")
	if body := servertest.Receive(t, h.bodies); !strings.Contains(body, "recipe.pdf") {
		t.Errorf("the scanner got %s", body)
	}
}

func TestDataDir_StartDeletesPartialBackup(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	backup, _ := s.backUp(t, "half")
	s.Close(t)
	must(t, os.Rename(backup, backup+".unfinished"))
	startServer(t, s.Dir)
	if left := filesIn(backup + ".unfinished"); len(left) > 0 {
		t.Errorf("there is still %v", left)
	}
}

func TestDataDir_RehearsalHasNoOutsideEffects(t *testing.T) {
	t.Parallel()
	h := newWebhookEndpoint(t)
	shared := t.TempDir()
	backups := t.TempDir()
	settings := []string{"files.dir=" + shared, "backup.dir=" + backups}
	s := startServer(t, t.TempDir(), settings...)
	id := s.OpenDirect(t)
	ref := s.sendDocument(t, "ann", id, "letter")
	s.AwaitSettled()
	backup, _ := s.backUp(t, "now")
	list := servertest.ReadFile(t, filepath.Join(backups, datadir.ErasedFile))

	data := s.newDataDirWithKeys(t)
	var said strings.Builder
	must(t, (&cli.RestoreCmd{Src: backup, Dest: data, Rehearsal: true}).Execute(&said, io.Discard))
	if !strings.Contains(said.String(), "This is a rehearsal") {
		t.Errorf("the restore says %q, want that it is a rehearsal", said.String())
	}
	// The rehearsal shares the real server's files, as it would with a bucket.
	must(t, os.RemoveAll(filepath.Join(data, datadir.Files)))
	r := startServer(t, data, append(settings, h.settings...)...)
	if got, err := r.download(t, "ann", ref); got != "letter" || !strings.Contains(r.readiness(t), "rehearsal") {
		t.Errorf("the file is %q (%v), and /readyz says %s", got, err, r.readiness(t))
	}
	r.SendText(t, "ann", id, "only a test")
	r.erase(t, "ann")
	r.AwaitSettled()
	servertest.Eventually(t, "the consumers are done", func() bool {
		return r.metric(t, "kith_host_consumer_lag", "") == 0 && r.Host.Leading().PendingTells() == 0
	})
	r.Close(t)
	if got, err := s.download(t, "ann", ref); got != "letter" {
		t.Errorf("on the real server the file is %q: %v", got, err)
	}
	if len(h.bodies) > 0 || !bytes.Equal(servertest.ReadFile(t, filepath.Join(backups, datadir.ErasedFile)), list) {
		t.Errorf("the webhook got %d events, and the real list is %q", len(h.bodies), servertest.ReadFile(t, filepath.Join(backups, datadir.ErasedFile)))
	}

	must(t, os.RemoveAll(filepath.Join(data, datadir.Store)))
	if err := restore(backup, data); err == nil || !strings.Contains(err.Error(), "rehearsal") {
		t.Errorf("a real restore into its folder, whose list has ann, says %v", err)
	}
}
