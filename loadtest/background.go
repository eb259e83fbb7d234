package loadtest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"kith/loadtest/talk"
)

const (
	// steadyPairs is the number of conversations of a steady load. All of them are read back.
	steadyPairs = ReadConversations
	// steadyBurst is the most messages that one sender writes at once, so that a fault can come between them.
	steadyBurst = 3
	// moveEvery is after how many bursts somebody goes to another node for no reason. So no node stays without users.
	moveEvery = 25
	// hastyPatience is the least patience of these users. Some leave a node that still has their messages.
	hastyPatience = 500 * time.Millisecond
)

// A Steady is a light load on a cluster, which goes on while its caller breaks things. Every Plan.Pace somebody writes.
type Steady struct {
	*load
	ctx    context.Context
	cancel context.CancelCauseFunc
	pacing sync.WaitGroup

	// These are used only on the event loop.
	allowed int   // messages of the current burst
	newest  int64 // when the latest message was written that is acknowledged
	acked   int64 // the last acknowledgement, or the last Mark
	silence int64 // the longest time without one since the last Mark
}

// BeginSteady connects the users, and lets them write. The context that it returns ends when the load fails. End must be called.
func BeginSteady(ctx context.Context, s *Server, p Plan) (*Steady, context.Context, error) {
	p.Users, p.patience, p.readAll = 2*steadyPairs, hastyPatience, true
	l, err := newDirect(s, p)
	if err != nil {
		return nil, nil, err
	}
	y := &Steady{load: l}
	l.rules.May = func() bool { y.allowed--; return y.allowed >= 0 }
	l.rules.Acked = func(sent int64) {
		now := l.fleet.now()
		y.acked, y.silence, y.newest = now, max(y.silence, now-y.acked), max(y.newest, sent)
	}
	if err := l.connectAll(ctx); err != nil {
		return nil, nil, errors.Join(err, l.fleet.close())
	}
	y.ctx, y.cancel = context.WithCancelCause(ctx)
	y.pacing.Go(func() { y.cancel(y.pace()) }) // It ends with End.
	return y, y.ctx, nil
}

func (y *Steady) pace() error {
	var people []*talk.Person
	err := y.fleet.do(y.ctx, func() {
		for _, p := range y.people() {
			people = append(people, p)
			p.Give(y.plan.InFlight)
		}
	})
	tick := time.NewTicker(y.plan.Pace)
	defer tick.Stop()
	for n := 0; err == nil; n++ {
		<-tick.C
		err = y.fleet.do(y.ctx, func() {
			if y.over {
				return
			}
			y.burst(people[n%len(people)])
			if n%moveEvery == 0 {
				for l := range y.fleet.roaming.links { // Any one.
					l.hangUp(&y.fleet.roaming.moves.Freely)
					break
				}
			}
		})
		if err == nil {
			err = context.Cause(y.ctx)
		}
	}
	return err
}

func (y *Steady) burst(p *talk.Person) {
	y.allowed = 1 + rand.N(steadyBurst)
	p.Give(0)
	if err := p.Conversation().Send(); err != nil {
		y.fleet.fail(err)
	}
	y.allowed = 0
}

// on runs a function on the event loop. An error ends the load.
func (y *Steady) on(what func()) error {
	if err := y.fleet.do(y.ctx, what); err != nil {
		y.cancel(err)
	}
	return context.Cause(y.ctx)
}

// Mark begins the time that Silence measures.
func (y *Steady) Mark() error {
	return y.on(func() { y.acked, y.silence = y.fleet.now(), 0 })
}

// Silence waits until a message that is written from now on is acknowledged. It returns the longest time since Mark in which none was.
func (y *Steady) Silence() (longest time.Duration, err error) {
	for since, answered := y.fleet.now(), false; err == nil && !answered; time.Sleep(y.plan.Pace) {
		if time.Duration(y.fleet.now()-since) > Stragglers {
			return 0, fmt.Errorf("no new message was acknowledged for %v", Stragglers)
		}
		err = y.on(func() { answered, longest = y.newest >= since, time.Duration(y.silence) })
	}
	return longest, err
}

// Settle holds new messages back until all earlier ones are acknowledged and delivered. It returns an error if that does not
// happen, or if the oracle has seen a fault.
func (y *Steady) Settle() (err error) {
	var owed int64
	var faults []string
	look := func() {
		owed, faults = 0, nil
		for _, c := range y.all {
			owed += c.Account.Owed()
			faults = append(faults, c.Account.Faults()...)
		}
		y.over = owed > 0
	}
	for end := time.Now().Add(Stragglers); ; time.Sleep(y.plan.Pace) {
		switch err := y.on(look); {
		case err != nil:
			return err
		case faults != nil:
			return errors.New(strings.Join(faults, "\n  "))
		case owed == 0:
			return nil
		case time.Now().After(end):
			return fmt.Errorf("%d acknowledgements and deliveries have not come in %v", owed, Stragglers)
		}
	}
}

// End waits for the last messages, counts, and compares the whole history on each node with what was sent.
func (y *Steady) End(ctx context.Context) (r *Report, err error) {
	y.cancel(nil)
	y.pacing.Wait()
	defer func() { err = errors.Join(err, y.fleet.close()) }()
	r = &Report{Parameters: y.plan.parameters()}
	if err := y.settle(ctx, r); err != nil {
		return r, err
	}
	return r, y.verdict(ctx, r)
}
