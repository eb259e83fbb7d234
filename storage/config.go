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
)

// ExitFault is the exit code of a process that a storage fault ended.
const ExitFault = 3

// A Config says where a store is and which resources it may use. Only Dir is required.
type Config struct {
	// FS is the file system. Default: the machine's, with a log line for each slow
	// operation.
	FS vfs.FS

	// Dir is the store's directory. It is created if it does not exist. It must contain
	// nothing else.
	Dir string

	// MustExist makes Open fail if there is no store, instead of creating one.
	MustExist bool

	// ReadOnly opens an existing store without changing anything in its directory
	// except the lock file. It is for tools that read a checkpoint or the store of a
	// stopped server. The incarnation of a checkpoint is 0 until it is opened for
	// writing.
	ReadOnly bool

	// Salvage, if set, opens a store read-only even if some of its tables or logs are missing
	// or damaged. It is called for each damaged log. Reading from a damaged table returns an
	// error.
	Salvage func(file string, err error)

	// CacheBytes is the minimum size of the block cache. Default 128 MiB.
	CacheBytes int64

	// MemTableBytes is the size of one memtable, the table in memory that receives the
	// writes. Up to four of them exist while the disk is slow. Default 64 MiB.
	MemTableBytes int64

	// ShortLived says that rows are deleted within seconds, and seldom read. Then they are not compressed, and compactions
	// begin later, when most of what they would copy is gone. 53 → 46 µs a message on three nodes, kith load direct.
	ShortLived bool

	// MaxOpenFiles bounds the table files that are open at the same time. They count
	// against the process's limit of file descriptors, like sockets. Default
	// DefaultMaxOpenFiles.
	MaxOpenFiles int

	// MinFreeBytes is the free disk space below which Low returns true. It has to leave
	// room for what is written within a second, for compactions, and for opening the
	// store again. 0 means no limit.
	MinFreeBytes uint64

	// OpenTimeout is how long Open may take, in addition to the time for reading the
	// logs. Default 30 s.
	OpenTimeout time.Duration

	// CommitTimeout is how long one commit may take. After that the disk counts as
	// stuck, which is a fault. Default 30 s.
	CommitTimeout time.Duration

	// Random provides the secret of a new store (32 bytes) and each incarnation (8
	// bytes). Default crypto/rand; the simulator provides a seeded source.
	Random io.Reader

	// Logger receives what an operator should know. Default slog.Default().
	Logger *slog.Logger

	// Fatal is called with the first fault: the disk has failed or its content is
	// damaged, and the process must end. Default: log the fault and exit with
	// ExitFault. If Fatal returns, nothing can be committed any more, and Close changes
	// nothing.
	Fatal func(error)

	scratch bool                  // its rows can be computed again, so the log asks nothing of the operator
	without []string              // names of tables that are read as if they were empty
	secret  [secretBytes]byte     // of a new store; if zero, it is read from Random
	tune    func(*pebble.Options) // nil except in benchmarks, which try other options
}

// DefaultMaxOpenFiles is exported for callers that calculate how many file descriptors
// the process needs. 1,000 table files hold some tens of gigabytes.
const DefaultMaxOpenFiles = 1000

// Defaults of Config.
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
			logger.Error("the store has failed; the process exits", "err", err)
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
// BenchmarkCommit, BenchmarkGet and BenchmarkScan.
const (
	memTables       = 4  // before writes stop, so that a burst can outlast a slow flush
	bloomBitsPerKey = 10 // 1 % false positives
	l0Compaction    = 4  // sublevels of L0 that start a compaction
	l0ShortLived    = 16 // the same with Config.ShortLived
	l0StopWrites    = 24 // sublevels of L0 that stop writes
	minCompactions  = 1
	maxCompactions  = 2 // both cores, when compactions are behind
)

// pebbleOptions returns the options for Pebble. Values are stored together with their
// keys: separating them triples the cost of reading small rows.
func (d *DB) pebbleOptions(fresh bool) *pebble.Options {
	o := &pebble.Options{
		FS:   d.files,
		Lock: d.lock,

		// Pebble subtracts the memory of its memtables from the cache. Without the
		// addition, two memtables would leave 16 KiB of a cache of 128 MiB, and a Get
		// of a missing key would cost 70 µs instead of 10.
		CacheSize: d.cfg.CacheBytes + memTables*d.cfg.MemTableBytes,

		MemTableSize:                uint64(d.cfg.MemTableBytes),
		MemTableStopWritesThreshold: memTables,
		MaxOpenFiles:                d.cfg.MaxOpenFiles,
		L0CompactionThreshold:       l0Compaction,
		L0StopWritesThreshold:       l0StopWrites,
		CompactionConcurrencyRange:  func() (int, int) { return minCompactions, maxCompactions },

		// A manifest is replaced as soon as most of it is about tables that are gone. It has their
		// first and last keys, and Purge has no other way to get rid of it.
		MaxManifestFileSize: 1,

		// An existing store keeps its format. Raising it cannot be undone, so an
		// operator has to decide it; an upgrade of the program must not do it.
		FormatMajorVersion: pebble.FormatMinSupported,
		ErrorIfNotExists:   !fresh,
		ReadOnly:           d.cfg.ReadOnly,

		DisableConsistencyCheck: d.cfg.Salvage != nil,

		EventListener: d.listener(),
		Logger:        pebbleLog{d},
	}
	if d.cfg.FS == nil {
		o.WithFSDefaults() // logs slow operations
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
