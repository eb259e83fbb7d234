package sets

import (
	"sync"
	"sync/atomic"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/entity"
)

// maxPendingReads limits a client's reads that are waiting for a node.
const maxPendingReads = 64 << 10

// pendingReads tracks a client's reads until their results arrive. Reads change nothing, so they are
// simply sent again after a failover. The zero value accepts reads, and holds them until redirect.
type pendingReads struct {
	// tellsPending is the user whose command result is being delivered, if that user has undelivered tells.
	// Sessions read their initial positions from within that delivery.
	tellsPending atomic.Pointer[entity.Ref]

	mu      sync.Mutex // guards the fields below
	link    *nodeLink  // nil without a subscription
	byID    map[uint64]pendingRead
	lastID  uint64
	highest uint64 // the highest log index that any read may have seen
	closed  bool   // new reads are rejected
}

type pendingRead struct {
	request *clusterpb.Message
	done    func(*clusterpb.ReadResult)
}

// start sends a read. It calls done exactly once, synchronously if the read is rejected.
func (p *pendingReads) start(r *clusterpb.Read, done func(*clusterpb.ReadResult)) {
	if refused := p.add(r, done); refused != nil {
		done(&clusterpb.ReadResult{Error: refused.Proto()})
	}
}

func (p *pendingReads) add(r *clusterpb.Read, done func(*clusterpb.ReadResult)) *entity.Error {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.closed:
		return entity.ErrClusterUnreachable
	case len(p.byID) >= maxPendingReads:
		return entity.ErrServerOverloaded
	case p.byID == nil:
		p.byID = map[uint64]pendingRead{}
	}
	p.lastID++
	r.Id = p.lastID
	request := &clusterpb.Message{Kind: &clusterpb.Message_Read{Read: r}}
	p.byID[r.Id] = (pendingRead{request, done})
	if p.link != nil {
		p.link.out.Put(request)
	}
	return nil
}

// take removes the read that a result answers and returns its callback, or nil if it is no longer pending.
func (p *pendingReads) take(r *clusterpb.ReadResult) func(*clusterpb.ReadResult) {
	p.mu.Lock()
	defer p.mu.Unlock()
	done := p.byID[r.Id].done
	delete(p.byID, r.Id)
	p.highest = max(p.highest, r.Index)
	return done
}

// redirect sends all pending and future reads over l. If l is nil, they wait.
func (p *pendingReads) redirect(l *nodeLink) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.link = l
	if l != nil {
		for _, r := range p.byID {
			l.out.Put(r.request)
		}
	}
}

// refuse sets whether new reads are rejected. Closing also fails all pending reads.
func (p *pendingReads) refuse(closed bool) {
	p.mu.Lock()
	var failed map[uint64]pendingRead
	p.closed = closed
	if closed {
		failed = p.byID
		p.byID = nil
	}
	p.mu.Unlock()
	for _, r := range failed {
		r.done(&clusterpb.ReadResult{Error: entity.ErrClusterUnreachable.Proto()})
	}
}

func (p *pendingReads) highestIndex() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.highest
}

func (p *pendingReads) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.byID)
}

// whileTellsPending runs deliver with tellsPending set accordingly.
func (p *pendingReads) whileTellsPending(user entity.Ref, pending bool, deliver func()) {
	if pending {
		p.tellsPending.Store(new(user))
		defer p.tellsPending.Store(nil)
	}
	deliver()
}

func (c *client) ReadQuery(call *entity.Call, done func(entity.Result)) {
	data, err := call.Marshal()
	if err != nil {
		done(entity.Result{Err: entity.ErrInternal})
		return
	}
	c.reads.start(&clusterpb.Read{Kind: &clusterpb.Read_Query{Query: data}}, func(r *clusterpb.ReadResult) {
		result := resultOfRead(r)
		replica.DecodeReply(&result, call.Method, r.Query)
		done(result)
	})
}

// resultOfRead returns the result of a query or a batch of asks, without its reply.
func resultOfRead(r *clusterpb.ReadResult) entity.Result {
	if r.Error != nil {
		return entity.Result{Err: entity.ErrorFromProto(r.Error)}
	}
	return replica.DecodeResult(r.Query)
}

func viewerToProto(c entity.Caller) *clusterpb.Viewer {
	return &clusterpb.Viewer{Tenant: uint32(c.Tenant), User: c.User, Device: c.Device}
}

func (c *client) ReadPositions(viewer entity.Caller, _ func() bool, refs []entity.Ref, done func([]entity.Position)) {
	req := &clusterpb.ReadPositions{}
	for _, ref := range refs {
		req.Logs = append(req.Logs, ref.Proto())
	}
	c.reads.start(&clusterpb.Read{Viewer: viewerToProto(viewer), Kind: &clusterpb.Read_Positions{Positions: req}}, func(r *clusterpb.ReadResult) {
		done(positionsOrError(r, refs))
	})
}

func (c *client) ReadInitialPositions(viewer entity.Caller, _ func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions)) {
	pending := c.reads.tellsPending.Load()
	c.requestInitialPositions(viewer, &clusterpb.ReadInitialPositions{TellsPending: pending != nil && *pending == viewer.Ref()}, heard, done)
}

func (c *client) ReadSubscribedPositions(
	viewer entity.Caller,
	_ func() bool,
	all []entity.Subscription,
	heard map[entity.Ref]uint64,
	done func(entity.InitialPositions),
) {
	c.requestInitialPositions(viewer, &clusterpb.ReadInitialPositions{Continued: true, Subscriptions: clusterpb.SubscriptionsToProto(all)}, heard, done)
}

func (c *client) requestInitialPositions(
	viewer entity.Caller,
	req *clusterpb.ReadInitialPositions,
	heard map[entity.Ref]uint64,
	done func(entity.InitialPositions),
) {
	for ref, seq := range heard {
		req.Logs = append(req.Logs, ref.Proto())
		req.Seqs = append(req.Seqs, seq)
	}
	c.reads.start(&clusterpb.Read{Viewer: viewerToProto(viewer), Kind: &clusterpb.Read_InitialPositions{InitialPositions: req}}, func(r *clusterpb.ReadResult) {
		done(entity.InitialPositions{Positions: positionsOrError(r, []entity.Ref{viewer.Ref()}), More: r.More, Elsewhere: clusterpb.SubscriptionsFromProto(r.Elsewhere)})
	})
}

// positionsOrError returns the positions of a result. If the read failed, it returns the error for each of refs.
func positionsOrError(r *clusterpb.ReadResult, refs []entity.Ref) []entity.Position {
	if r.Error == nil {
		return clusterpb.PositionsFromProto(r.Positions)
	}
	return replica.FailedPositions(entity.ErrorFromProto(r.Error), refs...)
}

func (c *client) ReadEvents(viewer entity.Caller, _ func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page)) {
	req := &clusterpb.ReadEvents{Log: ref.Proto(), After: after, Limit: uint32(limit)}
	c.reads.start(&clusterpb.Read{Viewer: viewerToProto(viewer), Kind: &clusterpb.Read_Events{Events: req}}, func(r *clusterpb.ReadResult) {
		events, err := clusterpb.DecodeEvents(c.Registry, r.Events)
		if err != nil {
			done(entity.Page{Err: entity.ErrInternal})
			return
		}
		done(entity.Page{Events: events, Through: r.Through, Hidden: int(r.Hidden), More: r.More, Err: entity.ErrorFromProto(r.Error)})
	})
}
