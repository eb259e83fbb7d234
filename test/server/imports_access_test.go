package server_test

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/importer"
	"kith.example/internal/server/servertest"
)

// writeExportFiles returns a directory with the given contents by path.
func writeExportFiles(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		must(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	return dir
}

func TestImports_KeepTheOwnerOutOfPrivateChats(t *testing.T) {
	t.Parallel()
	slack := map[string]string{
		"users.json":    `[{"id":"U1","name":"ann"},{"id":"U2","name":"bob"},{"id":"U3","name":"gone","deleted":true}]`,
		"channels.json": `[{"id":"C1","name":"C1","creator":"U3","members":["U2"]}]`,
		"groups.json":   `[{"id":"G1","name":"G1","creator":"U3","members":["U2","U3"]}]`,
		"mpims.json":    `[{"id":"G2","members":["U3","U2","U4"]}]`,
		"dms.json": `[{"id":"D1","members":["U2","U3"]},{"id":"D2","members":["U2","U2"]},{"id":"D3","members":["U2","USLACKBOT"]},
			{"id":"D4","members":["U3","USLACKBOT"]}]`,
	}
	for id, text := range map[string]string{
		"C1": "Public", "G1": "Secret 1", "G2": "Secret 2", "D1": "Secret 3", "D2": "Secret 4", "D3": "Secret 5", "D4": "Lost",
	} {
		slack[id+"/2023-11-14.json"] = `[{"ts":"1700000000.1","user":"U3","text":"` + text + `"}]`
	}
	chat := func(kind string, id int, text string) string {
		const format = `{"name":"Chat","type":%q,"id":%d,"messages":[{"id":1,"date_unixtime":"1700000000","from":"Bob","from_id":"user2","text":%q}]}`
		return fmt.Sprintf(format, kind, id, text)
	}
	telegram := `{"personal_information":{"user_id":2},"chats":{"list":[` + strings.Join([]string{
		chat("personal_chat", 3, "Secret 1"), chat("saved_messages", 2, "Secret 2"), chat("private_group", 4, "Secret 3"),
		chat("verification_codes", 5, "Secret 4"), chat("public_supergroup", 6, "Public"),
	}, ",") + "]}}"
	const whatsApp = "14/03/24, 09:00 - Ann: Bye\n14/03/24, 09:01 - Ann left\n14/03/24, 09:02 - Bob: Secret 1"
	for name, c := range map[string]struct {
		files   map[string]string
		secrets int
		reason  string
	}{
		"Slack":    {slack, 5, "no_mapped_participant"},
		"Telegram": {map[string]string{"result.json": telegram}, 4, "owner_not_a_member"},
		"WhatsApp": {map[string]string{"a.txt": whatsApp}, 1, "owner_not_a_member"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startServer(t, t.TempDir())
			ann, bob := s.clientFor(t, "ann"), s.clientFor(t, "bob")
			ann.call("Profiles.Change", `{"first_name":"Ann"}`)
			bob.call("Profiles.Change", `{"first_name":"Bob"}`)
			cmd := s.importCommand("")
			cmd.Path = writeExportFiles(t, c.files)
			cmd.Owner = "ann"
			cmd.User = []string{"U2=bob", "Bob=bob", "Ann=ann"}
			for _, cmd.DryRun = range []bool{true, false} {
				cmd.Report = filepath.Join(t.TempDir(), "report.jsonl")
				_, err := runImport(t.Context(), t, cmd)
				must(t, err)
				wantContains(t, "the report", string(servertest.ReadFile(t, cmd.Report)), c.reason)
			}
			s.AwaitSettled()
			anns := ann.call("Dialogs.List", `{}`).Text
			wantContains(t, "Ann's chats", anns, "!Secret", "!Lost")
			if name != "WhatsApp" {
				wantContains(t, "Ann's chats", anns, "Public")
			}
			for n := range c.secrets {
				wantContains(t, "Bob's chats", bob.call("Dialogs.List", `{}`).Text, fmt.Sprint("Secret ", n+1))
			}
		})
	}
}

func TestImports_FailIfEveryChatIsSkipped(t *testing.T) {
	t.Parallel()
	files := map[string]string{"WhatsApp Chat with Bob.txt": "14/03/24, 09:00 - Ann: Hi\n14/03/24, 09:01 - Bob: Hello"}
	cmd := &cli.ImportCmd{Path: writeExportFiles(t, files), DryRun: true, Owner: "ann"}
	servertest.WantError(t, "the dry run", cmd.Execute(t.Context(), nil, io.Discard, io.Discard), "map one with --user")
	cmd.User = []string{"Ann=ann"}
	must(t, cmd.Execute(t.Context(), nil, io.Discard, io.Discard))
}

func TestImports_FailIfTheRestOfAFileIsUnread(t *testing.T) {
	t.Parallel()
	const head = `{"name":"Team","type":"private_group","id":1,"messages":[{"id":1,"date_unixtime":"1700000000","from":"Bob","text":"Hi"},`
	for _, tail := range []string{"", "?]}", strings.Repeat("[", 20_000), `"` + strings.Repeat("x", 3<<20)} {
		cmd := &cli.ImportCmd{Path: writeExportFiles(t, map[string]string{"result.json": head + tail}), DryRun: true, Owner: "ann"}
		err := cmd.Execute(t.Context(), nil, io.Discard, io.Discard)
		servertest.WantError(t, "the dry run", err, "was not read")
		if cli.ExitCode(err) != 1 {
			t.Errorf("ExitCode = %d, want 1", cli.ExitCode(err))
		}
	}
}

func TestImports_KeepTopicsAndOriginalTimes(t *testing.T) {
	t.Parallel()
	const export = `{"name":"Club","type":"public_supergroup","id":1,"messages":[
		{"id":2,"type":"service","date_unixtime":"1600000000","actor":"Bob","action":"topic_created","title":"Boats"},
		{"id":3,"date_unixtime":"1600000001","from":"Bob","reply_to_message_id":2,"text":"Oars?"},
		{"id":4,"date_unixtime":"1700000000","from":"Bob","text":"Wrong clock"},
		{"id":5,"date_unixtime":"1600000002","from":"Bob","reply_to_message_id":3,"text":"Found"},
		{"id":6,"date_unixtime":"1600000003","from":"Bob","text":"Two"},
		{"id":7,"date_unixtime":"1600000004","from":"Bob","text":"Three"}]}`
	s := startServer(t, t.TempDir(), standardProfile)
	ann := s.clientFor(t, "ann")
	ann.call("Profiles.Change", `{"first_name":"Ann"}`)
	cmd := s.importCommand("")
	cmd.Path = writeExportFiles(t, map[string]string{"result.json": export})
	cmd.Owner = "ann"
	summary, err := runImport(t.Context(), t, cmd)
	must(t, err)
	if r := summary.Reasons; len(r) != 1 || r[0].Count != 1 || r[0].First.Kind != importer.Warning || r[0].First.Location != "message 4" {
		t.Errorf("the issues are %+v, want one warning about message 4", r)
	}
	group := summary.Chats[0].ConversationID
	history := ann.call("Messages.History", `{"conversation_id":%d}`, group).Text
	wantContains(t, "the history", history, `"original_at":1700000000000`, `"at":1600000004000`, `!"at":1700000000000`)
	texts, root := s.importedMessages(t, "ann", group)
	var thread struct {
		ID uint64 `json:"conversation_id"`
	}
	s.MustCall(t, "ann", "Comments.Open", fmt.Sprintf(`{"conversation_id":%d,"seq":%d}`, group, root), &thread)
	replies, _ := s.importedMessages(t, "ann", thread.ID)
	if got, want := fmt.Sprint(texts, replies), "[Boats Wrong clock Two Three] [Oars? Found]"; got != want {
		t.Errorf("the chat and its thread are %s, want %s", got, want)
	}
	ann.request("POST", "/v1/imports/convert", []byte(export)).Want(t, 200, `"Oars?"}},"reply_to_id":"2"}}`).Want(t, 200, "topic_merged")
}

func TestImports_DoNotRepeatMergedTopicsInThreads(t *testing.T) {
	t.Parallel()
	const merged = `{"group":{"source_id":"telegram:channel1","name":"Club"}}
{"message":{"source_id":"3","at":1600000001000,"author":{"name":"Bob"},"content":{"text":{"text":"Oars?"}}}}`
	const export = `{"name":"Club","type":"public_supergroup","id":1,"messages":[
		{"id":2,"type":"service","date_unixtime":"1600000000","actor":"Bob","action":"topic_created","title":"Boats"},
		{"id":3,"date_unixtime":"1600000001","from":"Bob","reply_to_message_id":2,"text":"Oars?"},
		{"id":4,"date_unixtime":"1600000002","from":"Bob","reply_to_message_id":2,"text":"Found"}]}`
	s := startServer(t, t.TempDir(), standardProfile)
	s.clientFor(t, "ann").call("Profiles.Change", `{"first_name":"Ann"}`)
	cmd := s.importCommand(writeExportFiles(t, map[string]string{"history.jsonl": merged}))
	cmd.Owner = "ann"
	_, err := runImport(t.Context(), t, cmd)
	must(t, err)
	cmd.Path = writeExportFiles(t, map[string]string{"result.json": export})
	summary, err := runImport(t.Context(), t, cmd)
	must(t, err)
	if c := summary.Chats[0]; c.Created || c.Duplicates != 1 || c.Imported != 2 {
		t.Errorf("the chat is %+v, want the same group with 1 duplicate, and the title and the last message as new", c)
	}
}

func TestImports_AdjustTheFewestTimesOfABatch(t *testing.T) {
	t.Parallel()
	ann := startServer(t, t.TempDir()).clientFor(t, "ann")
	var group struct {
		ID uint64 `json:"conversation_id"`
	}
	must(t, json.Unmarshal([]byte(ann.call("Imports.Group", `{"source_id":"g","name":"Club"}`).Text), &group))
	send := func(times ...int64) string {
		var messages []string
		for _, at := range times {
			messages = append(messages, fmt.Sprintf(`{"source_id":"%d","at":%[1]d,"author":{"name":"Eve"},"content":{"text":{"text":"Hi"}}}`, at))
		}
		return ann.call("Imports.Messages", `{"conversation_id":%d,"messages":[%s]}`, group.ID, strings.Join(messages, ",")).Text
	}
	wantContains(t, "a time in seconds", send(1_600_000_000), "SKIPPED", "milliseconds")
	wantContains(t, "a first time in microseconds", send(1_600_000_000_000_000), "SKIPPED", "milliseconds")
	if got := send(1_600_000_001_000, 1_700_000_000_000, 1_600_000_002_000, 1_600_000_003_000); strings.Count(got, "TIME_ADJUSTED") != 1 {
		t.Errorf("the results are %s, want one adjusted time", got)
	}
	wantContains(t, "a later time in microseconds", send(1_600_000_004_000_000), "TIME_ADJUSTED")
	wantContains(t, "the time after it", send(1_600_000_005_000), "IMPORTED", "!TIME_ADJUSTED")
}

func TestImportConvert_RejectsJunk(t *testing.T) {
	t.Parallel()
	ann := startServer(t, t.TempDir()).clientFor(t, "ann")
	junk := `{"id":1,"messages":[` + strings.Repeat("{},", 100_000) + "{}]}"
	ann.request("POST", "/v1/imports/convert", []byte(junk)).Want(t, 400, "import_file_damaged")
	ann.request("POST", "/v1/imports/convert", []byte("Mar 14, 2014, 9:01 AM - Ann: Hi")).Want(t, 400, "import_has_month_names")
}
