package config

import (
	"bytes"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"kith/actors/host"
	"kith/internal/service/files"
)

// GoShare is the divisor of the machine's memory for the limit of Go's heap. The other
// half is for memory that Go does not manage: the store's cache and tables, and the
// kernel's files and sockets.
const GoShare = 2

// fitToMemory reduces the defaults to the size of the memory; 0: unknown. Configured values are not
// changed. With 512 MiB a server has 64 MiB of cache, 32 MiB of tables, 256 MiB for Go's
// heap, and the rest for the kernel.
func (c *Config) fitToMemory(memory int64) {
	if memory <= 0 {
		return
	}
	c.Storage.CacheBytes = max(minStoreBytes, min(c.Storage.CacheBytes, memory/cacheShare))
	c.Storage.MemTableBytes = max(minStoreBytes, min(c.Storage.MemTableBytes, memory/memTableShare))
	c.Files.MemoryBytes = max(files.MinMemoryBytes, min(c.Files.MemoryBytes, memory/GoShare/2))
	c.MaxConnections = max(1, min(c.MaxConnections, int(memory/connectionBytes)))
	c.MaxUnauthenticated = min(c.MaxUnauthenticated, c.MaxConnections)
}

// UnreleasedBytes returns the limit for rows that wait for the disk; 0: the host's default.
// They take about three times as much memory.
func UnreleasedBytes(memory int64) int64 {
	if memory <= 0 {
		return 0
	}
	return min(host.DefaultMaxUnreleasedBytes, memory/unreleasedShare)
}

// LoadedBytes returns the limit for the entities in memory; 0: the host's default.
func LoadedBytes(memory int64) int64 { return max(0, memory/loadedShare) }

// Divisors of the machine's memory that limit the defaults. They matter below 4 GiB.
const (
	cacheShare      = 8
	memTableShare   = 64 // of which there are four
	unreleasedShare = 16
	loadedShare     = 8 // on every machine
	// connectionBytes is the memory of a busy connection, including the kernel's buffers.
	connectionBytes = 64 << 10
)

// MemoryOf returns the memory that the process may use, in bytes: the smallest limit of the
// machine, its cgroup and the parents of that. 0: unknown.
func MemoryOf(root fs.FS) int64 {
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
