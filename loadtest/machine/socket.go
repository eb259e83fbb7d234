package machine

import (
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
)

// socketObjects lists the slab caches from which each epoll-registered socket allocates one object. Some
// kernels omit or merge the small caches.
var socketObjects = []string{"TCP", "sock_inode_cache", "dentry", "filp", "eventpoll_epi", "eventpoll_pwq", "ep_head", "lsm_inode_cache", "lsm_file_cache"}

// SocketBytes returns the kernel memory used by one idle socket, which has no buffers. It requires root on
// Linux and otherwise returns NaN. Measuring total kernel memory would not need root, but unrelated file
// reads can skew that by 50%.
func SocketBytes() float64 {
	text, _ := os.ReadFile("/proc/slabinfo") // On error, the result is NaN.
	return socketBytes(string(text), os.Getpagesize())
}

func socketBytes(slabinfo string, pageBytes int) (sum float64) {
	const name, perSlab, slabPages = 0, 4, 5 // columns
	found := false
	for line := range strings.Lines(slabinfo) {
		columns := strings.Fields(line)
		if len(columns) <= slabPages || !slices.Contains(socketObjects, columns[name]) {
			continue
		}
		objects, _ := strconv.ParseFloat(columns[perSlab], 64) // Always numeric.
		pages, _ := strconv.ParseFloat(columns[slabPages], 64) // Always numeric.
		sum = sum + pages*float64(pageBytes)/objects
		found = found || columns[name] == "TCP"
	}
	if !found {
		return math.NaN()
	}
	return sum
}
