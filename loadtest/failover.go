package loadtest

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"kith.example/loadtest/result"
	"kith.example/loadtest/simclient"
)

const (
	// redialAfter is the pause before a user tries another node.
	redialAfter = 50 * time.Millisecond
	// redialTimeout limits one connection attempt. It is short because another node may respond sooner.
	redialTimeout = time.Second
	// defaultTimeout is the minimum time that a user waits for an unresponsive node. It exceeds the time
	// that a node needs to detect a partition.
	defaultTimeout = 6 * time.Second
	// maxTimeout is the maximum time that a user waits for an unresponsive node.
	maxTimeout = 8 * time.Second
	// lookEvery is the interval between timeout checks.
	lookEvery = 250 * time.Millisecond
)

// FailoverCounts counts users' moves to another node, by cause. Immediate retries are not counted.
type FailoverCounts struct {
	Ended   uint64 `json:"ended"`   // the connection was closed
	Refused uint64 `json:"refused"` // a send failed with a retryable error
	Silent  uint64 `json:"silent"`  // the node timed out
	Freely  uint64 `json:"freely"`  // the user switched voluntarily
}

// figures adds the counts to all. c may be nil.
func (c *FailoverCounts) figures(all *result.Figures) {
	if c != nil {
		all.Row("failovers", result.Count("moves_ended", "on disconnect", c.Ended),
			result.Count("moves_refused", "on error", c.Refused), result.Count("moves_silent", "on timeout", c.Silent))
	}
}

// failover moves users to another node when theirs fails. Its goroutines end with ctx.
type failover struct {
	nodes   []*Server
	timeout time.Duration // minimum; each connection adds jitter
	ctx     context.Context
	cancel  context.CancelFunc

	// These are used only on the event loop.
	links map[*userConn]struct{} // open connections
	moves FailoverCounts

	mu      sync.Mutex // serializes running.Go and cancel
	running sync.WaitGroup
}

// enableFailover turns on failover for users who connect after the call.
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

// add starts monitoring a connection.
func (f *failover) add(l *userConn, now int64) {
	f.links[l] = struct{}{}
	l.heard = now
	l.timeout = f.timeout + rand.N(maxTimeout-f.timeout)
}

// survives reports whether a read error should trigger a failover instead of failing the run.
func (f *failover) survives(l *userConn, err error) bool {
	if f == nil || !l.joined {
		return false
	}
	if errors.Is(err, simclient.ErrRefused) {
		l.why = &f.moves.Refused
	}
	return errors.Is(err, simclient.ErrTryAgain) || errors.Is(err, errRead)
}

// failOver reconnects the user of a closed connection to another node.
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
			cancel()
			if err == nil {
				return
			}
		}
	})
}

// watch starts a goroutine that closes timed-out connections until the pool closes. At least one user must
// be connected.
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
				cp.fail(err) // do consumed the pool's error, so put it back.
				return
			}
		}
	})
}

func (c *userConn) disconnect(why *uint64) {
	c.why = why
	_ = c.conn.Close() // It may be closed already.
}
