package entity

import (
	"fmt"
	"runtime/debug"
	"slices"
)

// Each calls fn for every item, and returns the results in the order of items. The asks that the calls
// make are sent in shared batches, so the number of round trips does not depend on the number of items.
// On a single store, a query runs Each as a plain loop. On several, the calls are coroutines that advance in
// lockstep, at the pace of the slowest store. Futures would change every function between a handler and its asks.
//
// The calls never run in parallel, but they may interleave at each ask. fn must therefore not depend on
// the other calls. In a command, fn must not write rows, emit events, send tells or spend quotas.
func Each[T, R any](viewer Viewer, items []T, fn func(T) R) []R {
	results := make([]R, len(items))
	switch v := viewer.view(); {
	case len(items) == 0:
	case v.tx != nil:
		v.collectAsks(len(items), func(i int) { results[i] = fn(items[i]) })
	case v.reg.stores != nil:
		v.interleave(len(items), func(i int) { results[i] = fn(items[i]) })
	default:
		for i, item := range items {
			results[i] = fn(item)
		}
	}
	return results
}

// Together is like Each, for independent functions that store their own results.
func Together(v Viewer, fns ...func()) {
	Each(v, fns, func(fn func()) struct{} {
		fn()
		return struct{}{}
	})
}

// A branch is the state of one sequential part of a call: the handler itself, or one call of Each's
// function.
type branch struct {
	unlimited *View               // the view whose Unlimited is running, or nil
	yield     func(struct{}) bool // suspends the branch's coroutine; nil outside Each

	asked bool      // another entity was asked since the last checkLoop
	sites []askSite // call stacks that have asked; see checkLoop
}

// collectAsks runs the n branches of a command. If any lack answers, it aborts the Step with the asks of
// all branches.
func (v *View) collectAsks(n int, run func(i int)) {
	q := v.state()
	outer := q.branch
	var open askAbort
	keys := map[string]bool{}
	for i := range n {
		q.branch = branch{unlimited: outer.unlimited}
		for _, ask := range catchAsks(func() { run(i) }) {
			if !keys[ask.key] {
				keys[ask.key] = true
				open = append(open, ask)
			} else if !ask.unlimited {
				q.asks++ // Once there is an answer, the feature's cache may avoid the duplicate.
			}
		}
		outer.asked = outer.asked || q.branch.sites != nil
	}
	q.branch = outer
	v.checkLoop()
	if open != nil {
		panic(open)
	}
}

// catchAsks calls run, and returns the unanswered asks that aborted it, if any.
func catchAsks(run func()) (open askAbort) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case askAbort:
			open = p
		default:
			panic(p)
		}
	}()
	run()
	return nil
}

// interleave runs the n branches of a query as coroutines. When all of them wait for answers, it waits
// too, so nested calls of Each share their batches. A panic in one branch stops the others.
func (v *View) interleave(n int, run func(i int)) {
	q := v.query
	outer := q.branch
	defer func() { q.branch = outer }()
	var waiting []*coroutine
	var c *coroutine // runs consecutive branches until one of them waits
	for i := range n {
		if c == nil {
			c = q.Coroutines.get()
			defer q.Coroutines.put(c)
		}
		c.task = func(yield func(struct{}) bool) {
			q.branch = branch{unlimited: outer.unlimited, yield: yield}
			run(i)
		}
		if !c.resume() {
			waiting = append(waiting, c)
			c = nil
		}
	}
	q.branch = outer
	q.branch.asked = len(waiting) > 0
	v.checkLoop()
	outer = q.branch
	for len(waiting) > 0 {
		q.branch = outer
		v.await()
		waiting = slices.DeleteFunc(waiting, (*coroutine).resume)
	}
}

// await returns when all queued asks have their answers.
func (v *View) await() {
	current := v.query.branch
	if current.yield == nil {
		v.sendBatches()
		return
	}
	if !current.yield(struct{}{}) {
		panic(branchStopped{})
	}
	v.query.branch = current
}

// branchStopped is the panic value that unwinds a waiting branch after its call has failed.
type branchStopped struct{}

// recoverBranch ends a stopped branch. It adds the stack to the panic of a bug, because the stack is lost
// when the panic leaves the coroutine.
func recoverBranch() {
	switch p := recover().(type) {
	case nil, branchStopped:
	case storageFault, queryAbort, limitExceeded:
		panic(p)
	default:
		panic(fmt.Sprintf("%v\n%s", p, debug.Stack()))
	}
}
