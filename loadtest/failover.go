package loadtest

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"kith/loadtest/result"
	"kith/loadtest/talk"
)

const (
	// redialAfter is the pause before a user tries another node.
	redialAfter = 50 * time.Millisecond
	// redialTimeout bounds one such attempt: the other nodes may be quicker.
	redialTimeout = time.Second
	// usualPatience is the least time for which a user waits at a silent node. Longer than a node takes to notice that it is cut off.
	usualPatience = 6 * time.Second
	// mostPatience is the longest such time.
	mostPatience = 8 * time.Second
	// lookEvery is how often the users are looked at for that.
	lookEvery = 250 * time.Millisecond
)

// Moves counts why users have gone to another node. Attempts that follow at once are not counted.
type Moves struct {
	Ended   uint64 `json:"ended"`   // their connection has ended
	Refused uint64 `json:"refused"` // a message was refused, with a code that says to try again
	Silent  uint64 `json:"silent"`  // they gave up waiting
	Freely  uint64 `json:"freely"`  // for no reason
}

// figures adds its figures, unless it is nil.
func (m *Moves) figures(all *result.Figures) {
	if m != nil {
		all.Row("went to another node", result.Count("moves_ended", "after an ended connection", m.Ended),
			result.Count("moves_refused", "a refusal", m.Refused), result.Count("moves_silent", "a silence", m.Silent))
	}
}

// roaming lets the users of a fleet go on at another node when theirs fails. Its goroutines end with ctx.
type roaming struct {
	nodes    []*Server
	patience time.Duration // the least one
	ctx      context.Context
	cancel   context.CancelFunc

	// These are used only on the event loop.
	links map[*link]struct{} // open ones
	moves Moves

	mu      sync.Mutex // held to add to running, and to cancel
	running sync.WaitGroup
}

// roam lets the users who join from now on change nodes.
func (f *fleet) roam(nodes []*Server, patience time.Duration) {
	f.roaming = &roaming{nodes: nodes, patience: patience, links: map[*link]struct{}{}}
	f.roaming.ctx, f.roaming.cancel = context.WithCancel(context.Background())
}

func (r *roaming) spawn(work func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() == nil {
		r.running.Go(work)
	}
}

func (r *roaming) stop() {
	r.mu.Lock()
	r.cancel()
	r.mu.Unlock()
	r.running.Wait()
}

// add begins to look after a link.
func (r *roaming) add(l *link, now int64) {
	r.links[l] = struct{}{}
	l.heard, l.patience = now, r.patience+rand.N(mostPatience-r.patience)
}

// survives reports whether the user of a link goes on after an error in what they have read.
func (r *roaming) survives(l *link, err error) bool {
	if r == nil || !l.joined {
		return false
	}
	if errors.Is(err, talk.ErrRefused) {
		l.why = &r.moves.Refused
	}
	return errors.Is(err, talk.ErrTryAgain) || errors.Is(err, errRead)
}

// move connects the user of a closed link to one of the other nodes.
func (f *fleet) move(closed *link) {
	r := f.roaming
	if closed.why == nil {
		closed.why = &r.moves.Ended
	}
	if closed.person.Ready() {
		*closed.why++
	}
	delete(r.links, closed)
	closed.person.Disconnected()
	r.spawn(func() {
		for node := closed.node; r.ctx.Err() == nil; {
			time.Sleep(redialAfter)
			node = (node + 1 + rand.N(len(r.nodes)-1)) % len(r.nodes)
			ctx, cancel := context.WithTimeout(r.ctx, redialTimeout)
			err := f.enroll(ctx, r.nodes[node], &link{person: closed.person, node: node, joined: true})
			if cancel(); err == nil {
				return
			}
		}
	})
}

// watch closes the links of users who have waited in vain, until the fleet is closed. Somebody must have joined.
func (f *fleet) watch() {
	r := f.roaming
	look := func() {
		for l := range r.links {
			if l.person.Ready() && l.person.Conversation().Account.Owed() == 0 {
				l.heard = f.now()
			}
			if time.Duration(f.now()-l.heard) > l.patience {
				l.hangUp(&r.moves.Silent)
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
			if err := f.do(r.ctx, look); err != nil && r.ctx.Err() == nil {
				f.fail(err) // do has taken it from those who wait for it.
				return
			}
		}
	})
}

func (l *link) hangUp(why *uint64) {
	l.why = why
	_ = l.conn.Close() // It may be closed already.
}
