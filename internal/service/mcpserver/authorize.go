package mcpserver

import (
	"cmp"
	"context"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/automation/assistants"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
)

const (
	// maxQueryBytes limits an authorization request, which is passed on in a URL.
	maxQueryBytes = 4 << 10
	// approvalTTL is the time that the user has to sign in, and again to choose the chats.
	approvalTTL = 30 * time.Minute
)

// challengePattern matches an S256 code challenge: a SHA-256 hash in base64url.
var challengePattern = regexp.MustCompile(`^[\w-]{43}$`)

// serveAuthorize passes an authorization request to the web client. It is validated only after the user has signed in, so
// that strangers can neither make the server fetch a URL nor use it as an open redirector.
func (s *Service) serveAuthorize(x *httpapi.Exchange, st site) *httpapi.Problem {
	request := claims{Query: string(x.Ctx.URI().QueryString())}
	if len(request.Query) > maxQueryBytes {
		return invalidRequest.problem("the query must have at most 4,096 bytes")
	}
	request.Issuer = st.resource()
	x.Ctx.Response.Header.Set(fasthttp.HeaderLocation, s.ScreenURL(st.tenant, "connect-agent/"+s.sign(st.tenant, useRequest, approvalTTL, request)))
	x.Ctx.SetStatusCode(fasthttp.StatusFound)
	return nil
}

// Answer implements httpapi.Handler for Agents.Describe and Agents.Approve.
func (s *Service) Answer(info *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	t := s.Tenants.Get(info.Caller.Tenant)
	if !s.offersAgents(t) {
		return nil, feature.ErrAgentsUnavailable
	}
	switch req := req.(type) {
	case *pb.DescribeAgentRequest:
		return s.describe(t, info.Caller, req)
	case *pb.ApproveAgentRequest:
		return s.approve(t, info.Caller, req)
	}
	return nil, entity.ErrMethodNotFound
}

// describe returns a ticket with what it has validated, so that the user approves exactly what they have seen. If the request
// is invalid but its client and redirect URI are valid, there is no ticket, and DenyUrl reports the error to the client.
func (s *Service) describe(t *tenancy.Tenant, user entity.Caller, req *pb.DescribeAgentRequest) (*pb.DescribeAgentResponse, error) {
	request, ok := s.verify(t, useRequest, req.Request)
	if !ok {
		return nil, errAgentRequestInvalid.With("it has expired, or is for another app")
	}
	query, ok := parseForm(request.Query)
	if !ok {
		return nil, errAgentRequestInvalid.With("a parameter is malformed or repeated")
	}
	c, err := s.findClient(t, limiter.PartyOf(user), query.Get("client_id"))
	if err != nil {
		return nil, err
	}
	uri := query.Get("redirect_uri")
	if uri == "" && len(c.RedirectURIs) == 1 { // See RFC 6749, section 3.1.2.3.
		uri = c.RedirectURIs[0]
	}
	redirect := c.redirectURI(uri)
	if redirect == nil {
		return nil, errAgentRequestInvalid.With("redirect_uri is missing or not registered")
	}
	scopes := strings.Fields(query.Get("scope"))
	ticket := claims{
		Name:        cmp.Or(displayName(c.Name), displayName(redirect.Hostname())),
		Client:      digest(c.ID),
		RedirectURI: uri,
		State:       query.Get("state"),
		Challenge:   query.Get("code_challenge"),
		WantsWrite:  slices.Contains(scopes, writeScope) || !slices.Contains(scopes, readScope),
	}
	ticket.Issuer = request.Issuer
	ticket.Subject = user.User
	resp := &pb.DescribeAgentResponse{
		Name:         ticket.Name,
		RedirectHost: redirect.Hostname(),
		Local:        isLoopback(redirect.Hostname()),
		WantsWrite:   ticket.WantsWrite,
	}
	refusal := checkAuthorization(query, request.Issuer)
	if refusal == nil {
		resp.Ticket = s.sign(t, useTicket, approvalTTL, ticket)
		refusal = url.Values{"error": {"access_denied"}}
	}
	resp.DenyUrl = responseURL(ticket, refusal)
	return resp, nil
}

// checkAuthorization returns the error response for the parameters that do not depend on the client, or nil if they are valid.
func checkAuthorization(query url.Values, resource string) url.Values {
	switch {
	case query.Get("response_type") != "code":
		return unsupportedResponseType.response("response_type must be code")
	case query.Get("code_challenge_method") != "S256" || !challengePattern.MatchString(query.Get("code_challenge")):
		return invalidRequest.response("PKCE with S256 is required")
	case !isResource(query["resource"], resource):
		return invalidTarget.response("resource must be " + resource)
	}
	return nil
}

// parseForm parses OAuth parameters, of which only resource may be repeated.
func parseForm(encoded string) (url.Values, bool) {
	form, err := url.ParseQuery(encoded)
	for name, values := range form {
		if len(values) > 1 && name != "resource" {
			return nil, false
		}
	}
	return form, err == nil
}

func (s *Service) approve(t *tenancy.Tenant, user entity.Caller, req *pb.ApproveAgentRequest) (*pb.ApproveAgentResponse, error) {
	ticket, ok := s.verify(t, useTicket, req.Ticket)
	if !ok || ticket.Subject != user.User {
		return nil, errAgentRequestInvalid.With("it has expired, or is for another user")
	}
	ctx, cancel := context.WithTimeout(s.http.Context(), s.http.Config().CallTimeout)
	defer cancel()
	connected, err := invoke.Call[*pb.ConnectAgentResponse](ctx, s.Node, s.Registry, user, &pb.ConnectAgentRequest{
		Name:            ticket.Name,
		RedirectHost:    parseRedirectURI(ticket.RedirectURI).Hostname(),
		ConversationIds: req.ConversationIds,
		Write:           req.Write && ticket.WantsWrite,
	})
	if err != nil {
		return nil, err
	}
	code := claims{Agent: connected.AgentId, Client: ticket.Client, RedirectURI: ticket.RedirectURI, Challenge: ticket.Challenge}
	code.Subject = user.User
	response := url.Values{"code": {s.sign(t, useCode, feature.AgentCodeTTL, code)}}
	return &pb.ApproveAgentResponse{RedirectUrl: responseURL(ticket, response)}, nil
}

// responseURL returns the ticket's redirect URI with a result, the client's state, and the issuer (RFC 9207).
func responseURL(ticket claims, response url.Values) string {
	response.Set("iss", ticket.Issuer)
	if ticket.State != "" {
		response.Set("state", ticket.State)
	}
	if strings.Contains(ticket.RedirectURI, "?") {
		return ticket.RedirectURI + "&" + response.Encode()
	}
	return ticket.RedirectURI + "?" + response.Encode()
}
