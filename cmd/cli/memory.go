package cli

import (
	"bytes"
	"io/fs"
	"math"
	"path"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"time"

	"kith/actors/host"
	"kith/gateway/files"
)

const (
	// gcPercent is how much garbage may accumulate, in percent of the live heap. A message
	// creates 2.5 KB of garbage and the live heap is small, so with Go's default of 100 the
	// garbage collector takes a sixth of a busy server's CPU. 18 → 15 µs per message, kith
	// load direct --spawn; 400 is not better.
	gcPercent = 200
	// goShare is the divisor of the machine's memory for the limit of Go's heap. The other
	// half is for memory that Go does not manage: the store's cache and tables, and the
	// kernel's files and sockets.
	goShare = 2
)

// tuneMemory configures the garbage collector, unless Go's environment variables do.
func tuneMemory(getenv func(string) string, root fs.FS) {
	if getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	if memory := memoryOf(root); getenv("GOMEMLIMIT") == "" && memory > 0 {
		debug.SetMemoryLimit(memory / goShare)
	}
}

const (
	// calmEvery is the time between two checks whether the server is idle, and calmTicks the
	// necessary number of positive ones in a row. After 5 s, entities that were loaded for a
	// moment are unloaded again.
	calmEvery = 2500 * time.Millisecond
	calmTicks = 2
	// calmBytes is the most that an idle server allocates between two checks. 2 MiB: the pings
	// of 10,000 silent clients, or some hundred messages.
	calmBytes = 2 << 20
	// busyBytes is how much must have been allocated since the last collection to make another
	// one useful: 16 MiB.
	busyBytes = 16 << 20
)

// A calm decides when to return memory to the system after a busy time. Otherwise Go only
// collects garbage when the heap has tripled, or after two minutes, so that it stays large
// after everybody has reconnected. For 15,000 silent connections it lowered the memory of
// each from 4.3-5.7 to 2.7-3.0 KiB (kith load idle --spawn).
type calm struct {
	allocated, collected uint64 // total allocated bytes at the last check and at the last collection
	ticks                int    // number of checks in a row at which the server was idle
}

// look takes the total of allocated bytes, and reports whether it is time to collect.
func (c *calm) look(allocated uint64) bool {
	if allocated-c.allocated > calmBytes {
		c.ticks = 0
	} else {
		c.ticks++
	}
	c.allocated = allocated
	if c.ticks < calmTicks || allocated-c.collected < busyBytes {
		return false
	}
	c.collected = allocated
	return true
}

// giveBack returns unused memory to the system, until stop is closed.
func giveBack(stop <-chan struct{}) {
	tick := time.NewTicker(calmEvery)
	defer tick.Stop()
	allocs := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	for c := (calm{}); ; {
		select {
		case <-stop:
			return
		case <-tick.C:
		}
		if metrics.Read(allocs); c.look(allocs[0].Value.Uint64()) {
			debug.FreeOSMemory()
		}
	}
}

// fit reduces the defaults to the size of the memory; 0: unknown. Configured values are not
// changed. With 512 MiB a server has 64 MiB of cache, 32 MiB of tables, 256 MiB for Go's
// heap, and the rest for the kernel.
func (c *Config) fit(memory int64) {
	if memory <= 0 {
		return
	}
	c.Storage.CacheBytes = max(minStoreBytes, min(c.Storage.CacheBytes, memory/cacheShare))
	c.Storage.MemTableBytes = max(minStoreBytes, min(c.Storage.MemTableBytes, memory/memTableShare))
	c.Files.MemoryBytes = max(files.LeastMemoryBytes, min(c.Files.MemoryBytes, memory/goShare/2))
	c.MaxConnections = max(1, min(c.MaxConnections, int(memory/connectionBytes)))
	c.MaxUnauthenticated = min(c.MaxUnauthenticated, c.MaxConnections)
}

// unreleasedBytes returns the limit for rows that wait for the disk; 0: the host's default.
// They take about three times as much memory.
func unreleasedBytes(memory int64) int64 {
	if memory <= 0 {
		return 0
	}
	return min(host.DefaultMaxUnreleasedBytes, memory/unreleasedShare)
}

// Divisors of the machine's memory that limit the defaults. They matter below 4 GiB.
const (
	cacheShare      = 8
	memTableShare   = 64 // of which there are four
	unreleasedShare = 16
	// connectionBytes is the memory of a busy connection, including the kernel's buffers.
	connectionBytes = 64 << 10
)

// memoryOf returns the memory that the process may use, in bytes: the smallest limit of the
// machine, its cgroup and the parents of that. 0: unknown.
func memoryOf(root fs.FS) int64 {
	least := int64(math.MaxInt64)
	for _, name := range limitFiles(root) {
		if text, err := fs.ReadFile(root, name); err == nil {
			if n, err := strconv.ParseInt(string(bytes.TrimSpace(text)), 10, 64); err == nil && n > 0 {
				least = min(least, n) // If it cannot be parsed, it is "max".
			}
		}
	}
	if text, err := fs.ReadFile(root, "proc/meminfo"); err == nil {
		for line := range bytes.Lines(text) {
			if f := bytes.Fields(line); len(f) == 3 && string(f[0]) == "MemTotal:" {
				if kib, err := strconv.ParseInt(string(f[1]), 10, 64); err == nil && kib > 0 {
					least = min(least, kib<<10)
				}
			}
		}
	}
	if least == math.MaxInt64 {
		return 0
	}
	return least
}

// limitFiles returns the files with memory limits: of the process's cgroup and of all its
// parents. There may be files of both versions of cgroups.
func limitFiles(root fs.FS) (names []string) {
	add := func(mount, group, file string) {
		for group = path.Join("/", group); ; group = path.Dir(group) {
			names = append(names, path.Join(mount, group, file))
			if group == "/" {
				return
			}
		}
	}
	const mount, old, unified = "sys/fs/cgroup", "memory.limit_in_bytes", "memory.max"
	add(mount, "/", unified)
	add(mount+"/memory", "/", old)
	text, err := fs.ReadFile(root, "proc/self/cgroup")
	if err != nil {
		return names
	}
	for line := range strings.Lines(string(text)) { // As in "4:memory:/a/b", or "0::/a/b".
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		switch {
		case len(parts) < 3:
		case parts[1] == "":
			add(mount, parts[2], unified)
		case slices.Contains(strings.Split(parts[1], ","), "memory"):
			add(mount+"/memory", parts[2], old)
		}
	}
	return names
}
