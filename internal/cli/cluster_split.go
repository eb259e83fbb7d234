package cli

import (
	"io"
	"os"

	"kith.example/gateway/adminapi"
)

// ClusterSplitCmd splits a replica set.
type ClusterSplitCmd struct {
	ClusterFlags

	ID   uint16   `arg:"" name:"set" help:"ID of the replica set, which is its first shard. A new cluster has only set 0."`
	Onto []string `required:"" placeholder:"NAME" help:"Learners of the set that form the new set, as many as it has voters."`
}

// Help returns the detailed help for `kith cluster split`.
func (ClusterSplitCmd) Help() string {
	return "Examples:\n\n  kith cluster split 0 --onto node-d,node-e,node-f\n\n" +
		"The learners take the upper half of the set's shards, and elect their own leader. Requests pause briefly, and " +
		"clients stay connected. Files must be stored in S3. Sets cannot be merged again, except by restoring a backup."
}

// Run implements `kith cluster split`.
func (c *ClusterSplitCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ClusterSplitCmd) Execute(out io.Writer) error {
	return c.change(out, adminapi.ClusterRequest{Do: adminapi.ClusterSplit, Set: c.ID, Onto: c.Onto})
}
