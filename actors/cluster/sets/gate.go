package sets

import (
	"sync"
	"time"

	"kith.example/actors/cluster/replica"
	"kith.example/actors/entity"
)

// Only a user's own replica set knows their sign-outs. A process therefore holds a user's calls while its feed
// from that set has not worked for signOutDelay, because it may have missed one.
const signOutDelay = time.Second

// A callGate holds calls in order while it is closed. The zero value is open.
type callGate struct {
	mu     sync.Mutex // guards the fields below
	closed bool
	held   []heldCall
}

// hold returns false if the gate is open. Otherwise it holds the call, or fails it if too many are held.
func (g *callGate) hold(call *entity.Call, done func(entity.Result)) bool {
	g.mu.Lock()
	closed := g.closed
	full := len(g.held) >= replica.MaxPendingCalls
	if closed && !full {
		g.held = append(g.held, heldCall{call: call, done: done})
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

// A heldCall is a call that has not been routed yet.
type heldCall struct {
	call *entity.Call
	done func(entity.Result)
}
