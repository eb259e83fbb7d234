package loadtest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith/loadtest/talk"
)

const (
	// dialingAtOnce is how many connections are being made at once. Unlike in fleet.join, nobody waits for the login of somebody else.
	dialingAtOnce = 16
	// firstRetry and lastRetry bound the random pause of somebody whom the server has turned away, which doubles in between.
	// These are the defaults of the SDKs.
	firstRetry, lastRetry = 500 * time.Millisecond, 20 * time.Second
)

// comings lets the people of a fleet leave and come back. Its goroutines end with stop.
type comings struct {
	fleet   *fleet
	waiting chan *link // for a dialer; it has room for everybody
	cancel  context.CancelFunc
	dialing sync.WaitGroup

	// These are used only on the event loop.
	links   map[*talk.Person]*link  // open ones
	back    *hdrhistogram.Histogram // from when somebody wanted to come until they had all that they had missed, in µs
	missing int                     // people who have left, and have not caught up
	retries int
}

// A visit is somebody's attempt to come back.
type visit struct {
	due   int64
	pause time.Duration // the longest one before the next try
}

// letComeAndGo must be called before anybody joins.
func (f *fleet) letComeAndGo(s *Server, people int) {
	ctx, cancel := context.WithCancel(context.Background())
	c := &comings{fleet: f, waiting: make(chan *link, people), cancel: cancel, links: map[*talk.Person]*link{}, back: talk.NewHistogram()}
	for range dialingAtOnce {
		c.dialing.Go(func() { c.dial(ctx, s) })
	}
	f.comings = c
}

func (c *comings) dial(ctx context.Context, s *Server) {
	for {
		select {
		case <-ctx.Done():
			return
		case l := <-c.waiting:
			if err := c.fleet.enroll(ctx, s, l); err != nil {
				c.fleet.fail(fmt.Errorf("connect %s again: %w", l.person.Name, err))
			}
		}
	}
}

func (c *comings) stop() {
	c.cancel()
	c.dialing.Wait()
}

// here reports whether somebody is connected and has caught up.
func (c *comings) here(p *talk.Person) bool {
	l := c.links[p]
	return l != nil && l.visit == nil
}

// leave ends the connection of somebody who is here. It sends a reset, as after a broken network: a polite end would block a
// local port for a minute.
func (c *comings) leave(p *talk.Person) {
	l := c.links[p]
	delete(c.links, p)
	p.Leave()
	c.missing++
	l.gone = true
	if err := errors.Join(l.conn.SetLinger(0), c.fleet.loop.Close(l.conn)); err != nil {
		c.fleet.fail(fmt.Errorf("disconnect %s: %w", p.Name, err))
	}
}

// come connects somebody who has left.
func (c *comings) come(p *talk.Person, due int64) {
	c.waiting <- &link{person: p, joined: true, visit: &visit{due: due, pause: firstRetry}}
}

// heard is called when somebody who is coming back has read something.
func (c *comings) heard(l *link) {
	if l.person.CaughtUp() {
		talk.Record(c.back, c.fleet.now()-l.visit.due)
		l.visit = nil
		c.missing--
	}
}

// turnedAway reports whether somebody who is coming back tries again after an error in what they have read.
func (l *link) turnedAway(err error) bool {
	return l.visit != nil && (errors.Is(err, talk.ErrTryAgain) || errors.Is(err, errRead))
}

// retry connects again for somebody whose link was closed before they had caught up.
func (c *comings) retry(closed *link) {
	delete(c.links, closed.person)
	closed.person.Leave()
	c.retries++
	again := &link{person: closed.person, joined: true, visit: &visit{due: closed.visit.due, pause: min(2*closed.visit.pause, lastRetry)}}
	time.AfterFunc(rand.N(closed.visit.pause), func() { c.waiting <- again })
}
