package engine

import (
	"runtime"
	"slices"
)

// A scheduler runs tasks one at a time, and only during [scheduler.run], so the engine needs no mutex. A task is a
// goroutine, because a host may call from another thread each time, which iter.Pull does not allow.
type scheduler struct {
	runnable []*task
	current  *task
	// exclusive waits for the store. No other task runs meanwhile, so none can see a read or write in progress.
	exclusive *task
	all       map[*task]bool
	paused    chan struct{}
	isStopped bool
	locks     map[string][]*task // the tasks that wait for each held lock, in order
}

type task struct{ resume chan struct{} }

func newScheduler() *scheduler {
	return &scheduler{all: map[*task]bool{}, paused: make(chan struct{}), locks: map[string][]*task{}}
}

// spawn adds a task, which starts after those that are runnable now.
func (s *scheduler) spawn(work func()) {
	t := &task{resume: make(chan struct{})}
	s.all[t] = true
	s.wake(t)
	go func() { // It exits when work returns, or in stop.
		defer func() {
			delete(s.all, t)
			s.paused <- struct{}{}
		}()
		<-t.resume
		if !s.isStopped {
			work()
		}
	}()
}

func (s *scheduler) wake(t *task) {
	if t == s.exclusive {
		s.exclusive = nil
		s.runnable = slices.Insert(s.runnable, 0, t)
		return
	}
	s.runnable = append(s.runnable, t)
}

// run returns when every task has ended or waits.
func (s *scheduler) run() {
	for len(s.runnable) > 0 && s.exclusive == nil {
		t := s.runnable[0]
		s.runnable = s.runnable[1:]
		s.switchTo(t)
	}
}

func (s *scheduler) switchTo(t *task) {
	s.current = t
	t.resume <- struct{}{}
	<-s.paused
}

// park suspends the current task until it is woken.
func (s *scheduler) park() {
	if t := s.current; !s.isStopped {
		s.paused <- struct{}{}
		<-t.resume
	}
	if s.isStopped {
		runtime.Goexit()
	}
}

// stop ends all tasks. Only their deferred calls still run.
func (s *scheduler) stop() {
	s.isStopped = true
	for t := range s.all {
		s.switchTo(t)
	}
	s.runnable = nil
}

// lock waits for a named lock. Tasks get it in the order in which they asked.
func (s *scheduler) lock(name string) {
	waiting, isHeld := s.locks[name]
	if !isHeld {
		s.locks[name] = nil
		return
	}
	s.locks[name] = append(waiting, s.current)
	s.park()
}

func (s *scheduler) unlock(name string) {
	waiting := s.locks[name]
	if len(waiting) == 0 {
		delete(s.locks, name)
		return
	}
	s.locks[name] = waiting[1:]
	s.wake(waiting[0])
}

// holding runs work with a named lock.
func (s *scheduler) holding(name string, work func() error) error {
	s.lock(name)
	defer s.unlock(name)
	return work()
}
