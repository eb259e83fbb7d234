package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/entity"
	"kith.example/internal/backup"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/server"
	"kith.example/storage"
	"kith.example/storage/keyfile"
)

// A download selects a backup in S3.
type download struct {
	StoreFlags
	UnlockFlags

	location string  // "s3:NAME"
	set      *uint16 // nil merges all replica sets into one store
	partial  bool    // accept an incomplete backup
	dest     string  // see UnlockFlags.unlock

	// replay may change the directory of each replica set before they are merged. It may be nil.
	replay func(ctx context.Context, dirs []string) error
}

var errNoBucket = usage("to use an S3 backup, specify s3:NAME and a --config file with a [backup.s3] section")

// run downloads the backup into scratch and calls use with the backup's directory. It deletes scratch before and after.
func (d download) run(scratch string, use func(dir string) error) (err error) {
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	cfg, err := d.load()
	if err != nil {
		return err
	}
	repo, err := cfg.Backups()
	if err != nil {
		return err
	}
	name := strings.TrimPrefix(d.location, backup.S3Prefix)
	if repo.Bucket == nil || strings.Contains(name, "/") {
		return errNoBucket
	}
	if err := errors.Join(os.RemoveAll(scratch), keyfile.MakeFolder(scratch)); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	dirs, err := repo.Bucket.Download(ctx, name, scratch, d.set)
	switch {
	case errors.Is(err, backup.ErrIncomplete) && (len(dirs) > 1 || d.set != nil): // Only a whole store can be salvaged.
		return fmt.Errorf("download %s: %w; use another backup", d.location, err)
	case errors.Is(err, backup.ErrIncomplete) && !d.partial:
		return fmt.Errorf("download %s: %w; use another backup, or kith restore --salvage", d.location, err)
	case err != nil && !errors.Is(err, backup.ErrIncomplete):
		return fmt.Errorf("download %s: %w", d.location, err)
	}
	if d.replay != nil {
		if err := d.replay(ctx, dirs); err != nil {
			return err
		}
	}
	dir := dirs[0]
	if len(dirs) > 1 {
		dir = filepath.Join(scratch, "merged")
		if err := d.mergeSets(ctx, cfg, dirs, dir); err != nil {
			return fmt.Errorf("merge the replica sets of %s: %w", d.location, err)
		}
	}
	stop()
	return use(dir)
}

// mergeSets creates the backup of a single server from the backups of all replica sets. It has the keys of the first set.
func (d download) mergeSets(ctx context.Context, cfg config.Config, dirs []string, to string) (err error) {
	registry, err := server.Registry()
	if err != nil {
		return err
	}
	var first *storage.DB
	var parts []entity.StorePart
	for _, dir := range dirs {
		db, openErr := d.openSet(cfg, dir)
		if openErr != nil {
			return fmt.Errorf("%s: %w", filepath.Base(dir), openErr)
		}
		defer func() { err = errors.Join(err, db.Close()) }()
		first = cmp.Or(first, db)
		shards, readErr := nodedir.StoredShards(db)
		if readErr != nil {
			return readErr
		}
		parts = append(parts, entity.StorePart{Rows: db, Shards: shards})
	}
	requireSpace := func(bytes int64) error { return backup.RequireSpace(filepath.Dir(to), bytes) }
	err = first.BuildCheckpoint(ctx, to, to+backup.UnfinishedSuffix, requireSpace, func(put func(entity.Write) error) error {
		return registry.MergeStores(parts, put)
	})
	if err != nil {
		return err
	}
	if _, err := datadir.CopyFingerprints(dirs[0], to); err != nil {
		return err
	}
	return os.CopyFS(filepath.Join(to, backup.MetaDir), os.DirFS(filepath.Join(dirs[0], backup.MetaDir)))
}

// mergeCacheBytes is the cache size for each replica set. It is small because every row is read once.
const mergeCacheBytes = 8 << 20

func (d download) openSet(cfg config.Config, dir string) (*storage.DB, error) {
	store, err := d.unlock(cfg, dir, d.dest)
	if err != nil {
		return nil, err
	}
	return storage.Open(storage.Config{Dir: store.Dir, Keys: store.Keys, ReadOnly: true, CacheBytes: mergeCacheBytes, Logger: slog.New(slog.DiscardHandler)})
}
