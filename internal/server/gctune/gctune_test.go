package gctune

import (
	"runtime/debug"
	"testing"
)

func TestMemoryReleaser_ReleasesOncePerBurst(t *testing.T) {
	const busy, quiet = 100 << 20, 1 << 10
	var c memoryReleaser
	allocated := uint64(0)
	for i, step := range []struct {
		allocates uint64
		want      bool
	}{
		{busy, false},  // A burst of load starts.
		{busy, false},  // The burst continues.
		{quiet, false}, // One quiet interval may be only a pause.
		{quiet, true},  // The burst is over, so memory is released.
		{quiet, false}, // No memory is left to release.
		{quiet, false},
		{busyBytes, false}, // Another burst starts.
		{quiet, false},
		{busy, false}, // The burst resumes after a pause.
		{quiet, false},
		{quiet, true},
	} {
		allocated += step.allocates
		if got := c.observe(allocated, 10*busy); got != step.want {
			t.Errorf("at look %d: %v, want %v", i, got, step.want)
		}
	}
}

func TestMemoryReleaser_WaitsLongerUnderLightLoad(t *testing.T) {
	const steady = 10 * busyBytes
	var c memoryReleaser
	for allocated := uint64(1 << 20); allocated <= 3*steady; allocated += 1 << 20 {
		if got := c.observe(allocated, steady); got != (allocated%steady == 0) {
			t.Errorf("after %d MiB: %v", allocated>>20, got)
		}
	}
}

func TestCollectOnGrowth_LimitsMemory(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	const room = 1 << 30
	CollectOnGrowth(room, 4*room)
	if limit := debug.SetMemoryLimit(-1); limit <= room || limit >= 2*room {
		t.Errorf("the memory limit is %d, want a little more than %d", limit, room)
	}
	CollectOnGrowth(room, room/2)
	if limit, percent := debug.SetMemoryLimit(-1), debug.SetGCPercent(100); limit != room/2 || percent != gcOff {
		t.Errorf("the memory limit is %d and GOGC is %d, want %d and off", limit, percent, room/2)
	}
}

func TestGCPercent_FollowsLoad(t *testing.T) {
	for name, c := range map[string]struct {
		liveMiB, mibPerSecond float64
		want                  int
	}{
		"before the first collection": {0, 0, 200},
		"quiet and small":             {64, 1, 150},
		"quiet and large":             {1000, 1, 100},
		"busy":                        {100, 40, 120},
		"overloaded":                  {100, 500, 200},
	} {
		if got := gcPercentFor(c.liveMiB*(1<<20), c.mibPerSecond*(1<<20)); got != c.want {
			t.Errorf("%s: GOGC = %d, want %d", name, got, c.want)
		}
	}
}
