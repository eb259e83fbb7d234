package httpapi

import (
	"context"
	"encoding/json"
	"log/slog"
	"math"
	"strconv"
	"time"

	"github.com/valyala/fasthttp"

	"kith/actors/entity"
	"kith/gateway/wire"
)

// retryAfter is the default Retry-After delay. Most overloads clear within this time.
const retryAfter = time.Second

// A problem is an RFC 9457 error response. Its exported fields form the JSON body.
type problem struct {
	Type   string `json:"type"` // "kith:" followed by the error code
	Title  string `json:"title"`
	Status int    `json:"status"`
	wire.ErrorBody
	Limit    int    `json:"limit,omitempty"`    // the limit that was exceeded
	Instance string `json:"instance,omitempty"` // identifies this response in the log

	err        *entity.Error
	retryAfter time.Duration
	allow      string // the value of Allow
	challenge  string // the value of WWW-Authenticate
	param      string // AI API only: name of the invalid request field
	final      bool   // AI API only: tells clients not to retry, regardless of the status
	hangUp     bool   // close the connection: the data after the request cannot be trusted
}

// problemFromError returns the problem for an entity.Error.
func problemFromError(e *entity.Error) *problem {
	p := newProblem(e.Code.HTTP(), e)
	if e.Code == entity.Exhausted || e.Code == entity.Overloaded || e.Code == entity.Unknown {
		p.retryAfter = retryAfter
	}
	if e.Code == entity.Unauthorized {
		p.challenge = challengeInvalid
	}
	return p
}

// newProblem is like refusal, but uses the given HTTP status and sets no headers.
func newProblem(status int, e *entity.Error) *problem {
	return &problem{
		Type: "kith:" + e.Code.String(), Title: fasthttp.StatusMessage(status), Status: status,
		ErrorBody: wire.NewErrorBody(e), err: e,
	}
}

// write replaces the response's status and body with p. Existing headers are kept.
func (p *problem) write(ctx *fasthttp.RequestCtx) {
	h := &ctx.Response.Header
	if p.retryAfter > 0 {
		h.Set(fasthttp.HeaderRetryAfter, strconv.Itoa(int(math.Ceil(p.retryAfter.Seconds()))))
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
func (p *problem) log(log *slog.Logger, method string) {
	level := slog.LevelDebug
	if p.Status == fasthttp.StatusInternalServerError || p.Status == fasthttp.StatusGatewayTimeout {
		level = slog.LevelWarn
	}
	log.Log(context.Background(), level, "http request failed", "method", method, "status", p.Status, "code", p.Code, "reason", p.Reason, "instance", p.Instance)
}
