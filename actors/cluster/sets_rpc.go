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
func AtOwner[Req, Resp any](n *Node, name string, do func(*host.Host, Req) (Resp, error)) func(shard uint16, q Req) (Resp, error) {
	return inAnySet(n, name, AtLeader(n, name, do))
}

// AtEachLeader is like AtLeader, but runs do on the leader of every replica set, concurrently. The responses
// are in the order of Node.Sets. A set that fails has the zero response.
func AtEachLeader[Req, Resp any](n *Node, name string, do func(*host.Host, Req) (Resp, error)) func(Req) ([]Resp, error) {
	atOwner := AtOwner(n, name, do)
	return func(q Req) ([]Resp, error) {
		return sets.Each(n.Sets(), func(set uint16) (Resp, error) { return atOwner(set, q) })
	}
}

// AtOtherLeaders registers an RPC, and returns a function that runs do on the leader of every other replica
// set. Unlike AtEachLeader, it does not wait for elections: an unreachable set has the zero response.
func AtOtherLeaders[Req, Resp any](n *Node, name string, do func(Req) Resp) func(Req) []Resp {
	register(n, name, func(q Req) (Resp, error) { return do(q), nil })
	return func(q Req) []Resp {
		others := slices.DeleteFunc(n.Sets(), func(shards entity.ShardRange) bool { return shards == n.Owned() })
		all, _ := sets.Each(others, func(set uint16) (a Resp, err error) { // The cluster's status reports unreachable sets.
			g := n.group.Load()
			ctx, cancel := context.WithTimeout(g.Ctx, gossip.DownTimeout)
			defer cancel()
			err = g.invokeSet(ctx, set, name, q, &a)
			return a, err
		})
		return all
	}
}

// inTermOfSet is like inTerm, for the replica set that owns a shard.
func inTermOfSet[Req, Resp any](n *Node, name string, do func(*term, Req) (Resp, error)) func(shard uint16, q Req) (Resp, error) {
	return inAnySet(n, name, inTerm(n, name, do))
}

// inAnySet extends a registered procedure to all replica sets. inOwnSet calls it in this node's set. Like
// atLeader, the result retries for gossip.DownTimeout to allow for an election.
func inAnySet[Req, Resp any](n *Node, name string, inOwnSet func(Req) (Resp, error)) func(shard uint16, q Req) (Resp, error) {
	return func(shard uint16, q Req) (a Resp, err error) {
		g := n.group.Load()
		if g == nil || g.machine.Membership.Load().Shards.Has(shard) {
			return inOwnSet(q)
		}
		for end := time.Now().Add(gossip.DownTimeout); ; {
			if err = g.invokeSet(g.Ctx, shard, name, q, &a); !errors.Is(err, transport.ErrNoLeader) || time.Now().After(end) || !transport.Sleep(g.Ctx, 5*transport.PollInterval) {
				return a, err
			}
		}
	}
}

// invokeSet runs a procedure on the leader of another replica set, or else on any of its live nodes. It returns
// transport.ErrNoLeader if there is none.
func (g *group) invokeSet(ctx context.Context, shard uint16, name string, request, response any) error {
	to, ok := g.sets.AddressOfSet(shard)
	if !ok {
		return transport.ErrNoLeader
	}
	return g.transport.Invoke(ctx, to, name, request, response)
}
