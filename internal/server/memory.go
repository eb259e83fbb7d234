package server

import (
	"io/fs"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"kith/internal/config"
)

// gcPercent is how much garbage may accumulate, in percent of the live heap. A message
// creates 2.5 KB of garbage and the live heap is small, so with Go's default of 100 the
// garbage collector takes a sixth of a busy server's CPU. 18 → 15 µs per message, kith
// load direct --spawn; 400 is not better.
const gcPercent = 200

// TuneMemory configures the garbage collector, unless Go's environment variables do.
func TuneMemory(getenv func(string) string, root fs.FS) {
	if getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	if memory := config.MemoryOf(root); getenv("GOMEMLIMIT") == "" && memory > 0 {
		debug.SetMemoryLimit(memory / config.GoShare)
	}
}

const (
	// idleCheckInterval is the time between two checks whether the server is idle, and idleTicks the
	// necessary number of positive ones in a row. After 5 s, entities that were loaded for a
	// moment are unloaded again.
	idleCheckInterval = 2500 * time.Millisecond
	idleTicks         = 2
	// idleBytes is the most that an idle server allocates between two checks. 5 MiB: a look at the metrics,
	// which takes half of it, and the pings of 10,000 silent clients.
	idleBytes = 5 << 20
	// busyBytes is how much must have been allocated since the last collection to make another
	// one useful: 16 MiB.
	busyBytes = 16 << 20
)

// memoryReleaser decides when to return memory to the operating system after a burst of activity.
// Go collects only when the heap has tripled or after two minutes, so the heap would stay large
// after mass reconnects. With 15,000 idle connections this cut the memory per connection from
// 4.3-5.7 to 2.7-3.0 KiB (kith load idle --spawn).
type memoryReleaser struct {
	allocated, collected uint64 // total allocated bytes at the last check and at the last collection
	ticks                int    // number of checks in a row at which the server was idle
}

// observe takes the total of allocated bytes, and reports whether it is time to collect.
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

// ReleaseIdleMemory returns unused memory to the system, until the node begins to stop.
func (n *Node) ReleaseIdleMemory() {
	tick := time.NewTicker(idleCheckInterval)
	defer tick.Stop()
	allocs := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	for c := (memoryReleaser{}); ; {
		select {
		case <-n.Draining:
			return
		case <-tick.C:
		}
		if metrics.Read(allocs); c.observe(allocs[0].Value.Uint64()) {
			debug.FreeOSMemory()
		}
	}
}
