package replica

import (
	"sync"
	"sync/atomic"

	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// Router tracks the commands of a node or a gateway until their results arrive through the log. It forwards commands to
// the leader in submission order, because clients may pipeline them.
//
// A new leader connection is attached only after this node has published every entry that could contain a
// result for an earlier connection. Any command still pending at that point has not run and never will, so
// the router can safely resend it. Each command takes effect exactly once, even without a request ID.
type Router struct {
	ID   uint64        // random at each start, so that old results never match new calls
	Seen atomic.Uint64 // index of the last published entry

	mu     sync.Mutex    // guards the fields below; held while sending on conn
	first  uint64        // call number of open[0]
	open   []pendingCall // starts at the oldest pending call
	conn   LeaderConn    // nil when not connected to a leader
	closed bool          // new commands are rejected
	resent uint64        // number of resends
}

type pendingCall struct {
	call *entity.Call // nil once completed
	done func(entity.Result)
	seen uint64 // router.seen at submission
	sent bool
}

// LeaderConn carries commands to the leader in order. If it loses one, it loses all later ones.
// send must not block.
type LeaderConn interface {
	send(call *entity.Call, t host.CallID, seen uint64)
}

// MaxPendingCalls limits the length of router.open. It is twice the number of pending commands that a
// leader accepts.
const MaxPendingCalls = 128 << 10

// Submit queues a command for the leader. If it returns an error, done is never called.
func (r *Router) Submit(call *entity.Call, done func(entity.Result)) *entity.Error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.closed:
		return entity.ErrClusterUnreachable
	case len(r.open) >= MaxPendingCalls:
		return entity.ErrServerOverloaded
	}
	r.open = append(r.open, pendingCall{call: call, done: done, seen: r.Seen.Load()})
	r.send(len(r.open) - 1)
	return nil
}

// send forwards r.open[i] if a leader is connected. The caller must hold r.mu.
func (r *Router) send(i int) {
	if o := &r.open[i]; r.conn != nil && o.call != nil {
		if o.sent {
			r.resent++
		}
		o.sent = true
		r.conn.send(o.call, host.CallID{Router: r.ID, Number: r.first + uint64(i)}, o.seen)
	}
}

// Attach switches to connection l and sends all pending commands over it. It does nothing if ended reports
// that l has already closed.
func (r *Router) Attach(l LeaderConn, ended func() bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if ended() {
		return
	}
	r.conn = l
	for i := range r.open {
		r.send(i)
	}
}

// Detach drops the leader connection, so commands queue until the next attach. Call it only after the
// ended function passed to attach returns true.
func (r *Router) Detach() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.conn = nil
}

// claim matches the results in e to this node's pending calls, and sets each matching result's callback
// and decoded reply.
func (r *Router) claim(e *Entry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range e.Results.Calls {
		n := &e.Results.Calls[i]
		at := n.ID.Number - r.first
		if n.ID.Router != r.ID || at >= uint64(len(r.open)) || r.open[at].call == nil {
			continue
		}
		o := r.open[at]
		r.open[at] = pendingCall{}
		n.Done = o.done
		n.To = o.call.To
		if e.decoded {
			DecodeReply(&n.Result, o.call.Method, e.Outcomes[i])
		}
	}
	r.dropCompleted()
}

// takeFor removes and returns the pending commands for shards that a split has moved. None of them has run,
// if the split's entry is the last one published.
func (r *Router) takeFor(shards entity.ShardRange) (moved []pendingCall) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, o := range r.open {
		if o.call != nil && shards.Has(o.call.To.Shard()) {
			o.sent = false
			moved = append(moved, o)
			r.open[i] = pendingCall{}
		}
	}
	r.dropCompleted()
	return moved
}

// dropCompleted advances r.open to the oldest pending command. The caller must hold r.mu.
func (r *Router) dropCompleted() {
	for len(r.open) > 0 && r.open[0].call == nil {
		r.open = r.open[1:]
		r.first = r.first + 1
	}
}

// Refuse sets whether new commands are rejected. Closing the router also fails all pending commands,
// because resending them later could reorder them with the client's retries.
func (r *Router) Refuse(closed bool) {
	r.mu.Lock()
	var failed []pendingCall
	r.closed = closed
	if closed {
		failed = r.open
		r.first += uint64(len(r.open))
		r.open = nil
	}
	r.mu.Unlock()
	for _, o := range failed {
		switch {
		case o.call == nil:
		case o.sent:
			o.done(entity.Result{Err: errLeaderLost})
		default:
			o.done(entity.Result{Err: entity.ErrClusterUnreachable})
		}
	}
}

// State returns the approximate number of pending commands, whether a leader is connected, and the total
// number of resends.
func (r *Router) State() (open int, attached bool, again uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.open), r.conn != nil, r.resent
}

// TakeFrom moves the pending commands for some shards from another router to r, which must not be in use yet. See takeFor.
func (r *Router) TakeFrom(from *Router, shards entity.ShardRange) { r.open = from.takeFor(shards) }
