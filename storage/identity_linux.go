package storage

import (
	"time"

	"golang.org/x/sys/unix"
)

// statBirthTime returns an open file's creation time in Unix nanoseconds, if the file system records it.
func statBirthTime(fd int) (uint64, bool) {
	var x unix.Statx_t
	err := unix.Statx(fd, "", unix.AT_EMPTY_PATH, unix.STATX_BTIME, &x)
	return uint64(x.Btime.Sec)*uint64(time.Second) + uint64(x.Btime.Nsec), err == nil && x.Mask&unix.STATX_BTIME != 0
}
