package sets

import (
	"context"
	"slices"
	"sync"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// Tells travel from leader to leader, on one stream for each pair of replica sets. Two rules keep a tell of a
// former leader from arriving after its successor's, when its inbox row may be gone:
//   - The receiver closes the earlier streams for the same shards when it accepts a new one.
//   - The sender confirms that it is still the leader after the stream is accepted, and before it sends.
//
// Storing each sender's term instead would cost a write, and would have to survive splits.

// maxQueuedTells limits the tells and results that wait for one stream. At the limit, all are retried later.
const maxQueuedTells = 64 << 10

// TellTerm describes the term in which this node leads its replica set.
type TellTerm struct {
	Ctx       context.Context // canceled when the term ends
	Shards    entity.ShardRange
	Ownership func() host.Ownership
	// ConfirmLeadership reports whether a quorum confirms that the term has no successor yet.
	ConfirmLeadership func() bool

	sets *Router
}

// WithTells returns a replicated log that also implements host.TellSender.
func (s *Router) WithTells(p *replica.Proposer, t TellTerm) host.ReplicatedLog {
	t.sets = s
	return &remoteTellSender{Proposer: p, term: &t, links: map[uint16]*tellLink{}}
}

// remoteTellSender adds host.TellSender to a term's replicated log.
type remoteTellSender struct {
	*replica.Proposer
	term *TellTerm

	mu    sync.Mutex           // guards links
	links map[uint16]*tellLink // by receiving set
}

// SendTell implements host.TellSender.
func (s *remoteTellSender) SendTell(op host.TellOp, t *entity.Tell, done func(host.TellResult)) {
	m := &clusterpb.Tell{Op: uint32(op), From: t.From.Proto(), To: t.Call.To.Proto(), Number: t.Number, Replayed: t.Replayed}
	if op == host.DeliverTell {
		m.Call, _ = t.Call.Marshal() // The request was already encoded for the outbox.
	}
	set := s.term.Ownership().Map.RangeOf(op.Target(t).Shard()).First
	s.mu.Lock()
	l := s.links[set]
	if l == nil {
		l = &tellLink{term: s.term, set: set, out: transport.NewSendQueue[*clusterpb.Tell](maxQueuedTells)}
		l.retryPending()
		s.links[set] = l
		s.term.sets.Spawn(l.run)
	}
	s.mu.Unlock()
	l.send(m, done)
}

// A tellLink sends one term's tells to another set.
type tellLink struct {
	term *TellTerm
	set  uint16
	out  *transport.SendQueue[*clusterpb.Tell]

	mu      sync.Mutex // guards the fields below
	lastID  uint64
	pending map[uint64]func(host.TellResult)
}

func (l *tellLink) send(m *clusterpb.Tell, done func(host.TellResult)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastID++
	m.Id = l.lastID
	l.pending[l.lastID] = done
	l.out.Add(m, 1)
}

// run reopens the stream until the term ends.
func (l *tellLink) run() {
	transport.Redial(l.term.Ctx, func(ctx context.Context, end context.CancelCauseFunc) {
		l.runStream(ctx, end)
		l.retryPending()
	})
}

// retryPending returns the unanswered tells to the outbox, and opens the queue for the next stream.
func (l *tellLink) retryPending() {
	l.mu.Lock()
	failed := l.pending
	l.pending = map[uint64]func(host.TellResult){}
	l.out.Reset(true)
	l.mu.Unlock()
	for _, done := range failed {
		done(host.TellResult{Retry: true})
	}
}

// leader returns the link to the receiving set's leader, or nil.
func (l *tellLink) leader() (leader *nodeLink) {
	if c := l.term.sets.clientOf(l.set); c != nil {
		leader, _ = c.leaderLink()
	}
	return leader
}

// runStream runs one stream until it fails or the receiving set has another leader. The client logs
// connection failures, so errors are ignored here.
func (l *tellLink) runStream(ctx context.Context, end context.CancelCauseFunc) {
	t := l.term
	leader := l.leader()
	if leader == nil {
		return
	}
	t.sets.Spawn(func() {
		for transport.Sleep(ctx, CheckInterval) && l.leader() == leader {
		}
		end(nil)
	})
	stream, err := t.sets.Transport.To(transport.Address{Addr: leader.addr}).Tells(transport.WithSet(ctx, l.set))
	if err != nil || stream.Send(&clusterpb.TellBatch{Sender: clusterpb.ShardsToProto(t.Shards)}) != nil ||
		transport.ReceiveWithin(transport.ConnectTimeout, stream, &clusterpb.TellResults{}, end) != nil || !t.ConfirmLeadership() {
		return
	}
	t.sets.Spawn(func() { end(transport.ReceiveAll(stream.Recv, l.handleResults)) })
	_ = l.out.Drain(ctx, func(all []*clusterpb.Tell) error { // See above.
		for some := range slices.Chunk(all, replica.MaxBatchCommands) {
			if err := stream.Send(&clusterpb.TellBatch{Tells: some}); err != nil {
				return err
			}
		}
		return nil
	})
}

func (l *tellLink) handleResults(b *clusterpb.TellResults) error {
	for _, r := range b.Results {
		l.mu.Lock()
		done := l.pending[r.Id]
		delete(l.pending, r.Id)
		l.mu.Unlock()
		if done != nil {
			done(host.TellResult{Retry: r.Retry, Fault: r.Fault, ExceededLimit: r.ExceededLimit})
		}
	}
	return nil
}

// A TellReceiver runs the tells of other sets during one term.
type TellReceiver struct {
	Ctx      context.Context
	Registry *entity.Registry
	Run      func(host.TellOp, *entity.Tell, func(host.TellResult))

	mu      sync.Mutex                               // guards streams; held while a batch is passed to run
	streams map[entity.ShardRange]context.CancelFunc // by the sender's shards
}

// accept closes the earlier streams for any of the sender's shards, and returns the context of a new one.
func (r *TellReceiver) accept(sender entity.ShardRange) (context.Context, context.CancelFunc) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for shards, end := range r.streams {
		if shards.Overlaps(sender) {
			end()
		}
	}
	if r.streams == nil {
		r.streams = map[entity.ShardRange]context.CancelFunc{}
	}
	ctx, end := context.WithCancel(r.Ctx)
	r.streams[sender] = end
	return ctx, end
}

// handleBatch starts a batch of the stream with the given context, unless that stream has been closed.
func (r *TellReceiver) handleBatch(stream context.Context, b *clusterpb.TellBatch, respond func(*clusterpb.TellResult)) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if stream.Err() != nil {
		return transport.ErrStreamClosed
	}
	for _, m := range b.Tells {
		op := host.TellOp(m.Op)
		to := entity.RefFromProto(m.To)
		call := &entity.Call{To: to, Caller: entity.Caller{Tenant: to.Tenant}}
		err := error(nil)
		if op == host.DeliverTell {
			call, err = r.Registry.UnmarshalCall(m.Call)
		}
		if err != nil { // The tell waits until this node is upgraded.
			respond(&clusterpb.TellResult{Id: m.Id, Retry: true})
			continue
		}
		r.Run(op, &entity.Tell{From: entity.RefFromProto(m.From), Number: m.Number, Replayed: m.Replayed, Call: *call}, func(result host.TellResult) {
			respond(&clusterpb.TellResult{Id: m.Id, Retry: result.Retry, Fault: result.Fault, ExceededLimit: result.ExceededLimit})
		})
	}
	return nil
}

// Serve runs the tells of one stream, whose first message has been read.
func (r *TellReceiver) Serve(s *transport.Scope, stream clusterpb.Cluster_TellsServer, sender entity.ShardRange) error {
	ctx, end := r.accept(sender)
	defer end()
	if err := stream.Send(&clusterpb.TellResults{}); err != nil {
		return err
	}
	out := transport.NewSendQueue[*clusterpb.TellResult](maxQueuedTells)
	out.Reset(true)
	s.Spawn(func() {
		defer end()
		_ = out.Drain(ctx, func(all []*clusterpb.TellResult) error { return stream.Send(&clusterpb.TellResults{Results: all}) }) // The sender retries.
	})
	return s.ServeUntil(ctx, func() error {
		return transport.ReceiveAll(stream.Recv, func(b *clusterpb.TellBatch) error {
			return r.handleBatch(ctx, b, func(result *clusterpb.TellResult) { out.Add(result, 1) })
		})
	})
}
