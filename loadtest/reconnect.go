package loadtest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith/loadtest/simclient"
)

const (
	// dialingAtOnce is how many connections are being made at once. Unlike in pool.join, nobody waits for the login of somebody else.
	dialingAtOnce = 16
	// firstRetry and lastRetry bound the random pause of somebody whom the server has turned away, which doubles in between.
	// These are the defaults of the SDKs.
	firstRetry, lastRetry = 500 * time.Millisecond, 20 * time.Second
)

// reconnector disconnects and reconnects the users of a connPool. stop ends its goroutines.
type reconnector struct {
	pool    *connPool
	waiting chan *userConn // for a dialer; it has room for everybody
	cancel  context.CancelFunc
	dialing sync.WaitGroup

	// These are used only on the event loop.
	links   map[*simclient.User]*userConn // open ones
	back    *hdrhistogram.Histogram       // from when somebody wanted to come until they had all that they had missed, in µs
	missing int                           // people who have left, and have not caught up
	retries int
}

// reconnectAttempt is one user's attempt to reconnect.
type reconnectAttempt struct {
	due   int64
	pause time.Duration // the longest one before the next try
}

// startReconnector must be called before anybody joins.
func (cp *connPool) startReconnector(s *Server, people int) {
	ctx, cancel := context.WithCancel(context.Background())
	c := &reconnector{pool: cp, waiting: make(chan *userConn, people), cancel: cancel, links: map[*simclient.User]*userConn{}, back: simclient.NewHistogram()}
	for range dialingAtOnce {
		c.dialing.Go(func() { c.dial(ctx, s) })
	}
	cp.reconnector = c
}

func (r *reconnector) dial(ctx context.Context, s *Server) {
	for {
		select {
		case <-ctx.Done():
			return
		case l := <-r.waiting:
			if err := r.pool.enroll(ctx, s, l); err != nil {
				r.pool.fail(fmt.Errorf("connect %s again: %w", l.user.Name, err))
			}
		}
	}
}

func (r *reconnector) stop() {
	r.cancel()
	r.dialing.Wait()
}

// isOnline reports whether somebody is connected and has caught up.
func (r *reconnector) isOnline(p *simclient.User) bool {
	l := r.links[p]
	return l != nil && l.attempt == nil
}

// leave ends the connection of somebody who is here. It sends a reset, as after a broken network: a polite end would block a
// local port for a minute.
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

// reconnect connects somebody who has left.
func (r *reconnector) reconnect(p *simclient.User, due int64) {
	r.waiting <- &userConn{user: p, joined: true, attempt: &reconnectAttempt{due: due, pause: firstRetry}}
}

// onRead is called when somebody who is coming back has read something.
func (r *reconnector) onRead(l *userConn) {
	if l.user.CaughtUp() {
		simclient.Record(r.back, r.pool.now()-l.attempt.due)
		l.attempt = nil
		r.missing--
	}
}

// rejected reports whether somebody who is coming back tries again after an error in what they have read.
func (c *userConn) rejected(err error) bool {
	return c.attempt != nil && (errors.Is(err, simclient.ErrTryAgain) || errors.Is(err, errRead))
}

// retry connects again for somebody whose link was closed before they had caught up.
func (r *reconnector) retry(closed *userConn) {
	delete(r.links, closed.user)
	closed.user.Leave()
	r.retries++
	again := &userConn{user: closed.user, joined: true, attempt: &reconnectAttempt{due: closed.attempt.due, pause: min(2*closed.attempt.pause, lastRetry)}}
	time.AfterFunc(rand.N(closed.attempt.pause), func() { r.waiting <- again })
}
