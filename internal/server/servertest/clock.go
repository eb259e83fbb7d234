package servertest

import (
	"testing"
	"time"

	"kith.example/actors/host"
)

// StartAtNoon sets the clock of the test's servers to the next noon in UTC, so that no daily budget resets during the test.
func StartAtNoon(t testing.TB) {
	noon := time.Now().Truncate(24 * time.Hour).Add(36 * time.Hour)
	UseClock(t, Later(host.SystemClock(), time.Until(noon)%(24*time.Hour)))
}

// Later returns a clock that is ahead of another. Its uptime is ahead too, so that a server trusts the new time at once.
func Later(clock host.Clock, by time.Duration) host.Clock { return laterClock{clock, by} }

type laterClock struct {
	host.Clock
	by time.Duration
}

func (c laterClock) Now() time.Time { return c.Clock.Now().Add(c.by) }

func (c laterClock) Status() host.ClockStatus {
	status := c.Clock.Status()
	status.Uptime += c.by
	return status
}
