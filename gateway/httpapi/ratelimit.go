package httpapi

import (
	"time"

	"kith/actors/entity"
	"kith/actors/policy"
	"kith/gateway/ratelimit"
)

// withRateLimit applies the request limit of the tenant's policy. It counts HTTP and WebSocket
// requests of a user together.
func (s *Server) withRateLimit(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		p := s.policy(x.caller.Tenant)
		if p == nil {
			return refuse(entity.Unauthorized, "this server does not serve the token's tenant")
		}
		wait := s.take(x, p)
		if wait == 0 {
			return next(x)
		}
		most := ratelimit.PerMinute(ratelimit.UserOf(x.caller), p)
		refusal := refuse(entity.Exhausted, "there are too many requests; at most %d per minute are allowed", most)
		refusal.Limit, refusal.retryAfter = most, wait
		return refusal
	}
}

// take counts a request, or returns how long it has to wait. A token that was refused costs its user
// nothing more, because they have no way to stop whoever has it. Nor does a link.
func (s *Server) take(x *exchange, p *policy.Policy) time.Duration {
	if x.byLink {
		return s.requests.TakeForLink(x.caller, x.place.Ref, p, s.now())
	}
	if x.lease.Issued < s.registrations.Get(x.device()).refusedBefore {
		return s.requests.Take(ratelimit.RefusedOf(x.caller), p, s.now())
	}
	wait := s.requests.Take(ratelimit.UserOf(x.caller).ForMethod(x.route.method), p, s.now())
	if wait > 0 && x.route.method.Urgent {
		return s.requests.Take(ratelimit.DeviceOf(x.caller), p, s.now())
	}
	return wait
}
