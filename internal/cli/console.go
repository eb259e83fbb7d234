package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"

	"kith.example/gateway/adminapi"
)

// ConsoleCmd prints a link to the console.
type ConsoleCmd struct {
	AdminFlags

	SignOut bool `help:"Revoke all console links and sessions instead of printing a link."`
}

// Help returns the detailed help for `kith console`.
func (ConsoleCmd) Help() string {
	return `Examples:

  kith console
  xdg-open "$(kith console)"

For a remote server, connect with ssh -L 8002:127.0.0.1:8002 HOST, run kith console there, and open the link locally.

Run this command as root or as the user who runs the server. The link works once and expires after 5 minutes.
The session lasts 12 hours or until the server restarts. The console does not show chat history, and it records
every access to user data in the audit log.`
}

// Run implements `kith console`.
func (c *ConsoleCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ConsoleCmd) Execute(out io.Writer) error {
	var link adminapi.ConsoleLink
	address, err := c.address()
	if err == nil {
		err = c.call(context.Background(), http.MethodPost, "/admin/console", adminapi.ConsoleRequest{Sudo: os.Getenv("SUDO_USER"), SignOut: c.SignOut}, &link)
	}
	switch {
	case err != nil:
	case c.SignOut:
		_, err = fmt.Fprintln(out, "signed out all console sessions")
	case onTerminal(out):
		_, err = fmt.Fprintf(out,
			"Open this single-use link before %s, on this machine or through an SSH tunnel:\n\n  http://%s%s\n\n",
			link.Until.Local().Format("15:04"), address, link.Path)
	default:
		_, err = fmt.Fprintf(out, "http://%s%s\n", address, link.Path)
	}
	return err
}
