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

// An AI answers the requests of the AI API. Each method returns the reply, to be encoded as JSON, or nil after it has sent
// events instead. The context ends when the client leaves or the server stops.
type AI interface {
	Models(context.Context, *Inquiry) (any, error)
	Chat(context.Context, *Inquiry) (any, error)
	Embeddings(context.Context, *Inquiry) (any, error)
	Moderations(context.Context, *Inquiry) (any, error)
}

// An Inquiry is a request to the AI API that the door has let in.
type Inquiry struct {
	Caller  entity.Caller
	MayRead bool   // false for a server key without the scope read
	Model   string // from the path /v1/models/NAME
	Body    []byte // it is reused after the first event

	// Call calls a method as the caller, also an internal one. It costs them what it reads.
	Call func(req proto.Message) (proto.Message, error)
	// Allowed fails once the caller's device was signed out, or their key revoked.
	Allowed func() error
	// Send sends a server-sent event with JSON. After the first one, an error can only be told as another event.
	Send func(event any) error
}

// An AIError is a refusal that an entity.Error cannot express.
type AIError struct {
	Status     int
	Code       string
	Message    string
	Param      string // the field of the request that is wrong
	RetryAfter time.Duration
	Final      bool // it is no use to try again soon
}

func (e *AIError) Error() string { return e.Message }

// ErrLeft is the cause with which the context of an inquiry ends if its client has left, or does not read.
var ErrLeft = errors.New("the client has left")

const (
	// maxInquiryBytes bounds the body of a request to the AI API. 256 KiB: about 60,000 tokens of talk.
	maxInquiryBytes = 256 << 10

	// listRules and askRules are the methods whose scopes and requirements apply to the AI API.
	listRules = "Assistants.List"
	askRules  = "Assistants.Grant"
)

// maxInquiries returns how many requests to the AI API are answered at once. A quarter of the connections: each may keep
// its own for half an hour, and downloads may take half.
func (c Config) maxInquiries() int { return max(1, c.MaxConns/4) }

// inquiries are the requests to the AI API in progress.
type inquiries struct {
	ctx  context.Context
	end  context.CancelCauseFunc
	open atomic.Int64
}

// addAI adds the routes of the AI API, if there is one.
func (d *Door) addAI(ai AI) {
	if d.inquiries.ctx, d.inquiries.end = context.WithCancelCause(context.Background()); ai == nil {
		return
	}
	add := func(path, verb, rulesOf string, answer func(context.Context, *Inquiry) (any, error)) *route {
		r := d.addRoute(methodPath+path, path, d.authenticated(d.received(d.limited(d.registered(func(x *exchange) *problem {
			return d.inquire(x, answer)
		})))), verb)
		r.method, r.ai = d.rulesAt(methodPath+path, rulesOf), true
		r.options = [][2]string{{fasthttp.HeaderAccessControlAllowHeaders, "Authorization, *"}} // The SDKs send many fields of their own.
		return r
	}
	add("models", fasthttp.MethodGet, listRules, ai.Models)
	add("models/", fasthttp.MethodGet, listRules, ai.Models).below = true
	add("chat/completions", fasthttp.MethodPost, askRules, ai.Chat)
	add("embeddings", fasthttp.MethodPost, askRules, ai.Embeddings)
	add("moderations", fasthttp.MethodPost, askRules, ai.Moderations)
}

// inquire has an inquiry answered by another goroutine, and waits for its reply or its first event. So whatever fails
// before that has a status of its own.
func (d *Door) inquire(x *exchange, answer func(context.Context, *Inquiry) (any, error)) *problem {
	if d.inquiries.open.Add(1) > int64(d.cfg.maxInquiries()) {
		d.inquiries.open.Add(-1)
		return refuse(entity.Overloaded, "too many answers are in progress on this server; try again")
	}
	ctx, cancel := context.WithCancelCause(d.inquiries.ctx)
	s := &events{conn: x.ctx.Conn().(*conn), timeout: d.cfg.WriteTimeout, cancel: cancel, begun: make(chan struct{}), done: make(chan struct{})}
	s.r, s.w = io.Pipe()
	s.unwatch = s.conn.watch(func() { cancel(ErrLeft) })
	q := d.inquiry(x, s)
	var reply any
	var p *problem
	go func() { // It ends with ctx, and the response does not end before it.
		defer close(s.done)
		defer d.inquiries.open.Add(-1)
		p = d.recovered(func(*exchange) *problem {
			var err error
			reply, err = answer(ctx, q)
			return aiProblem(err)
		})(x)
		s.finish(p)
	}()
	select {
	case <-s.begun:
	case <-s.done:
	}
	if s.streams.Load() {
		x.ctx.SetContentType("text/event-stream; charset=utf-8")
		x.ctx.Response.Header.Set("X-Accel-Buffering", "no") // Otherwise nginx collects the pieces.
		x.ctx.SetBodyStream(s, -1)
		return nil
	}
	if s.stop(); p != nil {
		return p
	}
	body, err := json.Marshal(reply)
	if err != nil {
		return x.broken()
	}
	x.ctx.SetContentType("application/json")
	x.ctx.Response.SetBodyRaw(body)
	return nil
}

func (d *Door) inquiry(x *exchange, s *events) *Inquiry {
	q := &Inquiry{
		Caller: x.caller, Body: x.body, Send: s.send, MayRead: x.mayRead(), Allowed: d.staysAllowed(x),
		Call: func(req proto.Message) (proto.Message, error) {
			reply, p := d.ask(x.caller, req)
			if p != nil {
				return nil, &AIError{Status: p.Status, Code: p.Code, Message: p.Detail, RetryAfter: p.retryAfter}
			}
			return reply, nil
		},
	}
	if x.route.below {
		q.Model = x.last()
	}
	return q
}

// mayRead reports whether a caller who may write may also be shown messages.
func (x *exchange) mayRead() bool {
	return x.caller.Key() == "" || slices.Contains(x.scopes, pb.Op_READ)
}

// staysAllowed is stillAllowed for several goroutines. Once it has failed, it fails for all of them.
func (d *Door) staysAllowed(x *exchange) func() error {
	var mu sync.Mutex // guards allowed and ended
	var ended error
	allowed := d.stillAllowed(x)
	return func() error {
		mu.Lock()
		defer mu.Unlock()
		if ended == nil {
			if err := allowed(); err != nil {
				ended = entity.Errorf(entity.Unauthorized, "%s", err)
			}
		}
		return ended
	}
}

// watch calls left if the client closes its side of the connection, or sends more before it has the response, until stop is
// called. Only so can a client be missed to whom nothing is being written.
func (c *conn) watch(left func()) (stop func()) {
	var stopped atomic.Bool
	done := make(chan struct{})
	_ = c.SetReadDeadline(time.Time{}) // If that fails, so does Read.
	go func() {                        // It ends with the deadline that stop sets.
		defer close(done)
		if n, _ := c.Conn.Read(make([]byte, 1)); n > 0 || !stopped.Load() {
			left()
			_ = c.Conn.Close() // The goroutine that serves it notices.
		}
	}()
	return func() {
		stopped.Store(true)
		_ = c.SetReadDeadline(time.Now()) // As above.
		<-done
		_ = c.SetReadDeadline(time.Time{}) // As above.
	}
}

// events is the body of a response with server-sent events. It has no buffer, so a model is read only as fast as the client reads.
type events struct {
	conn    *conn
	timeout time.Duration // for each write
	cancel  context.CancelCauseFunc
	unwatch func()
	r       *io.PipeReader
	w       *io.PipeWriter
	streams atomic.Bool
	begun   chan struct{} // closed before the first event
	done    chan struct{} // closed when the inquiry is answered
	read    bool          // Read was called
}

func (s *events) send(event any) error {
	data, err := json.Marshal(event)
	if err != nil {
		return err
	}
	if !s.streams.Swap(true) {
		close(s.begun)
	}
	return s.write(data)
}

func (s *events) write(data []byte) error {
	_, err := s.w.Write(slices.Concat([]byte("data: "), data, []byte("\n\n")))
	return err
}

// finish ends the events, if there were any. Only a whole answer ends with [DONE].
func (s *events) finish(p *problem) {
	if s.streams.Load() {
		last := []byte("[DONE]")
		if p != nil {
			last = p.forAI()
		}
		_ = s.write(last) // The client has left.
	}
	_ = s.w.Close() // It never fails.
}

// Read implements io.Reader.
func (s *events) Read(to []byte) (int, error) {
	if !s.read {
		s.read = true
		s.conn.work() // The handler has returned already.
	}
	n, err := s.r.Read(to)
	return n, cmp.Or(s.conn.SetWriteDeadline(time.Now().Add(s.timeout)), err)
}

// Close implements io.Closer. The server calls it when the response has ended, or cannot be written.
func (s *events) Close() error {
	s.stop()
	s.conn.rest()
	return s.conn.SetWriteDeadline(time.Now().Add(s.timeout))
}

// stop ends the inquiry, and waits for it.
func (s *events) stop() {
	s.cancel(ErrLeft)
	_ = s.r.CloseWithError(ErrLeft) // It never fails.
	<-s.done
	s.unwatch()
}

// statusLeft is for metrics: nobody reads the response. nginx has the same number.
const statusLeft = 499

func aiProblem(err error) *problem {
	var e *AIError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ErrLeft):
		return newProblem(statusLeft, entity.Expired.String(), ErrLeft.Error())
	case errors.As(err, &e):
		p := newProblem(e.Status, e.Code, e.Message)
		p.param, p.retryAfter, p.final = e.Param, e.RetryAfter, e.Final
		return p
	}
	return refusal(entity.Public(err))
}

// rewriteForAI replaces the body that write has written.
func (p *problem) rewriteForAI(ctx *fasthttp.RequestCtx) {
	if p.final {
		ctx.Response.Header.Set("X-Should-Retry", "false")
	}
	ctx.SetContentType("application/json")
	ctx.SetBody(p.forAI())
}

// forAI returns the problem as an error of the OpenAI API.
func (p *problem) forAI() []byte {
	e := map[string]any{"message": p.Detail, "type": "invalid_request_error", "code": p.Code, "param": nil}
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
		panic(err) // Not possible: there are only strings.
	}
	return body
}
