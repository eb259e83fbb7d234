package httpapi

import (
	"kith/actors/entity"
	"kith/gateway/limit"
)

// limited applies the request limit of the tenant's policy. It counts HTTP and WebSocket
// requests of a user together.
func (d *Door) limited(next step) step {
	return func(x *exchange) *problem {
		p := d.policy(x.caller.Tenant)
		if p == nil {
			return refuse(entity.Unauthorized, "this server does not serve the token's tenant")
		}
		wait := d.requests.Take(limit.UserOf(x.caller), p, d.now())
		if wait > 0 && x.route.method.Urgent {
			wait = d.requests.Take(limit.DeviceOf(x.caller), p, d.now())
		}
		if wait == 0 {
			return next(x)
		}
		most := limit.PerMinute(limit.UserOf(x.caller), p)
		refusal := refuse(entity.Exhausted, "there are too many requests; at most %d per minute are allowed", most)
		refusal.Limit, refusal.retryAfter = most, wait
		return refusal
	}
}
