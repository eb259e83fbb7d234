package cluster

import (
	"bytes"
	"slices"

	"kith/actors/cluster/clusterpb"
	"kith/actors/entity"
	"kith/actors/host"
)

// A remote scan starts with a small page, because most scans stop early. Later pages are larger.
const firstPageRows, pageGrowth, maxPageRows, maxPageBytes = 4, 8, 4096, 1 << 20

// ClusterView returns a view of the rows of all replica sets, for exports and operator tools. The node's own
// shards and its node rows come from one snapshot. Every read of another shard is a request that sees that
// set's latest writes, and fails if the set is unavailable.
func (n *Node) ClusterView() entity.Snapshot {
	local := n.DB.Snapshot()
	if o := n.Ownership(); o.Map != 0 {
		return clusterView{local, o, n.group.Load().sets}
	}
	return local
}

type clusterView struct {
	entity.Snapshot
	host.Ownership
	sets *setRouter
}

// Get implements entity.Reader.
func (v clusterView) Get(key []byte) (val []byte, ok bool, err error) {
	err = v.Scan(key, append(slices.Clip(key), 0), false, func(_, found []byte) bool {
		val, ok = append([]byte{}, found...), true
		return false
	})
	return val, ok, err
}

// Scan implements entity.Reader.
func (v clusterView) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) (err error) {
	ranges, more := append(v.Map.Ranges(), entity.ShardRange{First: nodeShard}), true
	if reverse {
		slices.Reverse(ranges)
	}
	visit := func(key, val []byte) bool {
		more = yield(key, val)
		return more
	}
	for i := 0; i < len(ranges) && more && err == nil; i++ {
		shards := ranges[i]
		from, to := shards.Keys()
		if bytes.Compare(lower, from) > 0 {
			from = lower
		}
		if shards.First == nodeShard || upper != nil && bytes.Compare(upper, to) < 0 {
			to = upper
		}
		switch {
		case to != nil && bytes.Compare(from, to) >= 0:
		case shards.First == nodeShard || shards.First == v.Set:
			err = v.Snapshot.Scan(from, to, reverse, visit)
		default:
			err = v.scanRemote(shards, from, to, reverse, visit)
		}
	}
	return err
}

func (v clusterView) scanRemote(shards entity.ShardRange, lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	c := v.sets.clientOf(shards.First)
	if c == nil {
		return host.ErrShardMoved
	}
	for limit := uint32(firstPageRows); ; limit = min(limit*pageGrowth, maxPageRows) {
		req := &clusterpb.ReadRows{Shards: shardsToProto(shards), Lower: bytes.Clone(lower), Upper: bytes.Clone(upper), Reverse: reverse, Limit: limit}
		done := make(chan *clusterpb.ReadResult, 1)
		c.reads.start(&clusterpb.Read{Kind: &clusterpb.Read_Rows{Rows: req}}, func(r *clusterpb.ReadResult) { done <- r })
		page := <-done
		if page.Error != nil {
			return entity.ErrorFromProto(page.Error)
		}
		rows, err := decodeWrites(page.Rows)
		if err != nil || slices.ContainsFunc(rows, func(row entity.Write) bool { return !yield(row.Key, row.Val) }) || !page.More {
			return err
		}
		if last := rows[len(rows)-1].Key; reverse {
			upper = last
		} else {
			lower = append(slices.Clip(last), 0)
		}
	}
}

// readRows returns one page of another set's scan.
func (g *group) readRows(req *clusterpb.ReadRows) *clusterpb.ReadResult {
	view := g.DB.Snapshot()
	defer view.Close() //nolint:errcheck // Read-only.
	if g.Owned() != shardsFromProto(req.Shards) {
		return &clusterpb.ReadResult{Error: host.ErrShardMoved.Proto()}
	}
	var rows []entity.Write
	size, full := 0, false
	err := view.Scan(req.Lower, req.Upper, req.Reverse, func(key, val []byte) bool {
		rows, size = append(rows, entity.Write{Key: bytes.Clone(key), Val: append([]byte{}, val...)}), size+len(key)+len(val)
		full = len(rows) >= int(req.Limit) || size >= maxPageBytes
		return !full
	})
	if err != nil {
		return &clusterpb.ReadResult{Error: entity.Public(err).Proto()}
	}
	return &clusterpb.ReadResult{Rows: encodeWrites(rows), More: full}
}
