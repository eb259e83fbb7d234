package host

import (
	"maps"
	"time"

	"kith/actors/entity"
)

// debts has, for each key of an entity's quotas, when its debt is paid off, by Clock.Elapsed. It is not durable: after a
// restart everybody has their whole burst.
type debts map[uint64]time.Duration

// maxDebts is the number of keys from which those are dropped that owe nothing. Only uses that were granted add keys, so
// few of them are left then.
const maxDebts = 4096

// spend refuses an outcome unless all its quotas have room. A refusal uses up none of them.
func (b *Activation) spend(out *entity.Outcome) {
	now := b.core.Clock.Elapsed()
	for _, q := range out.Quotas {
		if b.debts[q.Key]-now > time.Duration(q.Burst-1)*q.Every {
			out.Reply, out.Signals, out.Asks, out.Err = nil, nil, nil, entity.Errorf(entity.Exhausted, "%s", q.Refusal)
			return
		}
	}
	if b.debts == nil {
		b.debts = debts{}
	}
	if len(b.debts) >= maxDebts {
		maps.DeleteFunc(b.debts, func(_ uint64, paid time.Duration) bool { return paid <= now })
	}
	for _, q := range out.Quotas {
		b.debts[q.Key] = max(b.debts[q.Key], now) + q.Every
	}
}
