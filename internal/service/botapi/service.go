// Package botapi serves a subset of the Telegram Bot API, https://core.telegram.org/bots/api.
//
// It only translates. Each method calls native methods as the bot, so the features enforce all rules,
// including privacy mode. A request takes these steps:
//
//	auth.go      the token selects the bot
//	body.go      the query string and body become a form
//	methods.go   the method's name selects a handler
//	params.go    the form fills the handler's parameter struct
//	render.go    native chats, users and messages become the types in types.go
//	errors.go    a native error becomes Telegram's code and description
package botapi

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/valyala/fasthttp"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/outbound"
	"kith.example/internal/service/files"
)

// Deps are the dependencies of a Service.
type Deps struct {
	Registry *entity.Registry
	Node     invoke.Submitter
	Tenants  *tenancy.Registry
	Files    *files.Service
	Pool     *outbound.Pool
	Requests *ratelimit.Requests
	Now      func() time.Time // the clock for rate limits
	Log      *slog.Logger
	Metrics  prometheus.Registerer

	PublicURL     func(tenant string) string    // returns the base of a tenant's links
	LongPolls     func() httpapi.LongPollBudget // called only while requests are served
	SendsWebhooks func(bot entity.Ref) bool     // whether this node currently delivers a bot's webhooks; must not block
	RecordUse     func(user entity.Caller)      // postpones an account's deletion for inactivity; must not block
}

// Service serves the Bot API and issues bot tokens. It is safe for concurrent use.
type Service struct {
	Deps
	methods map[string]*method // by lowercase name
	metrics *metrics
	limits  limits
	tokens  *ratelimit.Cache[tokenKey, tokenState]
	spooled *limiter.Pool // blocks of disk space
	parsed  *limiter.Pool // blocks of memory
	probes  *limiter.Queue

	inline   *inlineQueries
	polls    longPolls
	webhooks *webhookDispatcher

	ctx  context.Context // canceled by Stop
	stop context.CancelCauseFunc
}

// New returns a Service.
func New(deps Deps) (*Service, error) {
	m, err := newMetrics(deps.Metrics)
	if err != nil {
		return nil, err
	}
	s := &Service{Deps: deps, methods: methodsByName(), metrics: m, limits: newLimits()}
	pools := deps.Tenants.Limiter()
	s.spooled = pools.NewPool(blockConfig("bot_uploads"))
	s.parsed = pools.NewPool(blockConfig("bot_request_memory"))
	s.probes = pools.NewQueue(limiter.Config{Name: "bot_media_probes", Capacity: maxNodeBlocks}, maxProbes)
	s.inline = newInlineQueries(pools)
	s.tokens = ratelimit.NewCache[tokenKey, tokenState](maxKnownTokens)
	s.ctx, s.stop = context.WithCancelCause(context.Background())
	s.webhooks = newWebhookDispatcher(s)
	return s, nil
}

// Mount adds the Bot API and the gateway methods of BotTokens and Inline to h.
func (s *Service) Mount(h *httpapi.Server) error {
	return errors.Join(h.Handle(s, "BotTokens"), h.Handle(inlineHandler{s}, "Inline"), h.Mount(
		httpapi.Route{
			Path: "/bot{token}/{method...}", Name: "bot_api", Methods: []string{fasthttp.MethodGet, fasthttp.MethodPost},
			Serve: s.serveMethod, WriteError: writeError,
		},
		httpapi.Route{Path: "/file/bot{token}/{path...}", Name: "bot_file", Serve: s.serveFile, WriteError: writeError},
	))
}

// Start allows webhook deliveries to begin.
func (s *Service) Start() { s.webhooks.group.MarkReady() }

// Stop ends waiting requests and webhook deliveries.
func (s *Service) Stop() {
	s.stop(entity.ErrServerStopping)
	s.webhooks.stop()
}
