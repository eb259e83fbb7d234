package config

import (
	"bytes"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"kith.example/actors/host"
	"kith.example/internal/service/files"
)

// GoShare limits the Go heap to 1/GoShare of available memory. The rest is left for the store's block
// cache and memtables, and for the kernel's page cache and socket buffers.
const GoShare = 2

// fitToMemory scales the defaults down to fit memory, in bytes. Zero means unknown. It runs before
// configured values are applied. For example, 512 MiB allows a 64 MiB cache, 32 MiB of memtables and a 256
// MiB Go heap, leaving the rest for the kernel.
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

// memTableBytesPerCore sizes the write buffers by the load that a machine can carry. Two of them are always in memory.
const memTableBytesPerCore = 8 << 20

// fitToCores scales the defaults down on a machine with few cores.
func (c *Config) fitToCores(cores int) {
	c.Storage.MemTableBytes = min(c.Storage.MemTableBytes, int64(cores)*memTableBytesPerCore)
}

// UnreleasedBytes returns the size limit for uncommitted rows, which use about three times their size in
// memory. If memory is unknown, it returns 0 to select the host's default.
func UnreleasedBytes(memory int64) int64 {
	if memory <= 0 {
		return 0
	}
	return min(host.DefaultMaxUnreleasedBytes, memory/unreleasedShare)
}

// LoadedBytes returns the memory limit for loaded entities. If memory is unknown, it returns 0 to select
// the host's default.
func LoadedBytes(memory int64) int64 { return max(0, memory/loadedShare) }

// Each default is capped at available memory divided by its share. Most caps take effect only below 4 GiB.
const (
	cacheShare      = 8
	memTableShare   = 64 // per memtable; there can be four
	unreleasedShare = 16
	loadedShare     = 8 // applies at any memory size
	// connectionBytes is the memory of a busy connection, including the kernel's buffers.
	connectionBytes = 64 << 10
)

// MemoryOf returns the memory available to the process in bytes, or 0 if unknown. This is the minimum of
// physical memory and the limits of the process's cgroup and its ancestors.
func MemoryOf(root fs.FS) int64 {
	least := int64(math.MaxInt64)
	for _, name := range limitFiles(root) {
		if text, err := fs.ReadFile(root, name); err == nil {
			if n, err := strconv.ParseInt(string(bytes.TrimSpace(text)), 10, 64); err == nil && n > 0 {
				least = min(least, n) // An unlimited cgroup contains "max" and is skipped.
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

// limitFiles returns the possible memory limit files of the process's cgroup and its ancestors, for both
// cgroup v1 and v2.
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
	for line := range strings.Lines(string(text)) { // For example, "4:memory:/a/b" or "0::/a/b".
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
