package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"kith.example/gateway/adminapi"
)

// TenantUsageCmd shows a tenant's quotas and daily usage.
type TenantUsageCmd struct {
	TenantFlags

	Name string `arg:"" help:"Name of the tenant."`
	Days uint32 `default:"30" help:"Number of days to show, including today."`
}

// Help returns the detailed help for `kith tenant usage`.
func (TenantUsageCmd) Help() string {
	return `Examples:

  kith tenant usage acme
  kith tenant usage acme --days 90 --json

Days start at midnight UTC. In a cluster, the counts of other nodes are up to a minute old.`
}

// Run implements `kith tenant usage`.
func (c *TenantUsageCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its output as an argument.
func (c *TenantUsageCmd) Execute(out io.Writer) error {
	var u adminapi.TenantUsage
	if err := c.call(context.Background(), http.MethodPost, "/admin/tenants/usage", adminapi.TenantUsageRequest{Tenant: c.Name, Days: c.Days}, &u); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, u)
	}
	fmt.Fprintf(out, "Plan: %s\n\n", cmp.Or(u.Plan, "none"))
	if err := printTable(out, u.Quotas, "no quotas", "QUOTA\tUSED\tLIMIT\tSTATE", quotaRow); err != nil {
		return err
	}
	fmt.Fprintln(out)
	const head = "DATE\tMESSAGES\tREQUESTS\tWRITTEN\tPEAK CONNECTIONS\tACTIVE USERS\tREJECTED"
	return printTable(out, slices.DeleteFunc(u.Days, adminapi.UsageDay.IsIdle), "no usage in this period", head, func(d adminapi.UsageDay) []string {
		return []string{
			d.Date,
			commas(d.Messages),
			commas(d.Requests),
			humanize.IBytes(d.Bytes),
			commas(d.PeakConnections),
			commas(d.ActiveUsers),
			commas(d.Rejected),
		}
	})
}

func quotaRow(q adminapi.Quota) []string {
	format := commas
	state := "ok"
	if strings.HasSuffix(q.Name, "_bytes") {
		format = humanize.IBytes
	}
	switch {
	case q.Limit == 0:
		return []string{q.Name, format(q.Used), "none", state}
	case q.Used >= q.Limit:
		state = "full"
	case q.Warning:
		state = fmt.Sprintf("warning: %d%% used", q.Used*100/q.Limit)
	}
	return []string{q.Name, format(q.Used), format(q.Limit), state}
}

func commas(n uint64) string { return humanize.Comma(int64(n)) }
