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

	"kith/gateway/httpapi"
	"kith/internal/config"
)

// EraseCmd erases a user.
type EraseCmd struct {
	AdminFlags

	User   string `arg:"" help:"User id."`
	Tenant string `placeholder:"NAME" help:"Tenant of the user. Default: the only one of the configuration."`
	Yes    bool   `help:"Do not ask."`
	JSON   bool   `name:"json" help:"Print the result as one line of JSON."`
}

// Help is what `kith erase --help` says below its first line.
func (EraseCmd) Help() string {
	return `Examples:

  kith erase ann
  kith erase ann --yes --json

The user is signed out at once, and cannot take it back. Their profile, contacts, settings and drafts are deleted. They
leave their groups; a group without an owner gets another one. account_delete_messages decides whether their messages are
deleted, too, or stay without a name. What others wrote stays.

Earlier backups still contain the user. A list of erased people is kept in the folder for backups, and a server that
starts with a restored store erases them again before it serves anybody. So keep the list with the backups.`
}

// Run erases.
func (c *EraseCmd) Run() error { return c.Execute(os.Stdin, os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *EraseCmd) Execute(in io.Reader, out io.Writer) error {
	cfg, err := config.Load(config.Flags{File: c.File, Set: c.Set}, os.Environ())
	if err != nil {
		return err
	}
	tenant, err := cfg.TenantNamed(c.Tenant)
	if err != nil {
		return err
	}
	if !c.Yes {
		if err := c.confirm(in, out); err != nil {
			return err
		}
	}
	var done httpapi.EraseResult
	if err := c.call(context.Background(), http.MethodPost, "/admin/erase", httpapi.EraseRequest{Tenant: tenant, User: c.User}, &done); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, done)
	}
	_, err = fmt.Fprintf(out, "%s was erased at %s. Places that were told to forget them: %d.\n", printable(c.User), done.At.Local().Format(time.DateTime), done.Places)
	return err
}

// confirm asks a person to repeat the user id.
func (c *EraseCmd) confirm(in io.Reader, out io.Writer) error {
	if f, ok := in.(*os.File); ok && !onTerminal(f) {
		return usage("nobody can be asked whether to erase this user; use --yes in scripts")
	}
	if _, err := fmt.Fprintf(out, "This erases %s for good. Type the user id to confirm: ", printable(c.User)); err != nil {
		return err
	}
	line, err := bufio.NewReader(in).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if strings.TrimRight(line, "\r\n") != c.User {
		return errors.New("nothing was erased, because that is another user id")
	}
	return nil
}
