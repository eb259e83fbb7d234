package httpapi

import (
	"bytes"
	"net/netip"

	"kith/gateway/ratelimit"
)

// withClientLimit limits the concurrent requests per client IP address behind a trusted proxy. Connection
// limits cannot do this, because clients share the proxy's connections.
func (s *Server) withClientLimit(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		c := x.ctx.Conn().(*conn)
		if !c.proxied {
			return next(x)
		}
		address := ratelimit.AddressOf(s.client(x))
		if !c.listener.addresses.Take(address) {
			p := problemFromError(errTooManyConcurrentRequests.With(s.cfg.MaxConnsPerIP))
			p.Limit = s.cfg.MaxConnsPerIP
			return p
		}
		defer c.listener.addresses.Release(address)
		return next(x)
	}
}

// client returns the client's IP address, or the zero Addr if a trusted proxy did not report it.
func (s *Server) client(x *exchange) netip.Addr {
	if c := x.ctx.Conn().(*conn); !c.proxied {
		return ratelimit.PeerOf(c.RemoteAddr())
	}
	return s.cfg.Proxies.Client(string(bytes.Join(x.ctx.Request.Header.PeekAll("X-Forwarded-For"), []byte{','})))
}
