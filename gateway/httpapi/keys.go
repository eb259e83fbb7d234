package httpapi

import (
	"slices"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/auth"
	"kith/gateway/ratelimit"
)

// userHeader is the header field in which a server key names the user as whom it acts. Without it, it
// acts as the tenant.
const userHeader = "Kith-User"

// authenticateKey authenticates a request with a server key.
func (s *Server) authenticateKey(x *exchange, tenant string, hash []byte, next handlerFunc) *problem {
	t, key, p := s.serverKey(x, tenant, hash)
	if p != nil {
		return p
	}
	m, named := x.route.method, x.ctx.Request.Header.PeekAll(userHeader)
	user, scope := "", m.AsTenant
	if len(named) > 0 { // An empty name must not make a mistake speak as the tenant.
		if user, scope = string(named[0]), m.AsUser; len(named) > 1 || !entity.ValidUserID(user) || entity.IsAssistant(user) {
			return refuse(entity.Invalid, "%s must name one user: %s", userHeader, entity.UserIDRule)
		}
	}
	x.caller = entity.KeyCaller(t, key.Name, user)
	if err := m.CheckCaller(x.caller); err != nil {
		return refusal(err)
	}
	if !slices.Contains(key.Scopes, scope) {
		return refuse(entity.Denied, "this needs a key with the scope %s", ScopeName(scope))
	}
	x.scopes = key.Scopes
	x.allowed = func() *problem {
		_, _, p := s.serverKey(x, tenant, hash)
		return p
	}
	return next(x)
}

// serverKey reads a key. There is no cache, so one that was revoked is refused from that commit on.
func (s *Server) serverKey(x *exchange, tenant string, hash []byte) (entity.Tenant, *pb.ServerKey, *problem) {
	unknown := refuse(entity.Unauthorized, "this server key does not exist, has expired or was revoked")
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
		return 0, nil, refuse(entity.Denied, "this server key does not work from this address")
	}
	return t, found[0], nil
}

// recordImpersonation stores that a key acts as a user, before it does. A key is none of their devices. It can
// manage a user who does not meet a requirement, but not read or write for them.
func (s *Server) recordImpersonation(x *exchange) *problem {
	if x.caller.IsTenant() {
		return nil
	}
	m := x.route.method
	reply, p := s.await(&entity.Call{Method: s.registry.ByName("Users.ActAs"), To: x.caller.Ref(), Caller: x.caller, Req: &pb.ActAsUserRequest{Method: m.Name}}, 0)
	if restricted := auth.Required(reply); restricted != nil && !m.Always && (m.AsUser == pb.Op_READ || m.AsUser == pb.Op_WRITE) {
		return refusal(restricted)
	}
	return p
}

// ScopeName returns a scope as operators write it, or "" for none.
func ScopeName(s pb.Op_Scope) string {
	if s == pb.Op_SCOPE_UNSPECIFIED {
		return ""
	}
	return strings.ToLower(s.String())
}
