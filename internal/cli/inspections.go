package cli

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"os"

	"kith/gateway/httpapi"
)

// InspectionsCmd lists when operators have looked at data about people.
type InspectionsCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print them as one line of JSON."`
}

// Help is what `kith inspections --help` says below its first line.
func (InspectionsCmd) Help() string {
	return "Examples:\n\n  kith inspections\n  kith inspections --json | jq '.inspections[].reason'\n\n" +
		"Each time that somebody starts kith tail --all --content, the server stores who it was, when and why, before it shows a message. " +
		"It also records each look at people in the console, what is done to them there, and kith export, erase and mark. Nothing deletes these records."
}

// Run lists them.
func (c *InspectionsCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *InspectionsCmd) Execute(out io.Writer) error {
	var list httpapi.Inspections
	if err := c.call(context.Background(), http.MethodGet, "/admin/inspections", nil, &list); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, list)
	}
	return printTable(out, list.Inspections, "no operator has looked at people's data", "BEGUN\tOPERATOR\tTENANT\tABOUT\tREASON", func(i httpapi.Inspection) []string {
		return []string{localTime(i.At, ""), printable(i.Operator), cmp.Or(i.Tenant, "all"), cmp.Or(printable(i.About), "all"), printable(i.Reason)}
	})
}
