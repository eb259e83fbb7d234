package signin

import (
	"fmt"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/gateway/ratelimit"
)

var unlimited = map[string]int{"dev": 0, "bench": 0}

var (
	requestsPerMinute = policy.NewInt("sign_in_requests_per_minute", 120, policy.Setting[int]{Unit: "requests", Min: 0, Max: 100_000, Profiles: unlimited,
		About: "bounds the requests to sign in from one IP address; 0: no limit. 120: four devices can show a QR code at once."})
	codesPerAddress = policy.NewInt("codes_per_address", 20, policy.Setting[int]{Unit: "codes", Min: 0, Max: 100_000, Profiles: unlimited,
		About: "bounds the codes and the new accounts with a password that one IPv4 address or IPv6 /48 asks for in an hour; 0: no limit."})
	codesPerPrefix = policy.NewInt("codes_per_prefix", 30, policy.Setting[int]{Unit: "codes", Min: 0, Max: 100_000, Profiles: unlimited,
		About: "bounds the SMS and calls of an hour to numbers with the same first six digits, as far as nobody signs in with them; 0: no limit. Fraud sends many to one expensive range."})
	paidCodes = policy.NewInt("phone_codes_per_day", 1000, policy.Setting[int]{Unit: "codes", Min: 0, Max: 10_000_000, Profiles: unlimited,
		About: "bounds all SMS and calls of a tenant, which cost money; 0: no limit. Known devices have a tenth more. Unused ones add up for one day, and a restart begins with that many."})
	mailedCodes = policy.NewInt("mail_codes_per_day", 10_000, policy.Setting[int]{Unit: "codes", Min: 0, Max: 10_000_000, Profiles: unlimited,
		About: "bounds all mails of a tenant, as phone_codes_per_day bounds SMS; 0: no limit."})
	refreshesPerMinute = policy.NewInt("refreshes_per_minute", 30, policy.Setting[int]{Unit: "requests", Min: 0, Max: 100_000, Profiles: unlimited,
		About: "bounds how often one device gets new tokens; 0: no limit."})
)

// budgets are spent before any entity writes. Each kind has its own buckets, so that a flood of
// addresses does not make the server forget what a tenant has spent.
type budgets struct{ addresses, prefixes, totals, devices ratelimit.Buckets[budgetKey] }

type budgetKey struct {
	tenant entity.Tenant
	who    string
}

func newBudgets() budgets {
	buckets := ratelimit.NewBuckets[budgetKey]
	return budgets{buckets(), buckets(), buckets(), buckets()}
}

// budget is one bucket.
type budget struct {
	in   ratelimit.Buckets[budgetKey]
	who  string
	rate ratelimit.Rate
	of   string // completes "there were too many …"
}

// reserve returns a tenth more, for some.
func (b budget) reserve(whom string) budget {
	b.who, b.rate = "reserve of "+b.who+" for "+whom, ratelimit.Rate{Each: 10 * b.rate.Each, Burst: b.rate.Burst / 10}
	return b
}

func (rq *request) requestBudget() budget {
	return budget{rq.budgets.addresses, ratelimit.AddressOf(rq.From).String(), ratelimit.Per(requestsPerMinute.Of(rq.Policy), time.Minute), "requests from your network"}
}

func (rq *request) addressBudget() budget {
	return budget{rq.budgets.addresses, "new " + ratelimit.SiteOf(rq.From).String(), ratelimit.Per(codesPerAddress.Of(rq.Policy), time.Hour), "attempts from your network"}
}

func (rq *request) prefixBudget(digits string) budget {
	return budget{rq.budgets.prefixes, digits, ratelimit.Per(codesPerPrefix.Of(rq.Policy), time.Hour), "codes for numbers like this one"}
}

// failureBudget is spent before a code from the reserve is sent to a name, and refunded if it was delivered.
func (rq *request) failureBudget(name string) budget {
	return budget{rq.budgets.prefixes, "failed " + name, ratelimit.Rate{Each: failedPause, Burst: maxFailed}, "codes that could not be delivered there"}
}

func (rq *request) tenantBudget(key policy.Int, of string) budget {
	return budget{rq.budgets.totals, of, ratelimit.Per(key.Of(rq.Policy), 24*time.Hour), of + " on this server today"}
}

// refreshBudget are counted by address, too. Otherwise a thief could use them up, and the request of the owner
// that ends the device would never arrive.
func (rq *request) refreshBudget(t *pb.Ticket) budget {
	return budget{rq.budgets.devices, fmt.Sprint(t.Proves.Id, ratelimit.AddressOf(rq.From)), ratelimit.Per(refreshesPerMinute.Of(rq.Policy), time.Minute), "new tokens for this device"}
}

// spend takes one from each budget, or from none.
func (rq *request) spend(all ...budget) error {
	for i, b := range all {
		if wait := b.in.Take(budgetKey{rq.Number, b.who}, b.rate, rq.Monotonic()); wait > 0 {
			rq.refund(all[:i]...)
			return entity.Errorf(entity.Exhausted, "there were too many %s; try again in %.0f seconds", b.of, max(2, wait.Seconds()))
		}
	}
	return nil
}

func (rq *request) refund(all ...budget) {
	for _, b := range all {
		b.in.Refund(budgetKey{rq.Number, b.who}, b.rate)
	}
}
