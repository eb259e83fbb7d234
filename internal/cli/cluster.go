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

	"kith.example/actors/cluster"
	"kith.example/actors/cluster/health"
	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/entity"
	"kith.example/gateway/adminapi"
	"kith.example/internal/admin"
	"kith.example/internal/config"
	"kith.example/internal/server"
)

// ClusterCmd groups the cluster commands, which can be run on any node.
type ClusterCmd struct {
	Status  ClusterStatusCmd  `cmd:"" default:"withargs" help:"Show the replica sets, their load, the nodes, the gateways and the cluster's fault tolerance."`
	Invite  ClusterInviteCmd  `cmd:"" help:"Create an invitation for a new node, or for gateways."`
	Revoke  ClusterRevokeCmd  `cmd:"" help:"Revoke a gateway invitation, and disconnect its gateways."`
	Lead    ClusterLeadCmd    `cmd:"" help:"Transfer leadership to a node."`
	Remove  ClusterRemoveCmd  `cmd:"" help:"Permanently remove a node from the cluster."`
	Check   ClusterCheckCmd   `cmd:"" help:"Compare the stores of the nodes in each replica set, row by row."`
	Split   ClusterSplitCmd   `cmd:"" help:"Move half of a replica set's shards to a new set."`
	Recover ClusterRecoverCmd `cmd:"" help:"Recover from permanent loss of quorum using one surviving node."`
}

// ClusterFlags are shared by the cluster commands that contact a running node.
type ClusterFlags struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

func (f *ClusterFlags) do(req adminapi.ClusterRequest, answer any) error {
	return f.call(context.Background(), http.MethodPost, "/admin/cluster/do", req, answer)
}

// change sends req and prints the resulting cluster status.
func (f *ClusterFlags) change(out io.Writer, req adminapi.ClusterRequest) error {
	var s health.Status
	if err := f.do(req, &s); err != nil {
		return err
	}
	if req.Do == adminapi.ClusterRemove && req.Name == s.Node {
		s = health.Status{Node: s.Node, Verdict: s.Node + " was removed and is shutting down. Check the status on another node."}
	}
	return printCluster(out, s, f.JSON)
}

// ClusterInviteCmd creates an invitation for a new node, or for gateways.
type ClusterInviteCmd struct {
	ClusterFlags

	Listen  string `placeholder:"HOST:PORT" help:"Address that other nodes use to reach this server. Required for a single server without cluster.listen."`
	Gateway bool   `help:"Invite gateways instead of one node."`
	Count   int    `placeholder:"N" help:"Number of nodes to invite, each with its own invitation. Default: 1."`
}

// Help returns the detailed help for `kith cluster invite`.
func (ClusterInviteCmd) Help() string {
	return "Examples:\n\n  kith cluster invite --listen 10.0.0.1:8004\n  kith cluster invite --count 5\n  kith cluster invite --gateway --json | jq -r .join\n\n" +
		"A single server becomes the first node of a cluster without downtime. An invitation admits one node and " +
		"expires after 1 hour. Keep it secret: it grants access to all data and keys.\n\n" +
		"A gateway invitation admits all your gateways until you revoke it. Keep it secret too: a gateway can act as any user."
}

// Run implements `kith cluster invite`.
func (c *ClusterInviteCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ClusterInviteCmd) Execute(out io.Writer) error {
	if c.Count < 0 || c.Count > maxInviteCount || c.Count > 1 && c.Gateway {
		return usage(fmt.Sprintf("--count must be from 1 to %d, and one gateway invitation admits all your gateways", maxInviteCount))
	}
	req := adminapi.ClusterRequest{Do: adminapi.ClusterInvite, Listen: c.Listen}
	if c.Gateway {
		req.Do = adminapi.ClusterInviteGateway
	}
	var i admin.Invitation
	var commands strings.Builder
	for range max(1, c.Count) {
		err := c.do(req, &i)
		if err == nil && c.JSON {
			err = printJSON(out, i)
		}
		if err != nil {
			return err
		}
		fmt.Fprintf(&commands, "  sudo kith init --join %s\n", i.Join)
	}
	if c.JSON {
		return nil
	}
	printWarnings(out, i.Warnings)
	if c.Gateway {
		_, err := fmt.Fprintf(out, "Install Kith on each gateway's machine, and run:\n\n%s\n"+
			"The invitation admits all your gateways, and stays in their configuration.\n"+
			"Keep it secret: a gateway can act as any user. To revoke it, run: kith cluster revoke %s\n", &commands, i.ID)
		return err
	}
	_, err := fmt.Fprintf(out, "Install Kith on each new machine, and run one of these commands there:\n\n%s\n"+
		"An invitation admits one node within 1 hour, and stays in that node's configuration.\n"+
		"Keep it secret: it grants access to all data and keys, including the encryption key.\n", &commands)
	return err
}

// maxInviteCount is the number of nodes that a replica set can add to its first one.
const maxInviteCount = 15

// ClusterRevokeCmd revokes a gateway invitation.
type ClusterRevokeCmd struct {
	ClusterFlags

	ID string `arg:"" help:"ID of the invitation, as shown by kith cluster status."`
}

// Help returns the detailed help for `kith cluster revoke`.
func (ClusterRevokeCmd) Help() string {
	return "Examples:\n\n  kith cluster revoke 5f3a09c1\n\n" +
		"All nodes close the connections of the gateways that use the invitation. To replace an invitation without " +
		"downtime, first restart the gateways with a new one."
}

// Run implements `kith cluster revoke`.
func (c *ClusterRevokeCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ClusterRevokeCmd) Execute(out io.Writer) error {
	var s health.Status
	if err := c.do(adminapi.ClusterRequest{Do: adminapi.ClusterRevoke, Name: c.ID}, &s); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, s)
	}
	_, err := fmt.Fprintf(out, "Revoked the invitation %s. Its gateways will disconnect their clients within a few seconds.\n", c.ID)
	return err
}

// ClusterLeadCmd transfers leadership to a node.
type ClusterLeadCmd struct {
	ClusterFlags

	Name string `arg:"" help:"Name of the node."`
}

// Help returns the detailed help for `kith cluster lead`.
func (ClusterLeadCmd) Help() string {
	return "Examples:\n\n  kith cluster lead node-b\n\n" +
		"Requests pause for a few milliseconds, but none are lost. A leader also transfers leadership automatically when it shuts down."
}

// Run implements `kith cluster lead`.
func (c *ClusterLeadCmd) Run() error {
	return c.change(os.Stdout, adminapi.ClusterRequest{Do: adminapi.ClusterLead, Name: c.Name})
}

// ClusterRemoveCmd removes a node.
type ClusterRemoveCmd struct {
	ClusterFlags

	Name string `arg:"" help:"Name of the node."`
}

// Help returns the detailed help for `kith cluster remove`.
func (ClusterRemoveCmd) Help() string {
	return "Examples:\n\n  kith cluster remove node-c\n\n" +
		"A running node shuts down when it is removed. If it was a voter, a learner is promoted in its place. Delete " +
		"the removed node's data directory, which still contains all data and keys."
}

// Run implements `kith cluster remove`.
func (c *ClusterRemoveCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ClusterRemoveCmd) Execute(out io.Writer) error {
	return c.change(out, adminapi.ClusterRequest{Do: adminapi.ClusterRemove, Name: c.Name})
}

// ClusterCheckCmd verifies that all nodes have identical stores.
type ClusterCheckCmd struct{ ClusterFlags }

// Help returns the detailed help for `kith cluster check`.
func (ClusterCheckCmd) Help() string {
	return "Examples:\n\n  kith cluster check\n\n" +
		"Every node scans its entire store as of the same point in time, while continuing to serve requests. The " +
		"cluster also checks part of the store automatically every 10 minutes."
}

// Run implements `kith cluster check`.
func (c *ClusterCheckCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ClusterCheckCmd) Execute(out io.Writer) (err error) {
	var found cluster.ComparisonResult
	if err := c.do(adminapi.ClusterRequest{Do: adminapi.ClusterCheck}, &found); err != nil {
		return err
	}
	if c.JSON {
		err = printJSON(out, found)
		out = io.Discard
	}
	for _, set := range found.BySet() {
		err = errors.Join(err, printComparison(out, set))
	}
	return err
}

// printComparison prints the result of one replica set, or returns an error if its stores differ.
func printComparison(out io.Writer, found cluster.ComparisonResult) (err error) {
	var groups []string
	if found.Problem != "" {
		return fmt.Errorf("cannot check set %d: %s", found.Set, found.Problem)
	}
	for _, names := range found.Groups {
		groups = append(groups, strings.Join(names, ", "))
	}
	switch {
	case len(groups) == 1 && found.Away == nil:
		_, err = fmt.Fprintf(out, "The stores of %s are equal.\n", groups[0])
	case len(groups) == 1:
		_, err = fmt.Fprintf(out, "The stores of %s are equal. Skipped unreachable nodes: %s.\n", groups[0], strings.Join(found.Away, ", "))
	}
	if len(groups) > 1 {
		return fmt.Errorf("the stores differ: %s. Stop each node that disagrees with the rest, save its data directory for "+
			"analysis, and rejoin it with an empty directory",
			strings.Join(groups, " vs. "))
	}
	return err
}

// ClusterRecoverCmd makes a stopped node the only node of its replica set after quorum is permanently lost.
type ClusterRecoverCmd struct {
	config.Flags

	Yes            bool `help:"Skip the confirmation prompt."`
	AcceptDataLoss bool `help:"Recover one of several replica sets even if this node lacks writes that the other sets have seen."`
}

// Help returns the detailed help for `kith cluster recover`.
func (ClusterRecoverCmd) Help() string {
	return "Examples:\n\n  kith cluster recover -c kith.toml\n\n" +
		"Stop the node first. This command makes it the only node of its replica set, with the data it currently holds. " +
		"Other replica sets keep running. You can then start it and invite new nodes. The command fails if the other nodes still have a quorum."
}

// Run implements `kith cluster recover`.
func (c *ClusterRecoverCmd) Run() error { return c.Execute(os.Stdin, os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ClusterRecoverCmd) Execute(in io.Reader, out io.Writer) error {
	cfg, err := config.Load(c.Flags, os.Environ())
	if err != nil {
		return err
	}
	err = server.Recover(cfg, server.NewLog(cfg.Log), func(r nodedir.Recovery) error {
		role := "a single-node cluster"
		if r.Shards != entity.AllShards {
			role = fmt.Sprint("the only node of replica set ", r.Shards.First)
			if err := c.checkDataLoss(r); err != nil {
				return err
			}
		}
		fmt.Fprintf(out, "%s will become %s, permanently separated from %s.\n", r.Name, role, cmp.Or(strings.Join(r.Lost, ", "), "its cluster"))
		if !r.HasLog {
			fmt.Fprintln(out, "The Raft log is unreadable, so only the data in the store will be kept.")
		}
		fmt.Fprintln(out, "Messages and files that were not replicated to this node will be lost.\n"+
			"This usually affects the last second, or the whole time that this node was disconnected.\n"+
			"Erasures, deletions and sign-outs from that period can be undone, and you must repeat them.\nClients resync automatically.\n"+
			"Never restart the other nodes with their old data directories: they could form a second cluster.")
		if c.Yes {
			return nil
		}
		fmt.Fprint(out, "Type the name of this node to confirm: ")
		if answer, _ := bufio.NewReader(in).ReadString('\n'); strings.TrimSpace(answer) != r.Name { // A read error cancels the recovery.
			return errors.New("nothing was changed")
		}
		return nil
	})
	if err == nil {
		_, err = fmt.Fprintln(out, "Recovered. Start this node with kith serve, and then invite new ones.")
	}
	return err
}

// checkDataLoss returns an error unless the other replica sets confirm that the node is up to date, or the operator accepts the loss.
func (c *ClusterRecoverCmd) checkDataLoss(r nodedir.Recovery) error {
	switch {
	case c.AcceptDataLoss:
		return nil
	case !r.Checked:
		return errors.New("no node of another replica set is reachable, so it is unknown whether this node is up to date; " +
			"start the other sets, or pass --accept-data-loss")
	case r.Missing > 0:
		return fmt.Errorf("this node lacks at least %s that other replica sets have seen; if another node of its set has survived, "+
			"recover that one, and otherwise pass --accept-data-loss", plural(r.Missing, "commit"))
	}
	return nil
}
