package loadtest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith.example/loadtest/simclient"
)

const (
	// dialingAtOnce limits concurrent dials. Unlike in connPool.join, concurrent logins are unlimited.
	dialingAtOnce = 16
	// firstRetry and lastRetry are the limits of the jittered exponential backoff after a rejected
	// reconnect. They match the SDK defaults.
	firstRetry, lastRetry = 500 * time.Millisecond, 20 * time.Second
)

// reconnector disconnects and reconnects the users of a connPool. stop ends its goroutines.
type reconnector struct {
	pool    *connPool
	waiting chan *userConn // dial queue with capacity for all users
	cancel  context.CancelFunc
	dialing sync.WaitGroup

	// These are used only on the event loop.
	links   map[*simclient.User]*userConn // open connections
	back    *hdrhistogram.Histogram       // time from scheduled reconnect to full recovery, in µs
	missing int                           // users who are offline or still recovering
	retries int
}

// reconnectAttempt is one user's attempt to reconnect.
type reconnectAttempt struct {
	due   int64
	pause time.Duration // maximum backoff before the next retry
}

// startReconnector must be called before any user connects.
func (cp *connPool) startReconnector(s *Server, people int) {
	ctx, cancel := context.WithCancel(context.Background())
	c := &reconnector{pool: cp, waiting: make(chan *userConn, people), cancel: cancel, links: map[*simclient.User]*userConn{}, back: simclient.NewHistogram()}
	for range dialingAtOnce {
		c.dialing.Go(func() { c.dial(ctx, s) })
	}
	cp.reconnector = c
}

func (r *reconnector) dial(ctx context.Context, s *Server) {
	for nodes := s.nodes(); ; {
		select {
		case <-ctx.Done():
			return
		case l := <-r.waiting:
			if err := r.pool.enroll(ctx, nodes[rand.N(len(nodes))], l); err != nil {
				r.pool.fail(fmt.Errorf("reconnect %s: %w", l.user.Name, err))
			}
		}
	}
}

func (r *reconnector) stop() {
	r.cancel()
	r.dialing.Wait()
}

// isOnline reports whether p is connected and has caught up.
func (r *reconnector) isOnline(p *simclient.User) bool {
	l := r.links[p]
	return l != nil && l.attempt == nil
}

// leave disconnects an online user with a TCP reset. A graceful close would hold the local port in
// TIME_WAIT for a minute.
func (r *reconnector) leave(p *simclient.User) {
	l := r.links[p]
	delete(r.links, p)
	p.Leave()
	r.missing++
	l.gone = true
	if err := errors.Join(l.conn.SetLinger(0), r.pool.loop.Close(l.conn)); err != nil {
		r.pool.fail(fmt.Errorf("disconnect %s: %w", p.Name, err))
	}
}

// reconnect queues an offline user for dialing. Recovery time is measured from due.
func (r *reconnector) reconnect(p *simclient.User, due int64) {
	r.waiting <- &userConn{user: p, joined: true, attempt: &reconnectAttempt{due: due, pause: firstRetry}}
}

// onRead records the recovery time once a reconnecting user has caught up.
func (r *reconnector) onRead(l *userConn) {
	if l.user.CaughtUp() {
		simclient.Record(r.back, r.pool.now()-l.attempt.due)
		l.attempt = nil
		r.missing--
	}
}

// rejected reports whether err is a retryable failure of a reconnect attempt.
func (c *userConn) rejected(err error) bool {
	return c.attempt != nil && (errors.Is(err, simclient.ErrTryAgain) || errors.Is(err, errRead))
}

// retry schedules another attempt, with backoff, for a connection that closed during recovery.
func (r *reconnector) retry(closed *userConn) {
	delete(r.links, closed.user)
	closed.user.Leave()
	r.retries++
	again := &userConn{user: closed.user, joined: true, attempt: &reconnectAttempt{due: closed.attempt.due, pause: min(2*closed.attempt.pause, lastRetry)}}
	time.AfterFunc(rand.N(closed.attempt.pause), func() { r.waiting <- again })
}
