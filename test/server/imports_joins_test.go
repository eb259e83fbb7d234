package server_test

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

// lateJoins is a WhatsApp group that Bob joins late, and that Cy leaves for a while.
const lateJoins = `14/03/24, 09:00 - Ann: word alpha
14/03/24, 09:01 - Cy: word bravo
14/03/24, 09:02 - Cy left
14/03/24, 09:03 - Ann: word charlie
14/03/24, 09:03 - Ann added Bob
14/03/24, 09:03 - Bob: word delta
14/03/24, 09:05 - Ann added Cy
14/03/24, 09:06 - Cy: word echo
`

// lateReaders has the words of lateJoins that each user reads.
var lateReaders = map[string]string{"ann": "alpha bravo charlie delta echo", "bob": "delta echo", "cy": "echo"}

// startLateJoins returns a server, and the command that imports lateJoins into it.
func startLateJoins(t *testing.T) (*testServer, *cli.ImportCmd) {
	t.Helper()
	s := startServer(t, t.TempDir(), standardProfile)
	for _, user := range []string{"ann", "bob", "cy", "di"} {
		s.clientFor(t, user).call("Profiles.Change", `{"first_name":%q}`, user)
	}
	cmd := s.importCommand("")
	cmd.Path = writeExportFiles(t, map[string]string{"a.txt": lateJoins})
	cmd.Owner = "ann"
	cmd.User = []string{"Ann=ann", "Bob=bob", "Cy=cy"}
	cmd.Report = filepath.Join(t.TempDir(), "report.jsonl")
	return s, cmd
}

// wantReaders checks that each user finds exactly the given words of lateJoins, in the history and in a search.
func (s *testServer) wantReaders(t *testing.T, group uint64, readers map[string]string) {
	t.Helper()
	s.AwaitSettled()
	for user, words := range readers {
		texts, _ := s.importedMessages(t, user, group)
		if got := strings.ReplaceAll(strings.Join(texts, " "), "word ", ""); got != words {
			t.Errorf("%s reads %q, want %q", user, got, words)
		}
		var want []string
		for word := range strings.FieldsSeq(lateReaders["ann"]) {
			if !strings.Contains(words, word) {
				word = "!" + word
			}
			want = append(want, word)
		}
		wantContains(t, user+"'s search", s.clientFor(t, user).call("Search.Messages", `{"filter":{"words":"word"}}`).Text, want...)
	}
}

func TestImports_HideHistoryFromLateJoiners(t *testing.T) {
	t.Parallel()
	for _, owner := range []string{"ann", "bob"} {
		t.Run(owner, func(t *testing.T) {
			t.Parallel()
			s, cmd := startLateJoins(t)
			cmd.Owner = owner
			var group uint64
			for _, cmd.DryRun = range []bool{true, false, false} {
				summary, err := runImport(t.Context(), t, cmd)
				must(t, err)
				group = summary.Chats[0].ConversationID
				report := string(servertest.ReadFile(t, cmd.Report))
				wantContains(t, "the report", report, `"line 7","reason":"rejoined","detail":"Cy `)
				if strings.Contains(report, "owner_joined_later") != (owner == "bob") {
					t.Errorf("the report is %s, want owner_joined_later only for Bob", report)
				}
			}
			s.wantReaders(t, group, lateReaders)

			ann, bob := s.clientFor(t, "ann"), s.clientFor(t, "bob")
			_, first := s.importedMessages(t, "ann", group)
			ann.call("Messages.Send", `{"conversation_id":%d,"reply":{"seq":%d},"content":{"text":{"text":"A reply"}}}`, group, first)
			wantContains(t, "Ann's history", ann.call("Messages.History", `{"conversation_id":%d,"limit":1}`, group).Text, "A reply", "alpha")
			wantContains(t, "Bob's history", bob.call("Messages.History", `{"conversation_id":%d}`, group).Text, "A reply", "!alpha")
			wantContains(t, "the group", ann.call("Groups.Get", `{"conversation_id":%d}`, group).Text, `"history_hidden":true`)
		})
	}
}

func TestImports_ResumeBetweenJoins(t *testing.T) {
	t.Parallel()
	for stop := range int64(4) { // the lock, and a batch for each set of members
		t.Run(fmt.Sprint(stop), func(t *testing.T) {
			t.Parallel()
			s, cmd := startLateJoins(t)
			ctx, kill := context.WithCancel(t.Context())
			defer kill()
			cmd.Addr = newImportProxy(t, s, func(n int64) bool {
				if n > stop {
					kill()
				}
				return n > stop
			})
			_, err := runImport(ctx, t, cmd)
			servertest.WantError(t, "the first run", err, "Run the same command again")
			cmd.Addr = s.HTTPURL()
			summary, err := runImport(t.Context(), t, cmd)
			must(t, err)
			s.wantReaders(t, summary.Chats[0].ConversationID, lateReaders)
		})
	}
}

func TestImports_SkipAChatWhoseMappedMembersAllJoinedLater(t *testing.T) {
	t.Parallel()
	_, cmd := startLateJoins(t)
	cmd.Owner = "bob"
	cmd.User = []string{"Bob=bob", "Cy=cy"}
	for _, cmd.DryRun = range []bool{true, false} {
		_, err := runImport(t.Context(), t, cmd)
		servertest.WantError(t, "kith import", err, "map one with --user")
		wantContains(t, "the report", string(servertest.ReadFile(t, cmd.Report)), "no_mapped_participant", "cy, bob")
	}
}

func TestImports_AppendNoEarlierMessageAfterAJoin(t *testing.T) {
	t.Parallel()
	s, cmd := startLateJoins(t)
	complete := cmd.Path
	cmd.Path = writeExportFiles(t, map[string]string{"a.txt": strings.Replace(lateJoins, "word charlie", "<Media omitted>", 1)})
	_, err := runImport(t.Context(), t, cmd)
	must(t, err)
	cmd.Path = complete
	summary, err := runImport(t.Context(), t, cmd)
	must(t, err)
	wantContains(t, "the report", string(servertest.ReadFile(t, cmd.Report)), `"line 4","reason":"precedes_join"`)
	s.wantReaders(t, summary.Chats[0].ConversationID, map[string]string{"bob": "delta echo"})
}

func TestImports_HideAVisibleHistoryBeforeAJoin(t *testing.T) {
	t.Parallel()
	s, cmd := startLateJoins(t)
	complete := cmd.Path
	start, _, _ := strings.Cut(lateJoins, "14/03/24, 09:01")
	cmd.Path = writeExportFiles(t, map[string]string{"a.txt": start})
	summary, err := runImport(t.Context(), t, cmd)
	must(t, err)
	group := summary.Chats[0].ConversationID
	s.clientFor(t, "ann").call("Groups.Change", `{"conversation_id":%d,"history_hidden":false}`, group)
	cmd.Path = complete
	_, err = runImport(t.Context(), t, cmd)
	must(t, err)
	s.wantReaders(t, group, lateReaders)
}

func TestImports_ListAuthorsOnlyForMembersFromTheStart(t *testing.T) {
	t.Parallel()
	s, cmd := startLateJoins(t)
	cmd.User = []string{"Ann=ann", "Bob=bob"}
	summary, err := runImport(t.Context(), t, cmd)
	must(t, err)
	group := summary.Chats[0].ConversationID
	s.clientFor(t, "ann").tryCall("Imports.Authors", `{"conversation_id":%d}`, group).Want(t, 200, `"Cy"`)
	s.clientFor(t, "bob").tryCall("Imports.Authors", `{"conversation_id":%d}`, group).Want(t, 403, "imported_history_hidden")
}
