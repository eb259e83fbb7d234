package machine

import (
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
)

// socketObjects are the kernel's caches from which each socket in an event loop takes one object. A kernel may lack the small ones,
// or merge them with others.
var socketObjects = []string{"TCP", "sock_inode_cache", "dentry", "filp", "eventpoll_epi", "eventpoll_pwq", "ep_head", "lsm_inode_cache", "lsm_file_cache"}

// SocketBytes returns the kernel's memory for one end of a silent connection, which has no buffers. It is NaN unless this process is
// root on Linux. The growth of all of the kernel's memory needs no root, but any program that reads files changes it by half.
func SocketBytes() float64 {
	text, _ := os.ReadFile("/proc/slabinfo") // Without it nothing is found.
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
		objects, _ := strconv.ParseFloat(columns[perSlab], 64) // The kernel writes numbers here.
		pages, _ := strconv.ParseFloat(columns[slabPages], 64) // Likewise.
		sum, found = sum+pages*float64(pageBytes)/objects, found || columns[name] == "TCP"
	}
	if !found {
		return math.NaN()
	}
	return sum
}
