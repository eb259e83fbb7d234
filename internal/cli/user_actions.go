package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"kith.example/internal/service/console"
)

// encryptedChatsWarning describes what signing out all devices costs the user.
const encryptedChatsWarning = "Signed-out devices erase their encrypted chats. Secret chats are lost. Other encrypted chats return " +
	"only from the user's backup, with their recovery key. You cannot recover them."

// UserAddRoleCmd is like StaffAddCmd, but also accepts an address.
type UserAddRoleCmd struct {
	UserTarget

	Roles []string `arg:"" help:"Roles to add: support, moderator, privacy, auditor, admin."`
}

// Help returns the detailed help for `kith user add-role`.
func (UserAddRoleCmd) Help() string {
	return "Examples:\n\n  kith user add-role @ann_lee admin moderator\n\nThe user keeps their other roles. `kith staff --help` describes the roles."
}

// Run implements `kith user add-role`.
func (c *UserAddRoleCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *UserAddRoleCmd) Execute(out io.Writer) error {
	u, err := c.lookUp(c.User)
	if err != nil {
		return err
	}
	return (&StaffAddCmd{StaffFlags: StaffFlags(c.UserFlags), User: u.ID, Roles: c.Roles}).Execute(out)
}

// UserRemoveRoleCmd is like StaffRemoveCmd, but also accepts an address.
type UserRemoveRoleCmd struct {
	UserTarget

	Roles []string `arg:"" optional:"" help:"Roles to remove. Default: all."`
}

// Help returns the detailed help for `kith user remove-role`.
func (UserRemoveRoleCmd) Help() string {
	return "Examples:\n\n  kith user remove-role @ann_lee moderator\n  kith user remove-role @ann_lee"
}

// Run implements `kith user remove-role`.
func (c *UserRemoveRoleCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *UserRemoveRoleCmd) Execute(out io.Writer) error {
	u, err := c.lookUp(c.User)
	if err != nil {
		return err
	}
	return (&StaffRemoveCmd{StaffFlags: StaffFlags(c.UserFlags), User: u.ID, Roles: c.Roles}).Execute(out)
}

// UserResetCmd resets a user's access.
type UserResetCmd struct {
	UserTarget

	Yes bool `help:"Skip the confirmation prompt."`
}

// Help returns the detailed help for `kith user reset`.
func (UserResetCmd) Help() string {
	return `Examples:

  kith user reset @ann_lee

Use this for someone who has lost their password or second factor. It signs out their devices, and removes their staff
roles and all their sign-in methods, except single sign-on with a maximum session age. It prints a link with which they
choose a new password. The link works once, for 24 hours, and anyone who has it can take the account.

` + encryptedChatsWarning
}

// Run implements `kith user reset`.
func (c *UserResetCmd) Run() error { return c.Execute(os.Stdin, os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *UserResetCmd) Execute(in io.Reader, out io.Writer) error {
	u, err := c.lookUp(c.User)
	if err != nil {
		return err
	}
	if !c.Yes {
		effect := "This signs out all devices of " + nameWithID(u.Name, u.ID) + ", and removes their staff roles and all their sign-in methods, " +
			"except single sign-on with a maximum session age."
		if err := confirmUserAction(in, out, effect); err != nil {
			return err
		}
	}
	var link console.ResetLink
	if err := c.post("user/reset", map[string]string{"tenant": c.Tenant, "user": u.ID}, &link); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, link)
	}
	text := fmt.Sprintf("Give this link only to %s. It sets a new password, once, until %s:\n\n  %s\n",
		nameWithID(u.Name, u.ID), localTime(link.ExpiresAt, ""), link.URL)
	if u.Username == "" {
		text += "\nThey have no username. To sign in again later, they must choose one or add another sign-in method in Settings.\n"
	}
	if u.Unconfirmed {
		text += "\nThey have no access until their single sign-on provider confirms them again.\n"
	}
	if len(u.Roles) > 0 {
		text += "\nTheir staff roles were removed: " + strings.Join(u.Roles, ", ") + ". Once they are back, run kith user add-role.\n"
	}
	_, err = io.WriteString(out, text)
	return err
}

// confirmUserAction asks before an action that signs out all devices.
func confirmUserAction(in io.Reader, out io.Writer, effect string) error {
	if _, isFile := in.(*os.File); isFile && !isInteractive(in) {
		return usage("cannot prompt for confirmation without a terminal; use --yes in scripts")
	}
	if _, err := fmt.Fprintf(out, "%s\n%s\nType yes to continue: ", paragraph(effect), paragraph(encryptedChatsWarning)); err != nil {
		return err
	}
	var answer string
	_, _ = fmt.Fscanln(in, &answer) // Without an answer, nothing happens.
	if answer != "yes" {
		return errors.New("not confirmed; nothing was changed")
	}
	return nil
}

// UserSuspendCmd suspends a user.
type UserSuspendCmd struct {
	UserTarget

	Reason string `required:"" help:"Reason for the suspension. The user sees it."`
}

// Help returns the detailed help for `kith user suspend`.
func (UserSuspendCmd) Help() string {
	return "Examples:\n\n  kith user suspend @ann_lee --reason \"Left the team\"\n\n" +
		"Until reinstated, the user can only appeal, contact support, export their data or delete their account."
}

// Run implements `kith user suspend`.
func (c *UserSuspendCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *UserSuspendCmd) Execute(out io.Writer) error {
	u, err := c.lookUp(c.User)
	if err != nil {
		return err
	}
	return c.act(out, u, "suspend", map[string]any{"reason": c.Reason}, "is suspended")
}

// UserReinstateCmd lifts a suspension.
type UserReinstateCmd struct{ UserTarget }

// Help returns the detailed help for `kith user reinstate`.
func (UserReinstateCmd) Help() string { return "Examples:\n\n  kith user reinstate @ann_lee" }

// Run implements `kith user reinstate`.
func (c *UserReinstateCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *UserReinstateCmd) Execute(out io.Writer) error {
	u, err := c.lookUp(c.User)
	if err != nil {
		return err
	}
	return c.act(out, u, "reinstate", map[string]any{}, "is no longer suspended")
}

// UserSignOutCmd signs out devices.
type UserSignOutCmd struct {
	UserTarget

	Device string `xor:"which" required:"" placeholder:"ID" help:"The device to sign out, as shown by kith user show."`
	All    bool   `xor:"which" required:"" help:"Sign out all devices."`
	Yes    bool   `help:"Skip the confirmation prompt of --all."`
}

// Help returns the detailed help for `kith user sign-out`.
func (UserSignOutCmd) Help() string {
	return "Examples:\n\n  kith user sign-out @ann_lee --device phone\n  kith user sign-out @ann_lee --all\n\n" +
		"The user can sign in again. " + encryptedChatsWarning
}

// Run implements `kith user sign-out`.
func (c *UserSignOutCmd) Run() error { return c.Execute(os.Stdin, os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *UserSignOutCmd) Execute(in io.Reader, out io.Writer) error {
	u, err := c.lookUp(c.User)
	if err != nil {
		return err
	}
	if !c.All {
		if !slices.ContainsFunc(u.Devices, func(d console.Device) bool { return d.ID == c.Device }) {
			return fmt.Errorf("%s has no signed-in device %q; kith user show lists their devices", nameWithID(u.Name, u.ID), c.Device)
		}
		return c.act(out, u, "sign-out", map[string]any{"device": c.Device}, "is signed out on "+printable(c.Device))
	}
	if !c.Yes {
		if err := confirmUserAction(in, out, "This signs out all devices of "+nameWithID(u.Name, u.ID)+"."); err != nil {
			return err
		}
	}
	return c.act(out, u, "sign-out", map[string]any{"all": true}, "is signed out on all devices")
}

// act posts to /admin/user/ACTION, and prints the result.
func (f *UserFlags) act(out io.Writer, u console.User, action string, body map[string]any, result string) error {
	body["tenant"] = f.Tenant
	body["user"] = u.ID
	if err := f.post("user/"+action, body, new(any)); err != nil {
		return err
	}
	if f.JSON {
		return printJSON(out, map[string]string{"user": u.ID})
	}
	_, err := fmt.Fprintf(out, "%s %s.\n", nameWithID(u.Name, u.ID), result)
	return err
}
