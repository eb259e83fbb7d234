package httpapi

import (
	"slices"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/auth"
	"kith/gateway/ratelimit"
)

// userHeader names the user that a server key acts as. If the header is absent, the key acts as the
// tenant.
const userHeader = "Kith-User"

// authenticateKey authenticates a request with a server key.
func (s *Server) authenticateKey(x *exchange, tenant string, hash []byte, next handlerFunc) *problem {
	t, key, p := s.serverKey(x, tenant, hash)
	if p != nil {
		return p
	}
	m, named := x.route.method, x.ctx.Request.Header.PeekAll(userHeader)
	user, scope := "", m.AsTenant
	if len(named) > 0 { // Reject an empty header, so that a client bug cannot act as the tenant.
		if user, scope = string(named[0]), m.AsUser; len(named) > 1 || !entity.ValidUserID(user) || entity.IsAssistant(user) {
			return problemFromError(entity.ErrInvalidUserID.With(userHeader))
		}
	}
	x.caller = entity.KeyCaller(t, key.Name, user)
	if err := m.CheckCaller(x.caller); err != nil {
		return problemFromError(err)
	}
	if !slices.Contains(key.Scopes, scope) {
		return problemFromError(errInsufficientScope.With(ScopeName(scope)))
	}
	x.scopes = key.Scopes
	x.allowed = func() *problem {
		_, _, p := s.serverKey(x, tenant, hash)
		return p
	}
	return next(x)
}

// serverKey looks up a key and checks its IP allowlist. Keys are not cached, so revocation takes effect
// immediately.
func (s *Server) serverKey(x *exchange, tenant string, hash []byte) (entity.Tenant, *pb.ServerKey, *problem) {
	unknown := problemFromError(errServerKeyInvalid)
	t, ok := s.tenant(tenant)
	if !ok {
		return 0, nil, unknown
	}
	from := s.client(x)
	reply, p := s.await(&entity.Call{Method: s.registry.ByName("Keys.List"), To: entity.TenantRef(t), Caller: ratelimit.AnonymousCaller(t, from), Req: &pb.ListKeysRequest{Hash: hash}}, 0)
	if p != nil {
		return 0, nil, p
	}
	found := reply.(*pb.ListKeysResponse).Keys
	if len(found) == 0 {
		return 0, nil, unknown
	}
	if networks, err := ratelimit.ParseProxies(found[0].Networks); err != nil || len(networks) > 0 && !networks.Trust(from) {
		return 0, nil, problemFromError(errServerKeyAddressDenied)
	}
	return t, found[0], nil
}

// recordImpersonation records that a server key is about to act as a user, without registering a device.
// If the user has an unmet requirement, the key may manage the account but not read or write on the user's
// behalf.
func (s *Server) recordImpersonation(x *exchange) *problem {
	if x.caller.IsTenant() {
		return nil
	}
	m := x.route.method
	reply, p := s.await(&entity.Call{Method: s.registry.ByName("Users.ActAs"), To: x.caller.Ref(), Caller: x.caller, Req: &pb.ActAsUserRequest{Method: m.Name}}, 0)
	if restricted := auth.Required(reply); restricted != nil && !m.Always && (m.AsUser == pb.Op_READ || m.AsUser == pb.Op_WRITE) {
		return problemFromError(restricted)
	}
	return p
}

// ScopeName returns the lowercase name of a scope, or "" if it is unspecified.
func ScopeName(s pb.Op_Scope) string {
	if s == pb.Op_SCOPE_UNSPECIFIED {
		return ""
	}
	return strings.ToLower(s.String())
}
