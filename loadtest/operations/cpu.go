package operations

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// The server is quiet if it uses less than a tenth of a core during quietWindow.
	quietWindow = 2 * time.Millisecond
	quietCPU    = quietWindow / 10
	// idleWindow is how long the idle server's CPU use is measured.
	idleWindow = 300 * time.Millisecond
	// maxPause limits the growing pause between two polls. Polling also costs the server CPU time.
	maxPause = 250 * time.Millisecond
	// maxWait limits a wait for background work.
	maxWait = 15 * time.Minute

	metricTells    = "kith_host_tells_pending"
	metricIndexLag = "kith_index_lag_seconds"
)

// sample runs op once, and returns the server's CPU time. It includes the tells that op causes, and excludes the time
// that an idle server would have used.
func (s *site) sample(op operation) (time.Duration, error) {
	for _, prepare := range op.prepare {
		prepare(s)
	}
	if len(op.prepare) > 0 {
		s.settle(metricTells)
	}
	before := s.quiet()
	began := time.Now()
	op.run(s, op.caller)
	used := s.settle(metricTells) - before
	idle := time.Duration(s.idle * float64(time.Since(began)))
	return max(used-idle, time.Microsecond), s.takeError()
}

func (s *site) measureIdle() {
	before := s.quiet()
	time.Sleep(idleWindow)
	s.idle = float64(s.cpu()-before) / float64(idleWindow)
}

// settle waits until the server is quiet and a metric is zero. It returns the server's CPU time before the last
// reading of the metric.
func (s *site) settle(metric string) (cpu time.Duration) {
	s.await("the server's background work", func() bool {
		cpu = s.quiet()
		value, err := s.server.Metric(s.ctx, metric)
		s.fail(err)
		return value == 0
	})
	return cpu
}

// quiet waits until the server is quiet, and returns its CPU time.
func (s *site) quiet() (cpu time.Duration) {
	s.await("a quiet server", func() bool {
		before := s.cpu()
		time.Sleep(quietWindow)
		cpu = s.cpu()
		return cpu-before < quietCPU
	})
	return cpu
}

// await polls until done returns true, or the site has an error.
func (s *site) await(what string, done func() bool) {
	for began := time.Now(); !s.failed() && !done(); time.Sleep(min(time.Since(began)/2, maxPause)) {
		if time.Since(began) > maxWait {
			s.fail(fmt.Errorf("timed out waiting for %s", what))
		}
	}
}

// cpu returns the server's CPU time from its process clock. /proc counts only ticks of 10 ms.
func (s *site) cpu() time.Duration {
	const scheduledTime = 2 // CPUCLOCK_SCHED. Linux derives the clock's ID as in clock_getcpuclockid(3).
	var now unix.Timespec
	if err := unix.ClockGettime(^int32(s.server.PID)<<3|scheduledTime, &now); err != nil {
		s.fail(fmt.Errorf("read the server's CPU time: %w", err))
	}
	return time.Duration(now.Nano())
}
