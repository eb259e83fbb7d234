package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
)

// By default, an operator sees only the metadata of events. Reading message content requires a reason, which is first
// written to the audit log.
func TestTailAll_ShowsContentOnlyWithReason(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := startServer(t, dir)
	conversation := s.OpenDirect(t)
	auditLog := func() string {
		var out bytes.Buffer
		must(t, (&AuditListCmd{AuditFlags: s.auditFlags(), Limit: 10}).Execute(&out))
		return out.String()
	}
	watch := func(c TailCmd) (out, notes *lineWriter) {
		t.Helper()
		c.All = true
		c.Since = -1
		c.Addr = s.adminFlags().Addr
		out, notes, _ = startTail(t, c)
		notes.next(t) // Wait until the stream has started.
		return out, notes
	}
	plain, _ := watch(TailCmd{})
	asJSON, _ := watch(TailCmd{JSON: true})
	s.SendText(t, "ann", conversation, "canary")
	line := plain.next(t)
	if _, err := time.Parse(clock, line[:len(clock)]); err != nil ||
		strings.Join(strings.Fields(line[len(clock):]), " ") != "c:"+conversation.String()+" ann message sent" {
		t.Errorf("the line is %q", line)
	}
	var got map[string]any
	must(t, json.Unmarshal([]byte(asJSON.next(t)), &got))
	if fmt.Sprint(got["type"], got["tenant"], got["by"], got["seq"], got["body"]) != "MessageSentdemoann2 <nil>" {
		t.Errorf("as JSON it is %v", got)
	}
	if said := auditLog(); said != "no entries\n" {
		t.Errorf("before anybody has read, it says %q", said)
	}

	reader, _ := watch(TailCmd{Content: "ticket 4711"})
	s.SendText(t, "ann", conversation, "hello")
	if line := reader.next(t); !strings.HasSuffix(line, "ann  hello") {
		t.Errorf("the line is %q", line)
	}
	s.Close(t)
	s = startServer(t, dir)
	if said := auditLog(); strings.Count(said, "\n") != 2 || !strings.HasSuffix(said, "messages.read  -        -     ticket 4711\n") {
		t.Errorf("after a restart, the audit log is\n%s", said)
	}
}

func TestTailAll_RejectsInvalidFlags(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	for _, c := range []struct {
		cmd  TailCmd
		want string
	}{
		{TailCmd{Since: -1}, "specify a log"},
		{TailCmd{Since: -1, Log: "c:1", Content: "x"}, "--content needs --all"},
		{TailCmd{Since: -1, Log: "c:1", All: true}, "cannot be used with a log argument"},
		{TailCmd{Since: 5, All: true}, "cannot be used with a log argument"},
		{TailCmd{Since: -1, All: true, ClientFlags: ClientFlags{Addr: s.adminFlags().Addr, Tenant: "nobody"}}, "tenant nobody does not exist"},
	} {
		if err := c.cmd.Execute(t.Context(), newLineWriter(), newLineWriter()); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v, want %q", c.cmd, err, c.want)
		}
	}
}
