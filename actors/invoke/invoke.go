// Package invoke calls entity methods from server code and waits for their replies. For example,
// the sign-in service uses it to record a verified password.
package invoke

import (
	"context"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
)

// A Submitter runs calls. host.Host implements it.
type Submitter interface {
	// Submit never blocks. It calls done once, on any goroutine, when the result is durable.
	Submit(call *entity.Call, done func(entity.Result))
}

// Future receives the single result of a started call. It may be abandoned.
type Future <-chan entity.Result

// Call calls a method, which may be internal, and returns its reply as Await does.
func Call[Resp proto.Message](ctx context.Context, node Submitter, registry *entity.Registry, caller entity.Caller, req proto.Message) (Resp, error) {
	return Await[Resp](ctx, Start(node, registry, caller, req))
}

// Start calls a method, which may be internal, without waiting for the result.
func Start(node Submitter, registry *entity.Registry, caller entity.Caller, req proto.Message) Future {
	call, refused := registry.NewInternalCall(caller, req)
	if refused == nil {
		return Submit(node, call)
	}
	result := make(chan entity.Result, 1)
	result <- entity.Result{Err: refused}
	return result
}

// Submit is like Start for a call that is already routed.
func Submit(node Submitter, call *entity.Call) Future {
	result := make(chan entity.Result, 1)
	node.Submit(call, func(r entity.Result) { result <- r })
	return result
}

// Await returns a call's reply, or its error as an *entity.Error. If ctx is done first, it returns
// context.Cause(ctx), and the command may still take effect.
func Await[Resp proto.Message](ctx context.Context, call Future) (reply Resp, err error) {
	select {
	case <-ctx.Done():
		return reply, context.Cause(ctx)
	case r := <-call:
		if r.Err != nil {
			return reply, r.Err
		}
		return r.Reply.(Resp), nil
	}
}
