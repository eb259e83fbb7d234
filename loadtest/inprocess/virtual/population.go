// Package virtual simulates users of an in-process server. Sessions and frames are real and the
// oracle checks every message, but there are no sockets, token checks or pings.
//
// Users form pairs. An idle pair costs little more than its sessions, so a million users fit in
// memory. An active pair occupies a slot, which holds the state for packages simclient and oracle.
package virtual

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/auth"
	"kith.example/gateway/session"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/oracle"
	"kith.example/loadtest/simclient"
)

const (
	// tickEvery is the interval between hub ticks and progress updates.
	tickEvery = 100 * time.Millisecond
	// defaultTimeout is how long to wait for an unresponsive server before counting outstanding messages
	// as lost.
	defaultTimeout = time.Minute
	// leaseTTL is longer than any run.
	leaseTTL = 30 * 24 * time.Hour
)

// Population holds the users of one server. The goroutine that calls Run is their event loop; no
// other goroutine may use it.
type Population struct {
	Hub       *session.Hub
	Tenant    entity.Tenant
	TextBytes int
	InFlight  int           // per sender
	Timeout   time.Duration // for an unresponsive server; 0 means one minute

	pairs     []*pair
	slots     []*slot // from the latest Run
	ready     []*slot // slots with new input
	signer    *oracle.Signer
	exchanges int
	counts    oracle.Counts // totals of finished exchanges
	failed    error
	wake      chan struct{} // capacity 1: one wakeup flushes all dirty connections

	mu    sync.Mutex // guards the field below
	dirty []*fakeConn
}

// Round is a series of exchanges. In each, the users of a pair send each other messages and wait
// for their delivery.
type Round struct {
	Slots     int // concurrent exchanges; at most the number of pairs
	Exchanges int // total exchanges
	Messages  int // messages per exchange
	// Pair picks the pair for an exchange. New pairs must be picked in index order, and sign in on first
	// use. If the pair is busy, the next free pair is used.
	Pair func(visit int) int
	Tick func(messages int) // called periodically with the number of completed messages
}

// Serve connects the hub to backend and to the population. Call it before Run.
func (pop *Population) Serve(backend session.Backend) {
	pop.signer = oracle.NewSigner()
	pop.wake = make(chan struct{}, 1)
	pop.Hub.Serve(backend, pop)
	pop.Hub.SetFlusher(pop)
}

// Verify implements session.Verifier. It accepts a user's id as their token.
func (pop *Population) Verify(user string, _ netip.Addr) (entity.Caller, auth.Lease, *entity.Error) {
	return entity.UserCaller(pop.Tenant, user, "load"), auth.Lease{Expires: time.Now().Add(leaseTTL)}, nil
}

// Flush implements session.Flusher.
func (pop *Population) Flush() {
	select {
	case pop.wake <- struct{}{}:
	default:
	}
}

// Counts returns the oracle's totals for all finished exchanges.
func (pop *Population) Counts() oracle.Counts { return pop.counts }

// Last returns each slot's most recent conversation, for history verification.
func (pop *Population) Last() (all []*simclient.Conversation) {
	for _, t := range pop.slots {
		all = append(all, t.conversation)
	}
	return all
}

// Run runs r until all its messages are delivered or an error occurs.
func (pop *Population) Run(ctx context.Context, r Round) error {
	run := &round{Round: r}
	pop.slots = nil
	for range min(r.Slots, r.Exchanges) {
		t := newSlot(pop, run)
		pop.slots = append(pop.slots, t)
		t.next()
	}
	tick := time.NewTicker(tickEvery)
	defer tick.Stop()
	var spare []*fakeConn
	for heard := time.Now(); pop.answer() && run.over < r.Exchanges; {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-pop.wake:
			spare = pop.write(spare)
			if len(pop.ready) > 0 {
				heard = time.Now()
			}
		case now := <-tick.C:
			pop.Hub.Tick(now)
			r.Tick(run.through)
			if now.Sub(heard) > cmp.Or(pop.Timeout, defaultTimeout) && len(pop.wake) == 0 {
				return pop.giveUp()
			}
		}
	}
	r.Tick(run.through)
	return pop.failed
}

// answer processes the slots that have new input. It returns false if the round has failed.
func (pop *Population) answer() bool {
	for len(pop.ready) > 0 && pop.failed == nil {
		t := pop.ready[len(pop.ready)-1]
		pop.ready = pop.ready[:len(pop.ready)-1]
		t.marked = false
		t.answer()
	}
	return pop.failed == nil
}

// write flushes the dirty sessions and returns a slice for reuse as spare.
func (pop *Population) write(spare []*fakeConn) []*fakeConn {
	pop.mu.Lock()
	conns := pop.dirty
	pop.dirty = spare[:0]
	pop.mu.Unlock()
	for _, s := range conns {
		s.session.Flush()
	}
	return conns
}

// giveUp counts the outstanding messages and fails the round after a timeout.
func (pop *Population) giveUp() error {
	for _, t := range pop.slots {
		if t.pair != nil {
			pop.addCounts(t.conversation.Checker)
		}
	}
	pop.fail(exit.Errorf(exit.Server, "the server stopped responding"))
	return pop.failed
}

// addCounts adds the counts of an exchange.
func (pop *Population) addCounts(a *oracle.Checker) {
	pop.counts = pop.counts.Plus(a.Finish())
	if err := pop.counts.Err(); err != nil {
		pop.fail(fmt.Errorf("%w\n  %s", err, strings.Join(a.Faults(), "\n  ")))
	}
}

// fail aborts the round. Only the first error is kept.
func (pop *Population) fail(err error) {
	if pop.failed == nil {
		pop.failed = err
	}
}
