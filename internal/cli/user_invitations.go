package cli

import (
	"fmt"
	"io"
	"os"
	"strings"

	"kith.example/gateway/adminapi"
)

// UserInviteCmd creates a one-time invitation.
type UserInviteCmd struct {
	UserFlags

	Roles []string `name:"role" placeholder:"ROLE" help:"Staff role for the new user: support, moderator, privacy, auditor or admin. Can be repeated."`
	Days  uint32   `default:"7" help:"Number of days for which the link works."`
}

// Help returns the detailed help for `kith user invite`.
func (UserInviteCmd) Help() string {
	return "Examples:\n\n  kith user invite\n  kith user invite --role admin --days 1\n\nAnyone who has the link can use it, and it is not shown again."
}

// Run implements `kith user invite`.
func (c *UserInviteCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *UserInviteCmd) Execute(out io.Writer) error {
	if c.Days == 0 {
		return usage("--days must be at least 1")
	}
	var invitation adminapi.OneTimeInvitation
	if err := c.post("invitations/create", adminapi.CreateInvitationRequest{Tenant: c.Tenant, Roles: c.Roles, Days: c.Days}, &invitation); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, invitation)
	}
	account := "one account"
	if len(invitation.Roles) > 0 {
		account += " with staff roles (" + strings.Join(invitation.Roles, ", ") + ")"
	}
	_, err := fmt.Fprintf(out, "This link creates %s, until %s:\n\n  %s\n\nTo revoke it, run: kith user revoke-invitation %s\n",
		account, localTime(invitation.ExpiresAt, ""), invitation.URL, invitation.ID)
	return err
}

// UserInvitationsCmd lists the unused one-time invitations.
type UserInvitationsCmd struct{ UserFlags }

// Help returns the detailed help for `kith user invitations`.
func (UserInvitationsCmd) Help() string {
	return "Examples:\n\n  kith user invitations\n\nThe list does not include the users' own personal and group links."
}

// Run implements `kith user invitations`.
func (c *UserInvitationsCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *UserInvitationsCmd) Execute(out io.Writer) error {
	var list adminapi.Invitations
	if err := c.post("invitations", adminapi.TenantRequest{Tenant: c.Tenant}, &list); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, list)
	}
	return printTable(out, list.Invitations, "no pending invitations", "ID\tROLES\tCREATED\tEXPIRES", func(i adminapi.OneTimeInvitation) []string {
		return []string{i.ID, cell(strings.Join(i.Roles, ", ")), localTime(i.CreatedAt, "-"), localTime(i.ExpiresAt, "-")}
	})
}

// UserRevokeInvitationCmd revokes a one-time invitation.
type UserRevokeInvitationCmd struct {
	UserFlags

	ID string `arg:"" help:"The invitation's ID, as shown by kith user invitations."`
}

// Help returns the detailed help for `kith user revoke-invitation`.
func (UserRevokeInvitationCmd) Help() string {
	return "Examples:\n\n  kith user revoke-invitation 1799215200000"
}

// Run implements `kith user revoke-invitation`.
func (c *UserRevokeInvitationCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *UserRevokeInvitationCmd) Execute(out io.Writer) error {
	if err := c.post("invitations/revoke", adminapi.RevokeInvitationRequest{Tenant: c.Tenant, ID: c.ID}, new(any)); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, map[string]string{"id": c.ID})
	}
	_, err := fmt.Fprintln(out, "The invitation is revoked.")
	return err
}
