package host

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

func bootID() ([]byte, error) { return os.ReadFile("/proc/sys/kernel/random/boot_id") }

// maxError is the error estimate at which Linux considers its clock unsynchronized. Setting the clock
// manually resets the estimate to this value.
const maxError = 16 * time.Second

// Status queries the operating system. Unavailable fields are left zero.
func (m systemClock) Status() (w ClockStatus) {
	var up unix.Timespec
	if m.boot != 0 && unix.ClockGettime(unix.CLOCK_BOOTTIME, &up) == nil {
		w.Boot = m.boot
		w.Uptime = time.Duration(up.Nano())
	}
	var t unix.Timex
	_, err := unix.Adjtimex(&t)
	w.Synced = err == nil && time.Duration(t.Maxerror)*time.Microsecond < maxError
	return w
}
