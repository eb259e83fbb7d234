package cli

import (
	"io"
	"strings"
	"testing"
)

func TestErase_AsksForConfirmation(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.OpenDirect(t)
	for _, c := range []struct{ typed, user, want string }{
		{"bob\n", "ann", "user ID does not match"},
		{"", "ann", "user ID does not match"},
		{"nobody\n", "nobody", "the account was not found"},
		{"ann\n", "ann", ""},
		{"ann\n", "ann", ""}, // Erasing a user again succeeds.
	} {
		err := (&EraseCmd{AdminFlags: s.adminFlags(), User: c.user}).Execute(strings.NewReader(c.typed), io.Discard)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("erasing %s with %q typed: %v, want %q", c.user, c.typed, err, c.want)
		}
	}
}
