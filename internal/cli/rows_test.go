package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"kith.example/actors/entity"
)

// runRows runs kith rows and returns its standard output and standard error.
func runRows(t *testing.T, c RowsCmd) (out, notes string) {
	t.Helper()
	var printed, noted bytes.Buffer
	must(t, c.Execute(&printed, &noted))
	return printed.String(), noted.String()
}

func TestRows_PrintsDecodedRows(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := startServer(t, dir)
	conversation := s.OpenDirect(t)
	seq := s.SendText(t, "ann", conversation, "hello\x1b[2J")
	s.MustCall(t, "bob", "Reactions.React", fmt.Sprintf(`{"conversation_id":%s,"seq":%d,"emoji":["👍"],"request_id":"r"}`, conversation, seq), &struct{}{})
	s.Close(t)
	here := "c:" + conversation.String()

	out, notes := runRows(t, RowsCmd{Entity: here, Dir: dir, Most: 100})
	for _, want := range []string{
		fmt.Sprintf("Log seq=%d {", seq), `"by":"ann"`, `"text":"hello\u001b[2J"`, `Reaction seq=2 member=2 {"emoji":["👍"]`,
		fmt.Sprintf("Member user=%d {", entity.UserNumber(1, "bob")), "\nConversation {",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is not in\n%s", want, out)
		}
	}
	if notes != "" {
		t.Errorf("it notes %q", notes)
	}

	// Pagination returns the same rows.
	var paged strings.Builder
	for after, more := "", true; more; {
		page, notes := runRows(t, RowsCmd{Entity: here, Dir: dir, Most: 3, After: after})
		paged.WriteString(page)
		after, more = strings.CutPrefix(strings.TrimSpace(notes), "for more rows, use --after ")
	}
	if paged.String() != out {
		t.Errorf("in pages there is\n%s\nand at once\n%s", paged.String(), out)
	}

	named := "1/CONVERSATION/" + conversation.String()
	out, _ = runRows(t, RowsCmd{Entity: named, Dir: dir, Most: 100, Table: "reaction", JSON: true})
	var row struct {
		Table string
		Key   map[string]string
		Row   struct{ Emoji []string }
	}
	if err := json.Unmarshal([]byte(out), &row); err != nil || row.Table != "Reaction" || row.Key["member"] != "2" || row.Row.Emoji[0] != "👍" {
		t.Errorf("as JSON a reaction is %s (%v)", out, err)
	}
	if out, _ := runRows(t, RowsCmd{Entity: "u:ann", Dir: dir, Most: 100, Table: "Dialog"}); !strings.HasPrefix(out,
		"Dialog conversation="+conversation.String()+" {") {
		t.Errorf("ann has the dialogs %q", out)
	}
	if out, notes := runRows(t, RowsCmd{Entity: "u:eve", Dir: dir, Most: 100}); out != "" || notes != "u:eve has no matching rows\n" {
		t.Errorf("eve has %q, and it notes %q", out, notes)
	}
}

func TestRows_RejectsInvalidArguments(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startServer(t, dir).Close(t)
	for _, c := range []struct {
		name string
		cmd  RowsCmd
		want string
	}{
		{"nobody", RowsCmd{Entity: "ann"}, `"ann" is invalid; use u:<user id>`},
		{"no number", RowsCmd{Entity: "c:ann"}, `"c:ann" is invalid; use u:`},
		{"no kind", RowsCmd{Entity: "1/PLANET/3"}, `"1/PLANET/3" is invalid; use u:`},
		{"no tenant", RowsCmd{Entity: "u:ann", Tenant: "moon"}, "the store has demo"},
		{"no table", RowsCmd{Entity: "u:ann", Table: "Moon"}, "unknown table Moon; available tables: Log, StoredReply,"},
		{"no place", RowsCmd{Entity: "u:ann", After: "there"}, `invalid --after "there"`},
	} {
		c.cmd.Dir = dir
		if err := c.cmd.Execute(&bytes.Buffer{}, &bytes.Buffer{}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
}
