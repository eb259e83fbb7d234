package cluster

import (
	"slices"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/entity"
)

func (g *group) applyPresence(c entity.PresenceChange) {
	g.Sessions.ApplyRemotePresence(c)
	g.feeds.PresenceChanged(c)
}

// watchLocalPresence reports this node's presence to the other nodes and the subscribed gateways.
func (g *group) watchLocalPresence() {
	changed := func(c entity.PresenceChange) {
		g.peers.Broadcast(clusterpb.PresenceMessage(c))
		g.sets.ReportPresence(c)
		if c.Room == 0 || g.localSeats.Apply(c) {
			g.feeds.PresenceChanged(c)
		}
	}
	g.Sessions.WatchPresence(changed)
	for _, c := range g.Sessions.LocalPresence() { // A single server has clients before it becomes a cluster.
		changed(c)
	}
}

// Online reports whether a user is connected to any node or gateway. See OnlineUsers.
func (n *Node) Online(user entity.Ref) bool { return n.OnlineUsers([]entity.Ref{user})[user] }

// OnlineUsers returns the users who are connected to any node or gateway. It asks their replica sets, and omits the
// users of a set that is unavailable.
func (n *Node) OnlineUsers(users []entity.Ref) map[entity.Ref]bool {
	owners := n.Ownership()
	bySet := map[uint16][]entity.Ref{}
	for _, user := range users {
		set := owners.Map.RangeOf(user.Shard()).First
		bySet[set] = append(bySet[set], user)
	}
	found, _ := sets.Each(owners.Map.Ranges(), func(set uint16) ([]entity.Ref, error) { // See above.
		switch {
		case set == owners.Set:
			return n.onlineInSet(bySet[set])
		case bySet[set] == nil || !n.OtherSets.Available(set):
			return nil, nil
		}
		return n.rpcs.online(set, bySet[set])
	})
	online := map[entity.Ref]bool{}
	for _, user := range slices.Concat(found...) {
		online[user] = true
	}
	return online
}

func (n *Node) onlineInSet(users []entity.Ref) ([]entity.Ref, error) {
	return slices.DeleteFunc(users, func(user entity.Ref) bool { return !n.Reader.Online(user) }), nil
}
