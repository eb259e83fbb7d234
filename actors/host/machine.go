package host

import (
	"os"
	"time"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sys/unix"
)

// A systemClock is the Clock of a Host.
type systemClock struct {
	start time.Time
	boot  uint64
}

// SystemClock returns the Clock of this machine.
func SystemClock() Clock {
	m := systemClock{start: time.Now()}
	if id, err := os.ReadFile("/proc/sys/kernel/random/boot_id"); err == nil {
		m.boot = max(1, xxhash.Sum64(id))
	}
	return m
}

// Now is the time of day.
func (systemClock) Now() time.Time { return time.Now() }

// Elapsed is the time since the start, without that in which the machine slept.
func (m systemClock) Elapsed() time.Duration { return time.Since(m.start) }

// maxError is the kernel's estimated error from which on its clock does not follow a time
// server. Setting the clock by hand sets the estimate to this value.
const maxError = 16 * time.Second

// Status reads from the kernel. What cannot be read is left zero.
func (m systemClock) Status() (w ClockStatus) {
	var up unix.Timespec
	if m.boot != 0 && unix.ClockGettime(unix.CLOCK_BOOTTIME, &up) == nil {
		w.Boot, w.Uptime = m.boot, time.Duration(up.Nano())
	}
	var t unix.Timex
	_, err := unix.Adjtimex(&t)
	w.Synced = err == nil && time.Duration(t.Maxerror)*time.Microsecond < maxError
	return w
}
