package cluster

import (
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// A node authenticates a device when it connects, and disconnects it on publishing the entry that signs it
// out. A lagging node would therefore keep serving a signed-out device. To prevent this, each call carries
// its node's last published index, and is rejected if a later entry signed the device out. By the time the
// client receives the error, its node has seen the sign-out.

// signOutLog holds the most recent sign-outs that this node has applied. The zero value is empty.
type signOutLog struct {
	signedOut func(*entity.Event) func(device string) bool
	last      atomic.Uint64 // log index of the newest sign-out

	mu     sync.Mutex // guards latest
	latest []signOut  // in log order
}

type signOut struct {
	index uint64
	user  entity.Ref
	ends  func(device string) bool
}

// maxSignOuts limits the sign-outs kept in memory, and so the cost of checking a call. Only recent
// sign-outs matter, because a node stops accepting calls once it is 5 seconds behind.
const maxSignOuts = 8192

// record stores an entry's sign-outs. It must be called before the entry's writes become visible.
func (s *signOutLog) record(index uint64, b *host.CommitResults) {
	for i := 0; i < len(b.Calls) && s.signedOut != nil; i++ {
		for _, e := range b.Calls[i].Events {
			if ends := s.signedOut(e); ends != nil {
				s.mu.Lock()
				s.latest = append(s.latest[max(0, len(s.latest)+1-maxSignOuts):], signOut{index, e.Ref, ends})
				s.last.Store(index)
				s.mu.Unlock()
			}
		}
	}
}

// since reports whether the caller's device was signed out after log index seen.
func (s *signOutLog) since(seen uint64, caller entity.Caller) bool {
	if s.last.Load() <= seen {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := len(s.latest) - 1; i >= 0 && s.latest[i].index > seen; i-- {
		if out := s.latest[i]; caller.Device != "" && out.user == caller.Ref() && out.ends(caller.Device) {
			return true
		}
	}
	return false
}

// guard wraps a query's callback so that the reply is replaced with errNodeBehind if the caller's device
// has been signed out in the meantime.
func (g *group) guard(call *entity.Call, done func(entity.Result)) func(entity.Result) {
	seen := g.router.seen.Load()
	return func(r entity.Result) {
		if r.Err == nil && g.machine.signOuts.since(seen, call.Caller) {
			r.Reply = nil
			r.Err = errNodeBehind
		}
		done(r)
	}
}

// Only a user's own replica set knows their sign-outs. A process therefore holds a user's calls while its feed
// from that set has not worked for signOutDelay, because it may have missed one.
const signOutDelay = time.Second

// A callGate holds calls in order while it is closed. The zero value is open.
type callGate struct {
	mu     sync.Mutex // guards the fields below
	closed bool
	held   []pendingCall
}

// hold returns false if the gate is open. Otherwise it holds the call, or fails it if too many are held.
func (g *callGate) hold(call *entity.Call, done func(entity.Result)) bool {
	g.mu.Lock()
	closed := g.closed
	full := len(g.held) >= maxPendingCalls
	if closed && !full {
		g.held = append(g.held, pendingCall{call: call, done: done})
	}
	g.mu.Unlock()
	if full {
		done(entity.Result{Err: entity.ErrServerOverloaded})
	}
	return closed
}

func (g *callGate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closed = true
}

// release passes the held calls to submit. If open is true, it then opens the gate.
func (g *callGate) release(open bool, submit func(*entity.Call, func(entity.Result))) {
	for {
		g.mu.Lock()
		held := g.held
		g.held = nil
		g.closed = !open || len(held) > 0
		g.mu.Unlock()
		if len(held) == 0 {
			return
		}
		for _, h := range held {
			submit(h.call, h.done)
		}
	}
}
