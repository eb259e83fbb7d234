package httpapi

import (
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/gateway/auth"
	"kith.example/gateway/ratelimit"
)

// serveCall decodes the request, runs the method and encodes the response.
func (s *Server) serveCall(x *Exchange) *Problem {
	in, out, p := negotiate(&x.Ctx.Request.Header, len(x.Body))
	if p != nil {
		return p
	}
	req := x.route.method.New()
	size, err := in.payload.UnmarshalRequest(x.Body, req)
	if err != nil {
		return ProblemOf(err)
	}
	if p := x.route.applyIdempotencyKey(&x.Ctx.Request.Header, req); p != nil {
		return p
	}
	if p := x.checkPreviewRequest(req); p != nil {
		return p
	}
	reply, p := s.run(x, req, size)
	if p != nil {
		return p
	}
	body, err := out.payload.Append(x.Ctx.Response.SwapBody(nil)[:0], reply)
	x.Ctx.Response.SwapBody(body)
	if err != nil {
		s.log.Error("cannot encode http response", "method", x.route.Name, "content_type", out.name)
		return x.internalError()
	}
	x.Ctx.SetContentType(out.name)
	if !x.AcceptsEncoding("gzip") {
		return nil
	}
	if compressed := out.payload.Gzip(body, reply); compressed != nil {
		x.Ctx.Response.Header.SetContentEncoding("gzip")
		x.Ctx.SetBody(compressed)
	}
	return nil
}

// run dispatches a request to its entity or to a gateway Handler.
func (s *Server) run(x *Exchange, req proto.Message, size int) (proto.Message, *Problem) {
	if x.route.method.Gateway {
		return s.callHandler(x, req)
	}
	c, refused := s.registry.NewCall(x.route.method, x.Caller, req)
	if refused != nil {
		return nil, ProblemOf(refused)
	}
	// Cancel the call only after it returns or times out. EOF on the connection does not cancel it,
	// because the client may have half-closed and still expect the response.
	var answered atomic.Bool
	c.Canceled = answered.Load
	x.begun = !c.Method.ReadOnly()
	defer answered.Store(true)
	return s.await(c, size)
}

// await submits a call and blocks until its result is durable or CallTimeout expires. size is the
// request's memory use in bytes.
func (s *Server) await(c *entity.Call, size int) (proto.Message, *Problem) {
	return s.awaitFor(ratelimit.UserOf(c.Caller), limiter.PartyOf(c.Caller), c, size)
}

// awaitFor is like await, but charges the call's cost to user, and its memory to party.
func (s *Server) awaitFor(user ratelimit.User, party limiter.Party, c *entity.Call, size int) (proto.Message, *Problem) {
	if refused := s.requests.TakeLookup(c, s.policy(c.Caller.Tenant), s.now); refused != nil {
		return nil, ProblemOf(refused)
	}
	memory, refused := s.requests.ReserveMemory(party, size+c.Method.ReservedBytes)
	if refused != nil {
		return nil, ProblemOf(refused)
	}
	done := make(chan entity.Result, 1) // Buffered so that the send does not block after a timeout.
	s.submitter.Submit(c, func(r entity.Result) {
		memory.Release()
		s.requests.Charge(user.ForMethod(c.Method), s.policy(c.Caller.Tenant), r, s.now)
		done <- r
	})
	late := time.NewTimer(s.cfg.CallTimeout)
	defer late.Stop()
	select {
	case r := <-done:
		if r.Err != nil {
			return nil, ProblemOf(r.Err)
		}
		return r.Reply, nil
	case <-late.C:
		if c.Method.ReadOnly() {
			return nil, ProblemOf(errQueryTimeout)
		}
		return nil, ProblemOf(errCommandTimeout)
	}
}

// applyIdempotencyKey sets request_id from the Idempotency-Key header, which generic HTTP clients and
// proxies support. It does nothing for queries.
func (r *route) applyIdempotencyKey(h *fasthttp.RequestHeader, req proto.Message) *Problem {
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
	return ProblemOf(errIdempotencyKeyMismatch)
}

// Call runs the method whose request is req as x.Caller, and waits for the result. The rows that it reads
// count toward the caller's rate limit. The method may be internal, so never let a client choose it. Call
// is safe for concurrent use.
func (x *Exchange) Call(req proto.Message) (proto.Message, *Problem) {
	return x.call(ratelimit.UserOf(x.Caller), limiter.PartyOf(x.Caller), req)
}

// CallCharging is like Call, but charges the rows that it reads to bucket instead of the caller's rate limit.
func (x *Exchange) CallCharging(bucket ratelimit.User, req proto.Message) (proto.Message, *Problem) {
	return x.call(bucket, limiter.PartyOf(x.Caller), req)
}

// CallLimited is like Call, but counts as one request toward the rate limit of bucket instead of the
// caller's.
func (x *Exchange) CallLimited(bucket ratelimit.User, req proto.Message) (proto.Message, *Problem) {
	p := x.Policy()
	if p == nil {
		return nil, ProblemOf(auth.ErrTokenTenantUnknown)
	}
	if wait := x.server.requests.Take(bucket, p, x.server.now()); wait > 0 {
		return nil, TooManyRequests(wait)
	}
	return x.call(bucket, limiter.Party{Tenant: bucket.Tenant, Account: bucket.Number}, req)
}

func (x *Exchange) call(bucket ratelimit.User, party limiter.Party, req proto.Message) (proto.Message, *Problem) {
	c, refused := x.server.registry.NewInternalCall(x.Caller, req)
	if refused != nil {
		return nil, ProblemOf(refused)
	}
	return x.server.awaitFor(bucket, party, c, 0)
}
