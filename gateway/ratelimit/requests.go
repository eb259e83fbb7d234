package ratelimit

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
)

// maxBuckets limits the number of stored buckets, which use about 3 MB in total. A bucket is evicted, and
// so reset to full, only after at least maxBuckets/2 other keys have been used.
const maxBuckets = 1 << 15

// A User is a rate limit key. It identifies a user, a server key, or one category of a user's requests.
type User struct {
	Tenant entity.Tenant
	Number uint64
}

// keyBit and botBit are set in User.Number for server keys and bots.
const keyBit, botBit = 1 << 62, 1 << 59

// UserOf returns the rate limit key for a caller. A server key has a single bucket, no matter which user
// it acts as. A user's bots share one bucket, which is separate from the user's.
func UserOf(c entity.Caller) User {
	if key := c.Key(); key != "" {
		return User{c.Tenant, keyBit | entity.UserNumber(c.Tenant, key)}
	}
	if entity.IsBot(c.User) {
		return User{c.Tenant, botBit | c.Account()}
	}
	return User{c.Tenant, c.Number}
}

// commandBit and searchBit are set in User.Number to select a user's command or search bucket.
const commandBit, searchBit = 1 << 61, 1 << 60

// essentialBit selects the bucket for a user's deletions, exports and reports.
const essentialBit = 1 << 58

// streamBit selects a server key's bucket for the chunks of streamed messages, which is streamFactor times as large and
// fast as its other one. By default, that is 10 chunks per second for 1,000 streams.
const streamBit, streamFactor = 1 << 57, 100

// agentsBit selects the one bucket for everything that a user's agents do.
const agentsBit = 1 << 56

// ForMethod returns the key that calls to m are charged to. m may be nil. Commands have a separate bucket,
// so that reads triggered by other users' activity cannot prevent the user from sending, leaving or
// blocking. Searches also have a separate bucket, so that they cannot starve other reads. So do essential
// commands, which must work for a user who sends too many messages.
func (u User) ForMethod(m *entity.Method) User {
	switch {
	case m != nil && m.Streams && u.Number&keyBit != 0:
		u.Number |= streamBit
	case m == nil || u.Number&(keyBit|agentsBit) != 0:
	case usesEssentialBucket(m):
		u.Number |= essentialBit
	case !m.ReadOnly():
		u.Number |= commandBit
	case m.Searches:
		u.Number |= searchBit
	}
	return u
}

// usesEssentialBucket reports whether m is a client's command that deletes, exports or reports. Receipts are too
// frequent for that bucket, and urgent commands can fall back to DeviceOf.
func usesEssentialBucket(m *entity.Method) bool {
	return m.IsEssential() && !m.ReadOnly() && !m.Internal && !m.Deferrable && !m.Urgent
}

// DeviceOf returns a per-device key, used for urgent requests. It sets the highest bit, so it cannot
// collide with a user's key.
func DeviceOf(c entity.Caller) User {
	return User{c.Tenant, 1<<63 | entity.UserNumber(c.Tenant, c.User+"/"+c.Device)}
}

// asDevice returns the key of an additional named bucket for the caller's user. name must contain a space,
// so that it cannot collide with a device id.
func asDevice(c entity.Caller, name string) User {
	c.Device = name
	return DeviceOf(c)
}

// RefusedOf returns the key shared by requests that use one of the user's rejected tokens.
func RefusedOf(c entity.Caller) User { return asDevice(c, "refused tokens") }

// ConnectsOf returns the key for a device's connection attempts. With a separate bucket, a device in a
// reconnect loop cannot lock out other devices, and a rate-limited user can still reconnect.
func ConnectsOf(c entity.Caller) User { return asDevice(c, c.Device+" connects") }

// LinksOf returns the key shared by all downloads through the user's file links.
func LinksOf(c entity.Caller) User { return asDevice(c, "file links") }

// TakeForLink is like Take, for a download through a file link. Each file may use only half of the link
// creator's budget, so that abuse of one link cannot block links to other files.
func (r *Requests) TakeForLink(maker entity.Caller, file string, p *policy.Policy, now time.Time) (wait time.Duration) {
	all := LinksOf(maker)
	rate := rateOf(all, p)
	if wait := r.files.Take(asDevice(maker, "links to "+file), Rate{2 * rate.Each, rate.Burst / 2}, now); wait > 0 {
		return wait
	}
	return r.buckets.Take(all, rate, now)
}

// CalendarsOf returns the key shared by all requests for the user's calendar feeds.
func CalendarsOf(c entity.Caller) User { return asDevice(c, "calendar programs") }

// AgentsOf returns the key shared by the user's connected agents, which therefore can neither lock out the user nor multiply
// the user's rate. Reads, searches and commands are not counted separately.
func AgentsOf(c entity.Caller) User { return User{c.Tenant, agentsBit | c.Number} }

// AgentOf returns the key for checking one agent's tokens, so that a disconnected agent cannot lock out the others.
func AgentOf(c entity.Caller, agentID string) User { return asDevice(c, "mcp "+agentID) }

// LiveFixesOf returns the key shared by all positions that are posted with the tokens of the user's live locations.
func LiveFixesOf(c entity.Caller) User { return asDevice(c, "live fixes") }

// A request costs one token, plus one for every rowsPerToken rows or bytesPerToken bytes
// that it reads or writes, whichever is more. Sending a message or reading a page of
// history costs one token. Requests that look at hundreds of conversations cost more:
// 2,000 rows take about a millisecond.
const (
	rowsPerToken  = 2000
	bytesPerToken = 1 << 20

	// Writes and fan-out cost more: one token per writtenPerToken bytes written, or per effectsPerToken
	// events and tells. A single message stays below both thresholds, while forwarding 100 messages costs
	// at least 25 extra tokens.
	writtenPerToken = 64 << 10
	effectsPerToken = 4

	// CPU-bound requests cost one token per timePerToken of worker time beyond freeTime. The allowance
	// keeps cheap requests from being charged for delays on a busy machine.
	// Worker time is wall-clock time, because reading a thread's CPU time takes two system calls. On an
	// overloaded machine, harmless requests can therefore still be charged.
	timePerToken, freeTime = 5 * time.Millisecond, 50 * time.Millisecond

	// maxDebt caps how long expensive requests, which are charged after they run, can delay a user's next
	// request.
	maxDebt = 5 * time.Minute
)

// Requests limits each user to their tenant's request rate with a token bucket, over all of
// their connections and all protocols. It is safe for concurrent use.
type Requests struct {
	// Tenants holds the tenants whose usage is metered and limited.
	Tenants *tenancy.Registry

	buckets, lookups, hidden, files Buckets[User]
	memory                          *limiter.Pool
}

// NewRequests returns a rate limiter whose buckets are all full.
func NewRequests(tenants *tenancy.Registry) *Requests {
	return &Requests{
		Tenants: tenants, memory: tenants.Limiter().NewPool(memoryConfig),
		buckets: NewBuckets[User](), lookups: NewBuckets[User](), hidden: NewBuckets[User](), files: NewBuckets[User](),
	}
}

// Take consumes one token from u's bucket and returns zero. If the bucket is empty, it returns the time
// until a token is available.
func (r *Requests) Take(u User, p *policy.Policy, now time.Time) (wait time.Duration) {
	return r.buckets.Take(u, rateOf(u, p), now)
}

// lookupBurstMinutes is the burst size for username lookups, in minutes of the regular rate.
// Search-as-you-type sends lookups in bursts.
const lookupBurstMinutes = 3

// TakeLookup rate-limits calls that reveal whether a username exists. Server keys are exempt, because they
// act for many users. p is nil if the tenant has been removed.
func (r *Requests) TakeLookup(c *entity.Call, p *policy.Policy, now func() time.Time) *entity.Error {
	if p == nil || !c.ProbesUsername() || c.Caller.Key() != "" {
		return nil
	}
	rate := Per(lookupsPerMinute.Of(p), time.Minute)
	rate.Burst *= lookupBurstMinutes
	if r.lookups.Take(UserOf(c.Caller), rate, now()) > 0 {
		return errTooManyLookups
	}
	return nil
}

// Charge deducts a completed request's cost beyond the token that Take consumed. The bucket may go into
// debt, which delays the user's next requests. p is nil if the tenant has been removed.
func (r *Requests) Charge(u User, p *policy.Policy, done entity.Result, now func() time.Time) {
	more := max(done.Rows/rowsPerToken, done.Bytes/bytesPerToken, done.Written/writtenPerToken, done.Effects/effectsPerToken)
	if done.Took > freeTime {
		more = max(more, int((done.Took-freeTime)/timePerToken))
	}
	if more > 0 && p != nil {
		r.buckets.Charge(u, rateOf(u, p), more, now())
	}
}

// hiddenRate limits how fast a user's sessions skip over events that the user cannot see. Skipped events
// are not sent, so there is no network backpressure, yet 1,000 of the longest posts take 100 ms to scan.
var hiddenRate = Rate{time.Millisecond, 5000}

// ChargeHidden charges u for skipping hidden events, and returns how long the session must wait before
// reading more.
func (r *Requests) ChargeHidden(u User, events int, now time.Time) (wait time.Duration) {
	return r.hidden.Charge(u, hiddenRate, events, now)
}

// PerMinute returns the number of requests per minute allowed for a user, bot or server key. Zero means
// unlimited.
func PerMinute(u User, p *policy.Policy) int {
	if u.Number&keyBit != 0 {
		if keyRequestsPerMinute.Of(p) == 0 {
			return 0
		}
		return max(keyRequestsPerMinute.Of(p), tenancy.RequestsPerMinute.Of(p)) // A backend can use its whole plan.
	}
	if u.Number&botBit != 0 {
		return botRequestsPerMinute.Of(p)
	}
	return RequestsPerMinute.Of(p)
}

func rateOf(u User, p *policy.Policy) Rate {
	perMinute := PerMinute(u, p)
	burst := RequestBurst.Of(p)
	if u.Number&botBit != 0 {
		burst = perMinute / 10
	}
	if u.Number&streamBit != 0 {
		perMinute *= streamFactor
		burst *= streamFactor
	}
	return Rate{Per(perMinute, time.Minute).Each, burst}
}
