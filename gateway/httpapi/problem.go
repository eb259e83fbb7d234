package httpapi

import (
	"context"
	"encoding/json"
	"log/slog"
	"math"
	"strconv"
	"time"

	"github.com/valyala/fasthttp"

	"kith.example/actors/entity"
	"kith.example/gateway/wire"
)

// retryAfter is the default Retry-After delay. Most overloads clear within this time.
const retryAfter = time.Second

// A Problem is an RFC 9457 error response.
type Problem struct {
	Type   string `json:"type"` // "kith:" followed by the error code
	Title  string `json:"title"`
	Status int    `json:"status"`
	wire.ErrorBody
	Limit    int    `json:"limit,omitempty"`    // the limit that was exceeded
	Instance string `json:"instance,omitempty"` // identifies this response in the log

	Err        *entity.Error `json:"-"`
	RetryAfter time.Duration `json:"-"` // the value of Retry-After, or 0
	Extra      any           `json:"-"` // passed from Route.Serve to Route.WriteError

	allow     string // the value of Allow
	challenge string // the value of WWW-Authenticate
	hangUp    bool   // close the connection: the data after the request cannot be trusted
}

// ProblemOf returns the problem for a non-nil error. Any error other than an entity.Error becomes
// entity.ErrInternal, so its text does not reach the client.
func ProblemOf(err error) *Problem {
	e := entity.Public(err)
	p := NewProblem(e.Code.HTTP(), e)
	if e.Code == entity.Exhausted || e.Code == entity.Overloaded || e.Code == entity.Unknown {
		p.RetryAfter = retryAfter
	}
	p.RetryAfter = max(p.RetryAfter, e.RetryAfter())
	if e.Code == entity.Unauthorized {
		p.challenge = challengeInvalid
	}
	return p
}

// NewProblem is like ProblemOf, but uses the given HTTP status and sets no headers.
func NewProblem(status int, e *entity.Error) *Problem {
	return &Problem{
		Type: "kith:" + e.Code.String(), Title: fasthttp.StatusMessage(status), Status: status,
		ErrorBody: wire.NewErrorBody(e), Err: e,
	}
}

// Write replaces the response's status and body with p. Existing headers are kept.
func (p *Problem) Write(ctx *fasthttp.RequestCtx) {
	h := &ctx.Response.Header
	if p.RetryAfter > 0 {
		h.Set(fasthttp.HeaderRetryAfter, strconv.Itoa(int(math.Ceil(p.RetryAfter.Seconds()))))
	}
	if p.allow != "" {
		h.Set(fasthttp.HeaderAllow, p.allow)
	}
	if p.challenge != "" {
		h.Set(fasthttp.HeaderWWWAuthenticate, p.challenge)
	}
	if p.hangUp {
		hangUp(ctx)
	}
	body, err := json.Marshal(p)
	if err != nil {
		panic(err) // Marshaling strings and numbers cannot fail.
	}
	ctx.SetStatusCode(p.Status)
	ctx.SetContentType("application/problem+json")
	ctx.SetBody(body)
}

// log logs a problem without any request content. Server failures are warnings. Everything else is logged
// at debug level, so that clients cannot flood the log.
func (p *Problem) log(log *slog.Logger, method string) {
	level := slog.LevelDebug
	if p.Status == fasthttp.StatusInternalServerError || p.Status == fasthttp.StatusGatewayTimeout {
		level = slog.LevelWarn
	}
	log.Log(context.Background(), level, "http request failed",
		"method", method, "status", p.Status, "code", p.Code, "reason", p.Reason, "instance", p.Instance)
}

// TooManyRequests returns a rate limit error with Retry-After set to wait.
func TooManyRequests(wait time.Duration) *Problem {
	p := ProblemOf(entity.ErrRateLimited)
	p.RetryAfter = wait
	return p
}

// MethodNotAllowed returns the problem for an unsupported HTTP method. supported is for the message, and allow is the
// value of the Allow header.
func MethodNotAllowed(supported, allow string) *Problem {
	p := NewProblem(fasthttp.StatusMethodNotAllowed, errHTTPMethodNotAllowed.With(supported))
	p.allow = allow
	return p
}
