package host

import (
	"time"

	"kith/actors/entity"
	"kith/actors/tenancy"
)

// countsMessages reports whether a call's messages count toward its tenant's quota. Messages that the server
// sends itself, such as security alerts, are free.
func countsMessages(c *entity.Call) bool {
	return c != nil && isBudgeted(c) && !c.Method.IsEssential() && (!c.Method.Internal || c.Caller.Key() != "")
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
	if c.ActiveUsers = int64(out.Usage.ActiveUsers); c != (tenancy.Counts{}) {
		a.meter.Add(c, now)
	}
}
