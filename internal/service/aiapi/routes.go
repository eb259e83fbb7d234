package aiapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"time"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/gateway/httpapi"
)

// apiRequest is an authenticated request to the AI API.
type apiRequest struct {
	Caller  entity.Caller
	MayRead bool   // false for a server key without the read scope
	Model   string // from the path /v1/models/NAME
	Body    []byte // valid only until the first event is sent

	// Call calls a public or internal method on behalf of the caller. Its reads are charged to the
	// caller's rate limit.
	Call func(req proto.Message) (proto.Message, error)
	// Allowed returns an error once the caller's device is signed out or their key is revoked.
	Allowed func() error
	// Send sends a JSON-encoded server-sent event. After the first event, errors can be reported only as
	// further events.
	Send func(event any) error
	// KeepAlive starts sending periodic SSE comments, so that proxies and clients do not time out
	// while a model is slow. A comment counts as the first event. Call it at most once.
	KeepAlive func()
}

// An apiError is an error with the additional fields of the OpenAI API.
type apiError struct {
	Status     int
	Code       string // replaces the code of Err, for OpenAI clients; optional
	Err        *entity.Error
	Param      string // name of the invalid request field
	RetryAfter time.Duration
	Final      bool // tells the client not to retry automatically
}

func (e *apiError) Error() string { return e.Err.Msg }

// errClientClosed is the cancellation cause of an AI request whose client has disconnected or stopped
// reading.
var errClientClosed = errors.New("client disconnected")

const (
	// maxRequestBytes limits the size of an AI API request body, to about 60,000 tokens.
	maxRequestBytes = 256 << 10

	// maxKeepAliveInterval is a quarter of the 60 s after which many proxies close an idle response.
	maxKeepAliveInterval = 15 * time.Second

	// listRules and askRules are the methods whose scopes and requirements apply to the AI API.
	listRules = "Assistants.List"
	askRules  = "Assistants.Grant"
)

// An endpoint returns a reply to encode as JSON, or nil if it streamed events instead. The context is
// canceled when the client disconnects or the server stops.
type endpoint func(context.Context, *apiRequest) (any, error)

// Mount adds the API's routes to h.
func (api *API) Mount(h *httpapi.Server) error {
	// Use only a quarter of the connections, because a request can hold its connection for 30 minutes, and
	// downloads may use half of them.
	pool := limiter.Config{Name: "ai_requests", Capacity: int64(max(1, h.Config().MaxConns/4)), ErrFull: errTooManyAIRequests}
	api.requests = api.Limiter.NewPool(pool)
	route := func(name, wildcard, method, rules string, answer endpoint) httpapi.Route {
		return httpapi.Route{
			Path: "/v1/" + name + wildcard, Name: name, Methods: []string{method}, Rules: rules, MaxBodyBytes: maxRequestBytes, WriteError: writeError,
			Serve: func(x *httpapi.Exchange) *httpapi.Problem { return api.serve(h, x, answer) },
			// The OpenAI SDKs send many custom headers.
			OptionsHeaders: map[string]string{fasthttp.HeaderAccessControlAllowHeaders: "Authorization, *"},
		}
	}
	return h.Mount(
		route("models", "", fasthttp.MethodGet, listRules, api.serveModels),
		route("models/", "{model}", fasthttp.MethodGet, listRules, api.serveModels),
		route("chat/completions", "", fasthttp.MethodPost, askRules, api.serveChat),
		route("embeddings", "", fasthttp.MethodPost, askRules, api.serveEmbeddings),
		route("moderations", "", fasthttp.MethodPost, askRules, api.serveModerations),
	)
}

// serve runs answer in a new goroutine and waits for the reply or the first event, so that early
// failures get a proper HTTP status.
func (api *API) serve(h *httpapi.Server, x *httpapi.Exchange, answer endpoint) *httpapi.Problem {
	slot, err := api.requests.Take(limiter.PartyOf(x.Caller), 1)
	if err != nil {
		return httpapi.ProblemOf(err)
	}
	ctx, cancel := context.WithCancelCause(h.Context())
	es := &eventStream{conn: x.Conn(), timeout: h.Config().WriteTimeout, cancel: cancel, begun: make(chan struct{}), done: make(chan struct{})}
	es.r, es.w = io.Pipe()
	es.unwatch = es.conn.Watch(func() { cancel(errClientClosed) })
	q := newAPIRequest(x, es, min(maxKeepAliveInterval, h.Config().IdleTimeout/4))
	var reply any
	var p *httpapi.Problem
	go func() { // Exits when ctx is canceled. The response waits for this goroutine.
		defer close(es.done)
		defer slot.Release()
		p = h.WithRecovery(func(*httpapi.Exchange) *httpapi.Problem {
			var err error
			reply, err = answer(ctx, q)
			return problemOf(err)
		})(x)
		es.finish(p)
	}()
	select {
	case <-es.begun:
	case <-es.done:
	}
	if es.streams.Load() {
		x.Ctx.SetContentType("text/event-stream; charset=utf-8")
		x.Ctx.Response.Header.Set("X-Accel-Buffering", "no") // Disable response buffering in nginx.
		x.Ctx.SetBodyStream(es, -1)
		return nil
	}
	es.stop()
	if p != nil {
		return p
	}
	body, err := json.Marshal(reply)
	if err != nil {
		return httpapi.ProblemOf(err)
	}
	x.Ctx.SetContentType("application/json")
	x.Ctx.Response.SetBodyRaw(body)
	return nil
}

func newAPIRequest(x *httpapi.Exchange, es *eventStream, keepAliveInterval time.Duration) *apiRequest {
	return &apiRequest{
		Caller: x.Caller, Model: x.PathValue("model"), Body: x.Body, Send: es.send, MayRead: x.MayRead(), Allowed: x.AccessCheck(),
		KeepAlive: func() { es.keepAlive(keepAliveInterval) },
		Call: func(req proto.Message) (proto.Message, error) {
			reply, p := x.Call(req)
			if p != nil {
				return nil, &apiError{Status: p.Status, Err: p.Err, RetryAfter: p.RetryAfter}
			}
			return reply, nil
		},
	}
}

// statusClientClosed is nginx's status code for a client that disconnected early. It appears only in
// metrics.
const statusClientClosed = 499

func problemOf(err error) *httpapi.Problem {
	var e *apiError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, errClientClosed):
		return httpapi.NewProblem(statusClientClosed, errClientDisconnected)
	case errors.As(err, &e):
		p := httpapi.NewProblem(e.Status, e.Err)
		p.Code = cmp.Or(e.Code, p.Code)
		p.RetryAfter = e.RetryAfter
		p.Extra = e
		return p
	}
	return httpapi.ProblemOf(err)
}

// writeError writes an OpenAI-style error.
func writeError(x *httpapi.Exchange, p *httpapi.Problem) {
	if e, ok := p.Extra.(*apiError); ok && e.Final {
		x.Ctx.Response.Header.Set("X-Should-Retry", "false")
	}
	x.Ctx.SetContentType("application/json")
	x.Ctx.SetBody(encodeError(p))
}

// encodeError encodes the problem in the OpenAI error format.
func encodeError(p *httpapi.Problem) []byte {
	e := map[string]any{"message": p.Detail, "type": "invalid_request_error", "code": p.Code, "param": nil, "reason": p.Reason}
	if len(p.Params) > 0 {
		e["params"] = p.Params
	}
	switch {
	case p.Status == fasthttp.StatusUnauthorized:
		e["type"] = "authentication_error"
	case p.Status == fasthttp.StatusForbidden:
		e["type"] = "permission_error"
	case p.Status == fasthttp.StatusTooManyRequests:
		e["type"] = "rate_limit_error"
	case p.Status >= fasthttp.StatusInternalServerError:
		e["type"] = "server_error"
	}
	if extra, ok := p.Extra.(*apiError); ok && extra.Param != "" {
		e["param"] = extra.Param
	}
	return encode(object{"error": e})
}
