package server_test

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"kith.example/internal/cli"
)

func TestFileQuota_CountsUnfinishedUploads(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.policy.tenant_file_bytes=250")
	ann, bob := s.clientFor(t, "ann"), s.clientFor(t, "bob")
	ref := ann.beginUpload(100)
	ann.patch(ref, 0, randomBytes(99)).Want(t, 204, "")
	ann.patchEncrypted(ann.beginEncrypted(100), 0, randomBytes(99)).Want(t, 204, "")
	s.AwaitSettled()
	refused := bob.request("POST", "/v1/uploads", nil, "Upload-Length", "100").Want(t, 413, "file_storage_full")
	if refused.Header.Get("Retry-After") == "" {
		t.Error("the response has no Retry-After")
	}
	wantContains(t, "the usage", s.openConsole(t).request("/admin/tenants/usage", `{"tenant":"demo","days":1}`), `"file_bytes":200`)

	ann.request("DELETE", "/v1/uploads/"+ref, nil).Want(t, 204, "")
	s.AwaitSettled()
	bob.upload(randomBytes(100), "")
}

func TestFileQuota_HoldsForSimultaneousUploads(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.policy.tenant_file_bytes=250")
	var users []httpClient
	for i := range 16 {
		users = append(users, s.clientFor(t, fmt.Sprint("user", i)))
	}
	refs := make([]string, len(users))
	var all sync.WaitGroup
	for i, user := range users {
		all.Go(func() {
			if begun := user.request("POST", "/v1/uploads", nil, "Upload-Length", "100"); begun.StatusCode == 201 {
				refs[i] = begun.Field("ref")
			}
		})
	}
	all.Wait()
	stored := 0
	for i, user := range users {
		s.AwaitSettled()
		if refs[i] != "" && user.patch(refs[i], 0, randomBytes(99)).StatusCode == 204 {
			stored++
		}
	}
	if stored != 2 {
		t.Errorf("%d uploads stored data, want 2", stored)
	}
}

func TestFileQuota_RefusedEncryptedUploadsTakeNothing(t *testing.T) {
	t.Parallel()
	for _, limit := range []string{"account_daily_write_bytes=8KiB", "file_quota_bytes=1MiB"} {
		t.Run(limit, func(t *testing.T) {
			t.Parallel()
			s := startServer(t, t.TempDir(), "tenants.demo.policy."+limit)
			eve := s.clientFor(t, "eve")
			var admitted atomic.Int64
			var all sync.WaitGroup
			for range 8 {
				all.Go(func() {
					for range 24 {
						if eve.post("EncryptedFiles.Begin", `{"bytes":1000000}`).StatusCode == 200 {
							admitted.Add(1)
						}
					}
				})
			}
			all.Wait()
			s.AwaitSettled()
			if admitted.Load() == 8*24 {
				t.Fatal("no upload was refused")
			}
			want := fmt.Sprintf(`"encrypted_bytes":%d,`, admitted.Load()*1000000)
			wantContains(t, "the usage", s.openConsole(t).request("/admin/files/usage", `{}`), want)
		})
	}
}

func TestFileQuota_CountsEvidence(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.policy.file_quota_bytes=1MiB")
	eve, bob := s.clientFor(t, "eve"), s.clientFor(t, "bob")
	bob.call("Profiles.Change", `{"first_name":"Bob"}`)
	chat := eve.call("Directs.Open", `{"request_id":"1","user_id":"bob"}`).Field("conversation_id")
	bob.call("Messages.Send", `{"conversation_id":%s,"request_id":"1","content":{"text":{"text":"hi"}}}`, chat)
	reportTwoFiles := func() {
		for range 2 {
			sent := eve.sendFile(chat, "file", eve.upload(randomBytes(600<<10), "name=evidence.bin"))
			s.AwaitSettled()
			bob.call("Reports.Send", `{"conversation_id":%s,"seq":%s,"reason":"SPAM"}`, chat, sent.seq)
			s.AwaitSettled()
			eve.call("Files.Delete", `{"ref":%q}`, sent.ref)
			eve.call("Files.List", `{}`).WantNot(t, "used_bytes")
		}
	}
	remove := func(cmd cli.FilesRemoveCmd, want string) {
		t.Helper()
		var out bytes.Buffer
		cmd.AdminFlags = s.adminFlags()
		cmd.Yes = true
		must(t, cmd.Execute(nil, &out))
		wantContains(t, "kith files remove", out.String(), want)
		s.AwaitSettled()
	}
	reportTwoFiles()
	eve.request("POST", "/v1/uploads", nil, "Upload-Length", "100").Want(t, 413, "file_quota_exceeded")
	var out bytes.Buffer
	must(t, (&cli.FilesTopCmd{AdminFlags: s.adminFlags()}).Execute(&out))
	wantContains(t, "kith files top", strings.Join(strings.Fields(out.String()), " "), "eve 0 B 0 B 1.2 MiB", "erased accounts: 1.2 MiB")

	remove(cli.FilesRemoveCmd{All: true}, "0 (0 B)")
	remove(cli.FilesRemoveCmd{User: "bob", Evidence: true}, "0 (0 B)")
	remove(cli.FilesRemoveCmd{User: "eve", Evidence: true}, "2 (1.2 MiB)")
	s.awaitFileCount(t, 0)
	wantContains(t, "the audit log", s.openConsole(t).request("/admin/audit", `{}`), "the evidence files that the account")

	reportTwoFiles()
	s.erase(t, "eve")
	s.AwaitSettled()
	remove(cli.FilesRemoveCmd{User: "eve", Evidence: true}, "2 (1.2 MiB)")
	s.awaitFileCount(t, 0)
}

func TestFilesRemove_KeepsEvidenceUnderALegalHold(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	bob := s.clientFor(t, "bob")
	bob.call("Profiles.Change", `{"first_name":"Bob"}`)
	for id, size := range map[string]int{"ann": 100, "eve": 200} {
		sender := s.clientFor(t, id)
		chat := sender.call("Directs.Open", `{"request_id":"1","user_id":"bob"}`).Field("conversation_id")
		sent := sender.sendFile(chat, "file", sender.upload(randomBytes(size), "name=evidence.bin"))
		s.AwaitSettled()
		bob.call("Reports.Send", `{"conversation_id":%s,"seq":%s,"reason":"SPAM"}`, chat, sent.seq)
	}
	s.openLegalCase(t).decide(`"outcome":"HOLD"`)
	s.AwaitSettled()
	var out bytes.Buffer
	must(t, (&cli.FilesRemoveCmd{AdminFlags: s.adminFlags(), All: true, Evidence: true, Yes: true}).Execute(nil, &out))
	wantContains(t, "kith files remove", out.String(), "1 (200 B)")
}

func TestFileQuota_FollowsTheDisk(t *testing.T) {
	t.Parallel()
	const room = 3600 << 20 // The result is the same if other tests write or delete a gigabyte meanwhile.
	dir := t.TempDir()
	var disk syscall.Statfs_t
	must(t, syscall.Statfs(dir, &disk))
	free := disk.Bavail * uint64(disk.Bsize)
	if free < 2*room || free > 2<<40 {
		t.Skip("storage.min_free_bytes cannot leave the right room on this disk")
	}
	s := startServer(t, dir, fmt.Sprint("storage.min_free_bytes=", (free-room)/2))
	eve := s.clientFor(t, "eve")
	size := 2 << 30
	eve.request("POST", "/v1/uploads", nil, "Upload-Length", fmt.Sprint(size)).Want(t, 413, "file_share_exceeded")
	eve.post("EncryptedFiles.Begin", `{"bytes":%d}`, size).Want(t, 413, "file_share_exceeded")
	ref := eve.call("Files.Begin", `{"bytes":%d}`, size).Field("ref")
	eve.patch(ref, 0, randomBytes(100)).Want(t, 413, "file_share_exceeded")
	s.clientFor(t, "ann").upload(randomBytes(2<<20), "")
}

func TestEncryptedFiles_AreErasedWithTheirUploader(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann, bob := s.clientFor(t, "ann"), s.clientFor(t, "bob")
	kept := bob.uploadEncrypted("kept")
	var erased encryptedFile
	for range 45 { // More than one batch.
		erased = ann.uploadEncrypted("erased")
	}
	ann.patchEncrypted(ann.beginEncrypted(9), 0, []byte("half")).Want(t, 204, "")
	s.erase(t, "ann")
	s.awaitFileCount(t, 1)
	bob.request("GET", erased.downloadPath(), nil).Want(t, 410, "file_deleted")
	bob.wantFile(kept.downloadPath(), []byte("kept"))
}

func TestFilesRemove_FreesTheLargestConsumers(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann, eve := s.clientFor(t, "ann"), s.clientFor(t, "eve")
	eve.upload(randomBytes(100<<10), "")
	eve.uploadEncrypted(strings.Repeat("e", 50<<10))
	eve.patch(eve.beginUpload(50<<10), 0, randomBytes(9)).Want(t, 204, "")
	ann.upload(randomBytes(20<<10), "")
	small, chosen := ann.uploadEncrypted("small"), ann.uploadEncrypted("chosen")
	ann.uploadEncrypted(strings.Repeat("a", 30<<10))
	s.AwaitSettled()

	var out bytes.Buffer
	must(t, (&cli.FilesTopCmd{AdminFlags: s.adminFlags()}).Execute(&out))
	wantContains(t, "kith files top", strings.Join(strings.Fields(out.String()), " "), "demo 250 KiB", "EVIDENCE eve 200 KiB 0 B 0 B ann 82 KiB", chosen.id)

	for _, step := range []struct {
		cmd         cli.FilesRemoveCmd
		typed, want string
		filesLeft   int
	}{
		{cli.FilesRemoveCmd{All: true}, "no", "no files were removed", 0},
		{cli.FilesRemoveCmd{User: "eve"}, "yes", "3 (200 KiB)", 4},
		{cli.FilesRemoveCmd{Encrypted: chosen.id}, "yes", "1 (6 B)", 3},
		{cli.FilesRemoveCmd{Encrypted: chosen.id}, "yes", "no encrypted file with this ID", 3},
		{cli.FilesRemoveCmd{Largest: "1KiB"}, "yes", "1 (30 KiB)", 2},
		{cli.FilesRemoveCmd{Oldest: "1"}, "yes", "1 (5 B)", 1},
		{cli.FilesRemoveCmd{All: true}, "yes", "1 (20 KiB)", 0},
	} {
		out.Reset()
		step.cmd.AdminFlags = s.adminFlags()
		err := step.cmd.Execute(strings.NewReader(step.typed), &out)
		wantContains(t, "kith files remove", fmt.Sprint(out.String(), err), step.want)
		s.AwaitSettled()
		if step.typed == "yes" {
			s.awaitFileCount(t, step.filesLeft)
		}
	}
	eve.request("GET", small.downloadPath(), nil).Want(t, 410, "file_deleted")
	ann.call("Files.List", `{}`).WantNot(t, "used_bytes")
	wantContains(t, "the audit log", s.openConsole(t).request("/admin/audit", `{}`), `"action":"files.remove","subject":"eve"`, "all files of the tenant")
}
