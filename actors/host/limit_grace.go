package host

import "kith.example/actors/entity"

// An account that is over budget can still store a little with each method that is BudgetExempt, so that it can
// delete, block, report and sign in. This file bounds that grace.

const (
	// graceBytes is the grace of each method: over a thousand deletions or blocks. It is per method so that a
	// flood of one leaves the others usable.
	graceBytes = 512 << 10
	// smallGraceBytes replaces graceBytes once an account has used maxAccountGrace, or a tenant's accounts have
	// together used a share of its budget. It fits dozens of calls.
	smallGraceBytes = 16 << 10
	// maxAccountGrace is the full grace of eight methods.
	maxAccountGrace = 8 * graceBytes
	// maxGraceKeys limits the devices of one account that get their own grace.
	maxGraceKeys = 512
)

// graceCounters holds the bytes that one account has written today while over budget.
type graceCounters struct {
	total int64
	used  map[graceKey]int64
}

// graceKey identifies one grace. Methods that are not exempt share the zero key: they pass only if they change
// nothing, but still store their replies.
type graceKey struct {
	method *entity.Method
	device string // set for the extra grace of one device
}

// graceFor returns the grace that pays for a command whose account is over budget, and whether any of it is left.
// g may be nil. b.mu must be held.
func (b *dailyBudget) graceFor(c *entity.Call, g *graceCounters) (key graceKey, ok bool) {
	m := c.Method
	if m.BudgetExempt {
		key.method = m
	}
	if g == nil {
		g = &graceCounters{}
	}
	if g.used[key] < b.graceLimit(m, g) {
		return key, true
	}
	if !m.Urgent && !isServerWork(c) {
		return key, false
	}
	// A stolen device must not keep another device from connecting and signing it out.
	key.device = c.Caller.Device
	used, known := g.used[key]
	return key, used < smallGraceBytes && (known || len(g.used) < maxGraceKeys)
}

// graceLimit returns the size of a method's grace for one account. b.mu must be held.
func (b *dailyBudget) graceLimit(m *entity.Method, g *graceCounters) int64 {
	_, tenant := b.limits(resourceWrites)
	share := max(tenant/tenantShares, maxAccountGrace)
	switch {
	case b.capped && tenant > 0 && b.grace >= share*tenantShares && !m.Always:
		return 0 // Only a backend that keeps creating accounts gets this far.
	case g.total >= maxAccountGrace, tenant > 0 && b.grace >= share:
		return smallGraceBytes
	}
	return graceBytes
}

// chargeGrace counts the writes of a command whose account is over budget. Deleting a row is free. b.mu must be
// held.
func (b *dailyBudget) chargeGrace(c *entity.Call, a *accountCounters, writes []entity.Write) {
	stored := storedBytes(writes)
	if stored == 0 {
		return
	}
	if a.grace == nil {
		a.grace = &graceCounters{used: map[graceKey]int64{}}
	}
	key, _ := b.graceFor(c, a.grace)
	a.grace.used[key] += stored
	a.grace.total += stored
	b.grace += stored
}

// storedBytes returns the size of the writes that are not deletions.
func storedBytes(writes []entity.Write) (n int64) {
	for _, w := range writes {
		if w.Val != nil {
			n += int64(len(w.Key) + len(w.Val))
		}
	}
	return n
}
