package rafttest

import "time"

// A Task is work of a node that can wait in the middle, such as in an fsync. It has a goroutine, but runs only while the
// World waits for it. It is no coroutine of package iter, because Pebble syncs on a goroutine of its own.
type Task struct {
	node         *Node
	resume, back chan struct{}
	idle, woken  bool
	over         bool
}

// Go begins a task soon. It must return when the node has ended.
func (n *Node) Go(work func(*Task)) *Task {
	t := &Task{node: n, resume: make(chan struct{}), back: make(chan struct{})}
	n.tasks = append(n.tasks, t)
	go func() {
		if <-t.resume; !n.ended {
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

// Sleep lets time pass, and reports whether the node still runs.
func (t *Task) Sleep(d time.Duration) bool {
	t.node.After(d, t.run)
	return t.yield()
}

// Wait returns when Wake has been called since it last did, and reports whether the node still runs.
func (t *Task) Wait() bool {
	if t.idle = !t.woken; t.idle {
		t.yield()
	}
	t.woken = false
	return !t.node.ended
}

// Wake ends Wait soon.
func (t *Task) Wake() {
	if t.woken = true; t.idle {
		t.idle = false
		t.node.After(t.node.SchedulingDelay(), t.run)
	}
}
