package httpapi

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/auth"
	"kith.example/gateway/ratelimit"
)

// UserHeader names the user that a server key acts as. If the header is absent, the key acts as the
// tenant.
//
// Keys use the same methods as users, because a separate API for backends would duplicate every method and miss many of
// their rules.
const UserHeader = "Kith-User"

// A KeyObserver is called for each request with a valid server key. allowed is false if the key's IP allowlist rejects
// the request. It must not block.
type KeyObserver func(t entity.Tenant, key *pb.ServerKey, from netip.Addr, allowed bool)

// AuthenticateKey makes the tenant the caller, if it has a valid server key with this hash. It is for routes
// that translate another API with CallWithKey.
func (x *Exchange) AuthenticateKey(tenant string, hash []byte) *Problem {
	t, key, p := x.server.serverKey(x, tenant, hash)
	if p != nil {
		return p
	}
	x.Caller = entity.KeyCaller(t, key.Name, "")
	x.scopes = key.Scopes
	x.allowed = func() *Problem {
		_, _, p := x.server.serverKey(x, tenant, hash)
		return p
	}
	return nil
}

// CallWithKey runs a public method with the request's server key, as user or, if user is empty, as the
// tenant. The same scopes and requirements apply as under /v1/. It is safe for concurrent use.
func (x *Exchange) CallWithKey(user string, req proto.Message) (proto.Message, *Problem) {
	s := x.server
	inner := *x
	inner.route = s.methodRoutes[string(proto.MessageName(req))]
	if inner.route == nil {
		panic(fmt.Sprintf("%T is not the request of a public method", req))
	}
	p := inner.authorizeKey(user)
	if p == nil {
		inner.Caller.Limited, p = s.recordImpersonation(&inner)
	}
	if p != nil {
		return nil, p
	}
	return s.run(&inner, req, proto.Size(req))
}

// RequireScope returns a problem unless the request's server key has a scope.
func (x *Exchange) RequireScope(scope pb.Op_Scope) *Problem {
	if !slices.Contains(x.scopes, scope) {
		return ProblemOf(errInsufficientScope.With(ScopeName(scope)))
	}
	return nil
}

// authenticateKey authenticates a request with a server key.
func (s *Server) authenticateKey(x *Exchange, tenant string, hash []byte, next HandlerFunc) *Problem {
	if p := x.AuthenticateKey(tenant, hash); p != nil {
		return p
	}
	named := x.Ctx.Request.Header.PeekAll(UserHeader)
	if len(named) > 1 || len(named) == 1 && len(named[0]) == 0 { // An empty header may be a client's bug, so it must not act as the tenant.
		return ProblemOf(entity.ErrInvalidUserID.With(UserHeader))
	}
	if p := x.authorizeKey(x.Header(UserHeader)); p != nil {
		return p
	}
	return next(x)
}

// authorizeKey makes user the caller, or the tenant if user is empty, and checks that the server key may
// call the route's method.
func (x *Exchange) authorizeKey(user string) *Problem {
	m := x.route.method
	scope := m.AsTenant
	if user != "" {
		scope = m.AsUser
		if !entity.ValidUserID(user) || entity.IsAutomated(user) {
			return ProblemOf(entity.ErrInvalidUserID.With(UserHeader))
		}
	}
	x.Caller = entity.KeyCaller(x.Caller.Tenant, x.Caller.Key(), user)
	if err := m.CheckCaller(x.Caller); err != nil {
		return ProblemOf(err)
	}
	return x.RequireScope(scope)
}

// serverKey looks up a key and checks its IP allowlist. Keys are not cached, so revocation takes effect
// immediately.
func (s *Server) serverKey(x *Exchange, tenant string, hash []byte) (entity.Tenant, *pb.ServerKey, *Problem) {
	unknown := ProblemOf(errServerKeyInvalid)
	t, ok := s.tenant(tenant)
	if !ok || len(hash) == 0 { // Without a hash, the query would return every key.
		return 0, nil, unknown
	}
	from := x.ClientIP()
	reply, p := s.await(&entity.Call{
		Method: s.registry.ByName("ServerKeys.List"),
		To:     entity.TenantRef(t),
		Caller: ratelimit.AnonymousCaller(t, from),
		Req:    &pb.ListKeysRequest{Hash: hash},
	}, 0)
	if p != nil {
		return 0, nil, p
	}
	found := reply.(*pb.ListKeysResponse).Keys
	if len(found) == 0 {
		return 0, nil, unknown
	}
	networks, err := ratelimit.ParseProxies(found[0].Networks)
	allowed := err == nil && (len(networks) == 0 || networks.Trust(from))
	if s.keyUsed != nil {
		s.keyUsed(t, found[0], from, allowed)
	}
	if !allowed {
		return 0, nil, ProblemOf(errServerKeyAddressDenied)
	}
	return t, found[0], nil
}

// recordImpersonation records that a server key is about to act as a user, without registering a device.
// If the user has an unmet requirement, the key may manage the account but not read or write on the user's
// behalf.
func (s *Server) recordImpersonation(x *Exchange) (limited bool, p *Problem) {
	if x.Caller.IsTenant() {
		return false, nil
	}
	m := x.route.method
	reply, p := s.await(&entity.Call{
		Method: s.registry.ByName("Users.ActAs"),
		To:     x.Caller.Ref(),
		Caller: x.Caller,
		Req:    &pb.ActAsUserRequest{Method: m.Name},
	}, 0)
	if restricted := auth.Required(reply); restricted != nil && !m.Always && (m.AsUser == pb.Op_READ || m.AsUser == pb.Op_WRITE) {
		return false, ProblemOf(restricted)
	}
	return auth.Limited(reply), p
}

// ScopeName returns the lowercase name of a scope, or "" if it is unspecified.
func ScopeName(s pb.Op_Scope) string {
	if s == pb.Op_SCOPE_UNSPECIFIED {
		return ""
	}
	return strings.ToLower(s.String())
}

// MayRead reports whether responses may include message content. It is false only for server keys without
// the read scope.
func (x *Exchange) MayRead() bool {
	return x.Caller.Key() == "" || slices.Contains(x.scopes, pb.Op_READ)
}
