package machine

import (
	"math"
	"testing"
	"testing/fstest"
)

func TestAvailableBytes(t *testing.T) {
	root := fstest.MapFS{"proc/meminfo": {Data: []byte("MemTotal:  4096 kB\nMemAvailable:   2048 kB\n")}}
	if got := availableBytes(root); got != 2<<20 {
		t.Errorf("availableBytes = %d, want 2 MiB", got)
	}
	if got := availableBytes(fstest.MapFS{}); got != math.MaxInt64 {
		t.Errorf("without /proc, availableBytes = %d, want no limit", got)
	}
}
