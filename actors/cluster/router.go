package cluster

import (
	"sync"
	"sync/atomic"

	"kith/actors/entity"
	"kith/actors/host"
)

// A router keeps the commands of this node until the log has their answers. It sends them to the leader in the order in
// which they came, because a client may have several on their way.
//
// A connection to a leader is attached when this node has passed on every entry that can answer what was sent over earlier
// connections. So the commands that are still open then were never run, and never will be. They are sent again, and each takes
// effect once, with or without a request id.
type router struct {
	id   uint64        // drawn at each start, so that answers from before it find no call
	seen atomic.Uint64 // the last entry that this node has passed on

	mu     sync.Mutex    // guards what is below; held while a connection is used
	first  uint64        // the number of open[0]
	open   []pendingCall // the first one is not answered
	conn   leaderConn    // nil: there is no leader
	closed bool          // commands are refused
	resent uint64        // how many were sent more than once
}

type pendingCall struct {
	call *entity.Call // nil: it is answered
	done func(entity.Result)
	seen uint64 // the router's, when it came
	sent bool
}

// leaderConn carries commands to the leader in order. If it loses one, it loses all later ones.
// send must not block.
type leaderConn interface {
	send(call *entity.Call, t host.CallID, seen uint64)
}

// maxPendingCalls bounds the commands from the oldest open one on. Twice what a leader accepts.
const maxPendingCalls = 128 << 10

// submit returns an error instead of calling done if it does not take the command.
func (r *router) submit(call *entity.Call, done func(entity.Result)) *entity.Error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.closed:
		return errClusterUnreachable
	case len(r.open) >= maxPendingCalls:
		return entity.ErrServerOverloaded
	}
	r.open = append(r.open, pendingCall{call: call, done: done, seen: r.seen.Load()})
	r.send(len(r.open) - 1)
	return nil
}

// send sends an open command, if there is a connection. r.mu is held.
func (r *router) send(i int) {
	if o := &r.open[i]; r.conn != nil && o.call != nil {
		if o.sent {
			r.resent++
		}
		o.sent = true
		r.conn.send(o.call, host.CallID{Router: r.id, Number: r.first + uint64(i)}, o.seen)
	}
}

// attach sends all open commands over a new connection, unless that has ended meanwhile.
func (r *router) attach(l leaderConn, ended func() bool) {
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

// detach lets commands wait. It must be called after the ended of attach has become true.
func (r *router) detach() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.conn = nil
}

// claim adds their callers to the notices of an entry that answer commands of this node.
func (r *router) claim(e *entry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range e.results.Calls {
		n := &e.results.Calls[i]
		at := n.ID.Number - r.first
		if n.ID.Router != r.id || at >= uint64(len(r.open)) || r.open[at].call == nil {
			continue
		}
		o := r.open[at]
		r.open[at], n.Done, n.To = pendingCall{}, o.done, o.call.To
		if reply, encoded := e.replies[n.ID.Number]; encoded && n.Result.Err == nil {
			if n.Result.Reply = o.call.Method.NewReply(); n.Result.Reply.(entity.Message).UnmarshalVT(reply) != nil {
				n.Result.Reply, n.Result.Err = nil, errLeaderReplyUnreadable
			}
		}
	}
	for len(r.open) > 0 && r.open[0].call == nil {
		r.open, r.first = r.open[1:], r.first+1
	}
}

// refuse sets whether commands are refused. If so, all open ones fail together: one that was sent again later would be
// overtaken by those that its client repeats.
func (r *router) refuse(closed bool) {
	r.mu.Lock()
	var failed []pendingCall
	if r.closed = closed; closed {
		failed, r.open, r.first = r.open, nil, r.first+uint64(len(r.open))
	}
	r.mu.Unlock()
	for _, o := range failed {
		switch {
		case o.call == nil:
		case o.sent:
			o.done(entity.Result{Err: errLeaderLost})
		default:
			o.done(entity.Result{Err: errClusterUnreachable})
		}
	}
}

// state returns about how many commands are open, whether there is a connection, and how many commands were sent again.
func (r *router) state() (open int, attached bool, again uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.open), r.conn != nil, r.resent
}
