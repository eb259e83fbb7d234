package entity

import (
	"slices"

	"google.golang.org/protobuf/proto"
)

var errTargetChanged = ErrFieldInvalid.With("the field", "identifies what the call changes, so it must stay the same")

// A rerun is a request that replaces the one that a command has just run.
type rerun struct {
	req     proto.Message
	explain func(*Error) error
}

// RerunWith makes a command that succeeds discard its changes, and run once more with req. Every hook and limit then
// applies to req as if the client had sent it, but a retry is still recognized by the original request. If the second
// run fails, explain converts its error.
func (tx *Tx) RerunWith(req proto.Message, explain func(*Error) error) {
	if tx.isRerun {
		panic("entity: a command can be rerun only once")
	}
	tx.rerun = &rerun{req, explain}
}

// IsRerun reports whether the command runs a request from RerunWith. The original request has then passed all checks.
func (tx *Tx) IsRerun() bool { return tx.isRerun }

// Emitted returns the events of this Step so far, followed by its signals. Do not modify them.
func (tx *Tx) Emitted() []*Event { return slices.Concat(tx.events, tx.signals) }

// runAgain runs a rerun of the call original in tx, which has just begun.
func (r *Registry) runAgain(tx *Tx, original *Call, again *rerun) (reply proto.Message, err *Error) {
	c := *original
	c.Req = again.req
	tx.request = again.req
	tx.isRerun = true
	before, _ := c.Method.target(original, r.secret) // A refusal leaves the Ref zero.
	if after, _ := c.Method.target(&c, r.secret); after != before {
		return nil, Public(again.explain(errTargetChanged))
	}
	if reply, err = r.run(tx, &c); err != nil {
		return nil, Public(again.explain(err))
	}
	return reply, nil
}
