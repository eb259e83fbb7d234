package mcpserver

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/llm"
)

// requestTimeout limits an MCP request, which can read 50 chats.
const requestTimeout = time.Minute

// agentDevice prefixes the Caller.Device of an agent. With a device, its writes count toward the user's budgets, and its request
// IDs are its own. Tokens cannot forge it, because device IDs cannot contain spaces.
const agentDevice = "mcp "

// An agentRequest is an authenticated request to the MCP endpoint.
type agentRequest struct {
	ctx      context.Context // ends after requestTimeout; the context that the SDK passes to a tool never does
	service  *Service
	exchange *httpapi.Exchange
	agent    string
	mayWrite bool
}

type requestKey struct{}

func requestOf(ctx context.Context) *agentRequest { return ctx.Value(requestKey{}).(*agentRequest) }

// call calls a method as the agent's user. Its errors have the type *entity.Error.
func (rq *agentRequest) call(req proto.Message) (proto.Message, error) {
	if rq.ctx.Err() != nil {
		return nil, entity.ErrServerOverloaded
	}
	reply, p := rq.exchange.CallCharging(ratelimit.AgentsOf(rq.exchange.Caller), req)
	if p != nil {
		return nil, p.Err
	}
	return reply, nil
}

// newHandler returns the transport. It keeps no sessions, so that any node can serve any request.
func newHandler() *mcp.StreamableHTTPHandler {
	servers := map[bool]*mcp.Server{false: newServer(false), true: newServer(true)}
	for _, server := range servers {
		server.AddReceivingMiddleware(withoutSubscriptions)
	}
	pick := func(r *http.Request) *mcp.Server { return servers[requestOf(r.Context()).mayWrite] }
	return mcp.NewStreamableHTTPHandler(pick, &mcp.StreamableHTTPOptions{Stateless: true, JSONResponse: true})
}

// withoutSubscriptions rejects the one method that would hold a connection open. The server sends no notifications.
func withoutSubscriptions(next mcp.MethodHandler) mcp.MethodHandler {
	return func(ctx context.Context, method string, req mcp.Request) (mcp.Result, error) {
		if method == "subscriptions/listen" {
			return nil, &jsonrpc.Error{Code: jsonrpc.CodeMethodNotFound, Message: "the server sends no notifications"}
		}
		return next(ctx, method, req)
	}
}

// withAccessToken checks the token's signature and sets the caller, before the body is read.
func (s *Service) withAccessToken(next httpapi.HandlerFunc) httpapi.HandlerFunc {
	return s.withSite(func(x *httpapi.Exchange, st site) *httpapi.Problem {
		origin := x.Header(fasthttp.HeaderOrigin)
		if origin != "" && origin != st.origin && x.Ctx.Response.Header.Peek(fasthttp.HeaderAccessControlAllowOrigin) == nil {
			return httpapi.NewProblem(fasthttp.StatusForbidden, errAgentRequestInvalid.With("its origin is not in the server's origins setting"))
		}
		scheme, bearer, _ := strings.Cut(x.Header(fasthttp.HeaderAuthorization), " ")
		token, ok := s.verify(st.tenant, useAccess, bearer)
		if !ok || !strings.EqualFold(scheme, "Bearer") || !slices.Contains(token.Audience, st.resource()) {
			return httpapi.ProblemOf(errAgentTokenInvalid)
		}
		x.Caller = entity.UserCaller(st.tenant.Number, token.Subject, agentDevice+token.Agent)
		x.RateLimit = func(r *ratelimit.Requests, p *policy.Policy, now time.Time) time.Duration {
			return r.Take(ratelimit.AgentOf(x.Caller, token.Agent), p, now)
		}
		return next(x)
	})
}

// writeChallenge tells a client without a valid token where to sign in (RFC 9728, section 5.1).
func (s *Service) writeChallenge(x *httpapi.Exchange, p *httpapi.Problem) {
	st, ok := s.siteOf(x)
	if !ok || p.Status != fasthttp.StatusUnauthorized {
		return
	}
	challenge := fmt.Sprintf("Bearer resource_metadata=%q, scope=%q", st.url(resourceMetadataPath+mcpPath), allScopes)
	if x.Header(fasthttp.HeaderAuthorization) != "" {
		challenge += `, error="invalid_token"`
	}
	x.Ctx.Response.Header.Set(fasthttp.HeaderWWWAuthenticate, challenge)
}

// serveMCP checks that the agent is still connected, and passes the request to the SDK.
func (s *Service) serveMCP(x *httpapi.Exchange) *httpapi.Problem {
	ctx, cancel := context.WithTimeout(s.http.Context(), requestTimeout)
	defer cancel()
	rq := &agentRequest{ctx: ctx, service: s, exchange: x, agent: strings.TrimPrefix(x.Caller.Device, agentDevice)}
	reply, p := x.CallCharging(ratelimit.AgentOf(x.Caller, rq.agent), &pb.AuthenticateAgentRequest{AgentId: rq.agent})
	if p != nil {
		x.Caller = entity.Caller{} // A refused request does not keep the account active.
		if p.Err.Code == entity.NotFound || p.Err.Code == entity.Unauthorized {
			return httpapi.ProblemOf(errAgentTokenInvalid)
		}
		return p
	}
	// Without a device, the request counts as automated use of the account, which does not prove that the user is present.
	defer func() { x.Caller.Device = "" }()
	if p := x.TakeRequest(ratelimit.AgentsOf(x.Caller)); p != nil {
		return p
	}
	authenticated := reply.(*pb.AuthenticateAgentResponse)
	x.Caller.Limited = authenticated.Limited
	rq.mayWrite = authenticated.Write
	if bytes.HasPrefix(bytes.TrimSpace(x.Body), []byte("[")) { // A batch would run many calls for the price of one request.
		return httpapi.ProblemOf(errAgentRequestInvalid.With("JSON-RPC batches are not supported"))
	}
	// The SDK gets no deadline, because it must still return the error of a tool that has timed out.
	req, err := http.NewRequestWithContext(context.WithValue(s.http.Context(), requestKey{}, rq), string(x.Ctx.Method()), mcpPath, bytes.NewReader(x.Body))
	if err != nil {
		return httpapi.ProblemOf(err)
	}
	for name, value := range x.Ctx.Request.Header.All() {
		req.Header.Add(string(name), string(value))
	}
	resp := &bufferedResponse{header: http.Header{}, status: http.StatusOK}
	s.handler.ServeHTTP(resp, req)
	x.Ctx.SetStatusCode(resp.status)
	x.Ctx.SetContentType(resp.header.Get(fasthttp.HeaderContentType))
	if allow := resp.header.Get(fasthttp.HeaderAllow); allow != "" {
		x.Ctx.Response.Header.Set(fasthttp.HeaderAllow, allow)
	}
	x.Ctx.SetBody(llm.StripInvisible(resp.Bytes()))
	return nil
}

// bufferedResponse collects the SDK's response. fasthttpadaptor does not fit, because it neither reads Exchange.Body nor
// carries a context.
type bufferedResponse struct {
	bytes.Buffer
	header http.Header
	status int
}

// Header implements http.ResponseWriter.
func (r *bufferedResponse) Header() http.Header { return r.header }

// WriteHeader implements http.ResponseWriter.
func (r *bufferedResponse) WriteHeader(status int) { r.status = status }
