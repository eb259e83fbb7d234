package cluster

import (
	"encoding/binary"
	"errors"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// ScanShards registers an RPC and returns a function that runs scan over all shards, without moving their
// rows. With one replica set, scan runs once, on a local snapshot. With several, it runs once per shard on that
// shard's leader, and sees only that shard and the list of tenants. Each run must finish within transport.RPCTimeout.
func ScanShards[Result any](n *Node, method transport.Method[uint16, Result], scan func(entity.Reader) (Result, error)) func() ([]Result, error) {
	atOwner := AtOwner(n, method, func(_ *host.Host, shard uint16) (none Result, err error) {
		if err := n.CatchUp(); err != nil {
			return none, err
		}
		rows := n.DB.Snapshot()
		defer rows.Close() //nolint:errcheck // A view that was only read has no error.
		if !n.Owned().Has(shard) {
			return none, errSplitInProgress
		}
		return scan(shardReader{rows, shard})
	})
	return func() (all []Result, err error) {
		if rows := n.wholeSnapshot(); rows != nil {
			result, err := scan(rows)
			return []Result{result}, errors.Join(err, rows.Close())
		}
		all = make([]Result, entity.Shards)
		for shard := uint16(0); shard < entity.Shards && err == nil; shard++ {
			all[shard], err = atOwner(shard, shard)
		}
		return all, err
	}
}

// A shardReader hides all rows except one shard, the node rows and the tenant registry. A scan must not span
// several shards.
type shardReader struct {
	rows  entity.Reader
	shard uint16
}

func (r shardReader) isVisible(key []byte) bool {
	shard := binary.BigEndian.Uint16(key)
	return shard == r.shard || shard == membership.NodeShard || entity.RefOfKey(key) == entity.TenantRegistry
}

// Get implements entity.Reader.
func (r shardReader) Get(key []byte) ([]byte, bool, error) {
	if !r.isVisible(key) {
		return nil, false, nil
	}
	return r.rows.Get(key)
}

// Scan implements entity.Reader.
func (r shardReader) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	if !r.isVisible(lower) {
		return nil
	}
	return r.rows.Scan(lower, upper, reverse, yield)
}
