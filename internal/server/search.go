package server

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"kith.example/actors/host"
	"kith.example/internal/datadir"
	"kith.example/storage"
)

// indexFiles limits the search index's open files. 100 files hold several gigabytes.
const indexFiles = 100

// openIndex opens the search index. If search is disabled, it deletes the index, which would otherwise
// retain the words of revoked messages.
func (n *Node) openIndex() error {
	dir := filepath.Join(n.Config.DataDir, datadir.Index)
	if !n.Config.Search {
		return storage.RemoveScratch(dir)
	}
	index, err := storage.OpenScratch(storage.Config{Dir: dir, MaxOpenFiles: indexFiles, Logger: n.Log}, n.DB)
	if errors.Is(err, storage.ErrFull) {
		n.Log.Error("not enough disk space for the search index; search covers only recent messages until the next restart")
		return storage.RemoveScratch(dir)
	}
	if err == nil {
		n.Index = index
	}
	return err
}

// indexStore returns the search index, or an untyped nil if there is none.
func (n *Node) indexStore() host.IndexStore {
	if n.Index == nil {
		return nil
	}
	return n.Index
}

// indexTimeout is how long a purge waits for the index to remove deleted words individually. After that,
// the index drops whole conversations. If that also exceeds the timeout, the purge fails and is retried.
const indexTimeout = 30 * time.Second

// purgeIndex physically removes the words of deleted messages from the index files.
func (n *Node) purgeIndex(ctx context.Context) error {
	if n.Index == nil {
		return nil
	}
	waiting, cancel := context.WithTimeout(ctx, 2*indexTimeout)
	defer cancel()
	paused := n.DB.Low()
	if paused {
		cancel() // Waiting for the index would delay the next purge of the store.
	}
	behind := n.Host.CleanIndex(waiting, indexTimeout)
	if behind != nil && paused {
		behind = storage.ErrFull
	}
	if behind != nil {
		behind = fmt.Errorf("the search index is behind and may still contain deleted text: %w", behind)
	}
	return errors.Join(behind, n.Index.Purge(ctx))
}

func (n *Node) closeIndex(context.Context) error {
	if n.Index == nil {
		return nil
	}
	return n.Index.Close()
}

// purgeIndexAndLog purges the search index and the Raft log.
func (n *Node) purgeIndexAndLog(ctx context.Context, regular bool) error {
	return errors.Join(n.purgeIndex(ctx), n.Host.PurgeLog(ctx, regular))
}
