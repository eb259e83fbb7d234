package storage

import (
	"crypto/rand"
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/keyring"
)

// ExitFault is the process exit code after a fatal storage error.
const ExitFault = 3

// Config specifies a store's location and resource limits. Only Dir is required.
type Config struct {
	// FS is the file system. It defaults to the operating system's, with logging of slow operations.
	FS vfs.FS

	// Dir is the store's directory. It is created if it does not exist. It must contain
	// nothing else.
	Dir string

	// Keys encrypts the store. It must be nil for an existing store that is not encrypted.
	Keys *keyring.Keyring

	// MustExist makes Open fail if there is no store, instead of creating one.
	MustExist bool

	// ReadOnly opens an existing store without changing anything in its directory
	// except the lock file. It is for tools that read a checkpoint or the store of a
	// stopped server. The incarnation of a checkpoint is 0 until it is opened for
	// writing.
	ReadOnly bool

	// Salvage, if set, opens the store read-only even if SSTables or write-ahead log (WAL) files are
	// missing or corrupted. It is called for each corrupted WAL file. Reads from a corrupted SSTable
	// return an error.
	Salvage func(file string, err error)

	// CacheBytes is the minimum size of the block cache. The default is 128 MiB.
	CacheBytes int64

	// RowCacheBytes is the size of the cache of recently read rows, on the Go heap. Zero disables it.
	RowCacheBytes int64

	// MemTableBytes is the size of one memtable. Up to four memtables exist when flushes fall behind. The
	// default is 64 MiB.
	MemTableBytes int64

	// ShortLived tunes the store for rows that are rarely read and are deleted within seconds. It disables
	// compression and delays compactions until most rows are already deleted. On three nodes under `kith
	// load direct`, this cut the cost per message from 53 to 46 µs.
	ShortLived bool

	// MaxOpenFiles limits the number of open SSTables, which count toward the process's file descriptor
	// limit. The default is DefaultMaxOpenFiles.
	MaxOpenFiles int

	// MinFreeBytes is the free disk space below which Low returns true. It must cover one second of
	// writes, compactions, and reopening the store. Zero disables the check.
	MinFreeBytes uint64

	// OpenTimeout is how long Open may take, in addition to the time allowed for WAL replay. The default
	// is 30 seconds.
	OpenTimeout time.Duration

	// CommitTimeout is how long a commit may take before it is treated as a fatal disk stall. The default
	// is 30 seconds.
	CommitTimeout time.Duration

	// Random is the source of a new store's secret (32 bytes) and of each incarnation (8 bytes). It
	// defaults to crypto/rand; simulations use a seeded source.
	Random io.Reader

	// Logger receives messages for the operator. It defaults to slog.Default().
	Logger *slog.Logger

	// Fatal is called on the first fault, which is a disk error that the process cannot survive. By
	// default it logs the error and exits with ExitFault. If Fatal returns, all further commits fail and
	// Close does nothing.
	Fatal func(error)

	scratch bool                  // the data can be rebuilt, so corruption needs no operator action
	without []string              // SSTables to treat as empty
	secret  [secretBytes]byte     // secret for a new store; read from Random if zero
	tune    func(*pebble.Options) // lets benchmarks override options
}

// DefaultMaxOpenFiles is the default for Config.MaxOpenFiles. It is enough for tens of gigabytes of
// SSTables.
const DefaultMaxOpenFiles = 1000

const (
	defaultCacheBytes    = 128 << 20
	defaultMemTableBytes = 64 << 20
	defaultOpenTimeout   = 30 * time.Second
	defaultCommitTimeout = 30 * time.Second
)

func (c *Config) setDefaults() {
	c.ReadOnly = c.ReadOnly || c.Salvage != nil
	c.MustExist = c.MustExist || c.ReadOnly
	setDefault(&c.CacheBytes, defaultCacheBytes)
	setDefault(&c.MemTableBytes, defaultMemTableBytes)
	setDefault(&c.MaxOpenFiles, DefaultMaxOpenFiles)
	setDefault(&c.OpenTimeout, defaultOpenTimeout)
	setDefault(&c.CommitTimeout, defaultCommitTimeout)
	if c.Random == nil {
		c.Random = rand.Reader
	}
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	if c.Fatal == nil {
		logger := c.Logger
		c.Fatal = func(err error) {
			logger.Error("fatal storage error; exiting", "err", err)
			os.Exit(ExitFault)
		}
	}
}

// setDefault sets *v if it is zero.
func setDefault[T comparable](v *T, to T) {
	var zero T
	if *v == zero {
		*v = to
	}
}

// Tuning for two cores and small rows. Measured on a 2-core machine with
// BenchmarkCommit, BenchmarkGet and BenchmarkScan. Level sizes and the block format keep Pebble's defaults: in
// BenchmarkLevels, no variant saves more than about 1 µs per message without slower reads or more memory.
const (
	memTables       = 4  // memtables before writes stall; absorbs bursts during a slow flush
	bloomBitsPerKey = 10 // 1% false positives
	l0Compaction    = 4  // L0 sublevels that trigger a compaction
	l0ShortLived    = 16 // replaces l0Compaction if Config.ShortLived is set
	l0StopWrites    = 24 // L0 sublevels that stall writes
	minCompactions  = 1
	maxCompactions  = 2 // both cores, when compactions are behind
)

// pebbleOptions returns the options for Pebble. Value separation stays off, because it triples the cost of
// reading small rows, and Pebble does not detect a missing value file at startup. All levels of the main store are
// compressed: compressing only the last one saves a tenth of the CPU time, but writes a third more.
func (d *DB) pebbleOptions(fresh bool) *pebble.Options {
	o := &pebble.Options{
		FS:   d.files,
		Lock: d.lock,

		// Pebble charges memtables to the block cache, so add their size. Otherwise two memtables would
		// leave only 16 KiB of a 128 MiB cache, and a Get of a missing key would take 70 µs instead of 10.
		CacheSize: d.cfg.CacheBytes + memTables*d.cfg.MemTableBytes,

		MemTableSize:                uint64(d.cfg.MemTableBytes),
		MemTableStopWritesThreshold: memTables,
		MaxOpenFiles:                d.cfg.MaxOpenFiles,
		L0CompactionThreshold:       l0Compaction,
		L0StopWritesThreshold:       l0StopWrites,
		CompactionConcurrencyRange:  func() (int, int) { return minCompactions, maxCompactions },

		// Rotate the manifest as soon as it mostly describes deleted SSTables. It contains their first and
		// last keys, and rotation is the only way for Purge to remove those keys.
		MaxManifestFileSize: 1,

		// Keep an existing store's format. A format upgrade is irreversible, so it must be the operator's
		// decision and not a side effect of upgrading Kith.
		FormatMajorVersion: pebble.FormatMinSupported,
		ErrorIfNotExists:   !fresh,
		ReadOnly:           d.cfg.ReadOnly,

		DisableConsistencyCheck: d.cfg.Salvage != nil,

		EventListener: d.listener(),
		Logger:        pebbleLog{d},
	}
	if d.cfg.FS == nil && !d.cfg.scratch {
		o.WithFSDefaults() // Logs slow operations, at the cost of three tickers. A Scratch is on its main store's disk.
	}
	if fresh {
		o.FormatMajorVersion = pebble.FormatNewest
	}
	o.Experimental.CompactionScheduler = d.pacer
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = bloom.FilterPolicy(bloomBitsPerKey)
	}
	if d.cfg.ShortLived {
		o.L0CompactionThreshold = l0ShortLived
		o.ApplyCompressionSettings(func() pebble.DBCompressionSettings { return pebble.DBCompressionNone })
	}
	if d.cfg.tune != nil {
		d.cfg.tune(o)
	}
	return o
}
