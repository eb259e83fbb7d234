package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"kith.example/gateway/adminapi"
)

var allStaffRoles = []string{"support", "moderator", "privacy", "auditor", "admin"}

// StaffCmd manages staff roles.
type StaffCmd struct {
	Add    StaffAddCmd    `cmd:"" help:"Give a user one or more roles."`
	Remove StaffRemoveCmd `cmd:"" help:"Remove some or all of a user's roles."`
	List   StaffListCmd   `cmd:"" help:"List the users who have roles."`
}

// Help returns the detailed help for `kith staff`.
func (StaffCmd) Help() string {
	return `Examples:

  kith staff add @ann_lee admin moderator
  kith staff remove ann moderator
  kith staff list

Roles:

  support     answer support requests, without access to account data
  moderator   decide reports and appeals
  privacy     handle rights requests, legal orders and incidents
  auditor     read the audit log
  admin       change the roles of other users

Staff work in the web client. The audit log records every change of roles.`
}

// StaffFlags are shared by the `kith staff` commands.
type StaffFlags struct {
	AdminFlags

	Tenant string `placeholder:"NAME" help:"The staff's tenant. Default: the only configured tenant."`
	JSON   bool   `name:"json" help:"Print the result as one line of JSON."`
}

// StaffAddCmd adds roles.
type StaffAddCmd struct {
	StaffFlags

	User  string   `arg:"" help:"A user ID, or a username such as @ann_lee."`
	Roles []string `arg:"" help:"Roles to add: support, moderator, privacy, auditor, admin."`
}

// Help returns the detailed help for `kith staff add`.
func (StaffAddCmd) Help() string {
	return "Examples:\n\n  kith staff add @ann_lee admin moderator\n\nThe user keeps their other roles."
}

// Run implements `kith staff add`.
func (c *StaffAddCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *StaffAddCmd) Execute(out io.Writer) error {
	return c.change(out, adminapi.ChangeStaffRequest{Tenant: c.Tenant, User: c.User, Add: c.Roles})
}

// StaffRemoveCmd removes roles.
type StaffRemoveCmd struct {
	StaffFlags

	User  string   `arg:"" help:"A user ID, or a username such as @ann_lee."`
	Roles []string `arg:"" optional:"" help:"Roles to remove. Default: all."`
}

// Help returns the detailed help for `kith staff remove`.
func (StaffRemoveCmd) Help() string {
	return "Examples:\n\n  kith staff remove ann moderator\n  kith staff remove ann"
}

// Run implements `kith staff remove`.
func (c *StaffRemoveCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *StaffRemoveCmd) Execute(out io.Writer) error {
	roles := c.Roles
	if len(roles) == 0 {
		roles = allStaffRoles
	}
	return c.change(out, adminapi.ChangeStaffRequest{Tenant: c.Tenant, User: c.User, Remove: roles})
}

func (f *StaffFlags) change(out io.Writer, req adminapi.ChangeStaffRequest) error {
	var member adminapi.StaffMember
	if err := f.call(context.Background(), http.MethodPost, "/admin/staff/change", req, &member); err != nil {
		return err
	}
	if f.JSON {
		return printJSON(out, member)
	}
	_, err := fmt.Fprintf(out, "%s: %s\n", printable(member.User), describeRoles(member.Roles, member.SecondFactorRequired))
	return err
}

func describeRoles(roles []string, secondFactorRequired bool) string {
	text := cmp.Or(strings.Join(roles, ", "), "no roles")
	if secondFactorRequired {
		text += " (inactive until the user turns on two-step verification)"
	}
	return text
}

// StaffListCmd lists the staff.
type StaffListCmd struct{ StaffFlags }

// Help returns the detailed help for `kith staff list`.
func (StaffListCmd) Help() string {
	return "Examples:\n\n  kith staff list --tenant shop"
}

// Run implements `kith staff list`.
func (c *StaffListCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *StaffListCmd) Execute(out io.Writer) error {
	var staff adminapi.Staff
	if err := c.call(context.Background(), http.MethodPost, "/admin/staff", adminapi.TenantRequest{Tenant: c.Tenant}, &staff); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, staff)
	}
	return printTable(out, staff.Members, "no staff; add the first with: kith staff add USER admin", "USER\tROLES", func(m adminapi.StaffMember) []string {
		return []string{printable(m.User), strings.Join(m.Roles, ", ")}
	})
}
