package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// CopyProgress counts the files and bytes that Copy has written.
type CopyProgress struct {
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
}

// Copy durably copies a checkpoint or a stopped server's store into an empty or new directory. If progress
// is not nil, it is called after each file. The two locations can have different keyrings.
//
// The copy gets a new incarnation when it is opened, which invalidates clients' positions, because its
// history diverges from the original's. If Copy is interrupted, Open rejects the destination instead of
// creating an empty store there.
func Copy(from, to Location, progress func(CopyProgress)) (done CopyProgress, err error) {
	cfg := Config{Dir: from.Dir, Keys: from.Keys, ReadOnly: true}
	cfg.setDefaults()
	dir, err := openDir(&cfg)
	if err != nil {
		return done, fmt.Errorf("open the store in %s: %w", from.Dir, err)
	}
	defer func() { err = errors.Join(err, dir.lock.Close()) }()
	err = createDirAtomically(vfs.Default, to.Dir, func(draft string) (err error) {
		done, err = copyFiles(from, Location{draft, to.Keys}, progress)
		if err != nil {
			return err
		}
		// Write the identity file last, because it marks the copy as complete.
		id := dir.found
		id.incarnation = 0
		return writeIdentity(to.disk(), draft, identityFile, id)
	})
	if err != nil {
		return done, fmt.Errorf("copy the store to %s: %w", to.Dir, err)
	}
	return done, nil
}

// createDirAtomically fills a directory under a temporary name and renames it once it is complete and
// durable. It first removes any leftovers from an earlier attempt.
func createDirAtomically(disk vfs.FS, to string, fill func(draft string) error) error {
	files, err := disk.List(to)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(files) > 0 {
		return fmt.Errorf("%s is not empty: it contains %s; choose a new directory", to, files[0])
	}
	made := disk.PathJoin(to) + TempSuffix
	if err := disk.RemoveAll(made); err != nil {
		return err
	}
	if err := makeDirWithParent(disk, made); err != nil {
		return err
	}
	if err := fill(made); err != nil {
		return err
	}
	if err := disk.Remove(to); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := disk.Rename(made, to); err != nil {
		return err
	}
	return syncDir(disk, disk.PathDir(to))
}

// makeDirWithParent durably creates a directory. If the parent is missing, it creates both atomically,
// because a server that found an empty data directory would create a new store.
func makeDirWithParent(disk vfs.FS, dir string) error {
	around := disk.PathDir(dir)
	if _, err := disk.Stat(around); !errors.Is(err, fs.ErrNotExist) {
		return errors.Join(err, makeDir(&Config{FS: disk, Dir: dir}, disk))
	}
	inside := disk.PathJoin(around+TempSuffix, disk.PathBase(dir))
	if err := makeDir(&Config{FS: disk, Dir: inside}, disk); err != nil {
		return err
	}
	if err := disk.Rename(around+TempSuffix, around); err != nil {
		return err
	}
	return syncDir(disk, disk.PathDir(around))
}

// copyFiles copies the files of a store, except its identity.
func copyFiles(from, to Location, progress func(CopyProgress)) (done CopyProgress, err error) {
	files, err := os.ReadDir(from.Dir)
	if err != nil {
		return done, err
	}
	for _, f := range files {
		if allowedInNewStore(f.Name()) || f.Name() == identityFile || !f.Type().IsRegular() {
			continue
		}
		n, err := copyFile(from, to, f.Name())
		if err != nil {
			return done, markDamagedHeader(f.Name(), err)
		}
		done.Files++
		done.Bytes += n
		if progress != nil {
			progress(done)
		}
	}
	return done, nil
}

// copyFile copies a file and syncs its content, but not its directory.
func copyFile(from, to Location, name string) (n int64, err error) {
	in, err := from.disk().Open(filepath.Join(from.Dir, name), vfs.SequentialReadsOption)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	return writeFile(to, name, in)
}

// writeFile creates a file and syncs its content, but not its directory.
func writeFile(to Location, name string, in io.Reader) (n int64, err error) {
	path := filepath.Join(to.Dir, name)
	out, err := to.disk().Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return 0, err
	}
	if err = os.Chmod(path, 0o600); err == nil { // Only the server sets a umask.
		n, err = io.Copy(out, in)
	}
	if err == nil {
		err = out.Sync()
	}
	return n, errors.Join(err, out.Close())
}

// IsStore reports whether a directory holds a store or a checkpoint.
func IsStore(dir string) (bool, error) {
	_, err := os.Stat(filepath.Join(dir, identityFile))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}
