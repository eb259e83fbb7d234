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

	"kith/actors/entity"
)

// All stores are equal after the same entry. To notice a disk or a bug that has changed one, an entry asks each node to
// add up the rows of some shards, and the heartbeats carry the sums.

// checksum is the hash of some shards as of a log entry.
type checksum struct {
	Index uint64 `json:"index"`
	Hash  uint64 `json:"hash"`
}

// compareInterval is how often the leader has one shard compared. 10 min: the whole store in eleven hours.
const compareInterval = 10 * time.Minute

// nodeShard has the rows that belong to no entity.
const nodeShard = 0xFFFF

type comparison struct {
	mu     sync.Mutex // guards what is below
	sum    checksum
	stop   context.CancelFunc // ends the adding that is in progress
	others map[uint64]bool    // the peers with another sum at some time since the start
}

func (c *comparison) own() checksum {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sum
}

// differs notes the sum of a peer, and reports whether it is the first of theirs that differs.
func (c *comparison) differs(id uint64, theirs checksum) bool {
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

// startChecksum begins to add up shards as they are now, in place of an earlier comparison.
func (g *group) startChecksum(index uint64, shards []uint32) {
	c, view := &g.comparison, g.DB.Snapshot()
	ctx, cancel := context.WithCancel(g.ctx)
	c.mu.Lock()
	if c.stop != nil {
		c.stop()
	}
	c.stop = cancel
	c.mu.Unlock()
	g.running.Go(func() { // The applier is running, so the group has not ended.
		hash, err := hashOf(ctx, view, shards)
		if errors.Join(err, view.Close()) != nil {
			hash = newID() // What cannot be read is equal to nothing.
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		if ctx.Err() == nil {
			c.sum = checksum{index, hash}
		}
	})
}

func hashOf(ctx context.Context, rows entity.Reader, shards []uint32) (hash uint64, err error) {
	digest, lengths := xxhash.New(), make([]byte, 8)
	for i := 0; i < len(shards) && err == nil; i++ {
		var end []byte
		if shards[i] != nodeShard {
			end = binary.BigEndian.AppendUint16(nil, uint16(shards[i])+1)
		}
		err = rows.Scan(binary.BigEndian.AppendUint16(nil, uint16(shards[i])), end, false, func(key, val []byte) bool {
			binary.BigEndian.PutUint64(lengths, uint64(len(key))<<32|uint64(len(val)))
			for _, b := range [...][]byte{lengths, key, val} {
				_, _ = digest.Write(b) // A hash never fails.
			}
			return ctx.Err() == nil
		})
	}
	return digest.Sum64(), err
}

// ComparisonResult groups the nodes whose stores are equal.
type ComparisonResult struct {
	Entry  uint64     `json:"entry"`
	Groups [][]string `json:"groups"` // of the names of nodes with the same rows, the largest first
	Away   []string   `json:"away,omitempty"`
}

// Compare has all nodes that are running read their whole stores as they are after one entry.
func (n *Node) Compare() (ComparisonResult, error) {
	from, err := n.rpcs.compare(struct{}{})
	if err != nil {
		return ComparisonResult{}, err
	}
	for g := n.group.Load(); sleep(g.ctx, heartbeatInterval); {
		if c, done := g.comparisonResult(from); done {
			return c, nil
		}
	}
	return ComparisonResult{}, entity.ErrServerStopping
}

func (g *group) comparisonResult(from uint64) (c ComparisonResult, done bool) {
	c.Entry = g.heartbeat.Load().Sum.Index
	groups := map[uint64][]string{}
	for _, m := range g.machine.membership.Load().Members {
		switch p := g.heartbeatOf(m.ID); {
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
