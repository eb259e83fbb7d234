package httpapi

import (
	"bytes"
	"net/netip"

	"kith/actors/entity"
	"kith/gateway/ratelimit"
)

// withClientLimit counts a request from a trusted proxy for the address of its client. The
// proxy's connections cannot be counted that way, because they are used for many clients.
func (s *Server) withClientLimit(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		c := x.ctx.Conn().(*conn)
		if !c.proxied {
			return next(x)
		}
		address := ratelimit.AddressOf(s.client(x))
		if !c.listener.addresses.Take(address) {
			p := refuse(entity.Exhausted, "there are too many simultaneous requests from this address; at most %d are allowed", s.cfg.MaxConnsPerIP)
			p.Limit = s.cfg.MaxConnsPerIP
			return p
		}
		defer c.listener.addresses.Release(address)
		return next(x)
	}
}

// client returns the address of the client, or the zero Addr if a proxy does not say it.
func (s *Server) client(x *exchange) netip.Addr {
	if c := x.ctx.Conn().(*conn); !c.proxied {
		return ratelimit.PeerOf(c.RemoteAddr())
	}
	return s.cfg.Proxies.Client(string(bytes.Join(x.ctx.Request.Header.PeekAll("X-Forwarded-For"), []byte{','})))
}
