package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"strconv"
	"time"

	"github.com/valyala/fasthttp"

	"kith/actors/entity"
)

// retryAfter is the default of the header field Retry-After. 1 s: most overloads are over
// by then, and if not, the next response says so again.
const retryAfter = time.Second

// A problem is the response to a refused request, as defined by RFC 9457. The fields
// without a JSON name become header fields.
type problem struct {
	Type     string `json:"type"` // "kith:" and the code
	Title    string `json:"title"`
	Status   int    `json:"status"`
	Detail   string `json:"detail"` // a sentence for users
	Code     string `json:"code"`
	Limit    int    `json:"limit,omitempty"`    // the limit that was exceeded
	Instance string `json:"instance,omitempty"` // identifies this response in the log

	retryAfter time.Duration
	allow      string // the HTTP methods of the resource
	challenge  string // the value of WWW-Authenticate
	param      string // in the AI API: the field of the request that is wrong
	final      bool   // in the AI API: clients must not try again, whatever the status suggests
	hangUp     bool   // close the connection: the data after the request cannot be trusted
}

// refuse returns the problem for an entity.Code, with the status of that code.
func refuse(c entity.Code, format string, args ...any) *problem {
	return refusal(entity.Errorf(c, format, args...))
}

// refusal returns the problem for an entity.Error.
func refusal(e *entity.Error) *problem {
	p := newProblem(e.Code.HTTP(), e.Code.String(), e.Msg)
	if e.Code == entity.Exhausted || e.Code == entity.Overloaded || e.Code == entity.Unknown {
		p.retryAfter = retryAfter
	}
	if e.Code == entity.Unauthorized {
		p.challenge = challengeInvalid
	}
	return p
}

// unsupported returns a problem with the use of HTTP. They all have the same entity.Code,
// but each has its own HTTP status.
func unsupported(status int, format string, args ...any) *problem {
	return newProblem(status, entity.Unsupported.String(), fmt.Sprintf(format, args...))
}

func newProblem(status int, code, sentence string) *problem {
	return &problem{
		Type: "kith:" + code, Title: fasthttp.StatusMessage(status), Status: status, Detail: sentence, Code: code,
	}
}

// write replaces the response with p. Header fields stay.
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
		panic(err) // Not possible: p has only strings and numbers.
	}
	ctx.SetStatusCode(p.Status)
	ctx.SetContentType("application/problem+json")
	ctx.SetBody(body)
}

// log logs a problem without any content of the request. Only problems of the server are
// warnings. All others are debug messages, so that clients cannot fill the disk with
// them.
func (p *problem) log(log *slog.Logger, method string) {
	level := slog.LevelDebug
	if p.Status == fasthttp.StatusInternalServerError || p.Status == fasthttp.StatusGatewayTimeout {
		level = slog.LevelWarn
	}
	log.Log(context.Background(), level, "http request refused", "method", method, "status", p.Status, "code", p.Code, "instance", p.Instance)
}
