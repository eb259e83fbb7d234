package machine

import (
	"io/fs"
	"math"
	"os"
	"strconv"
	"strings"
)

// AvailableBytes returns the memory that programs can still take without swapping, or math.MaxInt64 if that is unknown.
func AvailableBytes() int64 { return availableBytes(os.DirFS("/")) }

func availableBytes(root fs.FS) int64 {
	kib, err := strconv.ParseInt(strings.TrimSuffix(field(read(root, "proc/meminfo"), "MemAvailable"), " kB"), 10, 64)
	if err != nil {
		return math.MaxInt64
	}
	return kib << 10
}
