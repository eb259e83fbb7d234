// Package virtual signs users in to a server in the same process, and lets them write to each other. Their sessions and
// frames are real, and the oracle checks every message. But they have no sockets, no tokens to verify and no pings.
//
// The users are in pairs. A pair that is silent costs only its sessions and a few words, so that a million fit into memory.
// A pair that talks sits at a table, which has what packages talk and oracle need.
package virtual

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"kith/actors/entity"
	"kith/gateway/auth"
	"kith/gateway/session"
	"kith/loadtest/exit"
	"kith/loadtest/oracle"
	"kith/loadtest/talk"
)

const (
	// tickEvery is how often the hub gets its tick, and the caller sees the progress.
	tickEvery = 100 * time.Millisecond
	// usualPatience is how long the server may be silent before what is missing counts as lost.
	usualPatience = time.Minute
	// leaseLife is longer than any run.
	leaseLife = 30 * 24 * time.Hour
)

// A Crowd is the users of one server. The goroutine that calls Talk is their event loop; no other may use it.
type Crowd struct {
	Hub       *session.Hub
	Tenant    entity.Tenant
	TextBytes int
	InFlight  int           // of each sender
	Patience  time.Duration // with a silent server; 0: a minute

	pairs  []*pair
	tables []*table // of the last Talk
	ready  []*table // whose people have heard something
	seal   *oracle.Seal
	visits int
	counts oracle.Counts // of the visits that are over
	failed error
	wake   chan struct{} // has room for one: the loop looks at all dirty seats

	mu    sync.Mutex // guards the field below
	dirty []*seat
}

// A Round is some visits. In a visit, the two people of a pair send each other messages, and wait until all have arrived.
type Round struct {
	Tables   int                 // visits at the same time; at most as many as there are pairs
	Visits   int                 // in all
	Messages int                 // of one visit
	Pair     func(visit int) int // new pairs come in the order of their numbers, and sign in; for one that is talking, the next is taken
	Tick     func(messages int)  // called often, with the messages that have arrived so far
}

// Serve makes the hub serve the crowd.
func (c *Crowd) Serve(backend session.Backend) {
	c.seal, c.wake = oracle.NewSeal(), make(chan struct{}, 1)
	c.Hub.Serve(backend, c)
	c.Hub.SetFlusher(c)
}

// Verify implements session.Verifier. It accepts a user's id as their token.
func (c *Crowd) Verify(user string) (entity.Caller, auth.Lease, *entity.Error) {
	return entity.UserCaller(c.Tenant, user, "load"), auth.Lease{Expires: time.Now().Add(leaseLife)}, nil
}

// Flush implements session.Flusher.
func (c *Crowd) Flush() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// Counts returns what the oracle has counted in the visits that are over.
func (c *Crowd) Counts() oracle.Counts { return c.counts }

// Last returns the last conversation of each table, whose history can be compared with its account.
func (c *Crowd) Last() (all []*talk.Conversation) {
	for _, t := range c.tables {
		all = append(all, t.talk)
	}
	return all
}

// Talk returns when all messages of a round have arrived, or with the first fault.
func (c *Crowd) Talk(ctx context.Context, r Round) error {
	run := &round{Round: r}
	c.tables = nil
	for range min(r.Tables, r.Visits) {
		t := newTable(c, run)
		c.tables = append(c.tables, t)
		t.next()
	}
	tick := time.NewTicker(tickEvery)
	defer tick.Stop()
	var spare []*seat
	for heard := time.Now(); c.answer() && run.over < r.Visits; {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-c.wake:
			if spare = c.write(spare); len(c.ready) > 0 {
				heard = time.Now()
			}
		case now := <-tick.C:
			c.Hub.Tick(now)
			if r.Tick(run.through); now.Sub(heard) > cmp.Or(c.Patience, usualPatience) && len(c.wake) == 0 {
				return c.giveUp()
			}
		}
	}
	r.Tick(run.through)
	return c.failed
}

// answer lets the people write who have heard something. It reports whether all is well.
func (c *Crowd) answer() bool {
	for len(c.ready) > 0 && c.failed == nil {
		t := c.ready[len(c.ready)-1]
		c.ready, t.marked = c.ready[:len(c.ready)-1], false
		t.answer()
	}
	return c.failed == nil
}

// write lets the sessions write what they have queued. It returns a list to use again.
func (c *Crowd) write(spare []*seat) []*seat {
	c.mu.Lock()
	seats := c.dirty
	c.dirty = spare[:0]
	c.mu.Unlock()
	for _, s := range seats {
		s.session.Flush()
	}
	return seats
}

// giveUp says what is missing.
func (c *Crowd) giveUp() error {
	for _, t := range c.tables {
		if t.pair != nil {
			c.judge(t.talk.Account)
		}
	}
	c.fail(exit.Errorf(exit.Server, "the server has stopped answering"))
	return c.failed
}

// judge adds the counts of a visit.
func (c *Crowd) judge(a *oracle.Account) {
	c.counts = c.counts.Plus(a.Finish())
	if err := c.counts.Err(); err != nil {
		c.fail(fmt.Errorf("%w\n  %s", err, strings.Join(a.Faults(), "\n  ")))
	}
}

// fail ends the round. Only the first error counts.
func (c *Crowd) fail(err error) {
	if c.failed == nil {
		c.failed = err
	}
}
