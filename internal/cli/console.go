package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"

	"kith/gateway/httpapi"
)

// ConsoleCmd prints a link to the console.
type ConsoleCmd struct {
	AdminFlags

	SignOut bool `help:"Instead, end all links and sign everybody out of the console."`
}

// Help is what `kith console --help` says below its first line.
func (ConsoleCmd) Help() string {
	return `Examples:

  kith console
  xdg-open "$(kith console)"
  ssh -L 8002:127.0.0.1:8002 HOST      from another machine; then run kith console there, and open the link here

Only root and the user who runs the server get a link. It works once, within five minutes, and signs that browser
in for twelve hours or until the server restarts. The console shows no messages, and records each look at people.`
}

// Run prints the link.
func (c *ConsoleCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *ConsoleCmd) Execute(out io.Writer) error {
	var link httpapi.ConsoleLink
	address, err := c.address()
	if err == nil {
		err = c.call(context.Background(), http.MethodPost, "/admin/console", httpapi.ConsoleRequest{Sudo: os.Getenv("SUDO_USER"), SignOut: c.SignOut}, &link)
	}
	switch {
	case err != nil:
	case c.SignOut:
		_, err = fmt.Fprintln(out, "everybody is signed out of the console")
	case onTerminal(out):
		_, err = fmt.Fprintf(out, "Open this before %s, on this machine or through an SSH tunnel. It works once.\n\n  http://%s%s\n\n", link.Until.Local().Format("15:04"), address, link.Path)
	default:
		_, err = fmt.Fprintf(out, "http://%s%s\n", address, link.Path)
	}
	return err
}
