package ratelimit

import (
	"time"

	"kith/actors/entity"
	"kith/actors/policy"
)

// maxBuckets bounds the number of users whose rate is stored. 32,768 take about 3 MB. A
// user is forgotten only after at least half as many others have made requests, and then
// starts with a full bucket.
const maxBuckets = 1 << 15

// A User identifies a user of any tenant.
type User struct {
	Tenant entity.Tenant
	Number uint64
}

// keyBit is in the number of a User that is a server key.
const keyBit = 1 << 62

// UserOf returns the user who makes a call. A server key counts as one user, in whichever name it acts.
func UserOf(c entity.Caller) User {
	if key := c.Key(); key != "" {
		return User{c.Tenant, keyBit | entity.UserNumber(c.Tenant, key)}
	}
	return User{c.Tenant, c.Number}
}

// These are in the number of a User that stands for their commands, and for their searches.
const commandBit, searchBit = 1 << 61, 1 << 60

// ForMethod returns whose bucket pays for a method, which may be nil. A person's commands have their own: what their app has to read
// depends on others, and must not keep them from writing, leaving or blocking. So have their searches, which would keep them from reading.
func (u User) ForMethod(m *entity.Method) User {
	switch {
	case m == nil || u.Number&keyBit != 0:
	case !m.ReadOnly():
		u.Number |= commandBit
	case m.Searches:
		u.Number |= searchBit
	}
	return u
}

// DeviceOf identifies the caller's device as if it were a user, so that urgent requests
// have a bucket of their own. It cannot collide with a user, because their numbers do
// not use the highest bit.
func DeviceOf(c entity.Caller) User {
	return User{c.Tenant, 1<<63 | entity.UserNumber(c.Tenant, c.User+"/"+c.Device)}
}

// asDevice identifies something of the caller's user as if it were one more device. Its name has a space, which no id of a device has.
func asDevice(c entity.Caller, name string) User {
	c.Device = name
	return DeviceOf(c)
}

// RefusedOf identifies all refused tokens of the caller's user.
func RefusedOf(c entity.Caller) User { return asDevice(c, "refused tokens") }

// ConnectsOf identifies the connecting of the caller's device. So one that connects in a loop
// keeps out no other, and a user who has used up their requests can still come back.
func ConnectsOf(c entity.Caller) User { return asDevice(c, c.Device+" connects") }

// LinksOf identifies all who fetch a file with a link of the caller's user.
func LinksOf(c entity.Caller) User { return asDevice(c, "file links") }

// TakeForLink is Take for somebody who has a link to a file. The links to one file get half of what all links of their
// maker may use, so whoever has one cannot stop the others.
func (r *Requests) TakeForLink(maker entity.Caller, file string, p *policy.Policy, now time.Time) (wait time.Duration) {
	all := LinksOf(maker)
	rate := rateOf(all, p)
	if wait := r.files.Take(asDevice(maker, "links to "+file), Rate{2 * rate.Each, rate.Burst / 2}, now); wait > 0 {
		return wait
	}
	return r.buckets.Take(all, rate, now)
}

// CalendarsOf identifies all programs that fetch a calendar of the caller's user.
func CalendarsOf(c entity.Caller) User { return asDevice(c, "calendar programs") }

// A request costs one token, plus one for every rowsPerToken rows or bytesPerToken bytes
// that it reads or writes, whichever is more. Sending a message or reading a page of
// history costs one token. Requests that look at hundreds of conversations cost more:
// 2,000 rows take about a millisecond.
const (
	rowsPerToken  = 2000
	bytesPerToken = 1 << 20

	// What stays or makes work for others costs more: a token for every writtenPerToken bytes that are
	// written, or effectsPerToken events and tells. One message has less of both; forwarding a
	// hundred costs at least 25 tokens more.
	writtenPerToken = 64 << 10
	effectsPerToken = 4

	// Work that neither reads nor writes is charged by the clock: a token for every timePerToken of a request that has held a worker
	// for longer than freeTime. A busy machine also holds up harmless requests, but seldom for so long.
	timePerToken, freeTime = 5 * time.Millisecond, 50 * time.Millisecond

	// maxDebt is the longest time that a user has to wait because of earlier expensive
	// requests. The cost of a request is counted after it has run.
	maxDebt = 5 * time.Minute
)

// Requests limits each user to their tenant's request rate with a token bucket, over all of
// their connections and all protocols. It is safe for concurrent use.
type Requests struct {
	buckets, lookups, hidden, files Buckets[User]
	memory                          memoryUsage
}

// NewRequests returns Requests without any users.
func NewRequests() *Requests {
	return &Requests{buckets: NewBuckets[User](), lookups: NewBuckets[User](), hidden: NewBuckets[User](), files: NewBuckets[User]()}
}

// Take takes one token from a user's bucket. If the bucket is empty, it returns how
// long it takes until there is a token; otherwise it returns zero.
func (r *Requests) Take(u User, p *policy.Policy, now time.Time) (wait time.Duration) {
	return r.buckets.Take(u, rateOf(u, p), now)
}

// lookupBurstMinutes is the number of minutes whose lookups can be made together: a search asks at each pause of typing.
const lookupBurstMinutes = 3

var errTooManyLookups = entity.Errorf(entity.Exhausted, "you have looked for many names; wait a few seconds")

// TakeLookup counts a call that tries a username, or refuses it. A server key acts for many people, and has only its own limit.
func (r *Requests) TakeLookup(c *entity.Call, p *policy.Policy, now func() time.Time) *entity.Error {
	if !c.ProbesUsername() || c.Caller.Key() != "" {
		return nil
	}
	rate := Per(lookupsPerMinute.Of(p), time.Minute)
	if rate.Burst *= lookupBurstMinutes; r.lookups.Take(UserOf(c.Caller), rate, now()) > 0 {
		return errTooManyLookups
	}
	return nil
}

// Charge takes the tokens that a request costs in addition to its first one. Call it after
// the request has run. The bucket may go into debt, which delays the user's next requests.
func (r *Requests) Charge(u User, p *policy.Policy, done entity.Result, now func() time.Time) {
	more := max(done.Rows/rowsPerToken, done.Bytes/bytesPerToken, done.Written/writtenPerToken, done.Effects/effectsPerToken)
	if done.Took > freeTime {
		more = max(more, int((done.Took-freeTime)/timePerToken))
	}
	if more > 0 {
		r.buckets.Charge(u, rateOf(u, p), more, now())
	}
}

// hiddenRate is how fast a user's sessions pass events that are not for them. Nothing is sent for those, so no network slows that down.
// A thousand of the longest posts take a tenth of a second.
var hiddenRate = Rate{time.Millisecond, 5000}

// ChargeHidden counts such events, and returns how long the session must wait before it reads on.
func (r *Requests) ChargeHidden(u User, events int, now time.Time) (wait time.Duration) {
	return r.hidden.Charge(u, hiddenRate, events, now)
}

// PerMinute returns how many requests a user or a server key may make; 0: any number.
func PerMinute(u User, p *policy.Policy) int {
	if u.Number&keyBit != 0 {
		return keyRequestsPerMinute.Of(p)
	}
	return RequestsPerMinute.Of(p)
}

func rateOf(u User, p *policy.Policy) Rate {
	return Rate{Per(PerMinute(u, p), time.Minute).Each, RequestBurst.Of(p)}
}
