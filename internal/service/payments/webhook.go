package payments

import (
	"strconv"

	"kith.example/actors/entity"
	"kith.example/actors/feature/billing/payments"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/payment"
)

// withTenant makes the request an anonymous call to the tenant in its path, which applies a rate limit.
func withTenant(next httpapi.HandlerFunc) httpapi.HandlerFunc {
	return func(x *httpapi.Exchange) *httpapi.Problem {
		tenant, err := strconv.ParseUint(x.PathValue("tenant"), 10, 32)
		x.Caller = ratelimit.AnonymousCaller(entity.Tenant(tenant), x.ClientIP())
		if err != nil || x.Policy() == nil {
			return httpapi.ProblemOf(user.ErrBotNotFound)
		}
		return next(x)
	}
}

// serveWebhook uses only an event's order ID. The job then fetches the order's state from the provider.
func (s *Service) serveWebhook(x *httpapi.Exchange) *httpapi.Problem {
	bot, err := strconv.ParseUint(x.PathValue("bot"), 10, entity.NumberBits)
	if err != nil {
		return httpapi.ProblemOf(user.ErrBotNotFound)
	}
	account, problem := x.Call(&pb.MerchantRequest{Bot: bot})
	if problem != nil {
		return problem
	}
	event, err := s.provider(x.Caller.Tenant, account.(*pb.MerchantAccount)).VerifyEvent(x.Body, x.Header(payment.SignatureHeader))
	if err != nil {
		return httpapi.ProblemOf(entity.ErrFieldInvalid.With(payment.SignatureHeader, "does not match the bot's webhook secret, or has expired"))
	}
	if wallet := payments.WalletOf(event.Reference); wallet != 0 { // The account may also sell outside Kith.
		_, problem = x.Call(&pb.RefreshOrderRequest{Wallet: wallet, OrderId: event.Reference, Bot: bot})
	}
	return problem
}
