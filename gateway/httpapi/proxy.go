package httpapi

import (
	"bytes"
	"net/netip"

	"kith.example/actors/limiter"
	"kith.example/gateway/ratelimit"
)

// withClientLimit limits the concurrent requests per client IP address. Unlike a limit on connections, it
// also works behind a proxy, and gives the client an error response.
func (s *Server) withClientLimit(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) *Problem {
		x.clientSlot = ratelimit.AddressOf(x.ClientIP())
		if !s.clients.Take(x.clientSlot) {
			p := ProblemOf(errTooManyConcurrentRequests.With(s.cfg.MaxConnsPerIP))
			p.Limit = s.cfg.MaxConnsPerIP
			return p
		}
		defer x.releaseClientSlot()
		return next(x)
	}
}

// releaseClientSlot stops counting the request in withClientLimit. It is idempotent.
func (x *Exchange) releaseClientSlot() {
	x.server.clients.Release(x.clientSlot)
	x.clientSlot = netip.Prefix{}
}

// withConnectionShare charges the connection to its caller while next runs, because it cannot be evicted then.
func withConnectionShare(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) *Problem {
		party := limiter.PartyOf(x.Caller)
		if x.Caller.Number == 0 || x.RateLimit != nil { // Anyone can use a file link, so its creator must not pay.
			party = ratelimit.VisitorOf(x.Caller.Tenant, x.ClientIP())
		}
		if err := x.ChargeConnection(party); err != nil {
			return ProblemOf(err)
		}
		defer x.share.Release()
		return next(x)
	}
}

// ChargeConnection counts the request toward a party's share of the connections, instead of the party that has paid so
// far. It fails if the share is used up. A route that authenticates in Serve must call it once it knows the caller.
func (x *Exchange) ChargeConnection(party limiter.Party) (err error) {
	x.share.Release()
	x.share, err = x.server.busy.Take(party, 1)
	return err
}

// busyConfig describes the pool of connections that cannot be evicted. The rest of maxConns is for file transfers, which
// have their own pool, and for telling further clients that they must wait.
func busyConfig(maxConns int) limiter.Config {
	return limiter.Config{Name: "http_connections", Capacity: int64(maxConns - maxConns/4)}
}

// ClientIP returns the client's IP address, or the zero Addr if a trusted proxy did not report it.
func (x *Exchange) ClientIP() netip.Addr {
	if c := x.Ctx.Conn().(*conn); !c.proxied {
		return ratelimit.PeerOf(c.RemoteAddr())
	}
	return x.server.cfg.Proxies.Client(string(bytes.Join(x.Ctx.Request.Header.PeekAll("X-Forwarded-For"), []byte{','})))
}
