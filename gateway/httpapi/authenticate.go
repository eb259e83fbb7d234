package httpapi

import (
	"cmp"
	"net/netip"
	"strings"
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/auth"
	"kith.example/gateway/ratelimit"
)

// A Verifier checks a token and returns its caller. *auth.Cache implements it.
type Verifier interface {
	Verify(token string, from netip.Addr) (entity.Caller, auth.Lease, *entity.Error)
}

// WWW-Authenticate challenges for a missing and an invalid token (RFC 6750 §3).
const (
	challengeNone    = `Bearer realm="kith"`
	challengeInvalid = `Bearer realm="kith", error="invalid_token"`
)

const scheme = "Bearer "

// withAuth checks the token and sets the caller.
func (s *Server) withAuth(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) *Problem {
		field := x.Header("Authorization")
		if len(field) < len(scheme) || !strings.EqualFold(field[:len(scheme)], scheme) {
			p := ProblemOf(auth.ErrTokenRequired)
			p.challenge = challengeNone
			return p
		}
		token := strings.TrimLeft(field[len(scheme):], " ")
		if tenant, hash, ok := auth.ParseServerKey(token); ok {
			return s.authenticateKey(x, tenant, hash, next)
		}
		if x.Ctx.Request.Header.Peek(UserHeader) != nil {
			return ProblemOf(errImpersonationDenied)
		}
		if grant, ok := entity.ParsePreviewToken(token); ok {
			return s.authenticatePreview(x, grant, next)
		}
		caller, lease, err := s.tokens.Verify(token, x.ClientIP())
		if err != nil {
			return ProblemOf(err)
		}
		x.Caller = caller
		x.lease = lease
		return next(x)
	}
}

// withActivity records the use of the caller's account. It runs after next, because some routes authenticate there.
func (s *Server) withActivity(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) *Problem {
		p := next(x)
		if !x.isPreview {
			s.activity.Record(x.Caller)
		}
		return p
	}
}

// maxRegistrations limits the cache of registered devices to about 4 MB. Registration is idempotent, so an
// eviction costs only one extra call to the user's entity.
const maxRegistrations = 1 << 15

// device is the key of the registration cache. Tokens without an iat claim get a separate entry, because
// they cannot be ordered relative to the device's other tokens.
type device struct {
	user  ratelimit.User
	name  string
	dated bool
}

func (x *Exchange) device() device {
	return device{ratelimit.UserOf(x.Caller), x.Caller.Device, x.lease.Issued != 0}
}

// registrationTTL is how long a registration is cached. Entries must expire because a tenant's
// requirements, such as accepting new terms, can take effect over time.
const registrationTTL = time.Hour

// A registration is a cached result of Devices.Connect. It covers the device's tokens that were issued at
// or after since, and is invalidated when any of the user's devices is signed out.
type registration struct {
	until    int64 // expiry in Unix seconds, or 0 if the device is not registered
	since    int64
	signOuts uint32 // the value of Deps.SignOuts before the check
	born     uint32 // birth date claim, which a newer token may add or change
	limited  bool   // see entity.Caller.Limited

	// Tokens issued before refusedBefore were rejected when last used. This determines only which rate
	// limit their next check is charged to.
	refusedBefore int64
}

// connectName is the method that registers a user and their device. A WebSocket session
// calls it when it connects.
const connectName = "Devices.Connect"

// withRegistration registers a token's user and device on first use, as WebSocket sessions do when they
// connect. If registration fails, the request fails.
func (s *Server) withRegistration(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) *Problem {
		if refused := auth.CheckPortal(s.policy(x.Caller.Tenant), x.Caller, cmp.Or(x.route.Rules, x.route.method.Name)); refused != nil {
			return ProblemOf(refused)
		}
		if x.isPreview { // Its check covers the device.
			return next(x)
		}
		signOuts := s.signOuts(x.Caller)
		limited, p := s.register(x)
		if p != nil {
			return p
		}
		x.Caller.Limited = limited
		if p := next(x); p != nil || !x.route.method.ReadOnly() || s.signOuts(x.Caller) == signOuts {
			return p
		}
		// The device may have been signed out during the query, so check again before returning the
		// result. Commands skip this check because they have already taken effect.
		_, p = s.register(x)
		return p
	}
}

// register calls Devices.Connect unless the device's registration is cached. A user with an unmet
// requirement may call only the methods marked Always.
func (s *Server) register(x *Exchange) (limited bool, p *Problem) {
	if x.Caller.Key() != "" {
		return s.recordImpersonation(x)
	}
	key := x.device()
	signOuts := s.signOuts(x.Caller)
	known := s.registrations.Get(key)
	if s.now().Unix() < known.until && known.signOuts == signOuts && x.lease.Issued >= known.since && x.lease.Born == known.born {
		return known.limited, nil
	}
	req := &pb.ConnectDeviceRequest{}
	x.lease.Describe(req)
	reply, p := s.await(&entity.Call{Method: s.connect, To: x.Caller.Ref(), Caller: x.Caller, Req: req}, 0)
	s.cacheRegistration(x, p)
	switch {
	case p != nil && p.Code == entity.Expired.String(): // The client needs a new token, which HTTP signals with 401.
		return false, ProblemOf(errTokenOutdated.With(p.Detail))
	case p != nil && p.Code == entity.Unknown.String(): // The actual request has not started, so it is safe to retry.
		return false, ProblemOf(errDeviceCheckTimeout)
	case p != nil:
		return false, p
	}
	if restricted := auth.Required(reply); restricted != nil {
		if x.route.method.Always {
			return false, nil
		}
		return false, ProblemOf(restricted)
	}
	until := s.now().Add(registrationTTL).Unix()
	s.registrations.Update(key, func(r registration) registration {
		return registration{until, x.lease.Issued, signOuts, x.lease.Born, auth.Limited(reply), r.refusedBefore}
	})
	return auth.Limited(reply), nil
}

// cacheRegistration records whether the user's entity rejected the token.
func (s *Server) cacheRegistration(x *Exchange, p *Problem) {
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

// AccessCheck returns a check for long responses, which fails with access_revoked once the caller's device
// is signed out or their key is revoked. The check is safe for concurrent use until the response ends, and
// its first error is permanent. It never fails on a route without Rules or a server key.
func (x *Exchange) AccessCheck() func() error {
	s := x.server
	var mu sync.Mutex // guards ended and signOuts
	var ended error
	signOuts := s.signOuts(x.Caller)
	return func() error {
		mu.Lock()
		defer mu.Unlock()
		var p *Problem
		switch now := s.signOuts(x.Caller); {
		case ended != nil, x.route.method == nil && x.allowed == nil:
		case x.allowed != nil:
			p = x.allowed()
		case x.lease.KeyStatus.Revoked(): // The key was removed, or the tenant was suspended or deleted.
			p = ProblemOf(auth.ErrExpired)
		case now != signOuts && x.Caller.Device != "":
			signOuts = now
			_, p = s.register(x)
		}
		if p != nil {
			ended = errAccessRevoked.With(p.Detail)
		}
		return ended
	}
}
