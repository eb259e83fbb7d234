package server_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

type encryptedFile struct{ id, token string }

func (f encryptedFile) uploadPath() string   { return "/v1/encrypted-uploads/" + f.id }
func (f encryptedFile) downloadPath() string { return "/v1/encrypted-files/" + f.id }

func (p httpClient) beginEncrypted(length int) encryptedFile {
	p.t.Helper()
	begun := p.call("EncryptedFiles.Begin", `{"bytes":%d}`, length)
	return encryptedFile{begun.Field("id"), begun.Field("delete_token")}
}

func (p httpClient) patchEncrypted(f encryptedFile, offset int, chunk []byte) servertest.Response {
	p.t.Helper()
	return p.request("PATCH", f.uploadPath(), chunk, "Tus-Resumable", "1.0.0", "Upload-Offset", strconv.Itoa(offset),
		"Content-Type", "application/offset+octet-stream")
}

func (p httpClient) uploadEncrypted(content string) encryptedFile {
	p.t.Helper()
	f := p.beginEncrypted(len(content))
	p.patchEncrypted(f, 0, []byte(content)).Want(p.t, 204, "")
	return f
}

func (p httpClient) wantEncryptedOffset(f encryptedFile, want int) {
	p.t.Helper()
	if got := p.request("HEAD", f.uploadPath(), nil).Want(p.t, 200, "").Header.Get("Upload-Offset"); got != strconv.Itoa(want) {
		p.t.Fatalf("Upload-Offset = %s, want %d", got, want)
	}
}

// post calls a method that may fail.
func (p httpClient) post(method, format string, args ...any) servertest.Response {
	p.t.Helper()
	return p.request("POST", "/v1/"+method, fmt.Appendf(nil, format, args...), "Content-Type", "application/json")
}

func TestEncryptedFiles_ResumeAfterRestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	content := randomBytes(300 << 10)
	s := startServer(t, dir)
	ann := s.clientFor(t, "ann")
	f := ann.beginEncrypted(len(content))
	ann.patchEncrypted(f, 0, content[:1000]).Want(t, 204, "")
	ann.patchEncrypted(f, 999, content[999:2000]).Want(t, 409, "upload_offset_mismatch")
	ann.request("GET", f.downloadPath(), nil).Want(t, 409, "upload_incomplete")
	s.Close(t)

	s = startServer(t, dir)
	ann, bob := s.clientFor(t, "ann"), s.clientFor(t, "bob")
	ann.wantEncryptedOffset(f, 1000)
	ann.patchEncrypted(f, 1000, content[1000:]).Want(t, 204, "")
	ann.wantEncryptedOffset(f, len(content))
	bob.wantFile(f.downloadPath(), content)
	if got := bob.request("GET", f.downloadPath(), nil, "Range", "bytes=10-19").Want(t, 206, ""); got.Text != string(content[10:20]) {
		t.Errorf("range = %q, want %q", got.Text, content[10:20])
	}
	s.anonymousClient(t).request("GET", f.downloadPath(), nil).Want(t, 401, "")
	bob.request("GET", "/v1/encrypted-files/", nil).Want(t, 400, "32 lowercase hex digits")
	s.awaitFileCount(t, 1)
}

func TestEncryptedFiles_ChangeOnlyWithDeleteToken(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann, bob := s.clientFor(t, "ann"), s.clientFor(t, "bob")
	f := ann.uploadEncrypted("sealed")
	twin := ann.uploadEncrypted("sealed")
	unfinished := ann.beginEncrypted(9)
	ann.patchEncrypted(unfinished, 0, []byte("half")).Want(t, 204, "")

	bob.patchEncrypted(f, 0, []byte("forged")).Want(t, 409, "upload_offset_mismatch")
	bob.patchEncrypted(f, 6, []byte("more"))
	bob.request("DELETE", f.uploadPath(), nil).Want(t, 405, "")
	bob.post("EncryptedFiles.Delete", `{"id":%q,"delete_token":%q}`, f.id, twin.token).Want(t, 400, "delete_token")
	bob.wantFile(f.downloadPath(), []byte("sealed"))

	for _, f := range []encryptedFile{f, f, unfinished} {
		bob.call("EncryptedFiles.Delete", `{"id":%q,"delete_token":%q}`, f.id, f.token)
		bob.request("GET", f.downloadPath(), nil).Want(t, 410, "file_deleted")
		ann.patchEncrypted(f, 0, []byte("again")).Want(t, 404, "file_not_found")
	}
	s.awaitFileCount(t, 1)
	bob.wantFile(twin.downloadPath(), []byte("sealed"))
}

func TestEncryptedFiles_Expire(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	dir := t.TempDir()
	s := startServer(t, dir)
	ann := s.clientFor(t, "ann")
	ann.uploadEncrypted("sealed")
	ann.patchEncrypted(ann.beginEncrypted(9), 0, []byte("half")).Want(t, 204, "")
	s.Close(t)

	s = startServerLater(t, dir, 29*day)
	s.awaitFileCount(t, 1)
	awaitObjects(t, s.Config.FilesDir(), "sealed")
	s.Close(t)
	startServerLater(t, dir, 31*day).awaitFileCount(t, 0)
}

func TestEncryptedFiles_SurviveCleanupAndRestore(t *testing.T) {
	t.Parallel()
	s := startServer(t, filepath.Join(t.TempDir(), "data"))
	ann := s.clientFor(t, "ann")
	f := ann.uploadEncrypted("sealed")
	unfinished := ann.beginEncrypted(8)
	ann.patchEncrypted(unfinished, 0, []byte("half")).Want(t, 204, "")
	backup, said := s.backUp(t, "now")
	wantContains(t, "kith backup", said, "It contains 1 uploaded file (38 B)")
	s.Close(t)

	data := s.newDataDirWithKeys(t)
	must(t, restore(backup, data))
	must(t, (&cli.VerifyCmd{Dir: data}).Execute(io.Discard, io.Discard))
	s = startServer(t, data)
	if done, err := s.checkFiles(t, true); err != nil || done.Objects != 1 || done.Deleted != 0 {
		t.Errorf("kith files check = %+v, %v, want one object that is kept", done, err)
	}
	ann = s.clientFor(t, "ann")
	ann.wantFile(f.downloadPath(), []byte("sealed"))
	ann.wantEncryptedOffset(unfinished, 0) // Backups omit partial uploads.
	ann.patchEncrypted(unfinished, 0, []byte("complete")).Want(t, 204, "")
	ann.wantFile(unfinished.downloadPath(), []byte("complete"))
}

func TestEncryptedFiles_AreLimited(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	s := startServer(t, t.TempDir(), "tenants.demo.policy.account_daily_upload_bytes=3MiB",
		"tenants.demo.policy.max_file_bytes=2MiB", "tenants.demo.policy.tenant_file_bytes=10")
	ann := s.clientFor(t, "ann")
	ann.post("EncryptedFiles.Begin", `{"bytes":%d}`, 3<<20).Want(t, 413, "file_too_large")
	ann.beginEncrypted(6)
	ann.post("EncryptedFiles.Begin", `{"bytes":6}`).Want(t, 413, "file_storage_full")

	s = startServer(t, t.TempDir(), "tenants.demo.policy.account_daily_upload_bytes=3MiB")
	ann = s.clientFor(t, "ann")
	ann.beginEncrypted(2 << 20)
	ann.post("EncryptedFiles.Begin", `{"bytes":%d}`, 2<<20).Want(t, 413, "your daily upload limit")
	ann.post("Files.Begin", `{"bytes":%d}`, 2<<20).Want(t, 413, "your daily upload limit")
	s.clientFor(t, "bob").beginEncrypted(2 << 20)
}

// allRows returns every row of the store.
func (s *testServer) allRows(t *testing.T) map[string]string {
	t.Helper()
	s.AwaitSettled()
	rows := s.DB.Snapshot()
	all := map[string]string{}
	must(t, rows.Scan([]byte{0}, []byte{0xff, 0xff}, false, func(key, value []byte) bool {
		all[string(key)] = string(value)
		return true
	}))
	must(t, rows.Close())
	return all
}

func TestEncryptedFiles_StoreNoDownloader(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	var traces [][]byte
	var clients []httpClient
	for _, user := range []string{"canary-uploader", "canary-downloader"} {
		client := s.clientFor(t, user)
		number := entity.UserNumber(s.Tenants.All()[0].Number, user)
		client.call("Vault.List", `{}`) // The first call registers the device.
		clients = append(clients, client)
		traces = append(traces[:0], []byte(user), binary.BigEndian.AppendUint64(nil, number),
			binary.LittleEndian.AppendUint64(nil, number), binary.AppendUvarint(nil, number))
	}
	before := s.allRows(t)

	uploader, downloader := clients[0], clients[1]
	kept := uploader.uploadEncrypted("kept")
	deleted := uploader.uploadEncrypted("deleted")
	uploader.patchEncrypted(uploader.beginEncrypted(9), 0, []byte("half")).Want(t, 204, "")
	downloader.wantFile(kept.downloadPath(), []byte("kept"))
	downloader.call("EncryptedFiles.Delete", `{"id":%q,"delete_token":%q}`, deleted.id, deleted.token)

	written := s.allRows(t)
	maps.DeleteFunc(written, func(key, value string) bool {
		old, ok := before[key]
		return ok && old == value
	})
	found := false
	for key, value := range written {
		row := []byte(key + value)
		found = found || bytes.Contains(row, []byte(kept.id))
		if slices.ContainsFunc(append(traces, []byte(kept.token)), func(trace []byte) bool { return bytes.Contains(row, trace) }) {
			t.Errorf("row %q = %q contains the downloader or a delete token", key, value)
		}
	}
	if !found {
		t.Errorf("none of the %d new rows contains the file's ID", len(written))
	}
}

func TestEncryptedFiles_AreReplicated(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	f := b.clientFor(t, "ann").beginEncrypted(6)
	a.clientFor(t, "ann").patchEncrypted(f, 0, []byte("sea")).Want(t, 204, "")
	b.clientFor(t, "ann").patchEncrypted(f, 3, []byte("led")).Want(t, 204, "")
	c.clientFor(t, "bob").wantFile(f.downloadPath(), []byte("sealed"))
	c.clientFor(t, "bob").call("EncryptedFiles.Delete", `{"id":%q,"delete_token":%q}`, f.id, f.token)
	for _, node := range []*testServer{a, b, c} {
		awaitObjects(t, node.Config.FilesDir())
	}
}
