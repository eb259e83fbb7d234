package cluster

import (
	"context"

	"kith.example/actors/cluster/transport"
	"kith.example/storage"
)

// LogStore returns the store of the Raft log, or nil on a standalone server. It waits for a bootstrap in
// progress, so that a key rotation cannot miss a log that has just been created.
func (n *Node) LogStore() *storage.DB {
	n.bootstrapMu.Lock()
	defer n.bootstrapMu.Unlock()
	if g := n.group.Load(); g != nil {
		return g.logStore
	}
	return nil
}

// AwaitSnapshots waits until the node is not sending a snapshot, whose files may need an old data key.
func (n *Node) AwaitSnapshots(ctx context.Context) error {
	for g := n.group.Load(); g != nil && g.copies.Load() > 0; {
		if !transport.Sleep(ctx, transport.PollInterval) {
			return ctx.Err()
		}
	}
	return nil
}
