package payments

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/internal/legal/processors"
	"kith.example/internal/payment"
)

// Answer implements httpapi.Handler for Payments.Checkout.
func (s *Service) Answer(from *httpapi.RequestInfo, m proto.Message) (proto.Message, error) {
	if s.Rehearsal {
		return nil, errCheckoutUnavailable
	}
	ctx, cancel := context.WithTimeoutCause(s.group.Context(), operationTimeout, errCheckoutUnavailable)
	defer cancel()
	req := m.(*pb.PaymentCheckoutRequest)
	order, err := call[*pb.PrepareCheckoutResponse](ctx, s, from.Caller, &pb.PrepareCheckoutRequest{Checkout: req})
	if err != nil {
		return nil, err
	}
	if order.Url != "" {
		return &pb.PaymentCheckoutResponse{Url: order.Url}, nil
	}
	page, err := s.createPage(ctx, from.Caller.Tenant, req.OrderId, order)
	if err != nil {
		s.Log.Warn("payment provider did not create a checkout", "tenant", from.Caller.Tenant, "error", err)
		if errors.Is(err, payment.ErrRejected) {
			return nil, errCheckoutRejected
		}
		return nil, errCheckoutUnavailable
	}
	return call[*pb.PaymentCheckoutResponse](ctx, s, from.Caller, &pb.RecordCheckoutRequest{
		Checkout: req, CheckoutId: page.ID, Url: page.URL, CustomerId: page.Customer,
	})
}

// createPage creates a checkout page, and a customer if the buyer wants to save a card and has none.
func (s *Service) createPage(ctx context.Context, tenant entity.Tenant, id string, order *pb.PrepareCheckoutResponse) (*payment.Checkout, error) {
	provider := s.provider(tenant, order.Account)
	base := s.PublicURL(tenant)
	var marks payment.CheckoutRequest
	key := &pb.ProviderKey{Key: order.Account.Key, Fake: order.Account.Fake}
	if err := s.Reconciler.RememberBot(ctx, tenant, order.Bot, key, &marks); err != nil && !errors.Is(err, transport.ErrClusterNotUpgraded) {
		return nil, err
	}
	create := func(customer string) (*payment.Checkout, error) {
		req := payment.CheckoutRequest{
			Reference: id, Title: order.Title, Currency: order.Currency, Amount: order.Amount, Email: order.Email,
			Customer: customer, ReturnURL: base + returnPath, WebhookURL: base + order.WebhookPath,
			Owner: marks.Owner,
			Store: marks.Store,
		}
		// The provider rejects a key that is reused with other parameters, such as another shipping price.
		req.IdempotencyKey = fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, req)))
		if err := processors.BotPayments.Admit(req); err != nil {
			return nil, err
		}
		return provider.CreateCheckout(ctx, req)
	}
	if order.CustomerId != "" {
		if page, err := create(order.CustomerId); !errors.Is(err, payment.ErrRejected) {
			return page, err
		}
		// The seller may have deleted the customer, or moved to another account.
	}
	if !order.MayCreateCustomer {
		return create("")
	}
	customer, err := provider.CreateCustomer(ctx, id+"-customer")
	if err != nil {
		return nil, err
	}
	return create(customer)
}
