package cli

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"os"

	"kith/gateway/httpapi"
)

// InspectionsCmd prints the audit log of operator access to user data.
type InspectionsCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith inspections`.
func (InspectionsCmd) Help() string {
	return "Examples:\n\n  kith inspections\n  kith inspections --json | jq '.inspections[].reason'\n\n" +
		"The audit log records who accessed user data, when and why. It covers kith tail --all --content (recorded " +
		"before any message is shown), kith export, kith erase, kith mark, kith tenant, and viewing or changing users in the " +
		"console. Entries are never deleted."
}

// Run implements `kith inspections`.
func (c *InspectionsCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *InspectionsCmd) Execute(out io.Writer) error {
	var list httpapi.Inspections
	if err := c.call(context.Background(), http.MethodGet, "/admin/inspections", nil, &list); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, list)
	}
	return printTable(out, list.Inspections, "no operator has accessed user data", "TIME\tOPERATOR\tTENANT\tSUBJECT\tREASON", func(i httpapi.Inspection) []string {
		return []string{localTime(i.At, ""), printable(i.Operator), cmp.Or(i.Tenant, "all"), cmp.Or(printable(i.About), "all"), printable(i.Reason)}
	})
}
