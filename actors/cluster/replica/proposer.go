package replica

import (
	"sync"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// Proposer submits the commands of all routers to the host during one term, and proposes their
// outcomes to the log. It implements host.ReplicatedLog, and LeaderConn for the leader's own
// router.
type Proposer struct {
	Registry  *entity.Registry
	Propose   func(*Entry) error // blocks until the entry is applied locally
	Broadcast func([]*entity.Event)
	SignOuts  *signOutLog
	Runner    interface { // set before the first command
		SubmitWithID(*entity.Call, host.CallID)
		Refuse(host.CallID, *entity.Error)
	}

	mu      sync.Mutex // guards streams and their fields
	streams map[uint64]*callStream
}

// callStream tracks the unanswered commands from the router of another node or a gateway.
type callStream struct {
	open int    // submitted commands that have no result in the log yet
	end  func() // closes the stream without blocking; nil once it is closed

	decode func([]byte) (*entity.Call, *entity.Error) // set before the first command
}

// Append implements host.ReplicatedLog.
func (r *Proposer) Append(writes []entity.Write, b *host.CommitResults) error {
	answered := map[uint64]int{}
	for i := range b.Calls {
		answered[b.Calls[i].ID.Router]++
	}
	if err := r.Propose(&Entry{Writes: writes, Results: *b}); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for router, in := range r.streams {
		in.open -= answered[router]
	}
	return nil
}

// Signal implements host.ReplicatedLog.
func (r *Proposer) Signal(signals []*entity.Event) { r.Broadcast(signals) }

func (r *Proposer) send(call *entity.Call, callID host.CallID, seen uint64) {
	if r.SignOuts.since(seen, call.Caller) {
		r.Runner.Refuse(callID, errNodeBehind)
	} else {
		r.Runner.SubmitWithID(call, callID)
	}
}

// takeOver registers a new stream for router. If the previous stream is still open or has pending
// commands, takeOver closes it and returns nil, and the caller must retry.
func (r *Proposer) takeOver(router uint64, end func()) *callStream {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch earlier := r.streams[router]; {
	case r.streams == nil:
		r.streams = map[uint64]*callStream{}
	case earlier != nil && earlier.end != nil:
		earlier.end()
		return nil
	case earlier != nil && earlier.open > 0:
		return nil
	}
	r.streams[router] = &callStream{end: end, decode: NodeCallDecoder(r.Registry)}
	return r.streams[router]
}

// leave marks a stream as closed. Call it after the last command.
func (r *Proposer) leave(in *callStream) {
	r.mu.Lock()
	defer r.mu.Unlock()
	in.end = nil
}

// submit decodes a command of a stream and submits it.
func (r *Proposer) submit(in *callStream, router uint64, c *clusterpb.Command) {
	r.mu.Lock()
	in.open++
	r.mu.Unlock()
	callID := host.CallID{Router: router, Number: c.Number}
	switch call, refused := in.decode(c.Call); {
	case refused != nil:
		r.Runner.Refuse(callID, refused)
	case call.Method.ReadOnly():
		r.Runner.Refuse(callID, transport.ErrInvalidPeerRequest)
	default:
		r.send(call, callID, c.Seen)
	}
}

// NodeCallDecoder returns the decoder for the calls of other nodes, which are trusted.
func NodeCallDecoder(registry *entity.Registry) func([]byte) (*entity.Call, *entity.Error) {
	return func(data []byte) (*entity.Call, *entity.Error) {
		call, err := registry.UnmarshalCall(data)
		if err != nil {
			return nil, transport.ErrLeaderNotUpgraded
		}
		return call, nil
	}
}
