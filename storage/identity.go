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

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/keyring"
)

// FormatVersion is the version of the on-disk format, covering both rows and files. Open rejects any other
// version. Renaming a method requires a new version, because outbox and timer rows store method names.
const FormatVersion = 5

// Errors returned by Open. Their messages are written for operators.
var (
	ErrInUse             = errors.New("the store is already open; stop the process that is using it")
	ErrForeign           = errors.New("the directory is not empty and is not a store (it has no KITH file); choose an empty directory")
	ErrVersion           = errors.New("the store was written by a different version of kith; use that version, or start with an empty data directory")
	ErrDamaged           = errors.New("the store is corrupted; run kith verify for details, and kith restore to restore a backup or salvage the readable data")
	ErrIncompleteRestore = errors.New("a restore into this directory was interrupted; run it again")
	ErrMissing           = errors.New("no store found")
	ErrFull              = errors.New("the disk is full; free some space first")
	ErrStuck             = errors.New("the disk is not responding")
)

// A directory is a store if it contains identityFile. During creation it contains creationMarker instead,
// which means that its other files hold no acknowledged data and may be deleted. The two files distinguish
// a store that has lost its data from a store that was never completed.
const (
	identityFile   = "KITH"
	creationMarker = "KITH.birth"
)

// TempSuffix is appended to the name of an identity file or a copied store's directory until it is
// complete and durable.
const TempSuffix = ".draft"

// maxIdentityBytes limits how much of an identity file is read. A typical file is 200 bytes, plus 40 for
// each of about ten manifest and WAL files.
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

// checkIncompleteRestore returns ErrIncompleteRestore if an interrupted copy left a temporary directory
// for cfg.Dir or its parent. This prevents an empty store from being created in place of the copy.
func checkIncompleteRestore(cfg *Config, disk vfs.FS) error {
	if _, err := disk.Stat(disk.PathJoin(cfg.Dir, identityFile)); err == nil || cfg.MustExist {
		return nil
	}
	dir := disk.PathJoin(cfg.Dir)
	for _, draft := range []string{dir + TempSuffix, disk.PathDir(dir) + TempSuffix} {
		if _, err := disk.Stat(draft); err == nil {
			return fmt.Errorf("%w, or delete the incomplete copy in %s", ErrIncompleteRestore, draft)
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
	var parents []string // parents of the missing directories, innermost first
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

// locker opens a read-only store without creating its lock file if that is impossible. Backups are often kept on a
// read-only file system, or belong to another user.
type locker struct {
	vfs.FS
	readOnly bool
}

func (l locker) Lock(name string) (io.Closer, error) {
	lock, err := l.FS.Lock(name)
	switch {
	case l.readOnly && errors.Is(err, syscall.EROFS):
		return io.NopCloser(nil), nil
	case l.readOnly && errors.Is(err, fs.ErrPermission) && errors.As(err, new(*fs.PathError)): // See explainLock.
		return l.lockShared(name)
	}
	return lock, err
}

// lockShared takes a read lock, which needs no write permission but still fails if a server has the store open.
func (l locker) lockShared(name string) (io.Closer, error) {
	f, err := l.Open(name)
	if err != nil { // A server's lock file is as readable as the rest of its store.
		return io.NopCloser(nil), nil
	}
	if err := syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_RDLCK}); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// explainLock returns ErrInUse if the lock is already held. A held lock yields a bare errno from fcntl,
// whereas a failure to create the lock file yields a PathError.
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
	is, err := isStore(cfg, disk)
	if err != nil {
		return err
	}
	if is {
		if dir.found, err = readIdentity(disk, disk.PathJoin(cfg.Dir, identityFile)); err != nil {
			return err
		}
		if err := checkKeys(disk, cfg.Dir); err != nil {
			return err
		}
	}
	// Check the space after the keys, because it may delete the reserve.
	if !cfg.ReadOnly { // A read-only store replays its WAL in memory, so it needs no space.
		if err := checkSpace(cfg, disk); err != nil {
			return err
		}
	}
	if is {
		if dir.found.copied && dir.found.incarnation != 0 && !cfg.ReadOnly {
			if !cfg.scratch { // The copy may be older than what clients have already received.
				cfg.Logger.Warn("store was copied or restored; clients must resync", "dir", cfg.Dir)
			}
			dir.found.incarnation = 0
		}
		if err := checkFiles(disk, cfg.Dir, dir.found, cfg.Salvage); err != nil || cfg.ReadOnly {
			return err
		}
		return remove(disk, disk.PathJoin(cfg.Dir, creationMarker))
	}
	dir.fresh = true
	dir.found = identity{format: FormatVersion, secret: cfg.secret}
	return beginCreation(cfg, disk)
}

// beginCreation writes the creation marker and deletes any leftovers from an interrupted attempt, because
// Pebble may be unable to open its own incomplete files.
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

// isStore reports whether the directory contains a store. It returns an error if there is no store and
// creating one is not allowed.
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

// allowedInNewStore reports whether a file may already exist in the directory of a new store. This covers
// the lock file, this package's own files, and a mount point's lost+found.
func allowedInNewStore(name string) bool {
	return name == "LOCK" || name == "lost+found" || name == creationMarker || name == reserveFile ||
		name == creationMarker+TempSuffix || name == identityFile+TempSuffix
}

// checkSpace returns ErrFull if there is too little space to open the store, even after deleting the
// reserve file. On a full disk, Pebble would retry flushing the replayed WAL forever.
func checkSpace(cfg *Config, disk vfs.FS) error {
	for _, last := range []bool{false, true} {
		usage, err := disk.GetDiskUsage(cfg.Dir)
		if errors.Is(err, vfs.ErrUnsupported) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("check free disk space: %w", err)
		}
		need := cfg.openingBytes()
		if usage.AvailBytes >= need {
			return nil
		}
		if last {
			return fmt.Errorf("%w: %d bytes are free, but opening the store requires %d", ErrFull, usage.AvailBytes, need)
		}
		if err := remove(disk, disk.PathJoin(cfg.Dir, reserveFile)); err != nil {
			return err
		}
	}
	return nil
}

// finishIdentity writes the identity file once all other files are durable. It generates the secret for a
// new store, and an incarnation for a new or restored store.
func (d *DB) finishIdentity() error {
	if err := d.files.randomizeIdentity(d.cfg.Random); err != nil {
		return err
	}
	if err := d.files.persist(); err != nil {
		return err
	}
	return remove(d.cfg.disk(), d.cfg.disk().PathJoin(d.cfg.Dir, creationMarker))
}

// randomizeIdentity generates the secret and the incarnation if they are not set.
func (f *trackingFS) randomizeIdentity(random io.Reader) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	id := &f.id
	if id.secret == ([secretBytes]byte{}) {
		if _, err := io.ReadFull(random, id.secret[:]); err != nil {
			return fmt.Errorf("generate a secret: %w", err)
		}
	}
	if id.incarnation == 0 {
		var b [8]byte
		if _, err := io.ReadFull(random, b[:]); err != nil {
			return fmt.Errorf("generate an incarnation: %w", err)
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
//	format 5
//	contract 2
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
	contract    uint32 // see DB.RaiseContract
	incarnation uint64 // zero until the next Open generates one
	secret      [secretBytes]byte
	place       fileID
	copied      bool           // the file is not at its recorded place; not persisted
	key         keyring.ID     // the data key that sealed the file; not persisted
	files       []syncedPrefix // durable prefix of each manifest and WAL file
}

// secretBytes is the length of the store's random secret.
const secretBytes = 32

// mark returns the marker that starts a group's WAL record. It is a hash, so that old WAL files do not
// reveal the secret.
func (id *identity) mark() []byte {
	sum := sha256.Sum256(append([]byte("mark of groups "), id.secret[:]...))
	return sum[:16]
}

// fileID identifies the directory and file in which the identity was written, so that a copy can be
// detected. The zero value means unknown.
type fileID struct{ dir, file uint64 }

// fileIDOf returns the fileID of the open file f in dir.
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

// birthTime returns a file's creation time, which cannot be set and so distinguishes the file from its
// copies. If the file system does not record creation times, it returns the inode number. That is less
// reliable, because a copy that replaces a deleted directory often reuses its inodes.
func birthTime(f vfs.File) (uint64, error) {
	if at, ok := statBirthTime(int(f.Fd())); ok {
		return at, nil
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
	b := fmt.Appendf(nil, "kith store\nformat %d\n", id.format)
	if id.contract != 0 {
		b = fmt.Appendf(b, "%s%d\n", contractPrefix, id.contract)
	}
	b = fmt.Appendf(b, "incarnation %016x\nsecret %x\nplace %d %d\n", id.incarnation, id.secret, id.place.dir, id.place.file)
	for _, f := range id.files {
		b = fmt.Appendf(b, "file %s %d %08x\n", f.name, f.bytes, f.sum)
	}
	return withChecksum(b)
}

func withChecksum(b []byte) []byte {
	return fmt.Appendf(b, "crc32c %08x\n", crc32.Checksum(b, castagnoli))
}

// identityBody returns the lines between the format and the checksum. It verifies the checksum first, so
// that a flipped bit is reported as corruption and not as a version mismatch.
func identityBody(b []byte) ([]byte, error) {
	cut := bytes.LastIndex(b, []byte("crc32c "))
	if cut < 0 || string(b[cut:]) != fmt.Sprintf("crc32c %08x\n", crc32.Checksum(b[:cut], castagnoli)) {
		return nil, fmt.Errorf("%w: the %s file has a checksum mismatch", ErrDamaged, identityFile)
	}
	in := bytes.NewBuffer(b[:cut])
	format := uint64(0)
	if _, err := fmt.Fscanf(in, "kith store\nformat %d\n", &format); err != nil {
		return nil, fmt.Errorf("%w: cannot parse the %s file: %w", ErrDamaged, identityFile, err)
	}
	if format != FormatVersion {
		return nil, fmt.Errorf("%w: the store has format %d, but this version requires format %d", ErrVersion, format, FormatVersion)
	}
	return in.Bytes(), nil
}

// parseIdentity is the inverse of encode.
func parseIdentity(b []byte) (id identity, err error) {
	body, err := identityBody(b)
	if err != nil {
		return id, err
	}
	if id.contract, body, err = cutContract(body); err != nil {
		return id, err
	}
	id.format = FormatVersion
	in := bytes.NewReader(body)
	secret := []byte(nil)
	_, err = fmt.Fscanf(in, "incarnation %x\nsecret %x\nplace %d %d\n", &id.incarnation, &secret, &id.place.dir, &id.place.file)
	for copy(id.secret[:], secret); err == nil && in.Len() > 0; {
		var f syncedPrefix
		_, err = fmt.Fscanf(in, "file %s %d %x\n", &f.name, &f.bytes, &f.sum)
		id.files = append(id.files, f)
	}
	if err != nil {
		return id, fmt.Errorf("%w: the %s file is intact but has an unknown format: %w", ErrVersion, identityFile, err)
	}
	return id, nil
}

// CheckFormat returns an error that wraps ErrVersion or ErrNewer if dir holds a store of another format.
// It writes nothing. A missing or damaged store is left for Open to report.
func CheckFormat(dir string) error {
	if err := checkFormat(vfs.Default, dir); err != nil {
		return fmt.Errorf("cannot use the store in %s: %w", dir, err)
	}
	return nil
}

func checkFormat(disk vfs.FS, dir string) error {
	if _, err := readIdentity(disk, disk.PathJoin(dir, identityFile)); errors.Is(err, ErrVersion) || errors.Is(err, ErrNewer) {
		return err
	}
	return nil
}

func readIdentity(disk vfs.FS, path string) (identity, error) {
	disk, keys := unwrapEncryption(disk)
	f, err := disk.Open(path)
	if err != nil {
		return identity{}, err
	}
	b, err := io.ReadAll(io.LimitReader(f, maxIdentityBytes))
	here, placeErr := fileIDOf(disk, disk.PathDir(path), f)
	if err = errors.Join(err, placeErr, f.Close()); err != nil {
		return identity{}, err
	}
	id, err := unsealIdentity(b, keys)
	id.copied = id.place != here
	return id, err
}

// writeIdentity atomically and durably writes id to the named file in dir.
func writeIdentity(disk vfs.FS, dir, name string, id identity) error {
	disk, keys := unwrapEncryption(disk)
	path := disk.PathJoin(dir, name)
	f, err := disk.Create(path+TempSuffix, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	if id.place, err = fileIDOf(disk, dir, f); err == nil {
		_, err = f.Write(sealIdentity(id, keys))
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
