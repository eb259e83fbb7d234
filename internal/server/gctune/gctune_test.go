package gctune

import "testing"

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
		if got := c.observe(allocated); got != step.want {
			t.Errorf("at look %d: %v, want %v", i, got, step.want)
		}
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
