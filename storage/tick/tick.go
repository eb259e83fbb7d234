// Package tick aligns a process's periodic work, so that all of it shares one wake-up per second. Waking an idle Go
// process costs more than most periodic work does.
package tick

import "time"

// start differs between processes, so that those on one machine do not all work at the same instant.
var start = time.Now()

// Delay returns how long to wait between two runs of periodic work. The wait ends a whole number of seconds after the
// process started, so it is up to a second shorter than interval. An interval below a second should divide a second,
// and the wait then ends at its next multiple.
func Delay(interval time.Duration) time.Duration { return delayAt(time.Since(start), interval) }

func delayAt(elapsed, interval time.Duration) time.Duration {
	step := min(interval, time.Second)
	return interval - (elapsed+interval).Abs()%step
}

// After is like [time.After], but waits for [Delay].
func After(interval time.Duration) <-chan time.Time { return time.After(Delay(interval)) }
