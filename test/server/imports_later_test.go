package server_test

import (
	"fmt"
	"slices"
	"testing"

	"kith.example/internal/importer"
)

func TestImports_AppendOnlyIfTheExportKnowsEveryMember(t *testing.T) {
	t.Parallel()
	slack := func(list, members, messages string) map[string]string {
		files := map[string]string{
			"users.json":         `[{"id":"U1","name":"ann"},{"id":"U2","name":"bob"},{"id":"U3","name":"cy"}]`,
			"channels.json":      `[]`,
			"hr/2023-11-14.json": `[{"ts":"1700000000.1","user":"U1","text":"Old"}` + messages + `]`,
		}
		files[list] = `[{"id":"G1","name":"hr","creator":"U1","members":[` + members + `]}]`
		return files
	}
	const slackSecret = `,{"ts":"1700000001.1","user":"U1","text":"Secret"}`
	jsonLines := func(members, id, text string) map[string]string {
		const format = `{"group":{"source_id":"1","name":"hr","owner_id":"ann","member_ids":[%s]}}
{"message":{"source_id":%q,"at":1700000000000,"author":{"user_id":"ann"},"content":{"text":{"text":%q}}}}`
		return map[string]string{"history.jsonl": fmt.Sprintf(format, members, id, text)}
	}
	for name, c := range map[string]struct {
		first, later map[string]string
		reason       string
	}{
		"Bob left":         {slack("groups.json", `"U1","U2"`, ""), slack("groups.json", `"U1","U3"`, slackSecret), "unknown_members"},
		"now private":      {slack("channels.json", `"U1","U2"`, ""), slack("groups.json", `"U1"`, slackSecret), "unknown_members"},
		"still public":     {slack("channels.json", `"U1","U2"`, ""), slack("channels.json", `"U1"`, slackSecret), ""},
		"the same members": {slack("groups.json", `"U1","U2"`, ""), slack("groups.json", `"U2","U1"`, slackSecret), ""},
		"other members":    {jsonLines(`"bob"`, "1", "Old"), jsonLines(`"cy"`, "2", "Secret"), "unknown_members"},
		"unlisted members": {jsonLines(`"bob"`, "1", "Old"), jsonLines("", "2", "Secret"), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startServer(t, t.TempDir())
			_, first := s.importFiles(t, c.first, "U1=ann", "U2=bob", "U3=cy")
			_, later := s.importFiles(t, c.later, "U1=ann", "U2=bob", "U3=cy")
			want := []string{"Old", "Secret"}
			if c.reason != "" {
				want = want[:1]
			}
			if texts, _ := s.importedMessages(t, "bob", first.ConversationID); later.Error != c.reason || !slices.Equal(texts, want) {
				t.Errorf("the later run has the error %q, and Bob reads %q; want %q and %q", later.Error, texts, c.reason, want)
			}
			s.AwaitSettled()
			wantContains(t, "Cy's chats", s.clientFor(t, "cy").call("Dialogs.List", `{}`).Text, "!Old")
			s.clientFor(t, "ann").call("Messages.Send", `{"conversation_id":%d,"content":{"text":{"text":"Not locked"}}}`, first.ConversationID)
		})
	}
}

func TestImports_RejectAnotherTelegramAccountsNumbers(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"personal_chat", "private_group"} {
		export := func(first int) map[string]string {
			const format = `{"name":"Bob","type":%q,"id":2,"messages":[
				{"id":%d,"date_unixtime":"1700000000","from":"Ann","from_id":"user1","text":"one"},
				{"id":%d,"date_unixtime":"1700000001","from":"Bob","from_id":"user2","text":"two"}]}`
			return map[string]string{"result.json": fmt.Sprintf(format, kind, first, first+1)}
		}
		s := startServer(t, t.TempDir())
		for i, first := range []int{7, 7, 40} {
			failed, chat := s.importFiles(t, export(first), "user1=ann", "user2=bob")
			texts, _ := s.importedMessages(t, "bob", chat.ConversationID)
			if failed != (i == 2) || !slices.Equal(texts, []string{"one", "two"}) {
				t.Errorf("after run %d of a %s, failed = %v and Bob reads %q", i, kind, failed, texts)
			}
		}
	}
}

func TestImports_ShareASupergroupsHistoryOnlyWithItsMembers(t *testing.T) {
	t.Parallel()
	s, cmd := startLateJoins(t)
	cmd.Path = writeExportFiles(t, importRun{file: "private_supergroup", lines: "Ann: a|Bob join_group_by_link|Bob: b"}.content())
	cmd.Owner = "di"
	cmd.SharedHistory = true
	summary, err := runImport(t.Context(), t, cmd)
	must(t, err)
	if texts, _ := s.importedMessages(t, "bob", summary.Chats[0].ConversationID); !slices.Equal(texts, []string{"a", "b"}) {
		t.Errorf("Bob reads %q, want the whole history", texts)
	}
	s.AwaitSettled()
	wantContains(t, "Di's chats", s.clientFor(t, "di").call("Dialogs.List", `{}`).Text, "!Club")
}

// importFiles creates ann, bob and cy, and imports an export of one chat.
func (s *testServer) importFiles(t *testing.T, files map[string]string, users ...string) (failed bool, chat *importer.Chat) {
	t.Helper()
	for _, user := range []string{"ann", "bob", "cy"} {
		s.clientFor(t, user).call("Profiles.Change", `{"first_name":%q}`, user)
	}
	cmd := s.importCommand("")
	cmd.Path = writeExportFiles(t, files)
	cmd.User = users
	summary, err := runImport(t.Context(), t, cmd)
	return err != nil, summary.Chats[0]
}
