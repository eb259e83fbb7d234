package httpapi

import (
	"bytes"
	"net/netip"

	"kith/gateway/ratelimit"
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

// ClientIP returns the client's IP address, or the zero Addr if a trusted proxy did not report it.
func (x *Exchange) ClientIP() netip.Addr {
	if c := x.Ctx.Conn().(*conn); !c.proxied {
		return ratelimit.PeerOf(c.RemoteAddr())
	}
	return x.server.cfg.Proxies.Client(string(bytes.Join(x.Ctx.Request.Header.PeekAll("X-Forwarded-For"), []byte{','})))
}
