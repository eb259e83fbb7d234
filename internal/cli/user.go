package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"kith.example/internal/service/console"
)

const (
	// usersPerCommand is the number of results after which a list stops requesting pages.
	usersPerCommand = 50
	// maxUserPages limits the pages that a list requests. A page scans at most 10,000 users.
	maxUserPages = 20
)

// UserCmd manages users.
type UserCmd struct {
	List             UserListCmd             `cmd:"" help:"List users."`
	Find             UserFindCmd             `cmd:"" help:"Find users by name, username, email address or phone number."`
	Show             UserShowCmd             `cmd:"" help:"Show a user's roles, sign-in methods, devices and invitations."`
	Invite           UserInviteCmd           `cmd:"" help:"Print a link that lets one person create an account."`
	Invitations      UserInvitationsCmd      `cmd:"" help:"List the unused links from kith user invite."`
	RevokeInvitation UserRevokeInvitationCmd `cmd:"" help:"Revoke an unused link from kith user invite."`
	AddRole          UserAddRoleCmd          `cmd:"" help:"Give a user staff roles."`
	RemoveRole       UserRemoveRoleCmd       `cmd:"" help:"Remove some or all of a user's staff roles."`
	Reset            UserResetCmd            `cmd:"" help:"Replace a user's sign-in methods with a link that sets a new password."`
	Suspend          UserSuspendCmd          `cmd:"" help:"Suspend a user."`
	Reinstate        UserReinstateCmd        `cmd:"" help:"Lift a user's suspension."`
	SignOut          UserSignOutCmd          `cmd:"" help:"Sign out one or all of a user's devices."`
}

// Help returns the detailed help for `kith user`.
func (UserCmd) Help() string {
	return `Examples:

  kith user invite
  kith user find ann
  kith user show @ann_lee
  kith user reset ann@example.org

The audit log records every change, and every look at a user's data.`
}

// UserFlags are shared by the `kith user` commands.
type UserFlags struct {
	AdminFlags

	Tenant string `placeholder:"NAME" help:"The users' tenant. Default: the only configured tenant."`
	JSON   bool   `name:"json" help:"Print the result as one line of JSON."`
}

func (f *UserFlags) post(path string, body, answer any) error {
	return f.call(context.Background(), http.MethodPost, "/admin/"+path, body, answer)
}

// UserListFlags select a part of a list of users.
type UserListFlags struct {
	UserFlags

	After uint64 `placeholder:"CURSOR" help:"Continue a list where an earlier command stopped."`
	All   bool   `help:"Read all users, instead of stopping after about 50 results or 200,000 users."`
}

// UserListCmd lists users.
type UserListCmd struct {
	UserListFlags

	InvitedBy string `placeholder:"USER" help:"List only the users whom this user invited."`
}

// Help returns the detailed help for `kith user list`.
func (UserListCmd) Help() string {
	return "Examples:\n\n  kith user list\n  kith user list --invited-by @ann_lee\n  kith user list --all --json\n\nUsers are in no particular order."
}

// Run implements `kith user list`.
func (c *UserListCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *UserListCmd) Execute(out io.Writer) error {
	if c.InvitedBy == "" {
		return c.print(out, console.UsersRequest{}, "no users; invite one with: kith user invite")
	}
	inviter, err := c.lookUp(c.InvitedBy)
	if err != nil {
		return err
	}
	return c.print(out, console.UsersRequest{InvitedBy: inviter.ID}, "no invited users")
}

// UserFindCmd searches for users.
type UserFindCmd struct {
	UserListFlags

	Query []string `arg:"" help:"The start of a name or username, or an exact user ID, @username, email address or phone number."`
}

// Help returns the detailed help for `kith user find`.
func (UserFindCmd) Help() string {
	return "Examples:\n\n  kith user find ann lee\n  kith user find ann@example.org\n\nThe results include users who are not in the member directory."
}

// Run implements `kith user find`.
func (c *UserFindCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *UserFindCmd) Execute(out io.Writer) error {
	query := strings.TrimSpace(strings.Join(c.Query, " "))
	if query == "" {
		return usage("the query is empty; to see all users, run: kith user list")
	}
	return c.print(out, console.UsersRequest{Query: query}, "no matching users")
}

func (f *UserListFlags) print(out io.Writer, req console.UsersRequest, none string) error {
	found, err := f.fetch(req)
	if err != nil {
		return err
	}
	if f.JSON {
		return printJSON(out, found)
	}
	if found.Next != 0 {
		none = "no results so far"
	}
	err = printTable(out, found.Items, none, "USER\tUSERNAME\tNAME\tROLES\tSTATUS\tLAST ACTIVE", func(u console.User) []string {
		return []string{printable(u.ID), cell(atUsername(u)), cell(u.Name), cell(strings.Join(u.Roles, ", ")), userStatus(u), lastActive(u)}
	})
	if err == nil && found.Next != 0 {
		_, err = fmt.Fprintf(out, "\nThere are more users. Repeat the command with --after %d, or with --all.\n", found.Next)
	}
	return err
}

func (f *UserListFlags) fetch(req console.UsersRequest) (console.Page[console.User], error) {
	found := console.Page[console.User]{Items: []console.User{}, Next: f.After}
	req.Tenant = f.Tenant
	for pages := 1; ; pages++ {
		var page console.Page[console.User]
		req.After = found.Next
		if err := f.post("users", req, &page); err != nil {
			return found, err
		}
		found.Items = append(found.Items, page.Items...)
		found.Next = page.Next
		if found.Next == 0 || !f.All && (len(found.Items) >= usersPerCommand || pages == maxUserPages) {
			return found, nil
		}
	}
}

// UserTarget selects one user.
type UserTarget struct {
	UserFlags

	User string `arg:"" help:"A user ID, an @username, an email address or a phone number."`
}

// lookUp returns the user with an ID, an @username or an address.
func (f *UserFlags) lookUp(name string) (u console.User, err error) {
	field := "user"
	if strings.HasPrefix(name, "@") {
		field = "username"
	} else if console.IsAddress(name) {
		field = "address"
	}
	err = f.post("user", map[string]string{"tenant": f.Tenant, field: name}, &u)
	return u, err
}

// UserShowCmd shows a user.
type UserShowCmd struct{ UserTarget }

// Help returns the detailed help for `kith user show`.
func (UserShowCmd) Help() string {
	return "Examples:\n\n  kith user show @ann_lee\n  kith user show ann@example.org --json"
}

// Run implements `kith user show`.
func (c *UserShowCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *UserShowCmd) Execute(out io.Writer) error {
	u, err := c.lookUp(c.User)
	if err != nil {
		return err
	}
	invited, err := (&UserListFlags{UserFlags: c.UserFlags}).fetch(console.UsersRequest{InvitedBy: u.ID})
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, struct {
			console.User
			Invited console.Page[console.User] `json:"invited"`
		}{u, invited})
	}
	if err := printUser(out, u, invited); err != nil {
		return err
	}
	return printTable(out, u.Devices, "no signed-in devices", "DEVICE\tNAME\tAPP\tSIGNED IN\tMETHOD\tLAST CONNECTED (HOUR)", func(d console.Device) []string {
		return []string{printable(d.ID), cell(d.Name), cell(d.App), localTime(d.SignedIn, "-"), cell(d.Method), localTime(d.Connected, "-")}
	})
}

func printUser(out io.Writer, u console.User, invited console.Page[console.User]) error {
	status := userStatus(u)
	if u.SuspendedFor != "" {
		status += ": " + u.SuspendedFor
	}
	var invitees []string
	for _, one := range invited.Items {
		invitees = append(invitees, nameWithID(one.Name, one.ID))
	}
	if invited.Next != 0 {
		invitees = append(invitees, "and more; run kith user list --all --invited-by "+u.ID)
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, row := range [][2]string{
		{"User ID", u.ID},
		{"Name", u.Name},
		{"Username", atUsername(u)},
		{"Status", status},
		{"Created", localTime(u.Created, "")},
		{"Last active", lastActive(u)},
		{"Staff roles", describeRoles(u.Roles, u.SecondFactorRequired)},
		{"Sign-in methods", strings.Join(u.Credentials, ", ")},
		{"Invited by", describeInviter(u.InvitedBy)},
		{"Invited", strings.Join(invitees, ", ")},
	} {
		fmt.Fprintf(table, "%s:\t%s\n", row[0], cell(row[1]))
	}
	fmt.Fprintln(table)
	return table.Flush()
}

func describeInviter(by *console.Inviter) string {
	switch {
	case by == nil:
		return ""
	case by.Operator:
		return "the operator"
	}
	return nameWithID(by.Name, by.ID)
}

func nameWithID(name, id string) string {
	if name == "" {
		return printable(id)
	}
	return printable(name + " (" + id + ")")
}

// cell returns untrusted text for a table, or a dash if it is empty.
func cell(text string) string {
	if text == "" {
		return "-"
	}
	return printable(text)
}

func atUsername(u console.User) string {
	if u.Username == "" {
		return ""
	}
	return "@" + u.Username
}

func userStatus(u console.User) string {
	switch {
	case u.SuspendedFor != "":
		return "suspended"
	case u.Unconfirmed:
		return "no access (single sign-on)"
	case u.Online:
		return "online"
	}
	return "offline"
}

// lastActive stays in UTC, because the server rounds the time to a UTC day.
func lastActive(u console.User) string {
	if u.Used.IsZero() {
		return "-"
	}
	return u.Used.Format(time.DateOnly)
}
