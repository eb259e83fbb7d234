package objects

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

const (
	// fanoutDigits is the number of leading hex digits that select one of a tenant's 4,096 subdirectories.
	// A million objects average 250 per directory. Two levels of 256 would use 256 MB for directories, and
	// most early objects would need a new directory.
	fanoutDigits = 3
	// tempSuffix is appended to an object's file name while it is being written.
	tempSuffix = ".new"
	// listBatch is the number of directory entries that List reads at a time.
	listBatch = 256
)

// folder is a Store in a local directory. It stores the object 7/abc… in the file 7/abc/abc…. Only
// DeleteTenants removes directories.
type folder struct {
	dir string
	// durable is the set of directories whose entry in their parent this process has synced. An existing
	// directory is not necessarily durable, because its creator may have crashed or not synced it yet.
	durable sync.Map
	// busy maps each locked object name to a channel that is closed on unlock.
	busy sync.Map
}

// Folder returns a Store backed by dir, creating dir if needed. New files are accessible only to their
// owner. Only one process at a time may write to the store.
func Folder(dir string) (Store, error) {
	dir, err := filepath.Abs(dir)
	if err == nil {
		err = makeRoot(dir)
	}
	if err != nil {
		return nil, fmt.Errorf("create the object directory: %w", err)
	}
	return &folder{dir: dir}, nil
}

func makeRoot(dir string) error {
	if info, err := os.Stat(dir); err == nil {
		if !info.IsDir() {
			return fmt.Errorf("%s is not a directory", dir)
		}
		return nil
	}
	if err := makeRoot(filepath.Dir(dir)); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return syncPath(filepath.Dir(dir))
}

func (f *folder) Put(ctx context.Context, name, path string) error {
	unlock, err := f.lock(ctx, name)
	if err != nil {
		return err
	}
	defer unlock()
	if err := f.put(ctx, f.file(name), path); err != nil {
		return fmt.Errorf("put an object: %w", err)
	}
	return nil
}

func (f *folder) put(ctx context.Context, file, path string) error {
	size, err := sizeOf(path)
	if err != nil {
		return err
	}
	dir := filepath.Dir(file)
	draft := file + tempSuffix
	if err := errors.Join(f.makeFolder(filepath.Dir(dir)), f.makeFolder(dir), remove(draft)); err != nil {
		return err
	}
	if os.Link(path, draft) == nil {
		now := time.Now()
		err = errors.Join(os.Chmod(draft, 0o600), os.Chtimes(draft, now, now), syncPath(draft))
	} else {
		err = copyFile(ctx, draft, path, size)
	}
	if err == nil {
		err = os.Rename(draft, file)
	}
	// Remove the temporary file even on success, because Rename does nothing if both names link to the
	// same file.
	if err := errors.Join(err, remove(draft)); err != nil {
		return err
	}
	return syncPath(dir)
}

func (f *folder) makeFolder(dir string) error {
	err := os.Mkdir(dir, 0o700)
	if errors.Is(err, fs.ErrExist) {
		if _, ok := f.durable.Load(dir); ok {
			return nil
		}
	} else if err != nil {
		return err
	}
	if err := syncPath(filepath.Dir(dir)); err != nil {
		return err
	}
	f.durable.Store(dir, nil)
	return nil
}

func copyFile(ctx context.Context, to, from string, size int64) error {
	src, err := os.Open(from)
	if err != nil {
		return err
	}
	defer src.Close()
	dst, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if _, err = io.Copy(dst, &exactReader{src, ctx, size}); err == nil {
		err = dst.Sync()
	}
	return errors.Join(err, dst.Close())
}

func (f *folder) Open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error) {
	if err := checkRange(ctx, name, offset, length); err != nil {
		return nil, err
	}
	file, err := os.Open(f.file(name))
	if errors.Is(err, fs.ErrNotExist) {
		if err = f.present(); err == nil {
			err = ErrNotFound
		}
	}
	if err != nil {
		return nil, fmt.Errorf("open an object: %w", err)
	}
	info, err := file.Stat()
	if err == nil && info.Size() < offset+length {
		err = ErrDamaged
	}
	if err == nil {
		_, err = file.Seek(offset, io.SeekStart)
	}
	if err != nil {
		return nil, fmt.Errorf("open an object: %w", errors.Join(err, file.Close()))
	}
	return &exactReader{file, ctx, length}, nil
}

func (f *folder) Delete(ctx context.Context, name string) error {
	unlock, err := f.lock(ctx, name)
	if err != nil {
		return err
	}
	defer unlock()
	file := f.file(name)
	if err = errors.Join(remove(file+tempSuffix), remove(file)); err == nil {
		// Sync even if the file was missing, because an earlier Delete may have been interrupted before
		// its sync.
		err = syncPath(filepath.Dir(file))
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = f.present()
	}
	if err != nil {
		return fmt.Errorf("delete an object: %w", err)
	}
	return nil
}

func (f *folder) DeleteTenants(ctx context.Context, selected func(tenant string) bool) error {
	tenants, err := os.ReadDir(f.dir)
	for _, e := range tenants {
		if selected(e.Name()) {
			err = errors.Join(err, f.removeTenant(ctx, filepath.Join(f.dir, e.Name())))
		}
	}
	if err = errors.Join(err, syncPath(f.dir)); err != nil {
		return fmt.Errorf("delete a tenant's objects: %w", err)
	}
	return nil
}

// removeTenant removes a tenant's directory one subdirectory at a time, so that ctx can interrupt it.
func (f *folder) removeTenant(ctx context.Context, dir string) error {
	fans, err := os.ReadDir(dir)
	for i := 0; i < len(fans) && err == nil; i++ {
		fan := filepath.Join(dir, fans[i].Name())
		f.durable.Delete(fan)
		err = errors.Join(os.RemoveAll(fan), ctx.Err())
	}
	if err != nil {
		return err
	}
	f.durable.Delete(dir)
	return remove(dir)
}

func (f *folder) List(ctx context.Context, yield func(name string, bytes int64, at time.Time) bool) error {
	err := each(ctx, f.dir, func(tenant string, e fs.DirEntry) error {
		number := e.Name()
		if !e.IsDir() || strings.Trim(number, "0123456789") != "" {
			return nil // lost+found, for example
		}
		return each(ctx, tenant, func(fan string, e fs.DirEntry) error {
			if !e.IsDir() {
				return nil
			}
			return each(ctx, fan, func(file string, e fs.DirEntry) error {
				name := number + "/" + e.Name()
				if !validName.MatchString(name) || f.file(name) != file {
					return nil
				}
				info, err := e.Info()
				if err == nil && !yield(name, info.Size(), info.ModTime()) {
					return fs.SkipAll
				}
				return err
			})
		})
	})
	if err != nil && err != fs.SkipAll {
		return fmt.Errorf("list objects: %w", err)
	}
	return nil
}

// each visits the entries of dir until visit fails. It skips entries that were deleted in the meantime.
func each(ctx context.Context, dir string, visit func(path string, e fs.DirEntry) error) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	for ctx.Err() == nil {
		entries, err := d.ReadDir(listBatch)
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		for _, e := range entries {
			if err := visit(filepath.Join(dir, e.Name()), e); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return ctx.Err()
}

// lock validates an object name and locks it. Writers must be serialized because they share one temporary
// file per name.
func (f *folder) lock(ctx context.Context, name string) (unlock func(), err error) {
	if err := check(ctx, name); err != nil {
		return nil, err
	}
	mine := make(chan struct{})
	for {
		theirs, taken := f.busy.LoadOrStore(name, mine)
		if !taken {
			return func() {
				f.busy.Delete(name)
				close(mine)
			}, nil
		}
		select {
		case <-theirs.(chan struct{}):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (f *folder) file(name string) string {
	tenant, digits, _ := strings.Cut(name, "/")
	return filepath.Join(f.dir, tenant, digits[:fanoutDigits], digits)
}

// present returns an error if the root directory is missing, so that this case is not mistaken for a
// missing object.
func (f *folder) present() error {
	_, err := os.Stat(f.dir)
	return err
}

func remove(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// syncPath fsyncs a file or directory. It is a variable so that tests can observe the order of syncs.
var syncPath = func(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// Path returns the file in which the Folder in dir stores an object.
func Path(dir, name string) string { return (&folder{dir: dir}).file(name) }
