package cli

import (
	"bufio"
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

	"kith/actors/cluster"
	"kith/gateway/httpapi"
	"kith/internal/config"
	"kith/internal/server"
)

// ClusterCmd has the operator's commands for a cluster. Any node takes them.
type ClusterCmd struct {
	Status  ClusterStatusCmd  `cmd:"" default:"withargs" help:"Show the nodes, who leads, and what one more loss would do."`
	Invite  ClusterInviteCmd  `cmd:"" help:"Print the command that starts another node."`
	Lead    ClusterLeadCmd    `cmd:"" help:"Let a node lead."`
	Remove  ClusterRemoveCmd  `cmd:"" help:"Take a node out of the cluster for ever."`
	Check   ClusterCheckCmd   `cmd:"" help:"Compare the stores of all nodes, row by row."`
	Recover ClusterRecoverCmd `cmd:"" help:"Go on with one stopped node when most others are lost for ever."`
}

// ClusterFlags are those of the commands that ask a running node.
type ClusterFlags struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

func (f *ClusterFlags) do(req httpapi.ClusterRequest, answer any) error {
	return f.call(context.Background(), http.MethodPost, "/admin/cluster/do", req, answer)
}

// change does something, and prints the status after it.
func (f *ClusterFlags) change(out io.Writer, req httpapi.ClusterRequest) error {
	var s cluster.Status
	if err := f.do(req, &s); err != nil {
		return err
	}
	if req.Do == httpapi.ClusterRemove && req.Name == s.Node {
		s = cluster.Status{Node: s.Node, Verdict: s.Node + " is removed, and stops. Ask another node for the status."}
	}
	return printCluster(out, s, f.JSON)
}

// ClusterStatusCmd shows the cluster.
type ClusterStatusCmd struct{ ClusterFlags }

// Help is what `kith cluster status --help` says below its first line.
func (ClusterStatusCmd) Help() string {
	return "Examples:\n\n  kith cluster\n  kith cluster status && systemctl restart kith\n\n" +
		"It shows what this node knows, also without a leader. It fails with the exit code 1 if one more loss would stop the cluster, " +
		"or a node with a vote is still catching up. So a script can wait for it between the nodes of an upgrade."
}

// Run shows it.
func (c *ClusterStatusCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *ClusterStatusCmd) Execute(out io.Writer) error {
	var s cluster.Status
	if err := c.call(context.Background(), http.MethodGet, "/admin/cluster", nil, &s); err != nil {
		return err
	}
	if err := printCluster(out, s, c.JSON); err != nil || len(s.Nodes) == 0 {
		return err
	}
	if s.Spare < 1 || s.Leader == "" {
		return errors.New("no node can be spared just now")
	}
	return nil
}

func printCluster(out io.Writer, s cluster.Status, asJSON bool) error {
	if asJSON {
		return printJSON(out, s)
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if len(s.Nodes) > 0 {
		fmt.Fprintln(table, "NODE\tROLE\tSTATE\tBEHIND\tCLIENTS\tFREE\tCLOCK\tVERSION\tBACKUP\tADDRESS")
	}
	notes := s.Warnings
	for _, n := range s.Nodes {
		if !n.Running {
			fmt.Fprintf(table, "%s\t%s\taway for %s\t\t\t\t\t%s\t\t%s\n", n.Name, n.Role, (time.Duration(n.AwayMs) * time.Millisecond).Round(time.Second), n.Version, n.Address)
			if n.Problem != "" {
				notes = append(notes, fmt.Sprintf("%s cannot be reached: %s", n.Name, n.Problem))
			}
			continue
		}
		state, backup := "ready", "none"
		if !n.Ready {
			state = "not ready"
		}
		if !n.Backup.IsZero() {
			backup = n.Backup.Local().Format("2006-01-02 15:04")
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%d\t%.0f GB\t%+d ms\t%s\t%s\t%s\n",
			n.Name, n.Role, state, n.Behind, n.Connections, float64(n.FreeBytes)/1e9, n.AheadMs, n.Version, backup, n.Address)
	}
	if len(s.Nodes) > 0 {
		fmt.Fprintln(table)
	}
	err := table.Flush()
	_, printErr := fmt.Fprintln(out, strings.Join(append([]string{s.Verdict}, notes...), "\n"))
	return cmp.Or(err, printErr)
}

// ClusterInviteCmd invites a node.
type ClusterInviteCmd struct {
	ClusterFlags

	Listen string `placeholder:"HOST:PORT" help:"For a single server without cluster.listen: the address at which the other nodes reach it."`
}

// Help is what `kith cluster invite --help` says below its first line.
func (ClusterInviteCmd) Help() string {
	return "Examples:\n\n  kith cluster invite --listen 10.0.0.1:8004\n  kith cluster invite --json | jq -r .join\n\n" +
		"A single server becomes the first node of a cluster, and goes on serving. An invitation is for one node, within an hour. " +
		"Whoever has it can get all data and all keys."
}

// Run invites.
func (c *ClusterInviteCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *ClusterInviteCmd) Execute(out io.Writer) error {
	var i httpapi.Invitation
	if err := c.do(httpapi.ClusterRequest{Do: httpapi.ClusterInvite, Listen: c.Listen}, &i); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, i)
	}
	_, err := fmt.Fprintf(out, "Give the new machine the same configuration, with its own address in it:\n\n"+
		"  [cluster]\n  listen = \"ADDRESS:8004\"\n\n"+
		"Keep that setting on every node, also on this one. Without it, a node that has lost its data folder starts as a new, empty server.\n"+
		"Then run there, with an empty data folder:\n\n"+
		"  kith serve -c kith.toml --set cluster.join=%s\n\n"+
		"This works for one node, within an hour. Keep it secret: that node gets all data and all keys. Later starts need no invitation.\n", i.Join)
	return err
}

// ClusterLeadCmd hands the lead over.
type ClusterLeadCmd struct {
	ClusterFlags

	Name string `arg:"" help:"Name of the node."`
}

// Help is what `kith cluster lead --help` says below its first line.
func (ClusterLeadCmd) Help() string {
	return "Examples:\n\n  kith cluster lead node-b\n\nCalls wait for some milliseconds, and none is lost. A node that is stopped hands the lead over by itself."
}

// Run hands it over.
func (c *ClusterLeadCmd) Run() error {
	return c.change(os.Stdout, httpapi.ClusterRequest{Do: httpapi.ClusterLead, Name: c.Name})
}

// ClusterRemoveCmd removes a node.
type ClusterRemoveCmd struct {
	ClusterFlags

	Name string `arg:"" help:"Name of the node."`
}

// Help is what `kith cluster remove --help` says below its first line.
func (ClusterRemoveCmd) Help() string {
	return "Examples:\n\n  kith cluster remove node-c\n\n" +
		"If the node is running, it stops. A node without a vote gets the one that is free. Delete its data folder: that has all data and all keys."
}

// Run removes it.
func (c *ClusterRemoveCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *ClusterRemoveCmd) Execute(out io.Writer) error {
	return c.change(out, httpapi.ClusterRequest{Do: httpapi.ClusterRemove, Name: c.Name})
}

// ClusterCheckCmd compares the stores.
type ClusterCheckCmd struct{ ClusterFlags }

// Help is what `kith cluster check --help` says below its first line.
func (ClusterCheckCmd) Help() string {
	return "Examples:\n\n  kith cluster check\n\n" +
		"Each node reads its whole store as it was at the same moment, and goes on serving. They do the same by themselves, a part every ten minutes."
}

// Run compares them.
func (c *ClusterCheckCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *ClusterCheckCmd) Execute(out io.Writer) (err error) {
	var found cluster.ComparisonResult
	if err := c.do(httpapi.ClusterRequest{Do: httpapi.ClusterCheck}, &found); err != nil {
		return err
	}
	var groups []string
	for _, names := range found.Groups {
		groups = append(groups, strings.Join(names, ", "))
	}
	switch {
	case c.JSON:
		err = printJSON(out, found)
	case len(groups) == 1 && found.Away == nil:
		_, err = fmt.Fprintf(out, "The stores of %s are equal.\n", groups[0])
	case len(groups) == 1:
		_, err = fmt.Fprintf(out, "The stores of %s are equal. Not compared, because they are away: %s.\n", groups[0], strings.Join(found.Away, ", "))
	}
	if len(groups) > 1 {
		return fmt.Errorf("the stores differ: %s. Stop each node that is alone with its rows, keep its folder for a look, and let it join again with an empty one",
			strings.Join(groups, " against "))
	}
	return err
}

// ClusterRecoverCmd goes on with one node.
type ClusterRecoverCmd struct {
	config.Flags

	Yes bool `help:"Do not ask."`
}

// Help is what `kith cluster recover --help` says below its first line.
func (ClusterRecoverCmd) Help() string {
	return "Examples:\n\n  kith cluster recover -c kith.toml\n\n" +
		"Stop the node first. It becomes a cluster of one, with everything that it has. Then start it, and invite new nodes. " +
		"This is refused while the others can go on without it."
}

// Run recovers.
func (c *ClusterRecoverCmd) Run() error { return c.Execute(os.Stdin, os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *ClusterRecoverCmd) Execute(in io.Reader, out io.Writer) error {
	cfg, err := config.Load(c.Flags, os.Environ())
	if err != nil {
		return err
	}
	err = server.Recover(cfg, server.NewLog(cfg.Log), func(r cluster.Recovery) error {
		fmt.Fprintf(out, "%s will go on alone, and never again with %s.\n", r.Name, cmp.Or(strings.Join(r.Lost, ", "), "its cluster"))
		if !r.HasLog {
			fmt.Fprintln(out, "Its log cannot be read, so it has only what its store has.")
		}
		fmt.Fprintln(out, "Messages and files that only the others have are lost: as a rule the last second, or all since this node was cut off.\n"+
			"Whatever was erased, deleted or signed out in that time is back: do it again.\n"+
			"Clients load everything again by themselves. The others must never start again with their folders: together they would serve, too.")
		if c.Yes {
			return nil
		}
		fmt.Fprint(out, "Type the name of this node to go on: ")
		if answer, _ := bufio.NewReader(in).ReadString('\n'); strings.TrimSpace(answer) != r.Name { // No answer is no.
			return errors.New("nothing was changed")
		}
		return nil
	})
	if err == nil {
		_, err = fmt.Fprintln(out, "Recovered. Start this node with kith serve, and then invite new ones.")
	}
	return err
}
