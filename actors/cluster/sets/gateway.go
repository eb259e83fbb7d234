package sets

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/entity"
)

// A GatewayRouter is the Router of a gateway, which is a client of every replica set.
type GatewayRouter struct {
	*Router

	updateTenants func(changed [][]byte, all []entity.Tenant)
	lookups       targetLookups
	offset        atomic.Int64 // the cluster's time minus the system clock
}

// NewGatewayRouter returns a router that tries the known nodes and the seeds once Connect is called. It calls
// updateTenants before it publishes any later event.
func NewGatewayRouter(cfg Config, known []membership.Member, updateTenants func(changed [][]byte, all []entity.Tenant)) *GatewayRouter {
	g := &GatewayRouter{updateTenants: updateTenants, lookups: targetLookups{waiting: map[deviceKey][]heldCall{}}}
	g.Router = &Router{Config: cfg, gateway: g}
	first := newClient(g.Router, membership.Set{Members: known}, 0) // Any node names the other sets.
	g.routeAllTo(first, first)
	return g
}

// Connect connects to the cluster in the background.
func (g *GatewayRouter) Connect() {
	g.Sessions.WatchPresence(g.ReportPresence)
	g.Spawn(func() { g.clientOf(0).run(g.Ctx) })
}

// Connected reports whether any replica set can serve its users.
func (g *GatewayRouter) Connected() bool { return g.clientIn(clientConnected) != nil }

// Connecting reports whether any replica set has neither been reached nor timed out yet.
func (g *GatewayRouter) Connecting() bool { return g.clientIn(clientConnecting) != nil }

// KnownNodes returns the members of all replica sets, and whether there are several sets.
func (g *GatewayRouter) KnownNodes() (all []membership.Member, sharded bool) {
	for _, c := range g.clients() {
		all = append(all, *c.members.Load()...)
	}
	return all, len(g.clients()) > 1
}

// TargetFill returns the gossip.Heartbeat.TargetFill of the first replica set's leader, or 0 without one.
func (g *GatewayRouter) TargetFill() float64 {
	c := g.clientOf(0)
	if _, heartbeat := c.leaderLink(); heartbeat != nil && c.state.Load() == clientConnected {
		return heartbeat.TargetFill
	}
	return 0
}

// SubscriptionCount returns the number of feed subscriptions so far.
func (g *GatewayRouter) SubscriptionCount() uint64 { return g.subscriptions.Load() }

// Now returns the cluster's time, which can differ from the system clock.
func (g *GatewayRouter) Now() time.Time { return time.Now().Add(time.Duration(g.offset.Load())) }

// clientIn returns a client that is in the given state, or nil.
func (g *GatewayRouter) clientIn(state int32) *client {
	for _, c := range g.clients() {
		if c.state.Load() == state {
			return c
		}
	}
	return nil
}

// VerifyToken asks a node to check a token, and calls done with nil if it is valid.
func (g *GatewayRouter) VerifyToken(token string, done func(*entity.Error)) {
	c := cmp.Or(g.clientIn(clientConnected), g.clientOf(0))
	c.reads.start(&clusterpb.Read{Kind: &clusterpb.Read_Token{Token: []byte(token)}}, func(r *clusterpb.ReadResult) {
		done(entity.ErrorFromProto(r.Error))
	})
}

// handleGatewayMessage processes the feed messages that nodes do not need. The caller must hold PublishMu.
func (g *GatewayRouter) handleGatewayMessage(from *client, m *clusterpb.Message) {
	switch m := m.Kind.(type) {
	case *clusterpb.Message_Tenants:
		if owner := g.clientOf(entity.TenantRegistry.Shard()); from != owner && owner.publisher.Index != 0 { // The other sets have older copies.
			return
		}
		all := make([]entity.Tenant, len(m.Tenants.Numbers))
		for i, number := range m.Tenants.Numbers {
			all[i] = entity.Tenant(number)
		}
		g.updateTenants(m.Tenants.Changed, all)
	case *clusterpb.Message_Presence:
		if c := clusterpb.PresenceFromProto(m.Presence); c.Room != 0 && from.seats.Apply(c) {
			g.Sessions.ApplyRemotePresence(c)
		}
	case *clusterpb.Message_PresenceComplete:
		from.seats.DropStale(g.Sessions.ApplyRemotePresence)
	}
}

// OpenReads returns the number of reads that wait for a node.
func (g *GatewayRouter) OpenReads() (n int) {
	for _, c := range g.clients() {
		n += c.reads.count()
	}
	return n
}

// CheckSets returns an error that names the replica sets whose users and chats the gateway cannot serve.
func (g *GatewayRouter) CheckSets() error {
	var down []string
	for _, c := range g.clients() {
		if c.state.Load() != clientConnected {
			down = append(down, "set "+strconv.Itoa(int(c.set)))
		}
	}
	if down != nil {
		return fmt.Errorf("the gateway cannot reach the leader of %s", strings.Join(down, ", "))
	}
	return nil
}
