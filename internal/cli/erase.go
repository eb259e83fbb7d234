package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
)

// EraseCmd erases a user.
type EraseCmd struct {
	AdminFlags

	User   string `arg:"" help:"User ID."`
	Tenant string `placeholder:"NAME" help:"The user's tenant. Default: the only configured tenant."`
	Yes    bool   `help:"Skip the confirmation prompt."`
	JSON   bool   `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith erase`.
func (EraseCmd) Help() string {
	return `Examples:

  kith erase ann
  kith erase ann --yes --json

Erasing a user cannot be undone. The user is signed out immediately, and their profile, contacts, settings and
drafts are deleted. They leave all groups, and groups they owned get a new owner. The account_delete_messages
policy controls whether their messages are deleted or anonymized. Other users' messages are kept.

Existing backups still contain the user. The backup directory therefore holds an erasure list, which a
restored server applies before accepting connections. Always keep this list with your backups.`
}

// Run implements `kith erase`.
func (c *EraseCmd) Run() error { return c.Execute(os.Stdin, os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *EraseCmd) Execute(in io.Reader, out io.Writer) error {
	cfg, err := config.Load(config.Flags{File: c.File, Set: c.Set}, os.Environ())
	if err != nil {
		return err
	}
	tenant, err := tenantOrDefault(cfg, c.Tenant)
	if err != nil {
		return err
	}
	if !c.Yes {
		if err := c.confirm(in, out); err != nil {
			return err
		}
	}
	var done adminapi.EraseResult
	if err := c.call(context.Background(), http.MethodPost, "/admin/erase", adminapi.EraseRequest{Tenant: tenant, User: c.User}, &done); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, done)
	}
	_, err = fmt.Fprintf(out, "%s was erased at %s. Entities notified to delete related data: %d.\n",
		printable(c.User), done.At.Local().Format(time.DateTime), done.Places)
	return err
}

// confirm prompts the operator to retype the user ID.
func (c *EraseCmd) confirm(in io.Reader, out io.Writer) error {
	if f, ok := in.(*os.File); ok && !onTerminal(f) {
		return usage("cannot prompt for confirmation without a terminal; use --yes in scripts")
	}
	if _, err := fmt.Fprintf(out, "This permanently erases %s. Type the user ID to confirm: ", printable(c.User)); err != nil {
		return err
	}
	line, err := bufio.NewReader(in).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if strings.TrimRight(line, "\r\n") != c.User {
		return errors.New("the user ID does not match; nothing was erased")
	}
	return nil
}
