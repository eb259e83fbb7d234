package server

import (
	"io/fs"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"kith/internal/config"
)

// gcPercent is the default for GOGC. Each message creates 2.5 KB of garbage and the live heap is small, so
// at Go's default of 100, GC uses a sixth of a busy server's CPU. Using 200 cuts CPU time from 18 to 15 µs
// per message (kith load direct --spawn); 400 is no better.
const gcPercent = 200

// TuneMemory sets the GC target and memory limit, unless GOGC or GOMEMLIMIT overrides them.
func TuneMemory(getenv func(string) string, root fs.FS) {
	if getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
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
// Go collects only when the heap has tripled or after two minutes, so the heap would stay large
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

// ReleaseIdleMemory returns unused memory to the OS whenever the node becomes idle. It blocks until
// shutdown starts.
func (n *Node) ReleaseIdleMemory() { releaseIdleMemory(n.Draining) }

func releaseIdleMemory(stop <-chan struct{}) {
	tick := time.NewTicker(idleCheckInterval)
	defer tick.Stop()
	allocs := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	for c := (memoryReleaser{}); ; {
		select {
		case <-stop:
			return
		case <-tick.C:
		}
		metrics.Read(allocs)
		if c.observe(allocs[0].Value.Uint64()) {
			debug.FreeOSMemory()
		}
	}
}
