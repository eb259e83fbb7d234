package botapi

import (
	"context"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
)

// callTimeout limits a call to an entity.
const callTimeout = 10 * time.Second

// A request is work on behalf of a bot: a call of a method, or the delivery of updates.
type request struct {
	*Service
	ctx context.Context
	bot *bot
	x   *httpapi.Exchange // nil unless the bot sent the request over HTTP
}

func (s *Service) newRequest(ctx context.Context, b *bot) *request {
	return &request{Service: s, ctx: ctx, bot: b}
}

// response is the envelope of every result and error.
type response struct {
	OK          bool                `json:"ok"`
	Result      any                 `json:"result,omitempty"`
	ErrorCode   int                 `json:"error_code,omitempty"`
	Description string              `json:"description,omitempty"`
	Parameters  *responseParameters `json:"parameters,omitempty"`
}

type responseParameters struct {
	RetryAfter int `json:"retry_after"` // in seconds
}

func (s *Service) serveMethod(x *httpapi.Exchange) *httpapi.Problem {
	m := s.methods[strings.ToLower(strings.TrimSuffix(x.PathValue("method"), "/"))]
	result, err := s.runHTTP(x, m)
	s.record(m, err)
	if err != nil {
		return problemOf(err)
	}
	if err := x.WriteJSON(response{OK: true, Result: result}); err != nil {
		return problemOf(err)
	}
	return nil
}

// runHTTP authenticates a request, reads its parameters and runs m, which is nil for an unknown method.
func (s *Service) runHTTP(x *httpapi.Exchange, m *method) (any, error) {
	r, err := s.authenticate(x)
	if err != nil {
		return nil, err
	}
	if m == nil {
		return nil, errMethodNotFound
	}
	f := r.newForm()
	defer f.close()
	if err := f.readHTTP(x); err != nil {
		return nil, err
	}
	if f.spool != nil { // The token may have been revoked during a long upload.
		if err := r.reauthenticate(); err != nil {
			return nil, err
		}
	}
	return m.run(r, f)
}

// runWebhookReply runs the method that the body of a webhook's response names, if it names one.
func (r *request) runWebhookReply(contentType string, body []byte) error {
	f := r.newForm()
	defer f.close()
	if err := f.readBytes(contentType, body); err != nil {
		return err
	}
	name, _ := f.values["method"].(string)
	name = strings.ToLower(name)
	m := r.methods[name]
	// As in Telegram, a reply cannot change the webhook, or call a method whose only purpose is its result.
	if m == nil || strings.HasPrefix(name, "get") || strings.HasSuffix(name, "webhook") || name == "logout" || name == "close" {
		return nil
	}
	err := r.takeRequest()
	if err == nil {
		_, err = m.run(r, f)
	}
	r.record(m, err)
	return err
}

// call runs a native method, which may be internal, as the bot. An expensive call counts as several
// requests toward the bot's rate limit.
func call[Resp proto.Message](r *request, req proto.Message) (resp Resp, err error) {
	c, refused := r.Registry.NewInternalCall(r.bot.caller, req)
	if refused != nil {
		return resp, refused
	}
	bucket := ratelimit.UserOf(c.Caller)
	policy := r.bot.policy
	memory, refused := r.Requests.ReserveMemory(r.bot.party(), c.Method.ReservedBytes)
	if refused != nil {
		return resp, refused
	}
	done := make(chan entity.Result, 1)
	r.Node.Submit(c, func(result entity.Result) {
		memory.Release()
		r.Requests.Charge(bucket, policy, result, r.Now)
		done <- result
	})
	ctx := r.ctx
	if !c.Method.ReadOnly() { // Wait for a command even during shutdown, because the bot would repeat it.
		ctx = context.WithoutCancel(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return invoke.Await[Resp](ctx, done)
}

// callAs runs a native method as any caller, without charging a bot.
func callAs[Resp proto.Message](s *Service, caller entity.Caller, req proto.Message) (Resp, error) {
	ctx, cancel := context.WithTimeoutCause(s.ctx, callTimeout, entity.ErrServerOverloaded)
	defer cancel()
	return invoke.Call[Resp](ctx, s.Node, s.Registry, caller, req)
}
