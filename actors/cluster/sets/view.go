package sets

import (
	"bytes"
	"slices"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/storage/kv"
)

// A remote scan starts with a small page, because most scans stop early. Later pages are larger.
const firstPageRows, pageGrowth, maxPageRows = 32, 8, 4096

// maxCachedPages limits the pages that a view has read ahead. It covers the tables of a typical entity.
const maxCachedPages = 32

// View extends a snapshot of the node's store to the shards of the other replica sets. It is not safe for concurrent use.
func (s *Router) View(local entity.Snapshot, o host.Ownership) entity.Snapshot {
	return &clusterView{Snapshot: local, Ownership: o, sets: s}
}

type clusterView struct {
	entity.Snapshot
	host.Ownership
	sets   *Router
	cached []rowPage // at most maxCachedPages
}

// A rowPage holds all rows with keys in [lower, upper).
type rowPage struct {
	lower, upper []byte
	rows         []entity.Write
}

// Get implements entity.Reader.
func (v *clusterView) Get(key []byte) ([]byte, bool, error) { return GetByScan(v, key) }

// GetByScan implements Get for a reader that only scans.
func GetByScan(rows entity.Reader, key []byte) (val []byte, ok bool, err error) {
	err = rows.Scan(key, append(slices.Clip(key), 0), false, func(_, found []byte) bool {
		val = append([]byte{}, found...)
		ok = true
		return false
	})
	return val, ok, err
}

// Scan implements entity.Reader.
func (v *clusterView) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	return ScanBySet(v.Map, lower, upper, reverse, yield, func(shards entity.ShardRange, from, to []byte, visit RowVisitor) error {
		if shards.First == membership.NodeShard || shards.First == v.Set {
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

// RowVisitor receives the rows of a scan, and returns false to stop it.
type RowVisitor = func(key, val []byte) bool

// ScanBySet divides a scan into one for each replica set, and one for the node rows.
func ScanBySet(
	sets entity.ShardMap,
	lower, upper []byte,
	reverse bool,
	yield RowVisitor,
	scan func(shards entity.ShardRange, from, to []byte, visit RowVisitor) error,
) (err error) {
	ranges := append(sets.Ranges(), entity.ShardRange{First: membership.NodeShard})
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
		if shards.First == membership.NodeShard || upper != nil && bytes.Compare(upper, to) < 0 {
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
	return ScanPages(lower, upper, reverse, yield, func(req *clusterpb.ReadRows) (*clusterpb.ReadResult, error) {
		req.Shards = clusterpb.ShardsToProto(shards)
		done := make(chan *clusterpb.ReadResult, 1)
		c.reads.start(&clusterpb.Read{Kind: &clusterpb.Read_Rows{Rows: req}}, func(r *clusterpb.ReadResult) { done <- r })
		return <-done, nil
	})
}

// ScanPages implements a scan of another node's rows. fetch must return the result of replica.ReadPage on that node.
func ScanPages(lower, upper []byte, reverse bool, yield RowVisitor, fetch func(*clusterpb.ReadRows) (*clusterpb.ReadResult, error)) error {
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
