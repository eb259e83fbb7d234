// Package premium sells premium, ads and the paid plans of apps through the operator's payment provider.
//
// The provider is the source of truth. Every request, webhook and daily poll fetches the current state
// from it, and stores that with a compare-and-swap. Repeated or reordered webhooks are therefore harmless,
// and any node of a cluster can handle any request.
package premium

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/payment"
	"kith.example/internal/service/reconciler"
	"kith.example/internal/workgroup"
)

const (
	// webhookPath is followed by the tenant's name.
	webhookPath = "/v1/premium-events/"
	// referencePrefix is followed by the user's number in the provider's records.
	referencePrefix = "premium:"
	// operationTimeout limits one operation, which makes several requests to the provider.
	operationTimeout = 20 * time.Second
)

// requestRate keeps one user from exhausting the operator's rate limit at the provider.
var requestRate = ratelimit.Rate{Each: 5 * time.Second, Burst: 20}

// Deps are the dependencies of a Service.
type Deps struct {
	Registry *entity.Registry
	Tenants  *tenancy.Registry
	// Reconciler knows each tenant's account at the provider, and sends all refunds.
	Reconciler *reconciler.Reconciler
	PublicURL  func(tenant string) string
	Log        *slog.Logger
}

// Service implements the gateway methods of Premium and Ads, the provider's webhook and the journal consumer
// "premium". It is safe for concurrent use.
type Service struct {
	Deps
	group    *workgroup.Group
	node     invoke.Submitter // set by Serve
	requests ratelimit.Buckets[ratelimit.User]
}

// New returns a Service, which stays idle until Serve is called.
func New(deps Deps) *Service {
	return &Service{Deps: deps, group: workgroup.New(deps.Log), requests: ratelimit.NewBuckets[ratelimit.User]()}
}

// Serve starts the service.
func (s *Service) Serve(node invoke.Submitter) {
	s.node = node
	s.group.MarkReady()
}

// Stop cancels the operations in progress. The journal redelivers their events.
func (s *Service) Stop() { s.group.Stop(context.Background(), 0) }

// Mount adds the gateway methods and the webhook to h.
func (s *Service) Mount(h *httpapi.Server) error {
	return errors.Join(h.Handle(s, "Premium", "Ads"), h.Mount(httpapi.Route{
		Path: webhookPath + "{tenant}", Name: "premium_events", Methods: []string{http.MethodPost},
		MaxBodyBytes: payment.MaxEventBytes, Serve: s.serveWebhook,
	}))
}

// Answer implements httpapi.Handler.
func (s *Service) Answer(from *httpapi.RequestInfo, req proto.Message) (resp proto.Message, err error) {
	if s.requests.Take(ratelimit.UserOf(from.Caller), requestRate, time.Now()) > 0 {
		return nil, errTooManyPremiumRequests
	}
	err = s.run(s.Tenants.Get(from.Caller.Tenant), func(op *operation) (err error) {
		switch req := req.(type) {
		case *pb.SubscribePremiumRequest:
			resp, err = op.subscribe(from.Caller, from.Header("Origin"))
		case *pb.SetPremiumRenewalRequest:
			resp = &pb.SetPremiumRenewalResponse{}
			err = op.setRenewal(from.Caller.Number, req.Renews, errPremiumSubscriptionNotFound)
		case *pb.RefreshPremiumRequest:
			resp = &pb.RefreshPremiumResponse{}
			_, err = op.refresh(from.Caller.Number)
		case *pb.PayAdRequest:
			resp, err = op.payAd(from.Caller, req.CampaignId, from.Header("Origin"))
		case *pb.RefreshAdsRequest:
			resp = &pb.RefreshAdsResponse{}
			err = op.settleAds(from.Caller.Number)
		default:
			err = fmt.Errorf("unexpected request type %T", req)
		}
		return err
	})
	return resp, err
}

// serveWebhook refreshes the user that an event names. If that fails, the provider sends the event again.
func (s *Service) serveWebhook(x *httpapi.Exchange) *httpapi.Problem {
	err := s.run(s.Tenants.Named(x.PathValue("tenant")), func(op *operation) error {
		event, err := op.provider.VerifyEvent(x.Body, x.Header(payment.SignatureHeader))
		if err != nil {
			return entity.ErrFieldInvalid.With(payment.SignatureHeader, "must be a recent signature with the webhook secret")
		}
		if event.Dispute != "" {
			return op.applyDispute(event.Dispute)
		}
		if advertiser := parseAdvertiser(event.Reference); advertiser != 0 {
			return op.settleAds(advertiser)
		}
		var user uint64
		user, op.app = parseSubscriber(event.Reference)
		if user == 0 {
			return nil // The account can also sell other products.
		}
		_, err = op.refresh(user)
		return err
	})
	if err != nil {
		return httpapi.ProblemOf(err)
	}
	return nil
}

// Wants implements host.Consumer.
func (*Service) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer.
func (s *Service) Handle(e entity.JournalEntry, done func(error)) {
	s.group.GoTry(func() error { return s.consume(e) }, done, context.Canceled)
}

func (s *Service) consume(e entity.JournalEntry) error {
	if !s.group.WaitReady() {
		return context.Canceled
	}
	return s.run(s.Tenants.Get(e.Ref.Tenant), func(op *operation) error {
		if e.Ref.Kind == pb.Kind_NAME {
			return op.deleteCustomer(e)
		}
		_, err := op.refresh(e.Ref.ID)
		return err
	})
}

// run calls do with the provider of t, which may be nil. It logs the provider's errors, and replaces them
// with one that clients may see.
func (s *Service) run(t *tenancy.Tenant, do func(*operation) error) error {
	if t == nil {
		return errPremiumNotForSale
	}
	ctx, cancel := context.WithTimeoutCause(s.group.Context(), operationTimeout, entity.ErrServerOverloaded)
	defer cancel()
	account, err := s.Reconciler.LastAccount(ctx, t.Number)
	if err != nil || account.Key == "" {
		return cmp.Or[error](err, errPremiumNotForSale)
	}
	err = do(s.newOperation(ctx, t.Number, t, account))
	if _, public := errors.AsType[*entity.Error](err); public || err == nil {
		return err
	}
	s.Log.Warn("premium billing request failed", "tenant", t.Name, "error", err)
	return errPremiumBillingUnavailable
}

func (s *Service) newOperation(ctx context.Context, number entity.Tenant, t *tenancy.Tenant, account payment.Account) *operation {
	return &operation{Service: s, ctx: ctx, number: number, tenant: t, account: account, provider: s.Reconciler.Provider(number, account)}
}
