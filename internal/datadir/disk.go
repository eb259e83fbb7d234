package datadir

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// OnSameDisk reports whether one failing disk would lose both paths. A path that does not exist yet counts as being
// where it would be created. On Linux, partitions and logical volumes count as the disks that they are on.
func OnSameDisk(a, b string) bool {
	deviceA := deviceOf(a)
	deviceB := deviceOf(b)
	return deviceA == deviceB || shareDisk("/sys/dev/block/"+deviceA, "/sys/dev/block/"+deviceB)
}

// deviceOf returns "major:minor" for the file system of path, or of its nearest ancestor that can be read.
func deviceOf(path string) string {
	path, _ = filepath.Abs(path) // It fails only without a working directory.
	var info unix.Stat_t
	for unix.Stat(path, &info) != nil && path != filepath.Dir(path) {
		path = filepath.Dir(path)
	}
	device := uint64(info.Dev) //nolint:unconvert // It is an int32 on macOS.
	return fmt.Sprintf("%d:%d", unix.Major(device), unix.Minor(device))
}

// shareDisk compares two block devices, given their directories in sysfs.
func shareDisk(a, b string) bool {
	others := disksBelow(b)
	return slices.ContainsFunc(disksBelow(a), func(disk string) bool { return slices.Contains(others, disk) })
}

// disksBelow returns the whole disks that hold a block device, or nil if it is unknown, as for a network file system.
func disksBelow(device string) (disks []string) {
	device, err := filepath.EvalSymlinks(device)
	if err != nil {
		return nil
	}
	if _, err := os.Stat(filepath.Join(device, "partition")); err == nil {
		device = filepath.Dir(device)
	}
	parts, _ := os.ReadDir(filepath.Join(device, "slaves")) // The kernel's name for the devices below this one.
	if len(parts) == 0 {
		return []string{device}
	}
	for _, part := range parts {
		disks = append(disks, disksBelow(filepath.Join(device, "slaves", part.Name()))...)
	}
	return disks
}
