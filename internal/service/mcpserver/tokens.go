package mcpserver

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"golang.org/x/oauth2"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
)

// accessTTL limits the use of a leaked access token. Disconnecting does not depend on it, because every request checks the agent.
const accessTTL = 15 * time.Minute

// pausedRetryAfter is how long an agent should wait while its user is restricted. Only a person can lift a restriction.
const pausedRetryAfter = 5 * time.Minute

// serveToken exchanges an authorization code or a refresh token for new tokens. Both work once: the user's entity counts them,
// and disconnects the agent if an earlier one returns.
func (s *Service) serveToken(x *httpapi.Exchange, st site) *httpapi.Problem {
	form, ok := parseForm(string(x.Body))
	switch {
	case !ok:
		return invalidRequest.problem("a parameter is malformed or repeated")
	case !slices.Contains(grantTypes, form.Get("grant_type")):
		return unsupportedGrantType.problem("grant_type must be authorization_code or refresh_token")
	case !isResource(form["resource"], st.resource()):
		return invalidTarget.problem("resource must be " + st.resource())
	}
	granted, ok := s.verifyGrant(st, form)
	if !ok || granted.Client != digest(clientIDOf(x, form)) {
		return invalidGrant.problem("the code or token has expired, or does not match client_id, redirect_uri or code_verifier")
	}
	x.Caller = entity.UserCaller(st.tenant.Number, granted.Subject, "")
	reply, p := x.CallLimited(ratelimit.AgentOf(x.Caller, granted.Agent), &pb.RefreshAgentRequest{AgentId: granted.Agent, Rotations: granted.Rotations})
	if p != nil {
		x.Caller = entity.Caller{} // A refused request does not keep the account active.
		return refreshProblem(p)
	}
	refreshed := reply.(*pb.RefreshAgentResponse)
	if refreshed.Rotations == 0 {
		return invalidGrant.problem("the code or token was already used, so the agent has been disconnected")
	}
	scope := readScope
	if refreshed.Write {
		scope = allScopes
	}
	access := claims{Agent: granted.Agent}
	access.Subject = granted.Subject
	access.Audience = jwt.ClaimStrings{st.resource()}
	refresh := claims{Agent: granted.Agent, Client: granted.Client, Rotations: refreshed.Rotations}
	refresh.Subject = granted.Subject
	return writeJSON(x, map[string]any{
		"token_type":    "Bearer",
		"access_token":  s.sign(st.tenant, useAccess, accessTTL, access),
		"expires_in":    int(accessTTL.Seconds()),
		"refresh_token": s.sign(st.tenant, useRefresh, 0, refresh), // It expires with the agent's row.
		"scope":         scope,
	})
}

// refreshProblem returns the response for a failed Agents.Refresh. It is invalid_grant only if the agent is no longer
// connected, because a client then deletes its tokens.
func refreshProblem(p *httpapi.Problem) *httpapi.Problem {
	switch {
	case isTransient(p):
		return p
	case p.Err.Code == entity.Restricted:
		paused := httpapi.NewProblem(http.StatusServiceUnavailable, p.Err)
		paused.RetryAfter = pausedRetryAfter
		return paused
	}
	return invalidGrant.problem(p.Detail)
}

// verifyGrant returns the claims of the code or refresh token in a token request.
func (s *Service) verifyGrant(st site, form url.Values) (claims, bool) {
	if form.Get("grant_type") == "refresh_token" {
		return s.verify(st.tenant, useRefresh, form.Get("refresh_token"))
	}
	code, ok := s.verify(st.tenant, useCode, form.Get("code"))
	sameRedirect := cmp.Or(form.Get("redirect_uri"), code.RedirectURI) == code.RedirectURI // It is optional in OAuth 2.1.
	return code, ok && sameRedirect && oauth2.S256ChallengeFromVerifier(form.Get("code_verifier")) == code.Challenge
}

// clientIDOf also accepts the ID as the user name of Basic authentication, which some libraries try first.
func clientIDOf(x *httpapi.Exchange, form url.Values) string {
	escaped, _, _ := (&http.Request{Header: http.Header{"Authorization": {x.Header("Authorization")}}}).BasicAuth()
	id, _ := url.QueryUnescape(escaped) // A malformed ID matches no client.
	return cmp.Or(form.Get("client_id"), id)
}

// serveRevoke disconnects the agent that holds a token. As RFC 7009 requires, an invalid token is not an error.
func (s *Service) serveRevoke(x *httpapi.Exchange, st site) *httpapi.Problem {
	form, ok := parseForm(string(x.Body))
	if !ok || !form.Has("token") {
		return invalidRequest.problem("token is required")
	}
	for _, u := range []use{useRefresh, useAccess} {
		if token, ok := s.verify(st.tenant, u, form.Get("token")); ok {
			x.Caller = entity.UserCaller(st.tenant.Number, token.Subject, "")
			_, p := x.CallLimited(ratelimit.AgentOf(x.Caller, token.Agent), &pb.DisconnectAgentRequest{AgentId: token.Agent})
			x.Caller = entity.Caller{} // The request does not keep the account active.
			if p != nil && isTransient(p) {
				return p
			}
		}
	}
	return nil
}
