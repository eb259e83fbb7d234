package loadtest

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"kith/loadtest/result"
	"kith/loadtest/simclient"
)

const (
	// redialAfter is the pause before a user tries another node.
	redialAfter = 50 * time.Millisecond
	// redialTimeout bounds one such attempt: the other nodes may be quicker.
	redialTimeout = time.Second
	// defaultTimeout is the least time for which a user waits at a silent node. Longer than a node takes to notice that it is cut off.
	defaultTimeout = 6 * time.Second
	// maxTimeout is the longest such time.
	maxTimeout = 8 * time.Second
	// lookEvery is how often the users are looked at for that.
	lookEvery = 250 * time.Millisecond
)

// FailoverCounts counts users' moves to another node, by cause. Immediate retries are not counted.
type FailoverCounts struct {
	Ended   uint64 `json:"ended"`   // their connection has ended
	Refused uint64 `json:"refused"` // a message was refused, with a code that says to try again
	Silent  uint64 `json:"silent"`  // they gave up waiting
	Freely  uint64 `json:"freely"`  // for no reason
}

// figures adds its figures, unless it is nil.
func (c *FailoverCounts) figures(all *result.Figures) {
	if c != nil {
		all.Row("went to another node", result.Count("moves_ended", "after an ended connection", c.Ended),
			result.Count("moves_refused", "a refusal", c.Refused), result.Count("moves_silent", "a silence", c.Silent))
	}
}

// failover moves users to another node when theirs fails. Its goroutines end with ctx.
type failover struct {
	nodes   []*Server
	timeout time.Duration // the least one
	ctx     context.Context
	cancel  context.CancelFunc

	// These are used only on the event loop.
	links map[*userConn]struct{} // open ones
	moves FailoverCounts

	mu      sync.Mutex // held to add to running, and to cancel
	running sync.WaitGroup
}

// enableFailover lets the users who join from now on change nodes.
func (cp *connPool) enableFailover(nodes []*Server, timeout time.Duration) {
	cp.failover = &failover{nodes: nodes, timeout: timeout, links: map[*userConn]struct{}{}}
	cp.failover.ctx, cp.failover.cancel = context.WithCancel(context.Background())
}

func (f *failover) spawn(work func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ctx.Err() == nil {
		f.running.Go(work)
	}
}

func (f *failover) stop() {
	f.mu.Lock()
	f.cancel()
	f.mu.Unlock()
	f.running.Wait()
}

// add begins to look after a link.
func (f *failover) add(l *userConn, now int64) {
	f.links[l] = struct{}{}
	l.heard, l.timeout = now, f.timeout+rand.N(maxTimeout-f.timeout)
}

// survives reports whether the user of a link goes on after an error in what they have read.
func (f *failover) survives(l *userConn, err error) bool {
	if f == nil || !l.joined {
		return false
	}
	if errors.Is(err, simclient.ErrRefused) {
		l.why = &f.moves.Refused
	}
	return errors.Is(err, simclient.ErrTryAgain) || errors.Is(err, errRead)
}

// failOver connects the user of a closed link to one of the other nodes.
func (cp *connPool) failOver(closed *userConn) {
	r := cp.failover
	if closed.why == nil {
		closed.why = &r.moves.Ended
	}
	if closed.user.Ready() {
		*closed.why++
	}
	delete(r.links, closed)
	closed.user.Disconnected()
	r.spawn(func() {
		for node := closed.node; r.ctx.Err() == nil; {
			time.Sleep(redialAfter)
			node = (node + 1 + rand.N(len(r.nodes)-1)) % len(r.nodes)
			ctx, cancel := context.WithTimeout(r.ctx, redialTimeout)
			err := cp.enroll(ctx, r.nodes[node], &userConn{user: closed.user, node: node, joined: true})
			if cancel(); err == nil {
				return
			}
		}
	})
}

// watch closes the links of users who have waited in vain, until the pool is closed. Somebody must have joined.
func (cp *connPool) watch() {
	r := cp.failover
	look := func() {
		for l := range r.links {
			if l.user.Ready() && l.user.Conversation().Checker.Outstanding() == 0 {
				l.heard = cp.now()
			}
			if time.Duration(cp.now()-l.heard) > l.timeout {
				l.disconnect(&r.moves.Silent)
			}
		}
	}
	r.spawn(func() {
		for {
			select {
			case <-r.ctx.Done():
				return
			case <-time.After(lookEvery):
			}
			if err := cp.do(r.ctx, look); err != nil && r.ctx.Err() == nil {
				cp.fail(err) // do has taken it from those who wait for it.
				return
			}
		}
	})
}

func (c *userConn) disconnect(why *uint64) {
	c.why = why
	_ = c.conn.Close() // It may be closed already.
}
