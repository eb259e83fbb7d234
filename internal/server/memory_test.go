package server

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
