package cli

import (
	"io"
	"testing"

	"kith.example/internal/server/servertest"
)

func TestStaff_AddRemoveAndList(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.OpenDirect(t)
	s.MustCall(t, "ann", "Profiles.ClaimName", `{"username":"ann_lee"}`, new(any))
	flags := StaffFlags{AdminFlags: s.adminFlags()}
	for _, step := range []struct {
		command interface{ Execute(io.Writer) error }
		want    string
	}{
		{&StaffAddCmd{flags, "ann", []string{"admin", "support"}}, "ann: support, admin\n"},
		{&StaffAddCmd{flags, "@ann_lee", []string{"auditor"}}, "ann: support, auditor, admin\n"},
		{&StaffRemoveCmd{flags, "ann", []string{"support"}}, "ann: auditor, admin\n"},
		{&StaffListCmd{flags}, "USER  ROLES\nann   auditor, admin\n"},
		{&StaffRemoveCmd{flags, "ann", nil}, "ann: no roles\n"},
	} {
		s.AwaitSettled()
		if got := outputOf(t, step.command); got != step.want {
			t.Errorf("%T printed %q, want %q", step.command, got, step.want)
		}
	}
	servertest.WantError(t, "an unknown role", (&StaffRemoveCmd{flags, "ann", []string{"owner"}}).Execute(io.Discard), "unknown role owner")
	servertest.WantError(t, "an unknown user", (&StaffAddCmd{flags, "nobody", []string{"admin"}}).Execute(io.Discard), "nobody")
	s.wantAuditLog(t, "operator staff.set support, admin", "operator staff.set", "operator staff.set auditor, admin", "operator staff.remove")
}
