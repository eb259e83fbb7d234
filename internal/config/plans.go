package config

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"kith.example/actors/policy"
	"kith.example/internal/service/premium"
)

// A Plan is a named set of policy values, usually quotas.
type Plan struct {
	// Title is the name that developers see, such as "Pro". Default: the plan's name.
	Title string `toml:"title"`
	// Price is what a developer pays per app and interval, in minor units, such as 4900 for $49. Default: none.
	Price int64 `toml:"price"`
	// Currency is the ISO 4217 code of the price. Default "USD".
	Currency string `toml:"currency"`
	// Interval is the billing period: "month" or "year". Default "month".
	Interval string `toml:"interval"`
	// Policy overrides the profile of each tenant on the plan. A tenant's own policy overrides both.
	Policy PolicyValues `toml:"policy"`
}

// PolicyValues maps the names of policy keys to values of their type: int, time.Duration, bool or string.
type PolicyValues map[string]any

// Plan returns the named plan with its defaults applied, or false.
func (c Config) Plan(name string) (Plan, bool) {
	p, ok := c.Plans[name]
	billing := p.billing().Plan()
	p.Title = cmp.Or(p.Title, name)
	p.Currency = billing.Currency
	p.Interval = billing.Interval
	return p, ok
}

func (p Plan) billing() premium.Config {
	return premium.Config{Enabled: true, Price: p.Price, Currency: p.Currency, Interval: p.Interval}
}

func (v PolicyValues) applyTo(p *policy.Policy) {
	for name, value := range v {
		policy.KeyOf(name).Set(p, value)
	}
}

// policyValues decodes [plans.NAME.policy].
func (d *decoder) policyValues(dst reflect.Value, value any, key string) {
	var p policy.Policy
	d.section(reflect.ValueOf(&p).Elem(), value, key)
	tree, _ := value.(map[string]any) // section has reported any other type.
	values := PolicyValues{}
	for name := range tree {
		if k := policy.KeyOf(name); k != nil {
			values[name] = k.Value(&p)
		}
	}
	if len(values) > 0 {
		dst.Set(reflect.ValueOf(values))
	}
}

// applyPlan sets a plan's values in a tenant's policy. Sections are decoded in alphabetical order, so the
// plans are known before the tenants. An unknown plan is an error, because ignoring it could change retention
// periods and delete data.
func (d *decoder) applyPlan(p *policy.Policy, name, key string) {
	switch plan, ok := d.config.Plans[name]; {
	case ok:
		plan.Policy.applyTo(p)
	case len(d.config.Plans) == 0:
		d.refuse(key, "is %s, but the configuration has no [plans.NAME] section", quote(name))
	default:
		d.refuse(key, "is %s; it must be one of %s", quote(name), strings.Join(slices.Sorted(maps.Keys(d.config.Plans)), ", "))
	}
}

func (c Config) checkPlans(k *checker) {
	for _, name := range slices.Sorted(maps.Keys(c.Plans)) {
		plan := c.Plans[name]
		key := "plans." + name
		if !IsTenantName(name) {
			k.refuse("%s is not a valid plan name: %s", key, tenantRule)
		}
		p, _ := policy.Profile(DefaultProfile) // The profile exists.
		plan.Policy.applyTo(&p)
		k.lines(key+".policy: ", p.Validate())
		k.lines(key+".", plan.billing().Validate(true)) // The provider account belongs to [platform].
		k.lines(key+".", plan.billing().CheckPrice())
	}
}
