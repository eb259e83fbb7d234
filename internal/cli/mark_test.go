package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
)

func TestMark_IsOnlyForOperator(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.MustCall(t, "ann", "Profiles.Change", `{"first_name":"Ann","request_id":"1"}`, &struct{}{})
	mark := func(user, mark, reason, tenant string) string {
		var out bytes.Buffer
		if err := (&MarkCmd{AdminFlags: s.adminFlags(), User: user, Mark: mark, Reason: reason, Tenant: tenant}).Execute(&out); err != nil {
			return err.Error()
		}
		return out.String()
	}
	for _, c := range [][5]string{
		{"ann", "verified", "has shown a passport", "", "ann: verified (before: none)\n"},
		{"ann", "scam", "sells what does not exist", "demo", "ann: scam (before: verified)\n"},
		{"ann", "holy", "why not", "", "unknown mark"},
		{"ann", "fake", "", "", "enter a reason"},
		{"ann", "fake", "why not", "other", "tenant other does not exist"},
		{"nobody", "fake", "why not", "", "user nobody was not found"},
	} {
		if got := mark(c[0], c[1], c[2], c[3]); !strings.Contains(got, c[4]) {
			t.Errorf("kith mark %v prints %q, want %q", c[:4], got, c[4])
		}
	}
	seen := func() string {
		out, err := s.Call("bob", "People.Get", `{"user_ids":["ann"]}`)
		must(t, err)
		var got struct{ People []struct{ Mark string } }
		must(t, json.Unmarshal([]byte(out), &got))
		return got.People[0].Mark
	}
	if got := seen(); got != "SCAM" {
		t.Errorf("others see the mark %q, want SCAM", got)
	}
	if out, err := s.Call("ann", "Marks.Set", `{"user_id":"ann","mark":"VERIFIED","reason":"I say so"}`); err == nil {
		t.Errorf("ann marks herself: %s", out)
	}
	mark("ann", "none", "it was somebody else", "")
	if got := seen(); got != "" {
		t.Errorf("others see the mark %q after it was removed", got)
	}
}
