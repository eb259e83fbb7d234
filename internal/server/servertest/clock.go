package servertest

import (
	"testing"
	"time"

	"kith.example/actors/host"
)

// AvoidMidnight keeps daily budgets from resetting during a test. Between 23:00 and 24:00 UTC, it sets the clock of the
// test's servers one hour ahead. A large offset would expire the tokens that DeviceToken issues from the system clock.
func AvoidMidnight(t testing.TB) {
	var by time.Duration
	if time.Now().UTC().Hour() == 23 {
		by = time.Hour
	}
	UseClock(t, Later(host.SystemClock(), by))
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
