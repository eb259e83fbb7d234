package storage

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sys/unix"
)

// FormatVersion is the format of a store, its rows and its files. A store of another
// format is refused. Outbox and timer rows store method names, so renaming a method changes it.
const FormatVersion = 3

// These errors say why a directory is refused, and what to do.
var (
	ErrInUse             = errors.New("it is already open, in another process or in this one; stop that one first")
	ErrForeign           = errors.New("the directory is not a store, because it has no file KITH, and it is not empty; choose an empty one")
	ErrVersion           = errors.New("it was written by a different version of this program; use that version, or start with an empty data folder")
	ErrDamaged           = errors.New("the store is damaged; kith verify shows the damage, kith restore replaces the store by a backup or saves what is left")
	ErrIncompleteRestore = errors.New("a restore into it was interrupted; run it again")
	ErrMissing           = errors.New("there is no store")
	ErrFull              = errors.New("the disk is full; free some space first")
	ErrStuck             = errors.New("the disk is stuck")
)

// A directory is a store when it contains identityFile. While a store is being created,
// the directory contains creationMarker instead; its other files are then incomplete,
// contain no acknowledged data, and may be deleted. So a store that has lost its data
// is not mistaken for a new one, and an incomplete one is not reported as damaged.
const (
	identityFile   = "KITH"
	creationMarker = "KITH.birth"
)

// TempSuffix is added to the names of these files, and of a directory into which a
// store is copied, until they are complete and durable.
const TempSuffix = ".draft"

// maxIdentityBytes bounds how much of an identity file is read. It has 200 bytes, and
// 40 for each manifest and log, of which there are about ten.
const maxIdentityBytes = 64 << 10

// directory is a locked directory that is a store or may become one.
type directory struct {
	lock  *pebble.Lock
	fresh bool // the store has to be created, or its creation was interrupted
	found identity
}

// openDir creates cfg.Dir if it does not exist, locks it and checks its content. It
// also checks before it locks, because locking creates a file, which must not happen in
// a foreign directory or in a store of another format.
func openDir(cfg *Config) (*directory, error) {
	disk := cfg.disk()
	if err := checkIncompleteRestore(cfg, disk); err != nil {
		return nil, err
	}
	if err := makeDir(cfg, disk); err != nil {
		return nil, err
	}
	if _, err := isStore(cfg, disk); err != nil {
		return nil, err
	}
	if err := checkFormat(disk, cfg.Dir); err != nil {
		return nil, err
	}
	lock, err := pebble.LockDirectory(cfg.Dir, locker{disk, cfg.ReadOnly})
	if err != nil {
		return nil, explainLock(err)
	}
	dir := &directory{lock: lock}
	if err = dir.inspect(cfg, disk); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return dir, nil
}

// checkIncompleteRestore refuses to create a store where an interrupted copy was to be, or inside a
// parent directory that was to be created with it.
func checkIncompleteRestore(cfg *Config, disk vfs.FS) error {
	if _, err := disk.Stat(disk.PathJoin(cfg.Dir, identityFile)); err == nil || cfg.MustExist {
		return nil
	}
	dir := disk.PathJoin(cfg.Dir)
	for _, draft := range []string{dir + TempSuffix, disk.PathDir(dir) + TempSuffix} {
		if _, err := disk.Stat(draft); err == nil {
			return fmt.Errorf("%w, or delete what is left of it: %s", ErrIncompleteRestore, draft)
		}
	}
	return nil
}

// makeDir creates the directory durably. On the machine's disk it also resolves cfg.Dir
// to its real path: Pebble's lock identifies directories by name, so the same directory
// could otherwise be locked twice under two names.
func makeDir(cfg *Config, disk vfs.FS) error {
	if cfg.FS == nil {
		abs, err := filepath.Abs(cfg.Dir)
		if err != nil {
			return err
		}
		cfg.Dir = abs
	}
	var parents []string // of the missing directories; the nearest comes first
	for path := cfg.Dir; ; path = disk.PathDir(path) {
		_, err := disk.Stat(path)
		if err == nil || path == disk.PathDir(path) {
			break
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		parents = append(parents, disk.PathDir(path))
	}
	if len(parents) > 0 && cfg.MustExist {
		return ErrMissing
	}
	if err := disk.MkdirAll(cfg.Dir, 0o700); err != nil {
		return err
	}
	for _, parent := range parents {
		if err := syncDir(disk, parent); err != nil {
			return err
		}
	}
	if cfg.FS == nil {
		resolved, err := filepath.EvalSymlinks(cfg.Dir)
		if err != nil {
			return err
		}
		cfg.Dir = resolved
	}
	return nil
}

// A locker locks directories. A read-only store on a read-only file system, where
// backups often are, needs no lock.
type locker struct {
	vfs.FS
	readOnly bool
}

func (l locker) Lock(name string) (io.Closer, error) {
	lock, err := l.FS.Lock(name)
	if l.readOnly && errors.Is(err, syscall.EROFS) {
		return io.NopCloser(nil), nil
	}
	return lock, err
}

// explainLock distinguishes a lock that another process holds from a lock file that
// cannot be created. A failed lock is a bare error number of fcntl; a failed creation
// contains the path.
func explainLock(err error) error {
	var path *fs.PathError
	held := errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) ||
		strings.Contains(err.Error(), "lock held by current process")
	if held && !errors.As(err, &path) {
		return ErrInUse
	}
	return fmt.Errorf("lock the directory: %w", err)
}

// inspect reads the identity, or starts to create a new store if there is none.
func (dir *directory) inspect(cfg *Config, disk vfs.FS) error {
	if !cfg.ReadOnly { // A read-only store keeps what it replays in memory.
		if err := checkSpace(cfg, disk); err != nil {
			return err
		}
	}
	is, err := isStore(cfg, disk)
	if err != nil {
		return err
	}
	if is {
		if dir.found, err = readIdentity(disk, disk.PathJoin(cfg.Dir, identityFile)); err != nil {
			return err
		}
		if dir.found.copied && dir.found.incarnation != 0 && !cfg.ReadOnly {
			if !cfg.scratch { // The copy may be older than what clients have already received.
				cfg.Logger.Warn("the store was copied or restored from a copy: clients have to synchronize again", "dir", cfg.Dir)
			}
			dir.found.incarnation = 0
		}
		if err := checkFiles(disk, cfg.Dir, dir.found, cfg.Salvage); err != nil || cfg.ReadOnly {
			return err
		}
		return remove(disk, disk.PathJoin(cfg.Dir, creationMarker))
	}
	dir.fresh, dir.found = true, identity{format: FormatVersion, secret: cfg.secret}
	return beginCreation(cfg, disk)
}

// beginCreation marks the directory as a store that is being created. It then deletes what an
// interrupted attempt has left, because Pebble may not be able to open its own
// incomplete files.
func beginCreation(cfg *Config, disk vfs.FS) error {
	if err := writeIdentity(disk, cfg.Dir, creationMarker, identity{format: FormatVersion}); err != nil {
		return err
	}
	names, err := disk.List(cfg.Dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if allowedInNewStore(name) {
			continue
		}
		if err := disk.Remove(disk.PathJoin(cfg.Dir, name)); err != nil {
			return err
		}
	}
	return syncDir(disk, cfg.Dir)
}

// isStore reports whether the directory is a store. It returns an error if it is
// neither a store nor may become one.
func isStore(cfg *Config, disk vfs.FS) (bool, error) {
	names, err := disk.List(cfg.Dir)
	switch {
	case err != nil:
		return false, err
	case slices.Contains(names, identityFile):
		return true, nil
	case cfg.MustExist:
		return false, ErrMissing
	case slices.Contains(names, creationMarker):
		return false, nil
	}
	foreign := slices.DeleteFunc(names, allowedInNewStore)
	if len(foreign) > 0 {
		slices.Sort(foreign)
		return false, fmt.Errorf("%w: it contains %s", ErrForeign, strings.Join(foreign[:min(3, len(foreign))], ", "))
	}
	return false, nil
}

// allowedInNewStore reports whether a file may be in a directory before it is a store: the lock, the
// files that this package writes, and lost+found, which the root of a file system has.
func allowedInNewStore(name string) bool {
	return name == "LOCK" || name == "lost+found" || name == creationMarker || name == reserveFile ||
		name == creationMarker+TempSuffix || name == identityFile+TempSuffix
}

// checkSpace refuses to open a store on a full disk, where Pebble would retry to flush
// the replayed logs forever. If there is not enough space, it first deletes the
// reserve.
func checkSpace(cfg *Config, disk vfs.FS) error {
	for _, last := range []bool{false, true} {
		usage, err := disk.GetDiskUsage(cfg.Dir)
		if errors.Is(err, vfs.ErrUnsupported) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("measure the disk: %w", err)
		}
		need := cfg.openingBytes()
		if usage.AvailBytes >= need {
			return nil
		}
		if last {
			return fmt.Errorf("%w: %d bytes are free, opening needs %d", ErrFull, usage.AvailBytes, need)
		}
		if err := remove(disk, disk.PathJoin(cfg.Dir, reserveFile)); err != nil {
			return err
		}
	}
	return nil
}

// finishIdentity completes the identity when everything else is durable. A new store gets its
// secret and its incarnation here, and a store made from a checkpoint its new
// incarnation.
func (d *DB) finishIdentity() error {
	if err := d.files.randomizeIdentity(d.cfg.Random); err != nil {
		return err
	}
	if err := d.files.persist(); err != nil {
		return err
	}
	return remove(d.cfg.disk(), d.cfg.disk().PathJoin(d.cfg.Dir, creationMarker))
}

// randomizeIdentity chooses the random values that the identity does not have yet.
func (f *trackingFS) randomizeIdentity(random io.Reader) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	id := &f.id
	if id.secret == ([secretBytes]byte{}) {
		if _, err := io.ReadFull(random, id.secret[:]); err != nil {
			return fmt.Errorf("draw a secret: %w", err)
		}
	}
	if id.incarnation == 0 {
		var b [8]byte
		if _, err := io.ReadFull(random, b[:]); err != nil {
			return fmt.Errorf("draw an incarnation: %w", err)
		}
		id.incarnation = max(1, binary.LittleEndian.Uint64(b[:]))
	}
	return nil
}

// remove deletes a file if it exists.
func remove(disk vfs.FS, path string) error {
	if err := disk.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// identity identifies and describes a store. It is stored as readable text:
//
//	kith store
//	format 3
//	incarnation 00c0ffee00c0ffee
//	secret 5eed…
//	place 1766000000123456789 1766000000987654321
//	file MANIFEST-000007 321 0badcafe
//	file 000006.log 65536 0badcafe
//	crc32c 0badcafe
//
// The first two lines and the last one never change. A newer format may have different
// lines between them.
type identity struct {
	format      uint64
	incarnation uint64 // 0 means that the next Open chooses one
	secret      [secretBytes]byte
	place       fileID
	copied      bool           // the file was not found where it was written; this is not stored
	files       []syncedPrefix // how much of each manifest and log is durable
}

// secretBytes makes the secret impossible to guess.
const secretBytes = 32

// mark returns the bytes with which the store's groups begin in logs. It is a hash, so
// that old logs do not reveal the secret.
func (id *identity) mark() []byte {
	sum := sha256.Sum256(append([]byte("mark of groups "), id.secret[:]...))
	return sum[:16]
}

// fileID identifies the directory and file in which the identity was written, so that a copy can be
// detected. The zero value means unknown.
type fileID struct{ dir, file uint64 }

// fileIDOf returns the place of an open file.
func fileIDOf(disk vfs.FS, dir string, f vfs.File) (p fileID, err error) {
	d, err := disk.OpenDir(dir)
	if err != nil {
		return p, err
	}
	p.dir, err = birthTime(d)
	if err == nil {
		p.file, err = birthTime(f)
	}
	return p, errors.Join(err, d.Close())
}

// birthTime distinguishes a file from all others, and from its copies, by its creation
// time, which no program can set. If the file system does not record that, birth
// returns the inode number. That is less reliable: a copy that replaces a deleted
// directory often gets the same inodes.
func birthTime(f vfs.File) (uint64, error) {
	var x unix.Statx_t
	if unix.Statx(int(f.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_BTIME, &x) == nil && x.Mask&unix.STATX_BTIME != 0 {
		return uint64(x.Btime.Sec)*uint64(time.Second) + uint64(x.Btime.Nsec), nil
	}
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	if sys, ok := info.Sys().(*syscall.Stat_t); ok {
		return sys.Ino, nil
	}
	return 0, nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (id *identity) encode() []byte {
	b := fmt.Appendf(nil, "kith store\nformat %d\nincarnation %016x\nsecret %x\nplace %d %d\n",
		id.format, id.incarnation, id.secret, id.place.dir, id.place.file)
	for _, f := range id.files {
		b = fmt.Appendf(b, "file %s %d %08x\n", f.name, f.bytes, f.sum)
	}
	return fmt.Appendf(b, "crc32c %08x\n", crc32.Checksum(b, castagnoli))
}

// parseIdentity checks the checksum first, so that a flipped bit is reported as damage
// and not as another version.
func parseIdentity(b []byte) (id identity, err error) {
	cut := bytes.LastIndex(b, []byte("crc32c "))
	if cut < 0 || string(b[cut:]) != fmt.Sprintf("crc32c %08x\n", crc32.Checksum(b[:cut], castagnoli)) {
		return id, fmt.Errorf("%w: the file %s has a wrong checksum", ErrDamaged, identityFile)
	}
	in := bytes.NewReader(b[:cut])
	if _, err := fmt.Fscanf(in, "kith store\nformat %d\n", &id.format); err != nil {
		return id, fmt.Errorf("%w: the file %s is not an identity: %w", ErrDamaged, identityFile, err)
	}
	if id.format != FormatVersion {
		return id, fmt.Errorf("%w: the store has format %d, this program reads format %d", ErrVersion, id.format, FormatVersion)
	}
	secret := []byte(nil)
	_, err = fmt.Fscanf(in, "incarnation %x\nsecret %x\nplace %d %d\n", &id.incarnation, &secret, &id.place.dir, &id.place.file)
	for copy(id.secret[:], secret); err == nil && in.Len() > 0; {
		var f syncedPrefix
		_, err = fmt.Fscanf(in, "file %s %d %x\n", &f.name, &f.bytes, &f.sum)
		id.files = append(id.files, f)
	}
	if err != nil {
		return id, fmt.Errorf("%w: the file %s is intact, but has a format that this program does not know: %w", ErrVersion, identityFile, err)
	}
	return id, nil
}

// CheckFormat returns an error that wraps ErrVersion if dir holds a store of another format.
// It writes nothing. A missing or damaged store is left for Open to report.
func CheckFormat(dir string) error {
	if err := checkFormat(vfs.Default, dir); err != nil {
		return fmt.Errorf("cannot use the store in %s: %w", dir, err)
	}
	return nil
}

func checkFormat(disk vfs.FS, dir string) error {
	if _, err := readIdentity(disk, disk.PathJoin(dir, identityFile)); errors.Is(err, ErrVersion) {
		return err
	}
	return nil
}

func readIdentity(disk vfs.FS, path string) (identity, error) {
	f, err := disk.Open(path)
	if err != nil {
		return identity{}, err
	}
	b, err := io.ReadAll(io.LimitReader(f, maxIdentityBytes))
	here, placeErr := fileIDOf(disk, disk.PathDir(path), f)
	if err = errors.Join(err, placeErr, f.Close()); err != nil {
		return identity{}, err
	}
	id, err := parseIdentity(b)
	id.copied = id.place != here
	return id, err
}

// writeIdentity durably replaces a file of dir by id. Readers always see a complete
// file, the old or the new one.
func writeIdentity(disk vfs.FS, dir, name string, id identity) error {
	path := disk.PathJoin(dir, name)
	f, err := disk.Create(path+TempSuffix, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	if id.place, err = fileIDOf(disk, dir, f); err == nil {
		_, err = f.Write(id.encode())
	}
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := disk.Rename(path+TempSuffix, path); err != nil {
		return err
	}
	return syncDir(disk, dir)
}

func syncDir(disk vfs.FS, dir string) error {
	f, err := disk.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
