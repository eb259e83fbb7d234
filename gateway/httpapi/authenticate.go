package httpapi

import (
	"strings"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/auth"
	"kith/gateway/ratelimit"
)

// A Verifier checks a token and returns its caller. *auth.Cache is one.
type Verifier interface {
	Verify(token string) (entity.Caller, auth.Lease, *entity.Error)
}

// The values of WWW-Authenticate (RFC 6750 §3), for a request without a token and for one
// with an invalid token.
const (
	challengeNone    = `Bearer realm="kith"`
	challengeInvalid = `Bearer realm="kith", error="invalid_token"`
)

const scheme = "Bearer "

// withAuth checks the token and sets the caller.
func (s *Server) withAuth(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		field := x.header("Authorization")
		if len(field) < len(scheme) || !strings.EqualFold(field[:len(scheme)], scheme) {
			p := refuse(entity.Unauthorized, "there is no token; send it as \"Authorization: Bearer …\"")
			p.challenge = challengeNone
			return p
		}
		token := strings.TrimLeft(field[len(scheme):], " ")
		if tenant, hash, ok := auth.ParseServerKey(token); ok {
			return s.authenticateKey(x, tenant, hash, next)
		}
		if x.ctx.Request.Header.Peek(userHeader) != nil {
			return refuse(entity.Denied, "only a server key can act as somebody else (%s)", userHeader)
		}
		caller, lease, err := s.tokens.Verify(token)
		if err != nil {
			return refusal(err)
		}
		x.caller, x.lease = caller, lease
		return next(x)
	}
}

// maxRegistrations bounds the cache of registered devices. 32,768 devices take about
// 4 MB. A device that was evicted is registered again, which changes nothing and costs
// one call of its user's entity.
const maxRegistrations = 1 << 15

// device is the key of a device in the cache. Tokens without an issue time have an entry
// of their own, because they say nothing about the other tokens.
type device struct {
	user  ratelimit.User
	name  string
	dated bool
}

func (x *exchange) device() device {
	return device{ratelimit.UserOf(x.caller), x.caller.Device, x.lease.Issued != 0}
}

// registrationTTL is how long a device remains in the cache. An hour: what a tenant requires of its
// users can depend on the time, for example the terms.
const registrationTTL = time.Hour

// A registration says that a device is registered. All of its tokens that were issued at
// the time since or later are valid, until a device of the user is signed out.
type registration struct {
	until    int64 // Unix seconds; 0: the device is not registered
	since    int64
	signOuts uint32 // the value of Deps.SignOuts before the check
	born     uint32 // as in the token, which may have got it since

	// Tokens that were issued before this time were refused at their last use. That only decides who
	// pays for their next check.
	refusedBefore int64
}

// connectName is the method that registers a user and their device. A WebSocket session
// calls it when it connects.
const connectName = "Devices.Connect"

// withRegistration registers the user and device of a token on its first request, as WebSocket
// sessions do when they connect. If the registration is refused, the request is refused too.
func (s *Server) withRegistration(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		signOuts := s.signOuts(x.caller)
		if p := s.register(x); p != nil {
			return p
		}
		if p := next(x); p != nil || !x.route.method.ReadOnly() || s.signOuts(x.caller) == signOuts {
			return p
		}
		// The device may have been signed out during the call. Then the result of a query
		// must not be returned. A command has taken effect, so its result is always
		// returned.
		return s.register(x)
	}
}

// register calls Devices.Connect, and refuses the request if that call is refused. If the user
// does not meet a requirement, only a few methods are allowed. It does nothing if the device is
// in the cache.
func (s *Server) register(x *exchange) *problem {
	if x.caller.Key() != "" {
		return s.recordImpersonation(x)
	}
	key, signOuts := x.device(), s.signOuts(x.caller)
	known := s.registrations.Get(key)
	if s.now().Unix() < known.until && known.signOuts == signOuts && x.lease.Issued >= known.since && x.lease.Born == known.born {
		return nil
	}
	req := &pb.ConnectDeviceRequest{}
	x.lease.Describe(req)
	reply, p := s.await(&entity.Call{Method: s.connect, To: x.caller.Ref(), Caller: x.caller, Req: req}, 0)
	s.cacheRegistration(x, p)
	switch {
	case p != nil && p.Code == entity.Expired.String(): // The client needs a new token. In HTTP, this is Unauthorized.
		return refuse(entity.Unauthorized, "%s", p.Detail)
	case p != nil && p.Code == entity.Unknown.String(): // The request itself was not started.
		return refuse(entity.Overloaded, "the server could not check whether this device is signed in; try again")
	case p != nil:
		return p
	}
	if restricted := auth.Required(reply); restricted != nil {
		if x.route.method.Always {
			return nil
		}
		return refusal(restricted)
	}
	until := s.now().Add(registrationTTL).Unix()
	s.registrations.Update(key, func(r registration) registration {
		return registration{until, x.lease.Issued, signOuts, x.lease.Born, r.refusedBefore}
	})
	return nil
}

// cacheRegistration remembers whether the user's entity has refused a token.
func (s *Server) cacheRegistration(x *exchange, p *problem) {
	s.registrations.Update(x.device(), func(r registration) registration {
		switch {
		case p == nil:
			r.refusedBefore = min(r.refusedBefore, x.lease.Issued)
		case p.Code == entity.Unauthorized.String(), p.Code == entity.Expired.String():
			r.refusedBefore = max(r.refusedBefore, x.lease.Issued+1)
		}
		return r
	})
}
