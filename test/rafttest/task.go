package rafttest

import "time"

// Task is a cooperatively scheduled goroutine that can block in virtual time, for example during an fsync.
// It runs only while the Sim waits for it. An iter.Pull coroutine would not work, because Pebble syncs on
// a separate goroutine.
type Task struct {
	node         *Node
	resume, back chan struct{}
	idle, woken  bool
	over         bool
}

// Go schedules a new task. work must return once the node has stopped.
func (n *Node) Go(work func(*Task)) *Task {
	t := &Task{node: n, resume: make(chan struct{}), back: make(chan struct{})}
	n.tasks = append(n.tasks, t)
	go func() {
		<-t.resume
		if !n.ended {
			n.guard(func() { work(t) })
		}
		t.over = true
		t.back <- struct{}{}
	}()
	n.After(0, t.run)
	return t
}

func (t *Task) run() {
	if !t.over {
		t.resume <- struct{}{}
		<-t.back
	}
}

func (t *Task) yield() bool {
	if !t.node.ended {
		t.back <- struct{}{}
		<-t.resume
	}
	return !t.node.ended
}

// Sleep blocks for d of virtual time. It reports whether the node is still running.
func (t *Task) Sleep(d time.Duration) bool {
	t.node.After(d, t.run)
	return t.yield()
}

// Wait blocks until Wake is called, or returns immediately if a wakeup is pending. It reports whether the
// node is still running.
func (t *Task) Wait() bool {
	t.idle = !t.woken
	if t.idle {
		t.yield()
	}
	t.woken = false
	return !t.node.ended
}

// Wake unblocks Wait after a random scheduling delay.
func (t *Task) Wake() {
	t.woken = true
	if t.idle {
		t.idle = false
		t.node.After(t.node.SchedulingDelay(), t.run)
	}
}
