package server_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"kith.example/gateway/adminapi"
	"kith.example/internal/cli"
	"kith.example/internal/importer"
	"kith.example/internal/server/servertest"
	"kith.example/storage/objects/objectstest"
)

const (
	standardProfile = "tenants.demo.profile=standard"
	// exportTexts is the number of plain messages in writeExport's group. They fill more than two batches.
	exportTexts = 450
	// exportMessages is the number of messages in writeExport that can be imported.
	exportMessages = exportTexts + 9
)

// writeExport writes a group and a direct conversation of two users, and returns the directory. The group has three
// valid files, a thread, a reaction and one instance of several problems.
func writeExport(t *testing.T, ann, bob string) string {
	t.Helper()
	lines := []string{
		`{"user":{"user_id":"ann","first_name":"Ann"}}`,
		`{"user":{"user_id":"bob","first_name":"Bob"}}`,
		`{"group":{"source_id":"team","name":"Team","owner_id":"ann","member_ids":["bob"]}}`,
	}
	add := func(id, author, fields, thread string) {
		if thread != "" {
			thread = fmt.Sprintf(`,"thread_id":%q`, thread)
		}
		at := 1_700_000_000_000 + len(lines)
		lines = append(lines, fmt.Sprintf(`{"message":{"source_id":%q,"at":%d,"author":{%s},%s}%s}`, id, at, author, fields, thread))
	}
	const byBob, byEve = `"user_id":"bob","name":"Bob"`, `"name":"Eve"`
	text := func(s string) string { return `"content":{"text":{"text":"` + s + `"}}` }
	file := func(kind, name string) string {
		return `"content":{"` + kind + `":{"media":{"ref":"file:` + name + `"}}}`
	}
	add("root", byBob, file("image", "a.png")+`,"reactions":[{"emoji":"👍","count":3,"user_ids":["ann"]}]`, "")
	add("reply", byEve, text("In the thread"), "root")
	for i := range exportTexts {
		add(fmt.Sprint(i), byEve, text(fmt.Sprint("Text ", i)), "")
	}
	add("plan", byEve, file("file", "plan.txt")+`,"reply_to_id":"root"`, "")
	add("missing", byEve, file("image", "../outside.png"), "")
	add("empty", byBob, file("file", "empty.txt"), "")
	add("notes", byBob, file("file", "notes.txt"), "root")
	add("orphan", byEve, text("Lost"), "nothing")
	add("long", byEve, text(strings.Repeat("x", 5000)), "")
	add("huge", byEve, text(strings.Repeat("x", 70_000)), "")
	add("last", byBob, text("The end"), "")
	lines = append(lines, `{"direct":{"user_id":"ann","peer_id":"bob"}}`)
	add("hello", byBob, text("Hello"), "")
	add("again", byBob, text("Hello again"), "hello")
	lines = append(lines, `{"message":{"colour":1}}`)

	var photo bytes.Buffer
	must(t, png.Encode(&photo, image.NewGray(image.Rect(0, 0, 8, 6))))
	dir := t.TempDir()
	for name, content := range map[string]string{
		"history.jsonl": strings.NewReplacer(`"ann"`, `"`+ann+`"`, `"bob"`, `"`+bob+`"`).Replace(strings.Join(lines, "\n")),
		"a.png":         photo.String(),
		"plan.txt":      "plan",
		"notes.txt":     "notes",
		"empty.txt":     "",
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	return dir
}

// importCommand returns kith import as an operator runs it on the server's machine.
func (s *testServer) importCommand(dir string) *cli.ImportCmd {
	return &cli.ImportCmd{Path: filepath.Join(dir, "history.jsonl"), DataDir: s.Dir, Addr: s.HTTPURL(), JSON: true}
}

func runImport(ctx context.Context, t *testing.T, cmd *cli.ImportCmd) (summary importer.Summary, err error) {
	t.Helper()
	var out bytes.Buffer
	err = cmd.Execute(ctx, nil, &out, io.Discard)
	if json.Unmarshal(out.Bytes(), &summary) != nil {
		t.Fatalf("kith import printed %q, and returned %v", &out, err)
	}
	return summary, err
}

// wantExportedHistory checks that a user reads all messages of writeExport's group once and in order.
func (s *testServer) wantExportedHistory(t *testing.T, user string, group uint64) {
	t.Helper()
	want := []string{"image/png"}
	for i := range exportTexts {
		want = append(want, fmt.Sprint("Text ", i))
	}
	want = append(want, "plan.txt", "📎 outside.png", "📎 empty.txt", "The end")
	got, root := s.importedMessages(t, user, group)
	if !slices.Equal(got, want) {
		t.Fatalf("history = %q, want %q", got, want)
	}
	var thread struct {
		ID uint64 `json:"conversation_id"`
	}
	s.MustCall(t, user, "Comments.Open", fmt.Sprintf(`{"conversation_id":%d,"seq":%d}`, group, root), &thread)
	if got, _ := s.importedMessages(t, user, thread.ID); !slices.Equal(got, []string{"In the thread", "notes.txt"}) {
		t.Errorf("thread = %q, want a text and notes.txt", got)
	}
}

// importedMessages returns the text, file name or image type of each imported message, and the seq of the first.
func (s *testServer) importedMessages(t *testing.T, user string, conversation uint64) (texts []string, first uint64) {
	t.Helper()
	bySeq := map[uint64]string{}
	for before := uint64(1 << 40); ; {
		var page struct {
			Events []struct {
				Seq  uint64
				Body struct {
					Imported *struct{}
					Content  struct {
						Text  struct{ Text string }
						File  struct{ Name string }
						Image struct{ Media struct{ Mime string } }
					}
				}
			}
		}
		s.MustCall(t, user, "Messages.History", fmt.Sprintf(`{"conversation_id":%d,"limit":100,"before":%d}`, conversation, before), &page)
		if len(page.Events) == 0 {
			break
		}
		before = min(page.Events[0].Seq, page.Events[len(page.Events)-1].Seq)
		for _, e := range page.Events {
			if c := e.Body.Content; e.Body.Imported != nil {
				bySeq[e.Seq] = c.Text.Text + c.File.Name + c.Image.Media.Mime
			}
		}
	}
	for i, seq := range slices.Sorted(maps.Keys(bySeq)) {
		if i == 0 {
			first = seq
		}
		texts = append(texts, bySeq[seq])
	}
	return texts, first
}

func TestImports_CopyHistorySilentlyAndOnce(t *testing.T) {
	t.Parallel()
	h := newWebhookEndpoint(t)
	s := startServer(t, t.TempDir(), append(h.settings, standardProfile, "tenants.demo.policy.max_invites=1")...)
	cmd := s.importCommand(writeExport(t, "ann", "bob"))
	cmd.Report = filepath.Join(t.TempDir(), "report.jsonl")
	first, err := runImport(t.Context(), t, cmd)
	must(t, err)
	if first.Imported != exportMessages || first.Files != 3 || first.Users != 2 || !first.Chats[0].Created {
		t.Errorf("first run = %+v, want %d messages, 3 files and 2 users", first, exportMessages)
	}
	wantContains(t, "the report", string(servertest.ReadFile(t, cmd.Report)),
		`{"kind":"warning","chat":"Team","location":"line 457, message missing","reason":"file_missing"`,
		`message empty","reason":"file_empty"`, `message orphan","reason":"thread_root_missing"`,
		`message long","reason":"message_too_long"`, `message huge","reason":"message_too_large"`, `"reason":"invalid_record"`)
	group := first.Chats[0].ConversationID
	s.wantExportedHistory(t, "bob", group)
	s.AwaitSettled()
	ann := s.clientFor(t, "ann")
	wantContains(t, "the chat list", ann.call("Dialogs.List", `{}`).Text, "The end", "Hello again", `!"unread`)
	wantContains(t, "the reactions", ann.call("Reactions.List", `{"conversation_id":%d,"seqs":[1,2,3,4]}`, group).Text, "👍", `"count":3`)

	ann.call("Messages.Send", `{"conversation_id":%d,"content":{"text":{"text":"A new message"}}}`, group)
	for body := ""; !strings.Contains(body, "A new message"); {
		body = servertest.Receive(t, h.bodies)
		wantContains(t, "a webhook", body, "!Text ", "!The end", "!In the thread", "!Hello")
	}

	second, err := runImport(t.Context(), t, cmd)
	if err != nil || second.Duplicates != exportMessages || second.Imported+second.Files+second.Users != 0 || second.Chats[0].Created {
		t.Errorf("second run = %+v, %v; want only duplicates", second, err)
	}
	s.wantExportedHistory(t, "bob", group)
	wantContains(t, "the keys", s.runKey(t, adminapi.KeysRequest{}, ""), "no server keys")
}

// newImportProxy returns the URL of a proxy. It calls lose after the server has handled the nth request that changes
// a history or an upload, and drops the response if lose returns true.
func newImportProxy(t *testing.T, s *testServer, lose func(n int64) bool) string {
	t.Helper()
	var requests atomic.Int64
	proxy := s.reverseProxy(t)
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	proxy.ModifyResponse = func(resp *http.Response) error {
		r := resp.Request
		if (r.Method == http.MethodPatch || r.URL.Path == "/v1/Imports.Messages") && lose(requests.Add(1)) {
			return io.ErrUnexpectedEOF
		}
		return nil
	}
	front := httptest.NewServer(proxy)
	t.Cleanup(front.Close)
	return front.URL
}

func TestImports_ResumeAfterInterruption(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), standardProfile)
	dir := writeExport(t, "ann", "bob")
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	cmd := s.importCommand(dir)
	cmd.Addr = newImportProxy(t, s, func(n int64) bool {
		if n == 4 { // the lock, an upload and two batches
			kill()
		}
		return n == 4
	})
	first, err := runImport(ctx, t, cmd)
	servertest.WantError(t, "the first run", err, "Run the same command again")
	if first.Imported == 0 || first.Chats[0].Finished {
		t.Fatalf("first run = %+v, want a partial import", first)
	}
	s.Close(t)

	s = startServer(t, s.Dir, standardProfile)
	cmd = s.importCommand(dir)
	cmd.Addr = newImportProxy(t, s, func(n int64) bool { return n%3 != 0 })
	second, err := runImport(t.Context(), t, cmd)
	if err != nil || second.Imported+second.Duplicates != exportMessages || second.Files != 2 {
		t.Errorf("second run = %+v, %v; want %d messages and the 2 remaining files", second, err, exportMessages)
	}
	s.wantExportedHistory(t, "bob", first.Chats[0].ConversationID)
}

func TestImports_StopAtFullQuota(t *testing.T) {
	t.Parallel()
	for reason, setting := range map[string]string{
		"tenant_message_quota": "tenant_messages_per_day=300",
		"daily_upload_limit":   "account_daily_upload_bytes=20000",
	} {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			s := startServer(t, t.TempDir(), standardProfile, "tenants.demo.policy."+setting)
			dir := writeExport(t, "ann", "bob")
			first, err := runImport(t.Context(), t, s.importCommand(dir))
			servertest.WantError(t, "the first run", err, reason)
			if cli.ExitCode(err) != 4 || first.Imported == 0 || len(first.Chats) != 1 || first.Failures != 0 {
				t.Errorf("first run = %+v with exit code %d, want a part of the first chat and 4", first, cli.ExitCode(err))
			}
			// Bob's second file is in the thread. The reply before it is in the same batch.
			if want := exportMessages - 3; reason == "daily_upload_limit" && first.Imported != want {
				t.Errorf("Imported = %d, want all %d messages before the file", first.Imported, want)
			}
			s.Close(t)
			s = startServer(t, s.Dir, standardProfile)
			_, err = runImport(t.Context(), t, s.importCommand(dir))
			must(t, err)
			s.wantExportedHistory(t, "bob", first.Chats[0].ConversationID)
		})
	}
}

func TestImports_ContinueAfterRejectedChat(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.SendText(t, "ann", s.OpenDirect(t), "We already talk")
	dir := t.TempDir()
	const message = `{"message":{"source_id":"1","at":1700000000000,"author":{"name":"Eve\u001b[2J"},"content":{"text":{"text":"Hi"}}}}`
	lines := []string{
		`{"direct":{"user_id":"ann","peer_id":"bob"}}`, message,
		`{"group":{"source_id":"a","name":"Ownerless"}}`, message,
		`{"group":{"source_id":"b","name":"Fine","owner_id":"ann"}}`, message,
	}
	must(t, os.WriteFile(filepath.Join(dir, "history.jsonl"), []byte(strings.Join(lines, "\n")), 0o600))
	run := func(cmd *cli.ImportCmd) (string, error) {
		var out strings.Builder
		cmd.JSON = false
		err := cmd.Execute(t.Context(), nil, &out, io.Discard)
		return strings.Join(strings.Fields(out.String()), " "), err
	}
	out, err := run(&cli.ImportCmd{Path: filepath.Join(dir, "history.jsonl"), DryRun: true, User: []string{"Zoe=zoe"}})
	must(t, err)
	wantContains(t, "the dry run", out, "Ownerless group 1", "Eve", "!\x1b", "1 owner_required", "1 unused_mapping", "Messages: 3.")

	out, err = run(s.importCommand(dir))
	servertest.WantError(t, "kith import", err, "could not be imported")
	wantContains(t, "the result", out, "failed: import_requires_new_chat", "failed: owner_required", "1 0 created", "Messages imported: 1.")
	cmd := s.importCommand(dir)
	cmd.Owner = "bob"
	out, _ = run(cmd) // The direct conversation still fails.
	wantContains(t, "the result with --owner", out, "!owner_required", "Messages imported: 1. Already imported: 1.")
}

func TestImports_RecreateDeletedGroup(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	cmd := s.importCommand(writeExport(t, "ann", "bob"))
	first, err := runImport(t.Context(), t, cmd)
	must(t, err)
	s.clientFor(t, "ann").call("Groups.Dissolve", `{"request_id":"1","conversation_id":%d}`, first.Chats[0].ConversationID)
	if failed, _ := runImport(t.Context(), t, cmd); failed.Chats[0].Error != "import_target_deleted" {
		t.Errorf("without --recreate, the group is %+v", failed.Chats[0])
	}
	cmd.Recreate = true
	second, err := runImport(t.Context(), t, cmd)
	must(t, err)
	s.wantExportedHistory(t, "bob", second.Chats[0].ConversationID)
	if third, err := runImport(t.Context(), t, cmd); err != nil || third.Imported != 0 {
		t.Errorf("another run imported %d messages (%v)", third.Imported, err)
	}
}

func TestImports_ResolveUsernames(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.clientFor(t, "ann").call("Profiles.ClaimName", `{"request_id":"1","username":"ann_lee"}`)
	s.clientFor(t, "bob").call("Profiles.ClaimName", `{"request_id":"1","username":"bob_stone"}`)
	path := writeExportFiles(t, importRun{file: "public_supergroup", lines: "Bob: Hi"}.content())
	cmd := &cli.ImportCmd{Path: path, DataDir: s.Dir, Addr: s.HTTPURL(), JSON: true, User: []string{"Bob=@bob_stone"}}
	for owner, want := range map[string]string{"ann_lee": "write a username with an @", "@nobody": "look up @nobody"} {
		cmd.Owner = owner
		servertest.WantError(t, "kith import", cmd.Execute(t.Context(), nil, io.Discard, io.Discard), want)
	}
	cmd.Owner = "@ann_lee"
	summary, err := runImport(t.Context(), t, cmd)
	must(t, err)
	history := s.clientFor(t, "ann").call("Messages.History", `{"conversation_id":%d}`, summary.Chats[0].ConversationID)
	wantContains(t, "the history", history.Text, `"by":"bob"`, `"text":"Hi"`)
}

func TestImports_CreateOnlyUsersWhoCanSignIn(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, content := range map[string]string{"users.json": `[{"id":"U1","name":"eve"}]`, "channels.json": `[]`} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	command := func(s *testServer) *cli.ImportCmd {
		return &cli.ImportCmd{Path: dir, DataDir: s.Dir, Addr: s.HTTPURL(), JSON: true, CreateUsers: true}
	}
	builtIn := startServer(t, t.TempDir(), "tenants.demo.accounts=kith", "tenants.demo.policy.password_sign_up=true")
	servertest.WantError(t, "kith import", command(builtIn).Execute(t.Context(), nil, io.Discard, io.Discard), "built-in sign-in")

	summary, err := runImport(t.Context(), t, command(startServer(t, t.TempDir(), "tenants.demo.accounts=own")))
	if err != nil || summary.Users != 1 {
		t.Errorf("with the app's own tokens, the import created %d users (%v), want 1", summary.Users, err)
	}
}

func TestImports_RejectAmbiguousMapping(t *testing.T) {
	t.Parallel()
	const message = `{"id":%d,"type":"message","date_unixtime":"1700000000","from":"Sam","from_id":"user%[1]d","text":"Hi"}`
	export := `{"name":"Team","type":"private_group","id":1,"messages":[` + fmt.Sprintf(message, 1) + "," + fmt.Sprintf(message, 2) + "]}"
	path := filepath.Join(t.TempDir(), "result.json")
	must(t, os.WriteFile(path, []byte(export), 0o600))
	cmd := &cli.ImportCmd{Path: path, User: []string{"Sam=sam"}}
	servertest.WantError(t, "kith import", cmd.Execute(t.Context(), nil, io.Discard, io.Discard), `several authors are named "Sam"`)
}

func TestImports_WorkOnReplicaSets(t *testing.T) {
	t.Parallel()
	c := objectstest.S3(t)
	a, b := startTwoSets(t, "files.s3.url="+c.URL, "files.s3.bucket="+c.Bucket, "files.s3.access_key="+c.AccessKey, "files.s3.secret_key_file="+c.SecretKeyFile)
	ann, bob := a.userIn(t, 0, "ann"), a.userIn(t, 32, "bob")
	dir := writeExport(t, ann, bob)
	first, err := runImport(t.Context(), t, a.importCommand(dir))
	must(t, err)
	second, err := runImport(t.Context(), t, b.importCommand(dir))
	if err != nil || first.Imported != exportMessages || second.Duplicates != exportMessages || second.Files != 0 {
		t.Errorf("runs = %+v and %+v, %v; want %d messages once", first, second, err, exportMessages)
	}
	b.wantExportedHistory(t, bob, first.Chats[0].ConversationID)
}
