package httpapi

import (
	"time"

	"kith/actors/entity"
	"kith/gateway/ratelimit"
)

// limited applies the request limit of the tenant's policy. It counts HTTP and WebSocket
// requests of a user together.
func (d *Door) limited(next step) step {
	return func(x *exchange) *problem {
		p := d.policy(x.caller.Tenant)
		if p == nil {
			return refuse(entity.Unauthorized, "this server does not serve the token's tenant")
		}
		wait := d.take(x, p)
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
func (d *Door) take(x *exchange, p *entity.Policy) time.Duration {
	if x.byLink {
		return d.requests.TakeForLink(x.caller, x.place.Ref, p, d.now())
	}
	if x.lease.Issued < d.registrations.Get(x.device()).refusedBefore {
		return d.requests.Take(ratelimit.RefusedOf(x.caller), p, d.now())
	}
	wait := d.requests.Take(ratelimit.UserOf(x.caller).Calling(x.route.method), p, d.now())
	if wait > 0 && x.route.method.Urgent {
		return d.requests.Take(ratelimit.DeviceOf(x.caller), p, d.now())
	}
	return wait
}
