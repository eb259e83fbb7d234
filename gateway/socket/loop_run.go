package socket

import (
	"context"
	"time"
)

// The values of loop.state.
const (
	loopPolling = iota // gnet has control
	loopBusy           // Run is scheduled, running, or paused for reads
	loopParked         // Run waits for work or for a socket
)

// gnet polls sockets only when its task queue is empty, so back-to-back rounds of work would starve reads. After one that
// takes at least longRun, the next therefore waits for readPause (kith load day --overload).
const (
	longRun   = 500 * time.Microsecond
	readPause = 500 * time.Microsecond
)

// wake makes the loop do its pending work.
func (l *loop) wake() {
	l.due.Store(true)
	l.schedule()
}

// schedule makes Run look for work, and then park. gnet's callbacks call it, so that gnet never has to wait.
func (l *loop) schedule() {
	for {
		switch state := l.state.Load(); {
		case state == loopBusy:
			return
		case !l.state.CompareAndSwap(state, loopBusy):
			continue
		case state == loopParked:
			l.parker.interrupt()
		case l.gnet.Execute(context.Background(), l) != nil: // The engine is shutting down and closes every connection.
			l.state.Store(loopPolling)
		}
		return
	}
}

// Run does the loop's pending work until a socket is ready. It implements gnet.Runnable and runs on the loop.
func (l *loop) Run(context.Context) error {
	for {
		if l.due.Swap(false) {
			began := time.Now()
			l.work(began)
			if l.hasOutput() || l.unchecked > 0 {
				l.due.Store(true)
			}
			if time.Since(began) >= longRun {
				time.AfterFunc(readPause, l.allowRun)
				return nil
			}
		}
		if !l.park() {
			return nil
		}
	}
}

func (l *loop) allowRun() {
	l.state.Store(loopPolling)
	l.schedule()
}

// park waits until the loop has work, and returns true, or until gnet must take over.
func (l *loop) park() (again bool) {
	if l.parker == nil {
		l.state.Store(loopPolling)
		return l.due.Load() && l.state.CompareAndSwap(loopPolling, loopBusy)
	}
	l.parker.reset()
	l.state.Store(loopParked)
	switch {
	case l.due.Load():
		l.state.Store(loopBusy)
		return true
	case l.gnetTasks.Load() == 0:
		l.parker.wait()
	}
	return !l.state.CompareAndSwap(loopParked, loopPolling)
}

// expectGnetTask keeps the loop from parking until done is called, because gnet's own tasks cannot end a wait.
func (l *loop) expectGnetTask() (done func()) {
	l.gnetTasks.Add(1)
	l.schedule()
	return func() { l.gnetTasks.Add(-1) }
}
