package cluster

import (
	"bytes"
	"slices"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/storage/kv"
)

// A remote scan starts with a small page, because most scans stop early. Later pages are larger.
const firstPageRows, pageGrowth, maxPageRows, maxPageBytes = 32, 8, 4096, 1 << 20

// maxCachedPages limits the pages that a view has read ahead. It covers the tables of a typical entity.
const maxCachedPages = 32

// ClusterView returns a view of the rows of all replica sets, for exports and operator tools. The node's own
// shards and its node rows come from one snapshot. Other shards are read remotely, at different instants after
// this call, and a read fails if their set is unavailable. The view is not safe for concurrent use.
// Running each tool on every set would be faster, but every tool would then have to merge results.
func (n *Node) ClusterView() entity.Snapshot {
	local := n.DB.Snapshot()
	if o := n.Ownership(); o.Map != 0 {
		return &clusterView{Snapshot: local, Ownership: o, sets: n.group.Load().sets}
	}
	return local
}

type clusterView struct {
	entity.Snapshot
	host.Ownership
	sets   *setRouter
	cached []rowPage // at most maxCachedPages
}

// A rowPage holds all rows with keys in [lower, upper).
type rowPage struct {
	lower, upper []byte
	rows         []entity.Write
}

// Get implements entity.Reader.
func (v *clusterView) Get(key []byte) ([]byte, bool, error) { return getByScan(v, key) }

func getByScan(rows entity.Reader, key []byte) (val []byte, ok bool, err error) {
	err = rows.Scan(key, append(slices.Clip(key), 0), false, func(_, found []byte) bool {
		val = append([]byte{}, found...)
		ok = true
		return false
	})
	return val, ok, err
}

// Scan implements entity.Reader.
func (v *clusterView) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	return scanBySet(v.Map, lower, upper, reverse, yield, func(shards entity.ShardRange, from, to []byte, visit rowVisitor) error {
		if shards.First == nodeShard || shards.First == v.Set {
			return v.Snapshot.Scan(from, to, reverse, visit)
		}
		if reverse {
			return v.scanRemote(shards, from, to, true, visit)
		}
		page, err := v.readAhead(shards, from)
		for _, row := range page.rows {
			if bytes.Compare(row.Key, from) >= 0 && (bytes.Compare(row.Key, to) >= 0 || !visit(row.Key, row.Val)) {
				return nil
			}
		}
		if err != nil || bytes.Compare(to, page.upper) <= 0 {
			return err
		}
		return v.scanRemote(shards, page.upper, to, false, visit)
	})
}

// readAhead returns a page that covers key. An export scans over a hundred adjacent tables, most of them
// empty, and would otherwise make a round trip for each.
func (v *clusterView) readAhead(shards entity.ShardRange, key []byte) (rowPage, error) {
	for _, p := range v.cached {
		if bytes.Compare(p.lower, key) <= 0 && bytes.Compare(key, p.upper) < 0 {
			return p, nil
		}
	}
	_, end := shards.Keys()
	p := rowPage{lower: bytes.Clone(key), upper: end}
	err := v.scanRemote(shards, key, end, false, func(key, val []byte) bool {
		p.rows = append(p.rows, entity.Write{Key: key, Val: val})
		if len(p.rows) == firstPageRows {
			p.upper = append(slices.Clip(key), 0)
		}
		return len(p.rows) < firstPageRows
	})
	if err != nil {
		return rowPage{}, err
	}
	v.cached = append(v.cached[max(0, len(v.cached)+1-maxCachedPages):], p)
	return p, nil
}

type rowVisitor = func(key, val []byte) bool

// scanBySet divides a scan into one for each replica set, and one for the node rows.
func scanBySet(
	sets entity.ShardMap,
	lower, upper []byte,
	reverse bool,
	yield rowVisitor,
	scan func(shards entity.ShardRange, from, to []byte, visit rowVisitor) error,
) (err error) {
	ranges := append(sets.Ranges(), entity.ShardRange{First: nodeShard})
	more := true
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
		if to == nil || bytes.Compare(from, to) < 0 {
			err = scan(shards, from, to, visit)
		}
	}
	return err
}

func (v *clusterView) scanRemote(shards entity.ShardRange, lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	c := v.sets.clientOf(shards.First)
	if c == nil {
		return host.ErrShardMoved
	}
	return scanPages(lower, upper, reverse, yield, func(req *clusterpb.ReadRows) (*clusterpb.ReadResult, error) {
		req.Shards = shardsToProto(shards)
		done := make(chan *clusterpb.ReadResult, 1)
		c.reads.start(&clusterpb.Read{Kind: &clusterpb.Read_Rows{Rows: req}}, func(r *clusterpb.ReadResult) { done <- r })
		return <-done, nil
	})
}

// scanPages implements a scan of another node's rows. fetch must return the result of readPage on that node.
func scanPages(lower, upper []byte, reverse bool, yield rowVisitor, fetch func(*clusterpb.ReadRows) (*clusterpb.ReadResult, error)) error {
	for limit := uint32(firstPageRows); ; limit = min(limit*pageGrowth, maxPageRows) {
		page, err := fetch(&clusterpb.ReadRows{Lower: bytes.Clone(lower), Upper: bytes.Clone(upper), Reverse: reverse, Limit: limit})
		if err != nil {
			return err
		}
		if page.Error != nil {
			return entity.ErrorFromProto(page.Error)
		}
		rows, err := kv.DecodeWrites(page.Rows)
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
	return readPage(view, req)
}

func readPage(view entity.Reader, req *clusterpb.ReadRows) *clusterpb.ReadResult {
	var rows []entity.Write
	size := 0
	full := false
	err := view.Scan(req.Lower, req.Upper, req.Reverse, func(key, val []byte) bool {
		rows = append(rows, entity.Write{Key: bytes.Clone(key), Val: append([]byte{}, val...)})
		size = size + len(key) + len(val)
		full = len(rows) >= int(req.Limit) || size >= maxPageBytes
		return !full
	})
	if err != nil {
		return &clusterpb.ReadResult{Error: entity.Public(err).Proto()}
	}
	return &clusterpb.ReadResult{Rows: kv.AppendWrites(nil, rows), More: full}
}
