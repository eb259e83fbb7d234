package httpapi

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/gateway/auth"
	"kith.example/gateway/ratelimit"
)

// withRateLimit applies the tenant's rate limits, which HTTP and WebSocket requests share.
func (s *Server) withRateLimit(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) *Problem {
		if x.Caller == (entity.Caller{}) {
			return next(x)
		}
		p := s.policy(x.Caller.Tenant)
		if p == nil {
			return ProblemOf(auth.ErrTokenTenantUnknown)
		}
		wait := s.take(x, p)
		if wait == 0 {
			if refusal := s.takeTenant(x); refusal != nil {
				return refusal
			}
			return next(x)
		}
		most := ratelimit.PerMinute(ratelimit.UserOf(x.Caller), p)
		refusal := ProblemOf(errHTTPRateLimited.With(most))
		refusal.Limit = most
		refusal.RetryAfter = wait
		return refusal
	}
}

// take charges a request to its rate limit bucket. It returns zero if the request is allowed, or else the
// time to wait. Previously rejected tokens use a separate bucket, because the user cannot
// stop others from using them.
func (s *Server) take(x *Exchange, p *policy.Policy) time.Duration {
	if x.RateLimit != nil {
		return x.RateLimit(s.requests, p, s.now())
	}
	if x.route.method == nil {
		return s.requests.Take(ratelimit.UserOf(x.Caller), p, s.now())
	}
	if s.wasRefused(x) {
		return s.requests.Take(ratelimit.RefusedOf(x.Caller), p, s.now())
	}
	wait := s.requests.Take(ratelimit.UserOf(x.Caller).ForMethod(x.route.method), p, s.now())
	if wait > 0 && x.route.method.Urgent {
		return s.requests.Take(ratelimit.DeviceOf(x.Caller), p, s.now())
	}
	return wait
}

// takeTenant charges a request to its tenant's quota. File links and rejected tokens are free, because
// outsiders could use them to exhaust it.
func (s *Server) takeTenant(x *Exchange) *Problem {
	m := x.route.method
	if x.RateLimit != nil || x.Caller.Key() == "" && (m == nil || s.wasRefused(x)) {
		return nil
	}
	return s.takeQuota(x.Caller.Tenant, x.Essential || m != nil && m.IsEssential())
}

// TakeRequest counts the request toward the rate limit of bucket, and toward its tenant's quota and usage. A route that sets
// RateLimit calls it once it knows that the caller's token has not been revoked.
func (x *Exchange) TakeRequest(bucket ratelimit.User) *Problem {
	p := x.Policy()
	if p == nil {
		return ProblemOf(auth.ErrTokenTenantUnknown)
	}
	if wait := x.server.requests.Take(bucket, p, x.server.now()); wait > 0 {
		return TooManyRequests(wait)
	}
	return x.server.takeQuota(bucket.Tenant, x.Essential)
}

func (s *Server) takeQuota(tenant entity.Tenant, essential bool) *Problem {
	wait := s.requests.TakeTenant(tenant, essential, s.now())
	if wait == 0 {
		return nil
	}
	refusal := ProblemOf(ratelimit.ErrTenantRateLimited)
	refusal.RetryAfter = wait
	return refusal
}

// wasRefused reports whether the request's token was rejected when it was last used.
func (s *Server) wasRefused(x *Exchange) bool {
	return x.lease.Issued < s.registrations.Get(x.device()).refusedBefore
}
