package socket

import (
	"time"

	"kith.example/storage/tick"
)

const (
	// hubTick is how late the hub's periodic work can be.
	hubTick = 250 * time.Millisecond
	// loopTick is how often the loops send pings and check deadlines. Waking a process costs more than a ping.
	loopTick = time.Second
	// fastTick is how often full sockets are retried, and how often a drain disconnects some clients.
	fastTick = 25 * time.Millisecond
)

// runTicks wakes the event loops and runs the hub's periodic work, until stop is closed.
func (s *Server) runTicks(stop <-chan struct{}) {
	workAdded := make(chan struct{}, 1)
	s.cfg.Hub.NotifyPeriodicWork(workAdded)
	loopsDue := tick.After(loopTick)
	var hubDue <-chan time.Time // nil while loopTick is often enough for the hub
	for {
		if hubDue == nil && s.cfg.Hub.NeedsFrequentTicks() {
			hubDue = tick.After(hubTick)
		}
		select {
		case <-stop:
			return
		case <-workAdded:
			continue
		case <-hubDue:
			hubDue = nil
		case <-loopsDue:
			loopsDue = tick.After(loopTick)
			if !s.draining.Load() { // Drain ticks the loops itself.
				s.tickLoops()
			}
			if hubDue != nil {
				continue
			}
		}
		if s.tickHub() {
			hubDue = time.After(fastTick)
		}
	}
}

func (s *Server) tickLoops() {
	for _, l := range *s.loops.Load() {
		if l.count.Load() > 0 {
			l.ticked.Store(true)
			l.wake()
		}
	}
}

func (s *Server) tickHub() (more bool) {
	defer s.recoverPanic()
	return s.cfg.Hub.Tick(s.cfg.Now())
}
