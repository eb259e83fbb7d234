package nodedir

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/transport"
	"kith.example/storage"
	"kith.example/storage/keyfile"
)

// fetchSnapshot replaces the store with a snapshot from another node. An interrupted fetch is repeated on the
// next start.
func fetchSnapshot(ctx context.Context, f Folders, c *Identity, log *slog.Logger) error {
	l, err := transport.NewClient(c.Key)
	if err != nil {
		return err
	}
	defer l.Close()
	l.Cluster, l.ID = c.Cluster, c.ID
	fetched := f.Path("fetched")
	old := f.Path("old")
	began := time.Now()
	log.Info("fetching snapshot", "addresses", c.Fetch)
	for try, said := 0, began; ; try++ {
		err := fetchInto(ctx, l, c, c.Fetch[try%len(c.Fetch)], storage.Location{Dir: fetched, Keys: f.Keys})
		if err == nil {
			break
		}
		if errors.Is(err, transport.ErrNodeRemoved) {
			return membership.ErrRemoved
		}
		if time.Since(said) > fetchWarningInterval {
			said = time.Now()
			log.Warn("failed to fetch snapshot; retrying", "error", err)
		}
		if !transport.Sleep(ctx, transport.RedialAfter) {
			return fmt.Errorf("fetch a snapshot: %w", err)
		}
	}
	if err := os.RemoveAll(old); err != nil {
		return err
	}
	if err := os.Rename(f.Store, old); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := errors.Join(os.Rename(fetched, f.Store), os.RemoveAll(old), keyfile.SyncFolder(f.Data), keyfile.SyncFolder(f.Path(""))); err != nil {
		return err
	}
	log.Info("snapshot installed", "took", time.Since(began).Round(time.Millisecond))
	c.Fetch = nil
	c.After = 0
	return f.WriteIdentity(c)
}

func fetchInto(ctx context.Context, l *transport.Client, c *Identity, addr string, to storage.Location) error {
	if err := os.RemoveAll(to.Dir); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := l.BulkTo(transport.Address{Addr: addr}).Snapshot(ctx, &clusterpb.SnapshotRequest{MinIndex: c.After})
	if err != nil {
		return err
	}
	var streamErr error
	err = storage.Receive(transport.NewChunkReader(func() (chunk *clusterpb.Chunk, err error) {
		defer time.AfterFunc(transport.RPCTimeout, cancel).Stop() // Time spent writing to the local disk is not a stall.
		chunk, streamErr = stream.Recv()
		return chunk, streamErr
	}), to, c.Cluster)
	if err != nil && transport.IsRemote(streamErr) {
		return streamErr
	}
	return err
}

// fetchWarningInterval is how often a failing fetch is logged.
const fetchWarningInterval = 10 * time.Second
