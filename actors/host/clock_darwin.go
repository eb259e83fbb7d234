package host

import (
	"time"

	"golang.org/x/sys/unix"
)

func bootID() ([]byte, error) { return unix.SysctlRaw("kern.bootsessionuuid") }

// Status queries the operating system. It assumes that the clock is synchronized, which is the default on macOS.
func (m systemClock) Status() ClockStatus {
	status := ClockStatus{Synced: true}
	var up unix.Timespec
	if m.boot != 0 && unix.ClockGettime(unix.CLOCK_MONOTONIC, &up) == nil { // Unlike on Linux, this clock includes sleep.
		status.Boot, status.Uptime = m.boot, time.Duration(up.Nano())
	}
	return status
}
