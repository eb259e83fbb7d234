package signin

import (
	"fmt"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/ratelimit"
)

var unlimited = map[string]int{"dev": 0, "bench": 0}

var (
	requestsPerMinute = policy.NewInt("sign_in_requests_per_minute", 120, policy.Setting[int]{Unit: "requests", Min: 0, Max: 100_000, Profiles: unlimited,
		About: "limits the sign-in requests from one IP address. Zero means no limit. The default lets four devices poll for QR code sign-in " +
			"at once."})
	codesPerAddress = policy.NewInt("codes_per_address", 20, policy.Setting[int]{Unit: "codes", Min: 0, Max: 100_000, Profiles: unlimited,
		About: "limits the verification codes and password sign-ups per hour from one IPv4 address or IPv6 /48. Zero means no limit."})
	codesPerPrefix = policy.NewInt("codes_per_prefix", 30, policy.Setting[int]{Unit: "codes", Min: 0, Max: 100_000, Profiles: unlimited,
		About: "limits the unredeemed SMS and call codes per hour to numbers with the same first six digits. It protects against SMS pumping " +
			"fraud. Zero means no limit."})
	paidCodes = policy.NewInt("phone_codes_per_day", 1000, policy.Setting[int]{Unit: "codes", Min: 0, Max: 10_000_000, Profiles: unlimited,
		About: "limits a tenant's verification codes by SMS and call. Zero means no limit. Another 70% is reserved for existing accounts once " +
			"the limit is reached. The budget refills evenly over a day, and resets when the server restarts."})
	mailedCodes = policy.NewInt("mail_codes_per_day", 10_000, policy.Setting[int]{Unit: "codes", Min: 0, Max: 10_000_000, Profiles: unlimited,
		About: "limits a tenant's verification emails, with the same reserves as phone_codes_per_day. Zero means no limit."})
	unredeemedCodes = policy.NewInt("unredeemed_codes_per_day", 50, policy.Setting[int]{Unit: "codes", Min: 0, Max: 10_000_000, Profiles: unlimited,
		About: "is how many verification codes may go unused before further requests need a proof of work. Zero disables proof of work. Phone " +
			"and email are counted separately."})
	refreshesPerMinute = policy.NewInt("refreshes_per_minute", 30, policy.Setting[int]{Unit: "requests", Min: 0, Max: 100_000, Profiles: unlimited,
		About: "limits how often one device can refresh its tokens. Zero means no limit."})
)

// budgets holds the token buckets of the rate limits. Each kind has its own cache, so that a flood of
// IP addresses cannot evict a tenant's totals.
type budgets struct{ addresses, prefixes, totals, devices, solutions ratelimit.Buckets[budgetKey] }

type budgetKey struct {
	tenant entity.Tenant
	who    string
}

func newBudgets() budgets {
	buckets := ratelimit.NewBuckets[budgetKey]
	return budgets{buckets(), buckets(), buckets(), buckets(), buckets()}
}

// budget identifies one token bucket and its rate.
type budget struct {
	in   ratelimit.Buckets[budgetKey]
	who  string
	rate ratelimit.Rate
	of   entity.Label // names the limit in errSignInRateLimited
}

// A reserve is an additional budget for one class of requests, used when the general budget is exhausted.
type reserve struct {
	name    string
	divisor int // the reserve is the general budget divided by this
}

var (
	knownDevices     = reserve{"known devices", 10}
	existingAccounts = reserve{"existing accounts", 2}
	urgentAccounts   = reserve{"urgent accounts", 10}
)

func (b budget) reserve(r reserve) budget {
	b.who += " for " + r.name
	b.rate = ratelimit.Rate{Each: b.rate.Each * time.Duration(r.divisor), Burst: b.rate.Burst / r.divisor}
	return b
}

func (rq *request) requestBudget() budget {
	return budget{rq.budgets.addresses, ratelimit.SiteOf(rq.From).String(), ratelimit.Per(requestsPerMinute.Of(rq.Policy), time.Minute),
		entity.Label{Value: "network_requests", Text: "requests from your network"}}
}

func (rq *request) addressBudget() budget {
	return budget{rq.budgets.addresses, "new " + ratelimit.SiteOf(rq.From).String(), ratelimit.Per(codesPerAddress.Of(rq.Policy), time.Hour),
		entity.Label{Value: "network_attempts", Text: "attempts from your network"}}
}

func (rq *request) prefixBudget(digits string) budget {
	return budget{rq.budgets.prefixes, digits, ratelimit.Per(codesPerPrefix.Of(rq.Policy), time.Hour),
		entity.Label{Value: "number_prefix", Text: "codes were requested for similar phone numbers"}}
}

// failureBudget limits failed deliveries to one recipient. It is spent before a code from a reserve is
// sent, and refunded on success.
func (rq *request) failureBudget(name string) budget {
	return budget{rq.budgets.prefixes, "failed " + name, ratelimit.Rate{Each: failedPause, Burst: maxFailed},
		entity.Label{Value: "failed_deliveries", Text: "codes could not be delivered to this recipient"}}
}

// dailyBudget is the tenant's general budget for codes by email or by phone.
func (rq *request) dailyBudget(c *pb.Credential) budget {
	limit := mailedCodes
	if c.Method == pb.Credential_PHONE {
		limit = paidCodes
	}
	return budget{rq.budgets.totals, channels[c.Method], ratelimit.Per(limit.Of(rq.Policy), 24*time.Hour),
		entity.Label{Value: "daily_codes", Text: "codes were requested today"}}
}

// unredeemedBudget pays for codes without a proof of work. Redeeming such a code refunds it.
//
// It counts unredeemed codes instead of their ratio, because a busy tenant's real sign-ins would mask an attack.
func (rq *request) unredeemedBudget(c *pb.Credential) budget {
	return budget{rq.budgets.totals, "unredeemed " + channels[c.Method], ratelimit.Per(unredeemedCodes.Of(rq.Policy), 24*time.Hour),
		entity.Label{Value: "unredeemed_codes", Text: "unredeemed codes"}}
}

// refreshBudget limits token refreshes per device and IP address. If it were per device only, an attacker
// with a stolen token could exhaust it and block the owner's refresh, which is what detects the theft.
func (rq *request) refreshBudget(t *pb.Ticket) budget {
	return budget{rq.budgets.devices, fmt.Sprint(t.Proves.Id, ratelimit.SiteOf(rq.From)), ratelimit.Per(refreshesPerMinute.Of(rq.Policy), time.Minute),
		entity.Label{Value: "refreshes", Text: "token refreshes on this device"}}
}

// spend takes one token from each budget. If any budget is empty, it takes none and returns an error.
func (rq *request) spend(all ...budget) error {
	for i, b := range all {
		if wait := b.in.Take(budgetKey{rq.Number, b.who}, b.rate, rq.Monotonic()); wait > 0 {
			rq.refund(all[:i]...)
			return errSignInRateLimited.With(b.of, max(2, int(wait.Round(time.Second).Seconds())))
		}
	}
	return nil
}

func (rq *request) refund(all ...budget) {
	for _, b := range all {
		b.in.Refund(budgetKey{rq.Number, b.who}, b.rate)
	}
}
