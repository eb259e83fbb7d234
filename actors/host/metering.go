package host

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
)

// countsMessages reports whether a call's messages count toward its tenant's quota. Messages that the server
// sends itself, such as security alerts, are free.
func countsMessages(c *entity.Call) bool {
	return c != nil && isBudgeted(c) && !c.Method.IsEssential() && (!isServerWork(c) || c.Caller.Key() != "")
}

// minMessageShare is how many messages an account may send per day, however small its tenant's quota is.
const minMessageShare = 1000

// exceedsMessageShare reports whether an account has sent its share of the tenant's daily message quota. A server
// key can use the whole quota.
func exceedsMessageShare(c *entity.Call, sent int, p *policy.Policy) bool {
	if sent < minMessageShare || c.Caller.Key() != "" || !countsMessages(c) {
		return false
	}
	quota := tenancy.MessagesPerDay.Of(p)
	share := quota / tenantShares
	if isOwnedBot(c) {
		share -= share / ownerReserveDivisor
	}
	return quota > 0 && sent >= share
}

// account charges a job's outcome to the daily budgets and quotas, and tells a refused caller when they reset.
func (a *Activation) account(j *Job, out *entity.Outcome, now time.Time) {
	a.budget.charge(j, out, now)
	a.meterOutcome(j, out, now)
	if out.ReleasesBudget {
		a.budget.release(a.Ref().ID, now)
	}
	out.Err = withRetryTime(out.Err, now)
}

// meterOutcome adds a job's outcome to its tenant's usage.
func (a *Activation) meterOutcome(j *Job, out *entity.Outcome, now time.Time) {
	var c tenancy.Counts
	switch {
	case out.Err == errTenantMessageQuota:
		c.Rejected = 1
	case out.Err != nil:
		return
	case countsMessages(j.call):
		c.Messages = int64(out.Usage.Messages)
	}
	if j.call != nil && isBudgeted(j.call) {
		c.Bytes = int64(bytesOf(out.Writes)) + out.UploadBytes
	}
	c.ActiveUsers = int64(out.Usage.ActiveUsers)
	if c != (tenancy.Counts{}) {
		a.meter.Add(c, now)
	}
}
