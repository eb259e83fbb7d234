package host

import "kith.example/actors/entity"

// During a rolling upgrade, any node can become the leader, and a node can be rolled back. Work that an older node
// would not understand therefore waits until every node supports it. The cluster rejects such calls. The tells and
// timers of a new method stay in the store, and so does the sweep that migrates old data.

// contract returns the newest entity.Contract that every node supports.
func (r *Replica) contract() uint32 {
	if r.Contract == nil {
		return entity.Contract
	}
	return r.Contract()
}

// upgrading reports whether some nodes do not support this build's contract.
func (r *Replica) upgrading() bool { return r.contract() < entity.Contract }

// awaitsUpgrade reports whether a tell's method is too new for some nodes.
func (r *Replica) awaitsUpgrade(t *entity.Tell) bool {
	return t.Call.Method != nil && t.Call.Method.Since > r.contract()
}

// canFire reports whether every node knows a timer's method.
func (r *Replica) canFire(d *entity.DueTimer) bool {
	return r.Registry.HasTimerMethod(d) && r.Registry.TimerSince(d) <= r.contract()
}

// holdForUpgrade leaves a tell in the outbox, blocking its pair until resumeAfterUpgrade.
func (o *outbox) holdForUpgrade(t *entity.Tell) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.block(t)
	o.gated = append(o.gated, t)
}

// resumeAfterUpgrade starts the tells and timers that waited for the cluster's contract. Only Tick calls it.
func (c *Core) resumeAfterUpgrade() {
	if contract := c.contract(); contract != c.seenContract {
		c.seenContract = contract
		for shard := range c.Owned().All() {
			c.timers.noteDue(shard, 0)
		}
	}
	for _, t := range c.outbox.takeUpgraded() {
		c.outbox.deliver(t)
	}
}

// takeUpgraded unblocks and returns the held tells whose methods every node now supports.
func (o *outbox) takeUpgraded() (ready []*entity.Tell) {
	o.mu.Lock()
	defer o.mu.Unlock()
	var waiting []*entity.Tell
	for _, t := range o.gated {
		if o.core.awaitsUpgrade(t) {
			waiting = append(waiting, t)
			continue
		}
		ready = append(ready, t)
		o.blocked[t.Call.To]--
		if o.blocked[t.Call.To] <= 0 {
			delete(o.blocked, t.Call.To)
		}
	}
	o.gated = waiting
	return ready
}
