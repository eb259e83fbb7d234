package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
)

// AI implements the OpenAI-compatible API. Each method returns a reply to encode as JSON, or nil if it
// streamed events instead. The context is canceled when the client disconnects or the server stops.
type AI interface {
	Models(context.Context, *AIRequest) (any, error)
	Chat(context.Context, *AIRequest) (any, error)
	Embeddings(context.Context, *AIRequest) (any, error)
	Moderations(context.Context, *AIRequest) (any, error)
}

// AIRequest is an authenticated request to the AI API.
type AIRequest struct {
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

// An AIError is an error with the additional fields of the OpenAI API.
type AIError struct {
	Status     int
	Code       string // replaces the code of Err, for OpenAI clients; optional
	Err        *entity.Error
	Param      string // name of the invalid request field
	RetryAfter time.Duration
	Final      bool // tells the client not to retry automatically
}

func (e *AIError) Error() string { return e.Err.Msg }

// ErrClientClosed is the cancellation cause of an AI request whose client has disconnected or stopped
// reading.
var ErrClientClosed = errors.New("client disconnected")

const (
	// maxAIRequestBytes limits the size of an AI API request body, to about 60,000 tokens.
	maxAIRequestBytes = 256 << 10

	// maxKeepAliveInterval is a quarter of the 60 s after which many proxies close an idle response.
	maxKeepAliveInterval = 15 * time.Second

	// listRules and askRules are the methods whose scopes and requirements apply to the AI API.
	listRules = "Assistants.List"
	askRules  = "Assistants.Grant"
)

// maxAIRequests returns the limit on concurrent AI API requests. It is only a quarter of MaxConns, because
// a request can hold its connection for 30 minutes, and downloads may use half of all connections.
func (c Config) maxAIRequests() int { return max(1, c.MaxConns/4) }

// keepAliveInterval returns the interval between SSE keep-alive comments.
func (c Config) keepAliveInterval() time.Duration { return min(maxKeepAliveInterval, c.IdleTimeout/4) }

// aiRequests counts the AI requests in flight, and cancels them at shutdown.
type aiRequests struct {
	ctx  context.Context
	end  context.CancelCauseFunc
	open atomic.Int64
}

// addAI registers the AI API routes, unless ai is nil.
func (s *Server) addAI(ai AI) {
	if s.aiRequests.ctx, s.aiRequests.end = context.WithCancelCause(context.Background()); ai == nil {
		return
	}
	add := func(path, verb, rulesOf string, answer func(context.Context, *AIRequest) (any, error)) *route {
		r := s.addRoute(methodPath+path, path, s.withAuth(s.withBody(s.withRateLimit(s.withRegistration(func(x *exchange) *problem {
			return s.serveAI(x, answer)
		})))), verb)
		r.method, r.ai = s.rulesAt(methodPath+path, rulesOf), true
		r.options = [][2]string{{fasthttp.HeaderAccessControlAllowHeaders, "Authorization, *"}} // The OpenAI SDKs send many custom headers.
		return r
	}
	add("models", fasthttp.MethodGet, listRules, ai.Models)
	add("models/", fasthttp.MethodGet, listRules, ai.Models).below = true
	add("chat/completions", fasthttp.MethodPost, askRules, ai.Chat)
	add("embeddings", fasthttp.MethodPost, askRules, ai.Embeddings)
	add("moderations", fasthttp.MethodPost, askRules, ai.Moderations)
}

// serveAI runs answer in a new goroutine and waits for the reply or the first event, so that early
// failures get a proper HTTP status.
func (s *Server) serveAI(x *exchange, answer func(context.Context, *AIRequest) (any, error)) *problem {
	if s.aiRequests.open.Add(1) > int64(s.cfg.maxAIRequests()) {
		s.aiRequests.open.Add(-1)
		return problemFromError(errTooManyAIRequests)
	}
	ctx, cancel := context.WithCancelCause(s.aiRequests.ctx)
	es := &eventStream{conn: x.ctx.Conn().(*conn), timeout: s.cfg.WriteTimeout, cancel: cancel, begun: make(chan struct{}), done: make(chan struct{})}
	es.r, es.w = io.Pipe()
	es.unwatch = es.conn.watch(func() { cancel(ErrClientClosed) })
	q := s.newAIRequest(x, es)
	var reply any
	var p *problem
	go func() { // Exits when ctx is canceled. The response waits for this goroutine.
		defer close(es.done)
		defer s.aiRequests.open.Add(-1)
		p = s.withRecovery(func(*exchange) *problem {
			var err error
			reply, err = answer(ctx, q)
			return aiProblem(err)
		})(x)
		es.finish(p)
	}()
	select {
	case <-es.begun:
	case <-es.done:
	}
	if es.streams.Load() {
		x.ctx.SetContentType("text/event-stream; charset=utf-8")
		x.ctx.Response.Header.Set("X-Accel-Buffering", "no") // Disable response buffering in nginx.
		x.ctx.SetBodyStream(es, -1)
		return nil
	}
	if es.stop(); p != nil {
		return p
	}
	body, err := json.Marshal(reply)
	if err != nil {
		return x.internalError()
	}
	x.ctx.SetContentType("application/json")
	x.ctx.Response.SetBodyRaw(body)
	return nil
}

func (s *Server) newAIRequest(x *exchange, es *eventStream) *AIRequest {
	q := &AIRequest{
		Caller: x.caller, Body: x.body, Send: es.send, MayRead: x.mayRead(), Allowed: s.stillAllowedConcurrent(x),
		KeepAlive: func() { es.keepAlive(s.cfg.keepAliveInterval()) },
		Call: func(req proto.Message) (proto.Message, error) {
			reply, p := s.query(x.caller, req)
			if p != nil {
				return nil, &AIError{Status: p.Status, Err: p.err, RetryAfter: p.retryAfter}
			}
			return reply, nil
		},
	}
	if x.route.below {
		q.Model = x.lastSegment()
	}
	return q
}

// mayRead reports whether responses may include message content. It is false only for server keys without
// the read scope.
func (x *exchange) mayRead() bool {
	return x.caller.Key() == "" || slices.Contains(x.scopes, pb.Op_READ)
}

// stillAllowedConcurrent is like stillAllowed, but the returned check is safe for concurrent use, and its
// first error is permanent.
func (s *Server) stillAllowedConcurrent(x *exchange) func() error {
	var mu sync.Mutex // guards allowed and ended
	var ended error
	allowed := s.stillAllowed(x)
	return func() error {
		mu.Lock()
		defer mu.Unlock()
		if ended == nil {
			if err := allowed(); err != nil {
				ended = errAccessRevoked.With(err)
			}
		}
		return ended
	}
}

// watch calls left if the client disconnects or sends more data before stop is called. Reading is the only
// way to detect a disconnect while nothing is being written.
func (c *conn) watch(left func()) (stop func()) {
	var stopped atomic.Bool
	done := make(chan struct{})
	_ = c.SetReadDeadline(time.Time{}) // If this fails, Read fails too.
	go func() {                        // stop unblocks this goroutine by setting a read deadline.
		defer close(done)
		if n, _ := c.Conn.Read(make([]byte, 1)); n > 0 || !stopped.Load() {
			left()
			_ = c.Conn.Close()
		}
	}()
	return func() {
		stopped.Store(true)
		_ = c.SetReadDeadline(time.Now())
		<-done
		_ = c.SetReadDeadline(time.Time{})
	}
}

// eventStream is the body of a response with server-sent events. It has no buffer, so a model is read only as fast as the client reads.
type eventStream struct {
	conn    *conn
	timeout time.Duration // for each write
	cancel  context.CancelCauseFunc
	unwatch func()
	r       *io.PipeReader
	w       *io.PipeWriter
	streams atomic.Bool
	begun   chan struct{} // closed before the first event
	done    chan struct{} // closed when the handler has finished
	read    bool          // Read was called

	stopKeepAlive func() // nil unless keepAlive was called
}

func (es *eventStream) send(event any) error {
	data, err := json.Marshal(event)
	if err != nil {
		return err
	}
	return es.write("data: ", data)
}

// keepAlive writes a comment at each interval until finish is called.
func (es *eventStream) keepAlive(interval time.Duration) {
	stop := make(chan struct{})
	es.stopKeepAlive = func() { stop <- struct{}{} } // Unbuffered, so it waits for a write in progress.
	go func() {
		for tick := time.Tick(interval); ; {
			select {
			case <-stop:
				return
			case <-tick:
				_ = es.write(": keep-alive", nil) // If the client has disconnected, the request is already canceled.
			}
		}
	}()
}

// write sends one event or comment, and starts the response if necessary. It is safe for concurrent use.
func (es *eventStream) write(prefix string, data []byte) error {
	if !es.streams.Swap(true) {
		close(es.begun)
	}
	_, err := es.w.Write(slices.Concat([]byte(prefix), data, []byte("\n\n")))
	return err
}

// finish closes the stream. If streaming has started, it first sends [DONE] on success or an error event
// on failure.
func (es *eventStream) finish(p *problem) {
	if es.stopKeepAlive != nil {
		es.stopKeepAlive()
	}
	if es.streams.Load() {
		last := []byte("[DONE]")
		if p != nil {
			last = p.forAI()
		}
		_ = es.write("data: ", last) // Fails only if the client has disconnected.
	}
	_ = es.w.Close() // Closing a pipe never fails.
}

// Read implements io.Reader.
func (es *eventStream) Read(to []byte) (int, error) {
	if !es.read {
		es.read = true
		es.conn.markBusy() // The connection was marked idle when the handler returned.
	}
	n, err := es.r.Read(to)
	return n, cmp.Or(es.conn.SetWriteDeadline(time.Now().Add(es.timeout)), err)
}

// Close implements io.Closer. The server calls it when the response has ended, or cannot be written.
func (es *eventStream) Close() error {
	es.stop()
	es.conn.markIdle()
	return es.conn.SetWriteDeadline(time.Now().Add(es.timeout))
}

// stop cancels the request and waits for its handler to return.
func (es *eventStream) stop() {
	es.cancel(ErrClientClosed)
	_ = es.r.CloseWithError(ErrClientClosed) // Closing a pipe never fails.
	<-es.done
	es.unwatch()
}

// statusClientClosed is nginx's status code for a client that disconnected early. It appears only in
// metrics.
const statusClientClosed = 499

func aiProblem(err error) *problem {
	var e *AIError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ErrClientClosed):
		return newProblem(statusClientClosed, errClientDisconnected)
	case errors.As(err, &e):
		p := newProblem(e.Status, e.Err)
		p.Code = cmp.Or(e.Code, p.Code)
		p.param, p.retryAfter, p.final = e.Param, e.RetryAfter, e.Final
		return p
	}
	return problemFromError(entity.Public(err))
}

// rewriteForAI replaces the response body set by write with an OpenAI-style error.
func (p *problem) rewriteForAI(ctx *fasthttp.RequestCtx) {
	if p.final {
		ctx.Response.Header.Set("X-Should-Retry", "false")
	}
	ctx.SetContentType("application/json")
	ctx.SetBody(p.forAI())
}

// forAI encodes the problem in the OpenAI error format.
func (p *problem) forAI() []byte {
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
	if p.param != "" {
		e["param"] = p.param
	}
	body, err := json.Marshal(map[string]any{"error": e})
	if err != nil {
		panic(err) // Marshaling strings cannot fail.
	}
	return body
}
