package loadtest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"kith.example/actors/entity"
	"kith.example/gateway/adminapi"
)

// MaxSets limits the replica sets that a test starts on one machine.
const MaxSets = 8

// IsValidSetCount reports whether a test can start n replica sets. Only a power of two gives every set the same
// number of shards.
func IsValidSetCount(n int) bool { return n >= 1 && n <= MaxSets && n&(n-1) == 0 }

// PlanSplits returns the shards of each replica set to split, in order, to grow one set to the given number.
func PlanSplits(sets int) (splits []entity.ShardRange) {
	for size := uint16(entity.Shards); int(size)*sets > entity.Shards; size /= 2 {
		for first := uint16(0); first < entity.Shards; first += size {
			splits = append(splits, entity.ShardRange{First: first, End: first + size})
		}
	}
	return splits
}

// UnusedBucket returns the settings of an unreachable S3 bucket, and writes its key to dir. A split requires a
// bucket, but tests that send no files never need it to respond.
func UnusedBucket(dir string) (settings []string, err error) {
	key := filepath.Join(dir, "s3.secret")
	settings = []string{"files.s3.url=http://127.0.0.1:1", "files.s3.bucket=unused", "files.s3.access_key=unused", "files.s3.secret_key_file=" + key}
	return settings, os.WriteFile(key, []byte("key-of-an-unused-bucket\n"), 0o600)
}

// Split grows the server's cluster to the given number of replica sets, each as large as the cluster is now.
// It calls spawn with the join settings of each new node, and waits until all sets are healthy.
func (c *Child) Split(ctx context.Context, sets int, spawn func(settings ...string) (*Child, error)) error {
	size := len(c.nodes())
	members := map[uint16]*Server{0: &c.Server}
	for _, shards := range PlanSplits(sets) {
		member := members[shards.First]
		names, err := c.addNodes(ctx, member, size, spawn)
		if err != nil {
			return err
		}
		if err := member.Cluster(ctx, adminapi.ClusterRequest{Do: adminapi.ClusterSplit, Set: shards.First, Onto: names}, new(any)); err != nil {
			return fmt.Errorf("split set %d: %w", shards.First, err)
		}
		members[(shards.First+shards.End)/2] = c.Others[len(c.Others)-1]
		if err := c.awaitHealthy(ctx); err != nil {
			return err
		}
	}
	return nil
}
