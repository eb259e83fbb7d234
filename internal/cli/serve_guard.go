package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/storage/keyfile"
)

// backupListTimeout limits the wait for a backup destination before a start with no data.
const backupListTimeout = 30 * time.Second

// An emptyStartGuard keeps a server that has lost its data directory from starting as a new one, where anyone could
// sign up under an old username. Its evidence is outside that directory: a file with the store's ID next to the
// configuration, and the backups.
type emptyStartGuard struct {
	cfg  config.Config
	file string // the configuration file, or ""
}

// storeIDFile returns the file that records the store of a configuration file. It is empty until the first start.
func storeIDFile(configFile string) string {
	return strings.TrimSuffix(configFile, ".toml") + ".store-id"
}

// check returns an error if the server would create a new store although it has had one.
func (g emptyStartGuard) check() error {
	if g.hasData() {
		return nil
	}
	recorded, err := g.recordedStores()
	if err != nil {
		return err
	}
	backedUp, destination, err := g.backedUpStores()
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(recorded, backedUp))))
	isKept := func(id string) bool { return !slices.Contains(g.cfg.AbandonStores, id) }
	switch {
	case slices.ContainsFunc(recorded, isKept):
		return g.refusal("this server has had data, according to "+storeIDFile(g.file), all)
	case slices.ContainsFunc(backedUp, isKept):
		return g.refusal(destination+" has backups", all)
	case err != nil:
		return fmt.Errorf("%s has no data, and the backups cannot be checked for data to restore: %w; correct backup.dir or backup.s3", g.cfg.DataDir, err)
	}
	return nil
}

// hasData also accepts a used directory that has lost only its store, which the server refuses for its own reasons.
func (g emptyStartGuard) hasData() bool {
	store, _ := os.ReadDir(filepath.Join(g.cfg.DataDir, datadir.Store)) // Without it, the other signs decide.
	store = slices.DeleteFunc(store, func(e fs.DirEntry) bool { return e.Name() == lostAndFound })
	_, err := os.Lstat(filepath.Join(g.cfg.DataDir, datadir.ErasedFile))
	return len(store) > 0 || !errors.Is(err, fs.ErrNotExist) || g.cfg.ClusterFolders().IsMember()
}

func (g emptyStartGuard) recordedStores() ([]string, error) {
	if g.file == "" || !pathExists(storeIDFile(g.file)) {
		return nil, nil
	}
	text, err := keyfile.Read(storeIDFile(g.file))
	return strings.Fields(string(text)), err
}

// backedUpStores ignores the default backup directory, where kith dev leaves the backups of its temporary stores.
func (g emptyStartGuard) backedUpStores() (ids []string, destination string, err error) {
	if !g.cfg.Backup.HasDestination() {
		return nil, "", nil
	}
	repo, err := g.cfg.Backups()
	if err != nil {
		return nil, "", err
	}
	ctx, cancel := context.WithTimeout(context.Background(), backupListTimeout)
	defer cancel()
	all, err := repo.List(ctx)
	for _, b := range all {
		ids = append(ids, cmp.Or(b.Store, "unknown")) // A damaged manifest names no store.
	}
	return ids, repo.Destination(), err
}

func (g emptyStartGuard) refusal(evidence string, stores []string) error {
	restore := "kith restore --config " + shellQuote(g.file)
	if g.file == "" {
		restore = "kith restore, with this server's settings"
	}
	rejoin := ""
	if g.cfg.Cluster.Listen != "" {
		rejoin = "\n  If other nodes still have the data, start them, and join them with cluster.join."
	}
	return fmt.Errorf(`%s has no data, but %s.
  If a disk is not mounted, mount it.%s
  To restore the latest backup, run: %s
  To start afresh without that data, put this line at the top of the configuration: abandon_stores = ["%s"]`,
		g.cfg.DataDir, evidence, rejoin, restore, strings.Join(stores, `", "`))
}

// record writes the store's ID. It creates the file only next to an encryption key, as kith init arranges it, because
// other configuration files may serve several data directories.
func (g emptyStartGuard) record(id string) error {
	path := storeIDFile(g.file)
	if g.file == "" || g.cfg.Rehearsal || !pathExists(path) && !g.hasKeyBesideConfig() {
		return nil
	}
	if recorded, _ := g.recordedStores(); slices.Equal(recorded, []string{id}) { // An unreadable file is overwritten.
		return nil
	}
	return writeInPlace(path, []byte(id+"\n"), 0o644) // The systemd unit can write to this file, but not to its directory.
}

// writeInPlace durably sets a file's content, and keeps its owner. A crash cannot empty the file.
func writeInPlace(path string, content []byte, mode fs.FileMode) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, mode)
	if err != nil {
		return err
	}
	n, err := f.Write(content)
	if err == nil {
		err = f.Truncate(int64(n))
	}
	return errors.Join(err, f.Sync(), f.Close(), keyfile.SyncFolder(filepath.Dir(path)))
}

// hasNeverStarted reports whether kith init has set up the server, and it has had no store since.
func (g emptyStartGuard) hasNeverStarted() bool {
	recorded, err := g.recordedStores()
	return g.file != "" && g.hasKeyBesideConfig() && len(recorded) == 0 && err == nil
}

func (g emptyStartGuard) hasKeyBesideConfig() bool {
	for _, holder := range g.cfg.Encryption.Holders {
		if holder.File != "" && datadir.SameFolder(filepath.Dir(holder.File), filepath.Dir(g.file)) {
			return true
		}
	}
	return false
}
