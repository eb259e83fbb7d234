package httpapi

import (
	"slices"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/auth"
	"kith/gateway/ratelimit"
)

// UserHeader names the user that a server key acts as. If the header is absent, the key acts as the
// tenant.
const UserHeader = "Kith-User"

// authenticateKey authenticates a request with a server key.
func (s *Server) authenticateKey(x *Exchange, tenant string, hash []byte, next HandlerFunc) *Problem {
	t, key, p := s.serverKey(x, tenant, hash)
	if p != nil {
		return p
	}
	m, named := x.route.method, x.Ctx.Request.Header.PeekAll(UserHeader)
	user, scope := "", m.AsTenant
	if len(named) > 0 { // Reject an empty header, so that a client bug cannot act as the tenant.
		if user, scope = string(named[0]), m.AsUser; len(named) > 1 || !entity.ValidUserID(user) || entity.IsAutomated(user) {
			return ProblemOf(entity.ErrInvalidUserID.With(UserHeader))
		}
	}
	x.Caller = entity.KeyCaller(t, key.Name, user)
	if err := m.CheckCaller(x.Caller); err != nil {
		return ProblemOf(err)
	}
	if !slices.Contains(key.Scopes, scope) {
		return ProblemOf(errInsufficientScope.With(ScopeName(scope)))
	}
	x.scopes = key.Scopes
	x.allowed = func() *Problem {
		_, _, p := s.serverKey(x, tenant, hash)
		return p
	}
	return next(x)
}

// serverKey looks up a key and checks its IP allowlist. Keys are not cached, so revocation takes effect
// immediately.
func (s *Server) serverKey(x *Exchange, tenant string, hash []byte) (entity.Tenant, *pb.ServerKey, *Problem) {
	unknown := ProblemOf(errServerKeyInvalid)
	t, ok := s.tenant(tenant)
	if !ok {
		return 0, nil, unknown
	}
	from := x.ClientIP()
	reply, p := s.await(&entity.Call{Method: s.registry.ByName("ServerKeys.List"), To: entity.TenantRef(t), Caller: ratelimit.AnonymousCaller(t, from), Req: &pb.ListKeysRequest{Hash: hash}}, 0)
	if p != nil {
		return 0, nil, p
	}
	found := reply.(*pb.ListKeysResponse).Keys
	if len(found) == 0 {
		return 0, nil, unknown
	}
	if networks, err := ratelimit.ParseProxies(found[0].Networks); err != nil || len(networks) > 0 && !networks.Trust(from) {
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
	reply, p := s.await(&entity.Call{Method: s.registry.ByName("Users.ActAs"), To: x.Caller.Ref(), Caller: x.Caller, Req: &pb.ActAsUserRequest{Method: m.Name}}, 0)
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
