// Package gctune adapts the garbage collector to the server's memory and load.
package gctune

import (
	"io/fs"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"kith.example/internal/config"
)

// Unless GOGC is set, it follows the load, so that a busy server saves CPU time and a quiet one saves memory.
const (
	// maxGCPercent cuts a message's CPU time from 18 to 15 µs, compared with 100 (kith load direct --spawn). 400 is no better.
	maxGCPercent = 200
	// At 50, garbage collection took a third of the CPU time of kith load push --members 450.
	minGCPercent = 100
	// The heap has room for gcInterval of garbage, and for at least minGarbageBytes (kith load day --users 5000).
	gcInterval      = 3 * time.Second
	minGarbageBytes = 96 << 20
)

// gcPercentFor returns GOGC for a live heap and an allocation rate.
func gcPercentFor(liveBytes, bytesPerSecond float64) int {
	garbage := max(minGarbageBytes, bytesPerSecond*gcInterval.Seconds())
	return int(min(max(100*garbage/liveBytes, minGCPercent), maxGCPercent))
}

// Configure sets the GC target and memory limit, unless GOGC or GOMEMLIMIT overrides them.
// It does not ask for huge pages, which would save about 6%, because it would have to find the Go heap in the
// process's memory map.
func Configure(getenv func(string) string, root fs.FS) {
	if getenv("GOGC") == "" {
		debug.SetGCPercent(maxGCPercent)
	}
	if memory := config.MemoryOf(root); getenv("GOMEMLIMIT") == "" && memory > 0 {
		debug.SetMemoryLimit(memory / config.GoShare)
	}
}

const (
	// The server is considered idle after idleTicks consecutive quiet checks, idleCheckInterval apart.
	// Those 5 seconds allow short-lived entities to be unloaded first.
	idleCheckInterval = 2500 * time.Millisecond
	idleTicks         = 2
	// idleBytes is the most that an idle server allocates between checks. It allows for one metrics scrape
	// (about half) plus the pings of 10,000 idle clients.
	idleBytes = 5 << 20
	// busyBytes is the minimum allocation since the last forced collection that justifies another.
	busyBytes = 16 << 20
)

// memoryReleaser decides when to return memory to the operating system after a burst of activity.
// Go collects only when the heap has reached its goal or after two minutes, so the heap would stay large
// after mass reconnects. With 15,000 idle connections this cut the memory per connection from
// 4.3-5.7 to 2.7-3.0 KiB (kith load idle --spawn).
type memoryReleaser struct {
	allocated, collected uint64 // total allocated bytes at the last check and at the last collection
	ticks                int    // consecutive idle checks
}

// observe records the cumulative allocated bytes and reports whether to force a collection.
func (r *memoryReleaser) observe(allocated uint64) bool {
	if allocated-r.allocated > idleBytes {
		r.ticks = 0
	} else {
		r.ticks++
	}
	r.allocated = allocated
	if r.ticks < idleTicks || allocated-r.collected < busyBytes {
		return false
	}
	r.collected = allocated
	return true
}

// Run adjusts GOGC to the load, and returns unused memory to the OS whenever the process becomes idle. It blocks
// until stop is closed.
func Run(stop <-chan struct{}) {
	tick := time.NewTicker(idleCheckInterval)
	defer tick.Stop()
	samples := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}}
	percent := 0
	for c := (memoryReleaser{}); ; {
		select {
		case <-stop:
			return
		case <-tick.C:
		}
		metrics.Read(samples)
		allocated := samples[0].Value.Uint64()
		live := samples[1].Value.Uint64()
		wanted := gcPercentFor(float64(live), float64(allocated-c.allocated)/idleCheckInterval.Seconds())
		if wanted != percent && os.Getenv("GOGC") == "" { // SetGCPercent stops the world.
			percent = wanted
			debug.SetGCPercent(percent)
		}
		if c.observe(allocated) {
			debug.FreeOSMemory()
		}
	}
}
