package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"

	"kith.example/gateway/adminapi"
)

// MarkCmd sets or removes the badge next to a user's name.
type MarkCmd struct {
	AdminFlags

	User   string `arg:"" help:"User ID."`
	Mark   string `arg:"" enum:"verified,staff,scam,fake,none" help:"Mark to set: verified, staff, scam or fake. Use none to remove the mark."`
	Reason string `required:"" help:"Reason for the mark. It appears in the user's data export, but other users cannot see it."`
	Tenant string `placeholder:"NAME" help:"The user's tenant. Default: the only configured tenant."`
	JSON   bool   `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith mark`.
func (MarkCmd) Help() string {
	return "Examples:\n\n  kith mark ann verified --reason \"passport checked\"\n  kith mark ann none --reason \"left the company\"\n\n" +
		"The mark immediately appears next to the user's name for everyone. A user has at most one mark and cannot " +
		"change it. Run this command as root or as the user who runs the server."
}

// Run implements `kith mark`.
func (c *MarkCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *MarkCmd) Execute(out io.Writer) error {
	var done adminapi.MarkResult
	req := adminapi.MarkRequest{Tenant: c.Tenant, User: c.User, Mark: c.Mark, Reason: c.Reason}
	if err := c.call(context.Background(), http.MethodPost, "/admin/mark", req, &done); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, done)
	}
	_, err := fmt.Fprintf(out, "%s: %s (before: %s)\n", c.User, c.Mark, done.Before)
	return err
}
