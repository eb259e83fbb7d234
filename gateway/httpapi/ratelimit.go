package httpapi

import (
	"time"

	"kith/actors/policy"
	"kith/gateway/auth"
	"kith/gateway/ratelimit"
)

// withRateLimit applies the tenant's per-user rate limit, which HTTP and WebSocket requests share.
func (s *Server) withRateLimit(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		p := s.policy(x.caller.Tenant)
		if p == nil {
			return problemFromError(auth.ErrTokenTenantUnknown)
		}
		wait := s.take(x, p)
		if wait == 0 {
			return next(x)
		}
		most := ratelimit.PerMinute(ratelimit.UserOf(x.caller), p)
		refusal := problemFromError(errHTTPRateLimited.With(most))
		refusal.Limit, refusal.retryAfter = most, wait
		return refusal
	}
}

// take charges a request to its rate limit bucket. It returns zero if the request is allowed, or else the
// time to wait. File links and previously rejected tokens use separate buckets, because the user cannot
// stop others from using them.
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
