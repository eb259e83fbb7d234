package publicpages

import (
	"net/http"
	"testing"

	"kith.example/actors/entity"
	"kith.example/gateway/httpapi/httpapitest"
)

// Limits apply per caller. A rented server can have a whole IPv6 /48 (65,536 /64 networks), so a /48 must count as one
// caller.
func TestPublicPages_RateLimitIsPerNetwork(t *testing.T) {
	t.Parallel()
	s := httpapitest.Start(t, (&Service{Sites: func(string) []Site { return []Site{{Tenant: 1}} }}).Mount)
	addresses := []string{"2001:db8:1:1::1", "2001:db8:1:2::1", "2001:db8:2:1::1"}
	callers := make(chan entity.Caller, len(addresses))
	s.Answer(func(c *entity.Call) entity.Result {
		callers <- c.Caller
		return entity.Result{Err: errPublicPageNotFound}
	})
	for _, from := range addresses {
		s.Do(t, http.MethodGet, "/t/5", "", "X-Forwarded-For", from)
	}
	close(callers)
	if a, b, other := <-callers, <-callers, <-callers; a != b || a == other {
		t.Errorf("one site is %v and %v, and another %v; want two visitors", a, b, other)
	}
}
