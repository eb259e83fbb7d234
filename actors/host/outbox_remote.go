package host

import (
	"kith.example/actors/entity"
)

// A TellOp is one step in the life of a tell. Each runs on the leader of one of the tell's two entities.
type TellOp uint8

const (
	// DeliverTell runs the tell at its receiver, which records it in an inbox row.
	DeliverTell TellOp = iota
	// ClearInbox deletes that row, after the sender has durably removed the tell from its outbox.
	ClearInbox
	// CheckOutbox makes the sender repeat ClearInbox, unless it may still deliver the tell again.
	CheckOutbox
)

// Target returns the entity whose leader runs the operation.
func (op TellOp) Target(t *entity.Tell) entity.Ref {
	if op == CheckOutbox {
		return t.From
	}
	return t.Call.To
}

// TellResult is the durable result of a TellOp. The zero value means that it is done.
type TellResult struct {
	Retry         bool   // the receiver is overloaded or unreachable, so the operation may not have run
	Fault         string // the error, if the Step panicked or could not read its rows
	ExceededLimit string // the limit, if the Step exceeded one
}

// A TellSender is a ReplicatedLog of a cluster that can have several replica sets.
type TellSender interface {
	// SendTell passes an operation to Core.RunTell on another set's leader, and calls done once, from another
	// goroutine. No operation may arrive after one that was sent later, even by a later leader: a tell that
	// arrived after its ClearInbox would run twice.
	SendTell(op TellOp, t *entity.Tell, done func(TellResult))
}

// RunTell runs an operation for another set's leader. It calls done at most once; done must not block.
func (c *Core) RunTell(op TellOp, t *entity.Tell, done func(TellResult)) {
	switch {
	case !c.Owns(op.Target(t)), c.Policy(t.From.Tenant) == nil: // The sets learn of a new tenant at different times.
		done(TellResult{Retry: true})
	case op == CheckOutbox:
		c.outbox.route(op, t)
		done(TellResult{})
	default:
		c.post(t.Call.To, &Job{tell: t, clearsInbox: op == ClearInbox, remoteDone: done}, 0)
	}
}

// route starts an operation on this leader, or on that of another set.
func (o *outbox) route(op TellOp, t *entity.Tell) {
	switch c := o.core; {
	case c.ended.Load():
	case !c.Owns(op.Target(t)):
		c.tellSender.SendTell(op, t, func(r TellResult) { o.remoteDone(op, t, r) })
	case op != CheckOutbox:
		c.post(t.Call.To, &Job{tell: t, clearsInbox: op == ClearInbox}, 0)
	case !o.holds(t):
		o.route(ClearInbox, t)
	}
}

func (o *outbox) remoteDone(op TellOp, t *entity.Tell, r TellResult) {
	switch {
	case op == DeliverTell:
		o.delivered(t, r)
	case r.Retry && o.core.Policy(t.From.Tenant) != nil:
		o.core.Scheduler.After(maxRetryAfter, func() { o.route(op, t) })
	}
}

func tellResultOf(out *entity.Outcome) TellResult {
	if out.Panic != "" || out.Fault != nil {
		return TellResult{Fault: out.Err.Msg}
	}
	return TellResult{ExceededLimit: out.ExceededLimit, Retry: out.Err != nil && out.Err.Code == entity.Overloaded}
}
