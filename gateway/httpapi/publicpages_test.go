package httpapi

import (
	"net"
	"net/http"
	"net/netip"
	"testing"

	"kith/actors/entity"
	"kith/gateway/ratelimit"
)

// Transfers and turns are shared out by caller, and a rented server has 65,536 networks of 64 bits.
func TestPublicPages_RateLimitIsPerNetwork(t *testing.T) {
	t.Parallel()
	fx := prepare(t, func(c *Config) { c.Proxies = ratelimit.Proxies{netip.MustParsePrefix("127.0.0.1/32")} })
	fx.server.addPublicPages(func() []Site { return []Site{{Tenant: 1}} }, false)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	fx.listen(t, ln)
	fx.node.answers(func(_ *entity.Call, done func(entity.Result)) {
		done(entity.Result{Err: &entity.Error{Code: entity.NotFound, Msg: "there is no such tribe"}})
	})
	for _, from := range []string{"2001:db8:1:1::1", "2001:db8:1:2::1", "2001:db8:2:1::1"} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+fx.addr+"/t/5", nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("X-Forwarded-For", from)
		do(t, req)
	}
	asked := fx.node.asked("Tribes.Get")
	if a, b, other := asked[0].Caller, asked[1].Caller, asked[2].Caller; a != b || a == other {
		t.Errorf("one site is %v and %v, and another %v; want two visitors", a, b, other)
	}
}
