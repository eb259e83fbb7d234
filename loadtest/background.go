package loadtest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"kith.example/loadtest/simclient"
)

const (
	// backgroundBurst is the maximum number of messages per burst. Bursts allow a fault to occur between
	// one sender's in-flight messages.
	backgroundBurst = 3
	// moveEvery is the number of bursts between voluntary node switches, which keep users on every node.
	moveEvery = 25
	// hastyTimeout is the minimum failover timeout. It is short so that some users leave a node that is
	// still processing their messages.
	hastyTimeout = 500 * time.Millisecond
)

// Background is a light load that keeps running while the caller injects faults into a cluster. It
// sends once per Plan.Pace.
type Background struct {
	*load
	ctx    context.Context
	cancel context.CancelCauseFunc
	pacing sync.WaitGroup

	// These are used only on the event loop.
	allowed int    // messages left in the current burst
	newest  int64  // send time of the newest acknowledged message
	acked   int64  // time of the last ack or Mark
	silence int64  // longest gap between acks since Mark
	slowest int64  // longest time from a send to its ack since Mark
	dropped uint64 // the result of countDropped at Mark
}

// StartBackground connects the users and starts sending. The returned context is canceled if the load
// fails. The caller must call End.
func StartBackground(ctx context.Context, s *Server, p Plan) (*Background, context.Context, error) {
	p.timeout = hastyTimeout
	p.readAll = true
	l, err := newDirect(s, p)
	if err != nil {
		return nil, nil, err
	}
	y := &Background{load: l}
	l.rules.May = func() bool {
		y.allowed--
		return y.allowed >= 0
	}
	l.rules.Acked = func(sent int64) {
		now := l.pool.now()
		y.silence = max(y.silence, now-y.acked)
		y.acked = now
		y.newest = max(y.newest, sent)
		y.slowest = max(y.slowest, now-sent)
	}
	if err := l.connectAll(ctx); err != nil {
		return nil, nil, errors.Join(err, l.pool.close())
	}
	y.ctx, y.cancel = context.WithCancelCause(ctx)
	y.pacing.Go(func() { y.cancel(y.pace()) }) // End stops this goroutine.
	return y, y.ctx, nil
}

func (b *Background) pace() error {
	var people []*simclient.User
	err := b.pool.do(b.ctx, func() {
		for _, p := range b.users() {
			people = append(people, p)
			p.AddSlots(b.plan.InFlight)
		}
	})
	tick := time.NewTicker(b.plan.Pace)
	defer tick.Stop()
	for n := 0; err == nil; n++ {
		<-tick.C
		err = b.pool.do(b.ctx, func() {
			if b.over {
				return
			}
			b.burst(people[n%len(people)])
			if n%moveEvery == 0 {
				for l := range b.pool.failover.links { // Pick an arbitrary connection.
					l.disconnect(&b.pool.failover.moves.Freely)
					break
				}
			}
		})
		if err == nil {
			err = context.Cause(b.ctx)
		}
	}
	return err
}

func (b *Background) burst(p *simclient.User) {
	b.allowed = 1 + rand.N(backgroundBurst)
	p.AddSlots(0)
	if err := p.Conversation().Send(); err != nil {
		b.pool.fail(err)
	}
	b.allowed = 0
}

// onLoop runs what on the event loop, and cancels the load on error.
func (b *Background) onLoop(what func()) error {
	if err := b.pool.do(b.ctx, what); err != nil {
		b.cancel(err)
	}
	return context.Cause(b.ctx)
}

// Mark starts the interval that LongestStall and Impact measure.
func (b *Background) Mark() error {
	return b.onLoop(func() {
		b.acked = b.pool.now()
		b.silence = 0
		b.slowest = 0
		b.dropped = b.countDropped()
	})
}

// Impact returns the longest wait for one message's ack since Mark, and the number of users that the server
// has disconnected or sent elsewhere. Unlike LongestStall, it shows a stall that affects only some users.
func (b *Background) Impact() (slowest time.Duration, dropped uint64, err error) {
	err = b.onLoop(func() {
		slowest = time.Duration(b.slowest)
		dropped = b.countDropped() - b.dropped
	})
	return slowest, dropped, err
}

func (b *Background) countDropped() uint64 {
	return b.pool.failover.moves.Ended + b.pool.failover.moves.Refused
}

// LongestStall waits until a newly sent message is acknowledged, and returns the longest gap between acks
// since Mark.
func (b *Background) LongestStall() (longest time.Duration, err error) {
	for since, answered := b.pool.now(), false; err == nil && !answered; time.Sleep(b.plan.Pace) {
		if time.Duration(b.pool.now()-since) > DrainTimeout {
			return 0, fmt.Errorf("no new message was acknowledged for %v", DrainTimeout)
		}
		err = b.onLoop(func() {
			answered = b.newest >= since
			longest = time.Duration(b.silence)
		})
	}
	return longest, err
}

// Drain pauses sending until all messages are acknowledged and delivered. It returns an error on timeout
// or if the oracle has found a violation.
func (b *Background) Drain() (err error) {
	var owed int64
	var faults []string
	look := func() {
		owed = 0
		faults = nil
		for _, c := range b.all {
			owed += c.Checker.Outstanding()
			faults = append(faults, c.Checker.Faults()...)
		}
		b.over = owed > 0
	}
	for end := time.Now().Add(DrainTimeout); ; time.Sleep(b.plan.Pace) {
		switch err := b.onLoop(look); {
		case err != nil:
			return err
		case faults != nil:
			return errors.New(strings.Join(faults, "\n  "))
		case owed == 0:
			return nil
		case time.Now().After(end):
			return fmt.Errorf("%d acks and deliveries are still missing after %v", owed, DrainTimeout)
		}
	}
}

// End stops the load, drains it, and verifies the full history on every node.
func (b *Background) End(ctx context.Context) (r *Report, err error) {
	b.cancel(nil)
	b.pacing.Wait()
	defer func() { err = errors.Join(err, b.pool.close()) }()
	r = &Report{Parameters: b.plan.parameters()}
	if err := b.settle(ctx, r); err != nil {
		return r, err
	}
	return r, b.verdict(ctx, r)
}
