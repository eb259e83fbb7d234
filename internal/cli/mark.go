package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"

	"kith/gateway/httpapi"
)

// MarkCmd says something about a person on a running server.
type MarkCmd struct {
	AdminFlags

	User   string `arg:"" help:"User id of the person."`
	Mark   string `arg:"" enum:"verified,staff,scam,fake,none" help:"verified, staff, scam or fake; none removes the mark."`
	Reason string `required:"" help:"Why. It is stored with the mark. The person can read it in the export of their data, others cannot."`
	Tenant string `placeholder:"NAME" help:"Tenant of the person. Default: the only one of the server."`
	JSON   bool   `name:"json" help:"Print the result as one line of JSON."`
}

// Help is what `kith mark --help` says below its first line.
func (MarkCmd) Help() string {
	return "Examples:\n\n  kith mark ann verified --reason \"has shown a passport\"\n  kith mark ann none --reason \"has left the company\"\n\n" +
		"Only root and the user who runs the server can do this. Everybody sees the mark next to the person's name, at once. " +
		"A person has one mark at most, and cannot change it."
}

// Run marks them.
func (c *MarkCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *MarkCmd) Execute(out io.Writer) error {
	var done httpapi.MarkResult
	req := httpapi.MarkRequest{Tenant: c.Tenant, User: c.User, Mark: c.Mark, Reason: c.Reason}
	if err := c.call(context.Background(), http.MethodPost, "/admin/mark", req, &done); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, done)
	}
	_, err := fmt.Fprintf(out, "%s: %s (before: %s)\n", c.User, c.Mark, done.Before)
	return err
}
