package sets

import (
	"sync"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
)

// Some entities have numbers that derive from the store's secret, such as a direct chat. A gateway lacks the
// secret, so it asks a node for a call's entity before it can choose the replica set.

// maxCallsBehindLookup limits a device's calls that wait for the lookup of an earlier one.
const maxCallsBehindLookup = 1024

// targetLookups keeps each device's calls in order during a lookup.
type targetLookups struct {
	mu      sync.Mutex               // guards waiting
	waiting map[deviceKey][]heldCall // has an entry for each device with a lookup in progress
}

type deviceKey struct {
	user   entity.Ref
	device string
}

// Submit implements session.Backend.
func (g *GatewayRouter) Submit(call *entity.Call, done func(entity.Result)) {
	l := &g.lookups
	key := deviceKey{call.Caller.Ref(), call.Caller.Device}
	lookup := g.needsLookup(call)
	l.mu.Lock()
	waiting, busy := l.waiting[key]
	full := len(waiting) >= maxCallsBehindLookup
	if (busy || lookup) && !full {
		l.waiting[key] = append(waiting, heldCall{call: call, done: done})
	}
	l.mu.Unlock()
	switch {
	case full:
		done(entity.Result{Err: entity.ErrServerOverloaded})
	case busy:
	case lookup:
		g.submitWaiting(key)
	default:
		g.Router.Submit(call, done)
	}
}

// needsLookup reports whether call.To must be corrected. A command needs it even with one replica set, because
// a split may move it while it is pending.
func (g *GatewayRouter) needsLookup(call *entity.Call) bool {
	return call.Method.HasSecretTarget() && (!call.Method.ReadOnly() || g.table.Load().shards != 0)
}

// submitWaiting submits a device's waiting calls up to the next lookup, and continues after its result.
func (g *GatewayRouter) submitWaiting(key deviceKey) {
	p := g.lookups.next(key)
	for ; p.call != nil && !g.needsLookup(p.call); p = g.lookups.next(key) {
		g.Router.Submit(p.call, p.done)
	}
	if p.call == nil {
		return
	}
	data, _ := p.call.Marshal() // The node rejects an empty call.
	g.clientOf(key.user.Shard()).reads.start(&clusterpb.Read{Kind: &clusterpb.Read_Target{Target: data}}, func(r *clusterpb.ReadResult) {
		defer g.submitWaiting(key)
		if r.Error != nil {
			p.done(entity.Result{Err: entity.ErrorFromProto(r.Error)})
			return
		}
		call := *p.call
		call.To = entity.RefFromProto(r.Target)
		g.Router.Submit(&call, p.done)
	})
}

// next removes a device's first waiting call. If there is none, later calls no longer wait.
func (l *targetLookups) next(key deviceKey) (p heldCall) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if waiting := l.waiting[key]; len(waiting) > 0 {
		p = waiting[0]
		l.waiting[key] = waiting[1:]
	} else {
		delete(l.waiting, key)
	}
	return p
}
