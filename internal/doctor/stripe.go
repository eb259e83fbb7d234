package doctor

import (
	"errors"
	"maps"
	"slices"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/money"
	"kith.example/internal/payment"
	"kith.example/internal/tenantconf"
)

// sampleAdBudget is in minor units. It exceeds Stripe's minimum in every currency.
const sampleAdBudget = 5_000_000

// checkStripe opens a checkout for each product and closes it unpaid. With a live key, it only reads.
func (d diagnosis) checkStripe() (all findings) {
	account := d.Reconciler.Account(d.tenant)
	if account.Key == "" {
		return findings{Skipped.Findingf("No Stripe key is configured (premium.stripe_secret).")}
	}
	provider := d.Reconciler.Provider(d.tenant.Number, account)
	for _, err := range provider.Subscriptions(d.ctx) {
		if err != nil {
			return findings{stripeFailure("The key", err)}
		}
		break
	}
	if account.IsTest() {
		for _, req := range d.sampleCheckouts() {
			all = append(all, d.tryCheckout(provider, req))
		}
	}
	if all == nil {
		all = findings{OK.Findingf("Stripe accepts the key. A checkout is tested only with a test key and a price.")}
	}
	for _, err := range provider.Chargebacks(d.ctx, time.Now()) {
		if err != nil {
			all = append(all, Warning.Findingf("Kith cannot see chargebacks: %s.", payment.Explain(err)).WithFix("Give the key read access to Disputes."))
		}
	}
	return all
}

// sampleCheckouts returns a request for each product that the tenant sells.
func (d diagnosis) sampleCheckouts() (all []payment.CheckoutRequest) {
	premium := tenantconf.Of(d.tenant).Premium.Plan()
	if premium.Price > 0 {
		all = append(all, payment.CheckoutRequest{Title: "Premium", Amount: premium.Price, Currency: premium.Currency, Interval: premium.Interval})
	}
	if conversation.SponsoredSelfService.Of(d.tenant.Policy) {
		budget := sampleAdBudget / money.StripeScale(premium.Currency)
		all = append(all, payment.CheckoutRequest{Title: "Ad campaign", Amount: budget, Currency: premium.Currency})
	}
	if !d.Config.IsPortalTenant(d.tenant.Name) {
		return all
	}
	for _, name := range slices.Sorted(maps.Keys(d.Config.Plans)) {
		if plan, _ := d.Config.Plan(name); plan.Price > 0 {
			all = append(all, payment.CheckoutRequest{Title: plan.Title, Amount: plan.Price, Currency: plan.Currency, Interval: plan.Interval})
		}
	}
	return all
}

func (d diagnosis) tryCheckout(provider payment.Provider, req payment.CheckoutRequest) Finding {
	req.Reference = "doctor"
	req.ReturnURL = d.site.URL.String()
	checkout, err := provider.CreateCheckout(d.ctx, req)
	if err == nil {
		_, err = provider.Cancel(d.ctx, checkout.ID)
	}
	if err != nil {
		return stripeFailure(req.Title, err)
	}
	return OK.Findingf("%s: Stripe accepts a checkout in test mode.", req.Title)
}

func stripeFailure(subject string, err error) Finding {
	finding := Failed.Findingf("%s: %s.", subject, payment.Explain(err))
	if errors.Is(err, payment.ErrRejected) {
		return finding.WithFix("Check stripe_secret and its permissions, the price and the currency.")
	}
	return finding.WithFix("Allow DNS and outgoing HTTPS, and try again.")
}
