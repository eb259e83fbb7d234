package httpapi

import (
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/entity"
	"kith/gateway/ratelimit"
)

// serveCall turns the request into a call and the call's result into the response.
func (s *Server) serveCall(x *exchange) *problem {
	in, out, p := negotiate(&x.ctx.Request.Header, len(x.body))
	if p != nil {
		return p
	}
	req := x.route.method.New()
	size, err := in.payload.UnmarshalRequest(x.body, req)
	if err != nil {
		return refusal(entity.Public(err))
	}
	if p := x.route.applyIdempotencyKey(&x.ctx.Request.Header, req); p != nil {
		return p
	}
	reply, p := s.run(x, req, size)
	if p != nil {
		return p
	}
	body, err := out.payload.Append(x.ctx.Response.SwapBody(nil)[:0], reply)
	x.ctx.Response.SwapBody(body)
	if err != nil {
		s.log.Error("http reply cannot be encoded", "method", x.route.name, "as", out.name)
		return x.internalError()
	}
	x.ctx.SetContentType(out.name)
	return nil
}

// run has a request answered by its entity, or by the gateway.
func (s *Server) run(x *exchange, req proto.Message, size int) (proto.Message, *problem) {
	if x.route.method.Gateway {
		return s.callHandler(x, req)
	}
	c, refused := s.registry.NewCall(x.route.method, x.caller, req)
	if refused != nil {
		return nil, refusal(refused)
	}
	// The caller is considered to be waiting until the call is answered, even if that is
	// a timeout. A closed connection does not count as gone: the client may have closed
	// only its own side, and still wait for the response.
	var answered atomic.Bool
	c.Canceled = answered.Load
	x.begun = !c.Method.ReadOnly()
	defer answered.Store(true)
	return s.await(c, size)
}

// await runs a call and waits for its result, which is durable by then. Meanwhile the
// connection uses only its goroutine. size is the memory that the request needs, in
// bytes.
func (s *Server) await(c *entity.Call, size int) (proto.Message, *problem) {
	return s.awaitFor(ratelimit.UserOf(c.Caller), c, size)
}

// awaitFor is await for a call that counts against the limits of somebody else than its caller.
func (s *Server) awaitFor(user ratelimit.User, c *entity.Call, size int) (proto.Message, *problem) {
	if refused := s.requests.TakeLookup(c, s.policy(c.Caller.Tenant), s.now); refused != nil {
		return nil, refusal(refused)
	}
	size += c.Method.ReservedBytes
	if refused := s.requests.ReserveMemory(user, size); refused != nil {
		return nil, refusal(refused)
	}
	done := make(chan entity.Result, 1) // Buffered: after a timeout, nobody receives the result.
	s.submitter.Submit(c, func(r entity.Result) {
		s.requests.ReleaseMemory(user, size)
		s.requests.Charge(user.ForMethod(c.Method), s.policy(c.Caller.Tenant), r, s.now)
		done <- r
	})
	late := time.NewTimer(s.cfg.CallTimeout)
	defer late.Stop()
	select {
	case r := <-done:
		if r.Err != nil {
			return nil, refusal(r.Err)
		}
		return r.Reply, nil
	case <-late.C:
		if c.Method.ReadOnly() {
			return nil, refuse(entity.Overloaded, "there was no answer in time; try again")
		}
		return nil, refuse(entity.Unknown, "there was no answer in time, so the request may have taken effect; try again with the same request_id")
	}
}

// applyIdempotencyKey sets the request id from the header field Idempotency-Key, which generic
// clients and proxies support. Queries have no request id.
func (r *route) applyIdempotencyKey(h *fasthttp.RequestHeader, req proto.Message) *problem {
	key := string(h.Peek("Idempotency-Key"))
	if key == "" || r.requestID == nil {
		return nil
	}
	m := req.ProtoReflect()
	switch m.Get(r.requestID).String() {
	case key:
		return nil
	case "":
		m.Set(r.requestID, protoreflect.ValueOfString(key))
		return nil
	}
	return refuse(entity.Invalid, "the Idempotency-Key and the request_id differ; send only one of them, or the same value in both")
}
