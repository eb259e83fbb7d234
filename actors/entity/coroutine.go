package entity

import "iter"

// A CoroutinePool keeps the idle coroutines of Each, so that later queries reuse their stacks. Growing new
// stacks took a quarter of the CPU time in BenchmarkSetsPages. The zero value keeps none.
//
// It is safe for concurrent use by goroutines that are not locked to a thread; see iter.Pull.
type CoroutinePool struct{ idle chan *coroutine }

// maxIdleCoroutines covers a few concurrent pages. Their stacks use up to about 16 MB, and shrink when idle.
const maxIdleCoroutines = 1024

// NewCoroutinePool returns an empty pool.
func NewCoroutinePool() CoroutinePool {
	return CoroutinePool{make(chan *coroutine, maxIdleCoroutines)}
}

// Close stops the idle coroutines. No query may be running.
func (p CoroutinePool) Close() {
	for len(p.idle) > 0 {
		(<-p.idle).stop()
	}
}

// A coroutine runs one branch at a time.
type coroutine struct {
	task func(yield func(struct{}) bool) // nil while idle
	next func() (struct{}, bool)
	stop func()
}

func (p CoroutinePool) get() *coroutine {
	select {
	case c := <-p.idle:
		return c
	default:
	}
	c := &coroutine{}
	c.next, c.stop = iter.Pull(func(yield func(struct{}) bool) {
		defer recoverBranch()
		for more := true; more; more = yield(struct{}{}) {
			c.task(yield)
			c.task = nil
		}
	})
	return c
}

// put keeps an idle coroutine if there is room. Otherwise it stops c, which unwinds an unfinished task.
func (p CoroutinePool) put(c *coroutine) {
	if c.task == nil {
		select {
		case p.idle <- c:
			return
		default:
		}
	}
	c.stop()
}

// resume runs the task until it waits for answers or ends.
func (c *coroutine) resume() (done bool) {
	c.next()
	return c.task == nil
}
