package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// AtOwner is like AtLeader, but runs do on the leader of the replica set that owns a shard.
func AtOwner[Req, Resp any](
	n *Node,
	method transport.Method[Req, Resp],
	do func(*host.Host, Req) (Resp, error),
) func(shard uint16, q Req) (Resp, error) {
	return inAnySet(n, method, AtLeader(n, method, do))
}

// AtEachLeader is like AtLeader, but runs do on the leader of every replica set, concurrently. The responses
// are in the order of Node.Sets. A set that fails has the zero response.
func AtEachLeader[Req, Resp any](n *Node, method transport.Method[Req, Resp], do func(*host.Host, Req) (Resp, error)) func(Req) ([]Resp, error) {
	atOwner := AtOwner(n, method, do)
	return func(q Req) ([]Resp, error) {
		return sets.Each(n.Sets(), func(set uint16) (Resp, error) { return atOwner(set, q) })
	}
}

// AtOtherLeaders registers an RPC, and returns a function that runs do on the leader of every other replica
// set. Unlike AtEachLeader, it does not wait for elections: an unreachable set has the zero response.
func AtOtherLeaders[Req, Resp any](n *Node, method transport.Method[Req, Resp], do func(Req) Resp) func(Req) []Resp {
	method.Handle(&n.handlers, func(q Req) (Resp, error) { return do(q), nil })
	return func(q Req) []Resp {
		others := slices.DeleteFunc(n.Sets(), func(shards entity.ShardRange) bool { return shards == n.Owned() })
		all, _ := sets.Each(others, func(set uint16) (a Resp, err error) { // The cluster's status reports unreachable sets.
			g := n.group.Load()
			ctx, cancel := context.WithTimeout(g.Ctx, gossip.DownTimeout)
			defer cancel()
			return callSet(ctx, g, set, method, q)
		})
		return all
	}
}

// inTermOfSet is like inTerm, for the replica set that owns a shard.
func inTermOfSet[Req, Resp any](
	n *Node,
	method transport.Method[Req, Resp],
	do func(*term, Req) (Resp, error),
) func(shard uint16, q Req) (Resp, error) {
	return inAnySet(n, method, inTerm(n, method, do))
}

// inAnySet extends a registered method to all replica sets. inOwnSet calls it in this node's set. Like
// atLeader, the result retries for gossip.DownTimeout to allow for an election.
func inAnySet[Req, Resp any](n *Node, method transport.Method[Req, Resp], inOwnSet func(Req) (Resp, error)) func(shard uint16, q Req) (Resp, error) {
	return func(shard uint16, q Req) (a Resp, err error) {
		g := n.group.Load()
		if g == nil || g.machine.Membership.Load().Shards.Has(shard) {
			return inOwnSet(q)
		}
		for end := time.Now().Add(gossip.DownTimeout); ; {
			if a, err = callSet(g.Ctx, g, shard, method, q); !errors.Is(err, transport.ErrNoLeader) || time.Now().After(end) || !transport.Sleep(g.Ctx, 5*transport.PollInterval) {
				return a, err
			}
		}
	}
}

// callSet runs a method on the leader of another replica set, or else on any of its live nodes. It returns
// transport.ErrNoLeader if there is none.
func callSet[Req, Resp any](ctx context.Context, g *group, shard uint16, method transport.Method[Req, Resp], q Req) (a Resp, err error) {
	to, ok := g.sets.AddressOfSet(shard)
	if !ok {
		return a, transport.ErrNoLeader
	}
	return method.Call(ctx, g.transport, to, q)
}
