package signin

import (
	"fmt"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/ratelimit"
)

var unlimited = map[string]int{"dev": 0, "bench": 0}

var (
	requestsPerMinute = entity.NewInt("sign_in_requests_per_minute", 120, entity.Setting[int]{Unit: "requests", Min: 0, Max: 100_000, Profiles: unlimited,
		About: "bounds the requests to sign in from one IP address; 0: no limit. 120: four devices can show a QR code at once."})
	codesPerAddress = entity.NewInt("codes_per_address", 20, entity.Setting[int]{Unit: "codes", Min: 0, Max: 100_000, Profiles: unlimited,
		About: "bounds the codes and the new accounts with a password that one IPv4 address or IPv6 /48 asks for in an hour; 0: no limit."})
	codesPerPrefix = entity.NewInt("codes_per_prefix", 30, entity.Setting[int]{Unit: "codes", Min: 0, Max: 100_000, Profiles: unlimited,
		About: "bounds the SMS and calls of an hour to numbers with the same first six digits, as far as nobody signs in with them; 0: no limit. Fraud sends many to one expensive range."})
	paidCodes = entity.NewInt("phone_codes_per_day", 1000, entity.Setting[int]{Unit: "codes", Min: 0, Max: 10_000_000, Profiles: unlimited,
		About: "bounds all SMS and calls of a tenant, which cost money; 0: no limit. Known devices have a tenth more. Unused ones add up for one day, and a restart begins with that many."})
	mailedCodes = entity.NewInt("mail_codes_per_day", 10_000, entity.Setting[int]{Unit: "codes", Min: 0, Max: 10_000_000, Profiles: unlimited,
		About: "bounds all mails of a tenant, as phone_codes_per_day bounds SMS; 0: no limit."})
	refreshesPerMinute = entity.NewInt("refreshes_per_minute", 30, entity.Setting[int]{Unit: "requests", Min: 0, Max: 100_000, Profiles: unlimited,
		About: "bounds how often one device gets new tokens; 0: no limit."})
)

// budgets are spent before any entity writes. Each kind has its own buckets, so that a flood of
// addresses does not make the server forget what a tenant has spent.
type budgets struct{ addresses, prefixes, totals, devices ratelimit.Buckets[spender] }

type spender struct {
	tenant entity.Tenant
	who    string
}

func newBudgets() budgets {
	buckets := ratelimit.NewBuckets[spender]
	return budgets{buckets(), buckets(), buckets(), buckets()}
}

// A budget is one bucket.
type budget struct {
	in   ratelimit.Buckets[spender]
	who  string
	rate ratelimit.Rate
	of   string // completes "there were too many …"
}

// reserve returns a tenth more, for some.
func (b budget) reserve(whom string) budget {
	b.who, b.rate = "reserve of "+b.who+" for "+whom, ratelimit.Rate{Each: 10 * b.rate.Each, Burst: b.rate.Burst / 10}
	return b
}

func (v *visit) requests() budget {
	return budget{v.budgets.addresses, ratelimit.AddressOf(v.From).String(), ratelimit.Per(requestsPerMinute.Of(v.Policy), time.Minute), "requests from your network"}
}

func (v *visit) newcomers() budget {
	return budget{v.budgets.addresses, "new " + ratelimit.SiteOf(v.From).String(), ratelimit.Per(codesPerAddress.Of(v.Policy), time.Hour), "attempts from your network"}
}

func (v *visit) prefix(digits string) budget {
	return budget{v.budgets.prefixes, digits, ratelimit.Per(codesPerPrefix.Of(v.Policy), time.Hour), "codes for numbers like this one"}
}

// failures is spent before a code from the reserve is sent to a name, and refunded if it was delivered.
func (v *visit) failures(name string) budget {
	return budget{v.budgets.prefixes, "failed " + name, ratelimit.Rate{Each: failedPause, Burst: maxFailed}, "codes that could not be delivered there"}
}

func (v *visit) total(key entity.Int, of string) budget {
	return budget{v.budgets.totals, of, ratelimit.Per(key.Of(v.Policy), 24*time.Hour), of + " on this server today"}
}

// refreshes are counted by address, too. Otherwise a thief could use them up, and the request of the owner
// that ends the device would never arrive.
func (v *visit) refreshes(t *pb.Ticket) budget {
	return budget{v.budgets.devices, fmt.Sprint(t.Proves.Id, ratelimit.AddressOf(v.From)), ratelimit.Per(refreshesPerMinute.Of(v.Policy), time.Minute), "new tokens for this device"}
}

// spend takes one from each budget, or from none.
func (v *visit) spend(all ...budget) error {
	for i, b := range all {
		if wait := b.in.Take(spender{v.Number, b.who}, b.rate, v.Steady()); wait > 0 {
			v.refund(all[:i]...)
			return entity.Errorf(entity.Exhausted, "there were too many %s; try again in %.0f seconds", b.of, max(2, wait.Seconds()))
		}
	}
	return nil
}

func (v *visit) refund(all ...budget) {
	for _, b := range all {
		b.in.Return(spender{v.Number, b.who}, b.rate)
	}
}
