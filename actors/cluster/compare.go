package cluster

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
)

// All replicas must be identical at the same log index. To detect divergence caused by a disk or a bug,
// the leader appends an entry that makes every node hash a set of shards. The nodes exchange the hashes in
// their heartbeats.

// compareInterval is how often the leader starts a consistency check of one shard. At this rate, checking
// the whole store takes about 11 hours.
const compareInterval = 10 * time.Minute

type comparison struct {
	mu     sync.Mutex // guards the fields below
	sum    gossip.Checksum
	stop   context.CancelFunc // cancels the running checksum
	others map[uint64]bool    // peers that have reported a mismatch since startup
}

func (c *comparison) own() gossip.Checksum {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sum
}

// differs compares a peer's checksum with the local one. It returns true only for that peer's first
// mismatch.
func (c *comparison) differs(id uint64, theirs gossip.Checksum) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if theirs.Index != c.sum.Index || theirs == c.sum || c.others[id] {
		return false
	}
	if c.others == nil {
		c.others = map[uint64]bool{}
	}
	c.others[id] = true
	return true
}

func (c *comparison) hasDiffered(id uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.others[id]
}

// startChecksum hashes a snapshot of the given shards in the background, canceling any checksum in
// progress.
func (g *group) startChecksum(index uint64, shards []uint32) {
	c := &g.comparison
	view := g.DB.Snapshot()
	ctx, cancel := context.WithCancel(g.Ctx)
	c.mu.Lock()
	if c.stop != nil {
		c.stop()
	}
	c.stop = cancel
	c.mu.Unlock()
	g.Go(func() { // The caller is the apply loop.
		hash, err := hashOf(ctx, view, shards)
		if errors.Join(err, view.Close()) != nil {
			hash = membership.NewID() // Report a read error as a mismatch.
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		if ctx.Err() == nil {
			c.sum = gossip.Checksum{Index: index, Hash: hash}
		}
	})
}

func hashOf(ctx context.Context, rows entity.Reader, shards []uint32) (hash uint64, err error) {
	digest := xxhash.New()
	lengths := make([]byte, 8)
	for i := 0; i < len(shards) && err == nil; i++ {
		var end []byte
		if shards[i] != membership.NodeShard {
			end = binary.BigEndian.AppendUint16(nil, uint16(shards[i])+1)
		}
		err = rows.Scan(binary.BigEndian.AppendUint16(nil, uint16(shards[i])), end, false, func(key, val []byte) bool {
			binary.BigEndian.PutUint64(lengths, uint64(len(key))<<32|uint64(len(val)))
			for _, b := range [...][]byte{lengths, key, val} {
				_, _ = digest.Write(b) // Writing to a hash cannot fail.
			}
			return ctx.Err() == nil
		})
	}
	return digest.Sum64(), err
}

// ComparisonResult is the result of a consistency check at log index Entry. Away lists the nodes that were
// unavailable. It describes one replica set.
type ComparisonResult struct {
	Set     uint16     `json:"set"`
	Entry   uint64     `json:"entry"`
	Groups  [][]string `json:"groups"` // node names, grouped by checksum; largest group first
	Away    []string   `json:"away,omitempty"`
	Problem string     `json:"problem,omitempty"` // why the set could not be checked

	OtherSets []ComparisonResult `json:"other_sets,omitempty"` // only in the result for set 0
}

// BySet returns the result of each replica set.
func (c ComparisonResult) BySet() []ComparisonResult {
	return append([]ComparisonResult{c}, c.OtherSets...)
}

// Compare makes the running nodes of each replica set hash their entire stores at the same log index, and waits
// for the results. It returns an error only if no set could be checked.
func (n *Node) Compare() (ComparisonResult, error) {
	all, err := sets.Each(n.Sets(), func(set uint16) (ComparisonResult, error) {
		c, err := n.compareSet(set)
		c.Set = set
		if err != nil {
			c.Problem = err.Error()
		}
		return c, err
	})
	if !slices.ContainsFunc(all, func(c ComparisonResult) bool { return c.Problem == "" }) {
		return ComparisonResult{}, err
	}
	all[0].OtherSets = all[1:]
	return all[0], nil
}

// compareSet polls for the result, because hashing a large store takes longer than an RPC may.
func (n *Node) compareSet(set uint16) (ComparisonResult, error) {
	from, err := n.rpcs.compare(set, struct{}{})
	for err == nil && transport.Sleep(n.group.Load().Ctx, gossip.HeartbeatInterval) {
		var c *ComparisonResult
		if c, err = n.rpcs.comparison(set, from); c != nil {
			return *c, err
		}
	}
	return ComparisonResult{}, cmp.Or[error](err, entity.ErrServerStopping)
}

// finishedComparison returns the result of a check at or after a log index, or nil if it is still running.
func (n *Node) finishedComparison(from uint64) (*ComparisonResult, error) {
	if g := n.group.Load(); g != nil {
		if c, done := g.comparisonResult(from); done {
			return &c, nil
		}
	}
	return nil, nil
}

func (g *group) comparisonResult(from uint64) (c ComparisonResult, done bool) {
	c.Entry = g.heartbeat.Load().Sum.Index
	groups := map[uint64][]string{}
	r := g.machine.Membership.Load()
	for _, m := range r.Members {
		switch p := g.heartbeatOf(m.ID); {
		case r.IsLeaving(m.ID):
		case p == nil || !p.Ready && p.Sum.Index != c.Entry:
			c.Away = append(c.Away, m.Name)
		case p.Sum.Index != c.Entry || c.Entry < from:
			return c, false
		default:
			groups[p.Sum.Hash] = append(groups[p.Sum.Hash], m.Name)
		}
	}
	c.Groups = slices.SortedFunc(maps.Values(groups), func(a, b []string) int { return cmp.Or(len(b)-len(a), slices.Compare(a, b)) })
	return c, true
}
