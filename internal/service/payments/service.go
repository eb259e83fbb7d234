// Package payments connects the payments feature to the providers of bots. It keeps no state: the buyer's
// wallet decides what to do, and this package sends the request and reports the result.
package payments

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature/billing/payments"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/internal/outbound"
	"kith.example/internal/payment"
	"kith.example/internal/service/reconciler"
	"kith.example/internal/workgroup"
)

// operationTimeout limits a checkout or a job, which can take several requests.
const operationTimeout = 20 * time.Second

// Deps are the dependencies of a Service.
type Deps struct {
	Registry *entity.Registry
	Node     invoke.Submitter
	Pool     *outbound.Pool
	Log      *slog.Logger
	// Reconciler sends all refunds.
	Reconciler *reconciler.Reconciler
	// PublicURL returns a tenant's base URL, without a trailing slash.
	PublicURL func(entity.Tenant) string
	// FakeURL is the address of the fake provider, or empty.
	FakeURL string
	// Rehearsal rejects checkouts, because a rehearsal runs no jobs and would never release a hold.
	Rehearsal bool
}

// A Service serves Payments.Checkout and the providers' webhooks, and consumes PaymentJobDue events.
type Service struct {
	Deps
	group *workgroup.Group
}

// New returns a Service, whose jobs wait for Start.
func New(deps Deps) *Service { return &Service{Deps: deps, group: workgroup.New(deps.Log)} }

// Start begins to run jobs.
func (s *Service) Start() { s.group.MarkReady() }

// Stop cancels the running jobs, which are repeated after the next start.
func (s *Service) Stop(ctx context.Context) { s.group.Stop(ctx, 0) }

// Mount adds the service's routes to h.
func (s *Service) Mount(h *httpapi.Server) error {
	return errors.Join(h.Handle(s, "Payments"), h.Mount(
		httpapi.Route{Path: returnPath, Name: "payment_return", Serve: serveReturnPage},
		httpapi.Route{
			Path: payments.WebhookPath + "{tenant}/{bot}", Name: "payment_webhook", Methods: []string{http.MethodPost},
			Middleware: withTenant, MaxBodyBytes: payment.MaxEventBytes, Serve: s.serveWebhook,
		},
	))
}

func (s *Service) provider(tenant entity.Tenant, merchant *pb.MerchantAccount) payment.Provider {
	account := payment.Account{Key: merchant.Key, WebhookSecret: merchant.WebhookSecret}
	if merchant.Fake {
		account.URL = s.FakeURL
		account.WebhookSecret = cmp.Or(account.WebhookSecret, payment.FakeWebhookSecret)
	}
	return payment.New(account, s.Pool.Transport(limiter.Party{Tenant: tenant}, account.URL != ""))
}

func call[Resp proto.Message](ctx context.Context, s *Service, caller entity.Caller, req proto.Message) (Resp, error) {
	return invoke.Call[Resp](ctx, s.Node, s.Registry, caller, req)
}
