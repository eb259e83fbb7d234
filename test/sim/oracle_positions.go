package sim

import (
	"fmt"

	"kith.example/actors/entity"
)

// connect simulates a device that connects and has received some logs up to random positions.
func (d *driver) connect() {
	w := d.w
	owner := d.randomDeviceOwner()
	heard := map[entity.Ref]uint64{}
	for _, t := range d.conversations() {
		if t.ref.Tenant == owner.Tenant && d.oneIn(3) {
			heard[t.ref] = w.rng.Uint64N(w.check.oracle.logs[t.ref] + 2)
		}
	}
	node, heads := w.anyReplica()
	node.InitialPositions(owner, nil, heard, func(got entity.InitialPositions) {
		if problem := d.checkInitialPositions(owner, got, node.Published(owner.Ref()), heads); problem != "" {
			w.fail("%s/%s received wrong initial positions: %s", owner.User, owner.Device, problem)
		}
	})
}

// checkInitialPositions validates the positions sent to a connecting device, and returns a failure message
// or "". They must include every conversation whose events the user receives, even idle ones, because a
// device can recover only listed conversations. revision and heads are the last commit and events that the
// node has published.
func (d *driver) checkInitialPositions(owner entity.Caller, got entity.InitialPositions, revision uint64, heads map[entity.Ref]uint64) string {
	w := d.w
	if got.Positions[0].Err != nil {
		return "" // The user does not exist yet.
	}
	told := map[entity.Ref]entity.Position{}
	for _, p := range got.Positions {
		told[p.Ref] = p
	}
	idle := w.core.PendingTells() == 0 && revision == w.check.revision()
	for _, t := range d.conversations() {
		want := w.reg.Position(w.check.durable, t.ref, owner, w.core.Policy(owner.Tenant), w.db.Incarnation())
		p, ok := told[t.ref]
		published := heads[t.ref]
		switch {
		case !ok && idle && want.Err == nil && !want.Ended && want.PushToMembers:
			return fmt.Sprintf("%s is missing, although the user is a member", t.ref)
		case !ok || p.Err != nil || want.Err != nil || want.Ended: // The user's last event reports the end of access.
		case p.Epoch != want.Epoch || p.Head > want.Head && want.Head >= want.Since || p.Head < min(published, want.Head):
			return fmt.Sprintf("%s has the position %+v; the last published event is %d and the durable position is %+v", t.ref, p, published, want)
		case p.Revision <= revision && p.Head > published:
			return fmt.Sprintf("%s claims that events up to %d are published, but the last one is %d", t.ref, p.Head, published)
		}
	}
	return ""
}
