package server_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/importer"
)

// An importRun is one call of kith import.
type importRun struct {
	file  string
	lines string // separated by "|"
	owner string
	users string // the names that are mapped, each to its lowercase form
}

// content returns a WhatsApp export, or a Telegram export if the file's name is a chat's type. A line of the latter is
// "Ann: text", or "Ann action Bob".
func (r importRun) content() map[string]string {
	var lines []string
	for i, line := range strings.Split(r.lines, "|") {
		who, rest, _ := strings.Cut(line, " ")
		action, member, _ := strings.Cut(rest, " ")
		head := fmt.Sprintf(`{"id":%d,"date_unixtime":"%d",`, i+1, 1_700_000_000+i)
		switch name, isMessage := strings.CutSuffix(who, ":"); {
		case strings.HasSuffix(r.file, ".txt"):
			lines = append(lines, fmt.Sprintf("14/03/2024, 09:%02d - %s\n", i, line))
		case isMessage:
			lines = append(lines, head+fmt.Sprintf(`"type":"message","from":%q,"from_id":"user%[1]s","text":%q}`, name, rest))
		default:
			lines = append(lines, head+fmt.Sprintf(`"type":"service","actor":%q,"actor_id":"user%[1]s","action":%q,"members":[%q]}`, who, action, member))
		}
	}
	if strings.HasSuffix(r.file, ".txt") {
		return map[string]string{r.file: strings.Join(lines, "")}
	}
	return map[string]string{"result.json": fmt.Sprintf(`{"name":"Club","type":%q,"id":1,"messages":[%s]}`, r.file, strings.Join(lines, ","))}
}

func TestImports_LetNobodyReadMoreThanAtTheSource(t *testing.T) {
	t.Parallel()
	const bob, mum, club = "WhatsApp Chat with Bob.txt", "WhatsApp Chat with Mum.txt", "WhatsApp Chat with Club.txt"
	type example struct {
		runs []importRun
		want string // what each user reads, with one pair of brackets for each group
	}
	one := func(file, lines, owner, users, want string) example {
		return example{[]importRun{{file, lines, owner, users}}, want}
	}
	anns := importRun{mum, "Mum: hi|Ann: a|Mum: bye", "", "Ann"}
	cys := importRun{mum, "Mum: hi|Cy: c|Mum: bye", "", "Cy"}
	examples := map[string]example{
		"one side wrote":           one(bob, "Bob: b", "dan", "Bob", "bob[b]"),
		"two people, no title":     one("chat.txt", "Ann: a|Bob: b", "dan", "Ann Bob", "ann[a b] bob[a b]"),
		"two people, none mapped":  one("chat.txt", "Ann: a|Bob: b", "dan", "", ""),
		"only the exporter wrote":  one(bob, "Ann: a", "dan", "", ""),
		"a group by its title":     one(club, "Ann: a|Bob: b", "dan", "", ""),
		"a group by its authors":   one("chat.txt", "Ann: a|Bob: b|Cy: c", "dan", "", ""),
		"a group by its notices":   one("chat.txt", "Ann added Bob|Ann: a", "dan", "", ""),
		"a group with a member":    one(club, "Ann: a|Bob: b|Cy: c", "dan", "Ann", "ann[a b c]"),
		"a group named as someone": one(bob, "Ann: a|Bob: b|Bob left|Ann: c", "", "Ann Bob", "ann[a b c]"),
		"a silent owner left":      one(club, "Ann: a|Bob: b|Dan left|Ann: c", "dan", "Dan", ""),
		"an owner may have left":   one(club, "Ann: a|Bob: b|Bob poistui|Ann: c", "bob", "Ann Bob", "ann[a b c]"),
		"an unknown absence":       one(club, "Ann: a|Bob: b|Bob poistui|Ann: c|Bob: d", "ann", "Ann Bob", "ann[a b c d] bob[d]"),
		"a passive join":           one(club, "Ann: a|Bob wurde von Ann hinzugefügt|Bob: b", "ann", "Ann Bob", "ann[a b] bob[b]"),
		"a passive return": one(club, "Ann: a|Bob: b|Bob wurde von Ann entfernt|Ann: c|Bob: d", "ann", "Ann Bob",
			"ann[a b c d] bob[d]"),

		"Telegram's unmapped group":    one("private_supergroup", "Ann: a|Bob: b", "dan", "", ""),
		"Telegram's private channel":   one("private_channel", "Ann: a", "dan", "", ""),
		"Telegram's silent owner left": one("private_group", "Ann: a|Ann remove_members Dan|Ann: b", "dan", "Dan", ""),
		"Telegram's absence": one("private_group", "Ann: a|Bob: b|Ann remove_members Bob|Ann: c|Ann invite_members Bob|Ann: d", "bob", "Ann Bob",
			"ann[a b c d] bob[d]"),
		"Telegram's unannounced return": one("private_group", "Ann: a|Bob remove_members Bob|Ann: b|Bob: c", "ann", "Ann Bob", "ann[a b c] bob[c]"),
		"Telegram's invitation":         one("private_group", "Ann: a|Ann invite_members Bob|Bob: b", "ann", "Ann Bob", "ann[a b] bob[b]"),
		"Telegram's link":               one("private_supergroup", "Ann: a|Bob join_group_by_link|Bob: b", "ann", "Ann Bob", "ann[a b] bob[b]"),
		"Telegram's public group":       one("public_supergroup", "Ann: a|Bob join_group_by_link|Bob: b", "ann", "Ann Bob", "ann[a b] bob[a b]"),

		"the same broadcast": {[]importRun{anns, cys, anns, cys, {mum, cys.lines + "|Cy: d", "", "Cy"}}, "ann[hi a bye] cy[hi c bye d]"},
		"the same reply":     {[]importRun{{mum, "Mum: hi|Ann: ok", "", "Ann"}, {mum, "Mum: hi|Cy: ok|Cy: c", "", "Cy"}}, "ann[hi ok] cy[hi ok c]"},
		"the same sender": {[]importRun{{"chat.txt", "Bob: hi|Ann: a", "", "Ann Bob"}, {"chat.txt", "Bob: hi|Cy: c", "", "Bob"}},
			"ann[hi a] bob[hi a] bob[hi c]"},
		"the same three replies": {[]importRun{{mum, "Mum: hi|Ann: a|Ann: b|Ann: c", "", "Ann"}, {mum, "Mum: hi|Cy: a|Cy: b|Cy: c|Cy: d", "", "Cy"}},
			"ann[hi a b c] cy[hi a b c d]"},
		"the same messages": {[]importRun{{mum, "Mum: hi|Ann: ok", "", "Ann"}, {mum, "Mum: hi|Cy: ok", "", "Cy"}}, "ann[hi ok] cy[hi ok]"},
		"the same sender and reply": {[]importRun{{"chat.txt", "Bob: hi|Ann: ok", "", "Ann Bob"}, {"chat.txt", "Bob: hi|Cy: ok|Cy: c", "", "Bob"}},
			"ann[hi ok] bob[hi ok] bob[hi ok c]"},
		"other mappings of a group": {[]importRun{{club, "Ann: a|Bob: b|Cy: c", "", "Ann"}, {club, "Ann: a|Bob: b|Cy: c|Cy: d", "", "Cy"}},
			"ann[a b c]"},
		"a first reply": {[]importRun{{club, "Ann: a", "", "Ann Bob"}, {club, "Ann: a|Bob: b", "", "Ann Bob"}}, "ann[a b] bob[b]"},
		"a deleted message": {[]importRun{anns, {mum, "Mum: hi|Ann: a|Mum: This message was deleted|Ann: b", "", "Ann"}},
			"ann[hi a bye b]"},
		"a departure under another name": {[]importRun{{club, "Ann: a|Bob: b|Cy: c", "", "Ann Bob"}, {club, "Ann: a|Bo: b|Cy: c|Bo left|Ann: d", "", "Ann"}},
			"ann[a b c] bob[a b c]"},
		"a departure in a later range": {[]importRun{{"private_supergroup", "Ann: a|Bob: b", "", "Ann Bob"},
			{"private_supergroup", "Ann: a|Ann remove_members Bob|Ann: c", "", "Ann Bob"}}, "ann[a b] bob[a b]"},
		"a departure in a later export": {[]importRun{{club, "Ann: a|Bob: b", "", "Ann Bob"}, {club, "Ann: a|Bob: b|Bob left|Ann: c", "", "Ann Bob"}},
			"ann[a b] bob[a b]"},
	}
	for _, notice := range []string{
		"Bob wurde von Ann entfernt", "Bob fue eliminado por Ann", "Bob został usunięty przez Ann", "Bob was removed by Ann",
		"Bob wurde von Zed entfernt", "Bob被Ann移出了群组", "Ann hat Bob entfernt",
	} {
		want := "ann[a b c]"
		if strings.Contains(notice, "被") { // The unknown words can also mean that Ann was added.
			want = "ann[c]"
		}
		examples[notice] = one(club, "Cy: a|Bob: b|"+notice+"|Ann: c", "cy", "Ann Bob Cy", want+" cy[a b c]")
	}
	for name, c := range examples {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startServer(t, t.TempDir())
			users := []string{"ann", "bob", "cy", "dan"}
			for _, user := range users {
				s.clientFor(t, user).call("Profiles.Change", `{"first_name":%q}`, user)
			}
			var groups []uint64
			for _, run := range c.runs {
				cmd := s.importCommand("")
				cmd.Path = writeExportFiles(t, run.content())
				cmd.Owner = run.owner
				for name := range strings.FieldsSeq(run.users) {
					cmd.User = append(cmd.User, name+"="+strings.ToLower(name))
				}
				summary, err := runImport(t.Context(), t, cmd)
				isRefused := err != nil && c.want == "" && strings.Contains(err.Error(), "map one with --user")
				if isRefused || err != nil && summary.Chats[0].Error == "unknown_members" {
					continue
				}
				must(t, err)
				if id := summary.Chats[0].ConversationID; summary.Chats[0].Type == importer.Group && !slices.Contains(groups, id) {
					groups = append(groups, id)
				}
			}
			s.AwaitSettled()
			var got []string
			for _, user := range users {
				for _, group := range groups {
					if strings.Contains(s.clientFor(t, user).call("Dialogs.List", `{}`).Text, fmt.Sprint(group)) {
						texts, _ := s.importedMessages(t, user, group)
						got = append(got, user+fmt.Sprint(texts))
					}
				}
			}
			if got := strings.Join(got, " "); got != c.want {
				t.Errorf("the users read %q, want %q", got, c.want)
			}
		})
	}
}

func TestImports_KeepTheChatsOfTwoTelegramAccountsApart(t *testing.T) {
	t.Parallel()
	const format = `{"personal_information":{"user_id":%d},"chats":{"list":[{"name":"Bank","type":"bot_chat","id":9,"messages":[
		{"id":%[1]d,"date_unixtime":"1700000000","from":"Bank","from_id":"user9","text":"For %s"}]}]}}`
	s := startServer(t, t.TempDir())
	for range 2 {
		for i, user := range []string{"ann", "bob"} {
			s.clientFor(t, user).call("Profiles.Change", `{"first_name":%q}`, user)
			cmd := s.importCommand("")
			cmd.Path = writeExportFiles(t, map[string]string{"result.json": fmt.Sprintf(format, i+1, user)})
			cmd.User = []string{fmt.Sprintf("user%d=%s", i+1, user)}
			summary, err := runImport(t.Context(), t, cmd)
			must(t, err)
			if texts, _ := s.importedMessages(t, user, summary.Chats[0].ConversationID); !slices.Equal(texts, []string{"For " + user}) {
				t.Errorf("%s reads %q", user, texts)
			}
		}
	}
}

func TestImports_PreviewAPrivateChatWithoutFlags(t *testing.T) {
	t.Parallel()
	cmd := &cli.ImportCmd{Path: writeExportFiles(t, importRun{file: "chat.txt", lines: "Ann: a|Bob: b"}.content()), DryRun: true, JSON: true}
	summary, err := runImport(t.Context(), t, cmd)
	must(t, err)
	if len(summary.Authors) != 2 || summary.Reasons[0].First.Reason != "no_mapped_participant" {
		t.Errorf("the summary is %+v, want two authors and the advice to map one", summary)
	}
}
