package httpapi

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/gateway/ratelimit"
)

// previewRoutes are the methods that a token of Keys.PreviewToken can call.
var previewRoutes = []string{"Mailbox.Read", "Keys.Get", "Messages.History"}

// authenticatePreview authenticates a notification extension. grant is nil if its token is malformed.
func (s *Server) authenticatePreview(x *Exchange, grant *pb.PreviewGrant, next HandlerFunc) *Problem {
	if grant == nil || s.policy(entity.Tenant(grant.Tenant)) == nil {
		return ProblemOf(errPreviewTokenInvalid)
	}
	caller := entity.UserCaller(entity.Tenant(grant.Tenant), grant.UserId, grant.DeviceId)
	check, refused := s.registry.NewInternalCall(caller, &pb.CheckPreviewTokenRequest{ExpiresAt: grant.ExpiresAt, Mac: grant.Mac})
	if refused != nil {
		return ProblemOf(refused)
	}
	sender := ratelimit.AnonymousCaller(caller.Tenant, x.ClientIP()) // A forged token must not use up the user's rate limit.
	if wait := s.requests.Take(ratelimit.UserOf(sender), s.policy(caller.Tenant), s.now()); wait > 0 {
		return TooManyRequests(wait)
	}
	reply, p := s.awaitFor(ratelimit.UserOf(sender), limiter.PartyOf(sender), check, 0)
	if p != nil && (p.Code == entity.Overloaded.String() || p.Code == entity.Exhausted.String()) {
		return p
	}
	if p != nil || !reply.(*pb.CheckPreviewTokenResponse).Valid {
		return ProblemOf(errPreviewTokenInvalid)
	}
	if !slices.Contains(previewRoutes, x.route.method.Name) {
		return ProblemOf(errPreviewTokenDenied)
	}
	x.Caller = caller
	x.isPreview = true
	return next(x)
}

// checkPreviewRequest lets a notification extension read only the history of encrypted conversations.
func (x *Exchange) checkPreviewRequest(req any) *Problem {
	history, ok := req.(*pb.HistoryRequest)
	if !ok || !x.isPreview {
		return nil
	}
	_, p := x.Call(&pb.RosterRequest{ConversationId: history.ConversationId})
	return p
}
