package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/health"
)

// ClusterStatusCmd shows the status of the cluster.
type ClusterStatusCmd struct{ ClusterFlags }

// Help returns the detailed help for `kith cluster status`.
func (ClusterStatusCmd) Help() string {
	return "Examples:\n\n  kith cluster\n  kith cluster status && systemctl restart kith\n\n" +
		"Shows this node's view of the cluster, even if there is no leader. The exit code is 1 if any replica set cannot " +
		"tolerate another node failure, a voter is still catching up, or a split is unfinished. During a rolling upgrade, wait for this " +
		"command to succeed before restarting the next node."
}

// Run implements `kith cluster status`.
func (c *ClusterStatusCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ClusterStatusCmd) Execute(out io.Writer) error {
	var s health.Status
	if err := c.call(context.Background(), http.MethodGet, "/admin/cluster", nil, &s); err != nil {
		return err
	}
	if err := printCluster(out, s, c.JSON); err != nil || len(s.Nodes) == 0 {
		return err
	}
	if !s.CanLoseNode() {
		return errors.New("the cluster cannot tolerate a node failure right now")
	}
	return nil
}

func printCluster(out io.Writer, s health.Status, asJSON bool) error {
	if asJSON {
		return printJSON(out, s)
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if len(s.Nodes) > 0 {
		printSets(table, s.Sets)
		printNodes(table, s)
	}
	printGateways(table, s)
	notes := append([]string{s.Verdict}, s.Warnings...)
	for _, n := range s.AllNodes() {
		if !n.Running && n.Problem != "" {
			notes = append(notes, fmt.Sprintf("%s cannot be reached: %s", n.Name, n.Problem))
		}
	}
	for _, set := range s.Sets {
		if set.Advice != "" {
			notes = append(notes, set.Advice)
		}
	}
	err := table.Flush()
	_, printErr := fmt.Fprintln(out, strings.Join(notes, "\n"))
	return cmp.Or(err, printErr)
}

func printSets(table io.Writer, sets []health.SetStatus) {
	fmt.Fprintln(table, "SET\tSHARDS\tSTATE\tLEADER\tSPARE\tCOMMANDS/S\tLEADER CPU\tSTORE")
	for _, set := range sets {
		state, load := "ready", "-\t-\t-"
		switch {
		case set.Spare < 0:
			state = "no majority"
		case set.Leader == "":
			state = "no leader"
		case set.Splitting:
			state = "splitting"
		}
		if l := set.Load; l != (gossip.Load{}) {
			load = fmt.Sprintf("%.0f\t%.0f%%\t%s", l.Commands, l.CPUPercent, sizeText(int64(l.StoreBytes)))
		}
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\t%d\t%s\n", set.ID, set.Shards, state, cmp.Or(set.Leader, "-"), max(0, set.Spare), load)
	}
	fmt.Fprintln(table)
}

func printNodes(table io.Writer, s health.Status) {
	row := func(name string, set any, rest string) {
		if len(s.Sets) > 1 {
			name += fmt.Sprint("\t", set)
		}
		fmt.Fprintln(table, name+"\t"+rest)
	}
	row("NODE", "SET", "ROLE\tSTATE\tBEHIND\tCLIENTS\tFREE\tCLOCK\tVERSION\tBACKUP\tADDRESS")
	for _, set := range s.Sets {
		for _, n := range set.Nodes {
			row(n.Name, set.ID, nodeCells(n))
		}
	}
	fmt.Fprintln(table)
}

func nodeCells(n health.NodeStatus) string {
	if !n.Running {
		state := "down"
		if n.AwayMs > 0 {
			state += fmt.Sprint(" for ", (time.Duration(n.AwayMs) * time.Millisecond).Round(time.Second))
		}
		return fmt.Sprintf("%s\t%s\t\t\t\t\t%s\t\t%s", n.Role, state, n.Version, n.Address)
	}
	backup := "none"
	if !n.Backup.IsZero() {
		backup = n.Backup.Local().Format("2006-01-02 15:04")
	}
	return fmt.Sprintf("%s\t%s\t%d\t%d\t%.0f GB\t%+d ms\t%s\t%s\t%s",
		n.Role, readiness(n.Ready), n.Behind, n.Connections, float64(n.FreeBytes)/1e9, n.AheadMs, n.Version, backup, n.Address)
}

func printGateways(table io.Writer, s health.Status) {
	used := map[string]int{}
	for i, g := range s.Gateways {
		if i == 0 {
			fmt.Fprintln(table, "GATEWAY\tSTATE\tCLIENTS\tCAPACITY\tFEED\tVERSION\tINVITATION")
		}
		used[g.Invitation]++
		fmt.Fprintf(table, "%s\t%s\t%d\t%d\t%s\t%s\t%s\n", g.Name, readiness(g.Ready), g.Connections, g.Capacity, g.Feed, g.Version, g.Invitation)
	}
	if len(s.Gateways) > 0 {
		fmt.Fprintln(table)
	}
	for _, i := range s.GatewayInvitations {
		if used[i.ID] == 0 {
			fmt.Fprintf(table,
				"No gateway uses the invitation %s of %s. To revoke it, run: kith cluster revoke %[1]s\n", i.ID,
				i.Created.Local().Format(time.DateOnly))
		}
	}
}

func readiness(ready bool) string {
	if ready {
		return "ready"
	}
	return "not ready"
}
