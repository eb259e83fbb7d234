package host

import (
	"slices"
	"sync"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A simSet is the leader of one replica set. Its host is real, and it simulates the log and the network.
type simSet struct {
	*node
	s         *setsSimulation
	inFlight  []simTell // sent by this set, in order
	undurable []func()  // updates of the oracle that wait for the next commit
	cutOff    bool      // other sets cannot ask it
}

type simTell struct {
	op   TellOp
	tell *entity.Tell
	done func(TellResult)
	to   *simSet // nil until it has arrived
}

// restart starts the set on its durable rows. It breaks all tell streams from and to the set.
func (n *simSet) restart(set uint16) {
	n.turns = nil
	n.queries = nil
	n.timers = nil
	n.undurable = nil
	n.End()
	for _, other := range n.s.sets {
		other.breakStreams()
	}
	cfg := n.config
	cfg.InitialOwnership = Ownership{n.s.shards, set}
	cfg.OtherSets = simOthers{n}
	cfg.Observe = n.observe
	r, err := NewReplica(cfg)
	n.timers = nil
	n.Core = (&Core{Replica: r})
	if err == nil {
		n.Core, err = r.NewCore(n.node, simLog{n})
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *simSet) observe(_ *Activation, j *Job, _ entity.Env, out *entity.Outcome) {
	if j != nil && j.IsTell() && !out.Duplicate && len(out.Writes) > 0 {
		n.undurable = append(n.undurable, func() { n.s.tellRan(j.tell) })
	}
	n.undurable = append(n.undurable, func() { n.s.committed(out) })
}

// deliverTell passes the oldest operation that has not arrived to its set. The result may be lost.
func (n *simSet) deliverTell() {
	i := slices.IndexFunc(n.inFlight, func(m simTell) bool { return m.to == nil })
	if i < 0 {
		return
	}
	m := &n.inFlight[i]
	if m.op == CheckOutbox && n.s.mutant == checksOwnOutbox {
		m.op = ClearInbox
	}
	m.to = n.s.owner(m.op.Target(m.tell))
	m.to.RunTell(m.op, m.tell, m.done)
}

// breakStreams fails the operations that have no result yet.
func (n *simSet) breakStreams() {
	failed := n.inFlight
	n.inFlight = nil
	for _, m := range failed {
		m.done(TellResult{Retry: true})
		if m.to == nil && n.s.mutant == acceptsOldStream {
			n.s.late = append(n.s.late, m)
		}
	}
}

type simLog struct{ n *simSet }

func (l simLog) Append(writes []entity.Write, b *CommitResults) error {
	l.n.BeforeApply(writes, b)
	err := l.n.store.Commit(writes)
	for _, update := range l.n.undurable {
		update()
	}
	l.n.undurable = nil
	l.n.Publish(b)
	return err
}

func (simLog) Signal([]*entity.Event) {}

func (l simLog) SendTell(op TellOp, t *entity.Tell, done func(TellResult)) {
	var once sync.Once
	l.n.inFlight = append(l.n.inFlight, simTell{op: op, tell: t, done: func(r TellResult) { once.Do(func() { done(r) }) }})
}

type simOthers struct{ n *simSet }

func (simOthers) Available(uint16) bool { return true }

func (o simOthers) ClusterView() entity.Snapshot { return o.n.store.Snapshot() }

func (o simOthers) Submit(call *entity.Call, done func(entity.Result)) {
	o.n.s.owner(call.To).Submit(call, done)
}

func (o simOthers) Ask(b AskBatch, done func([]byte, entity.Result)) {
	to := o.n.s.ownerOfShard(b.Shards.First)
	s := o.n.s
	if to.cutOff && s.mutant != errorReachesHandler {
		done(nil, entity.Result{Err: entity.ErrServerOverloaded})
		return
	}
	reply, result := to.answerBatch(b)
	var answers pb.PeerAnswers
	if err := answers.UnmarshalVT(reply); err != nil {
		o.n.t.Fatal(err)
	}
	for i := 0; to.cutOff && i < len(answers.Answers); i++ {
		answers.Answers[i] = &pb.PeerAnswer{Error: entity.ErrLogNotFound.Proto()}
	}
	if s.mutant == scalarToken {
		answers.Revision = o.n.revision
	}
	reply, _ = answers.MarshalVT() // It was just decoded.
	done(reply, result)
}
