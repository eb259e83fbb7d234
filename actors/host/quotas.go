package host

import (
	"maps"
	"time"

	"kith/actors/entity"
)

// quotaState has, for each key of an entity's quotas, when its debt is paid off, by Clock.Elapsed. It is not durable: after a
// restart everybody has their whole burst.
type quotaState map[uint64]time.Duration

// maxQuotaKeys is the number of keys from which those are dropped that owe nothing. Only uses that were granted add keys, so
// few of them are left then.
const maxQuotaKeys = 4096

// spend refuses an outcome unless all its quotas have room. A refusal uses up none of them.
func (a *Activation) spend(out *entity.Outcome) {
	now := a.core.Clock.Elapsed()
	for _, q := range out.Quotas {
		if a.quotas[q.Key]-now > time.Duration(q.Burst-1)*q.Every {
			out.Reply, out.Signals, out.Asks, out.Err = nil, nil, nil, entity.Errorf(entity.Exhausted, "%s", q.Refusal)
			return
		}
	}
	if a.quotas == nil {
		a.quotas = quotaState{}
	}
	if len(a.quotas) >= maxQuotaKeys {
		maps.DeleteFunc(a.quotas, func(_ uint64, paid time.Duration) bool { return paid <= now })
	}
	for _, q := range out.Quotas {
		a.quotas[q.Key] = max(a.quotas[q.Key], now) + q.Every
	}
}
