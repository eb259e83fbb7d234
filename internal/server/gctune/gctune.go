// Package gctune adapts the garbage collector to the server's memory and load.
package gctune

import (
	"io/fs"
	"math/rand/v2"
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
	wasBusy              bool   // since the last collection
}

// observe records the cumulative allocated bytes and reports whether to force a collection. Without a burst, that
// takes steadyBytes of garbage, so that a light load does not keep collecting a large heap.
func (r *memoryReleaser) observe(allocated, steadyBytes uint64) bool {
	if allocated-r.allocated > idleBytes {
		r.ticks = 0
		r.wasBusy = true
	} else {
		r.ticks++
	}
	r.allocated = allocated
	if garbage := allocated - r.collected; !r.idle() || garbage < busyBytes || !r.wasBusy && garbage < steadyBytes {
		return false
	}
	r.collected = allocated
	r.wasBusy = false
	return true
}

func (r *memoryReleaser) idle() bool { return r.ticks >= idleTicks }

// CollectOnGrowth stops the collections that Go runs every two minutes, each of which reads the whole heap. The process
// then collects only when its memory has grown by room, or reaches limit.
func CollectOnGrowth(room, limit int64) {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	debug.SetMemoryLimit(min(limit, int64(samples[0].Value.Uint64()-samples[1].Value.Uint64())+room))
	debug.SetGCPercent(gcOff)
}

// gcOff is the value of GOGC that leaves collections to the memory limit.
const gcOff = -1

// Run adjusts GOGC to the load, and returns unused memory to the OS whenever the process becomes idle. It blocks
// until stop is closed.
func Run(stop <-chan struct{}) {
	tick := time.NewTicker(idleCheckInterval)
	defer tick.Stop()
	samples := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}}
	limit := debug.SetMemoryLimit(-1) // This only reads it.
	spread := 1 + rand.Float64()      // keeps equally loaded processes on one machine from collecting together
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
		released := c.observe(allocated, uint64(spread*float64(live)))
		if released {
			debug.FreeOSMemory()
		}
		switch { // Changing either setting stops the world.
		case os.Getenv("GOGC") != "":
		case c.idle() && (released || percent != gcOff):
			percent = gcOff
			CollectOnGrowth(max(minGarbageBytes, int64(live)*maxGCPercent/100), limit)
		case !c.idle() && wanted != percent:
			percent = wanted
			debug.SetGCPercent(percent)
			debug.SetMemoryLimit(limit)
		}
	}
}
