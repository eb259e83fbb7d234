package premium

import (
	"cmp"
	"errors"
	"fmt"

	"kith.example/actors/money"
	"kith.example/actors/policy"
)

// Config configures a tenant's premium subscription.
type Config struct {
	// Enabled offers premium, which raises a user's limits and is then required for automatic translation
	// and transcription. Default false.
	Enabled bool `toml:"enabled"`
	// Price is the amount per interval in minor units, such as 499 for $4.99. Default: none, so only a
	// server key can grant premium.
	Price int64 `toml:"price"`
	// Currency is the ISO 4217 code of the price. Default "USD".
	Currency string `toml:"currency"`
	// Interval is the billing period: "month" or "year". Default "month".
	Interval string `toml:"interval"`
	// StripeSecret is the secret API key of your Stripe account. It is required with a price.
	StripeSecret string `toml:"stripe_secret"`
	// WebhookSecret is the signing secret of your Stripe webhook for /v1/premium-events/TENANT. Default:
	// none, so changes at Stripe take up to a day to apply.
	WebhookSecret string `toml:"webhook_secret"`
	// Limits overrides premium limits by policy key. Default: twice the standard limit.
	Limits policy.PremiumLimits `toml:"limits"`
}

// Plan returns the settings that features need, with defaults applied.
func (c Config) Plan() policy.PremiumPlan {
	return policy.PremiumPlan{Price: c.Price, Currency: cmp.Or(c.Currency, "USD"), Interval: cmp.Or(c.Interval, "month"), Limits: c.Limits}
}

// CheckPrice returns an error, which starts with the key, if Stripe could not charge the price. It is separate from
// Validate, because a tenant that is already stored must be served even if Stripe's rules have changed.
func (c Config) CheckPrice() error {
	currency := c.Plan().Currency
	if !money.IsAccepted(currency) {
		return fmt.Errorf(`currency is %q; it must be a supported ISO 4217 code such as "USD"`, c.Currency)
	}
	if err := money.CheckCharge(c.Price, currency); c.Price != 0 && err != nil {
		return fmt.Errorf("price is %d, in minor units; it %w", c.Price, err)
	}
	return nil
}

// Validate reports the invalid billing settings, one per line. Each line starts with the key. hasFake is
// whether the server has a fake payment provider.
func (c Config) Validate(hasFake bool) error {
	var errs []error
	plan := c.Plan()
	switch {
	case c.Price > 0 && !c.Enabled:
		errs = append(errs, errors.New("enabled must be true if there is a price"))
	case c.Price > 0 && c.StripeSecret == "" && !hasFake:
		errs = append(errs, errors.New("stripe_secret is required if there is a price"))
	}
	if plan.Interval != "month" && plan.Interval != "year" {
		errs = append(errs, fmt.Errorf(`interval is %q; it must be "month" or "year"`, c.Interval))
	}
	return errors.Join(errs...)
}
