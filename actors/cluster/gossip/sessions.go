package gossip

import (
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// Sessions represents the clients connected to a node or a gateway. It is implemented by session.Hub.
type Sessions interface {
	host.Listener
	// WatchPresence registers a non-blocking callback for local presence changes.
	WatchPresence(moved func(entity.PresenceChange))
	// LocalPresence returns the current presence of every locally connected user.
	LocalPresence() []entity.PresenceChange
	// ApplyRemotePresence applies a presence change from a peer. A user's joins and leaves on any one peer
	// strictly alternate.
	ApplyRemotePresence(entity.PresenceChange)
	// RefreshCard reports that a user of another replica set may have come online or gone offline.
	RefreshCard(t entity.Tenant, user string)
	// RefreshAllCards refreshes every subscribed profile, after updates may have been missed.
	RefreshAllCards()
	// SignalsLost notifies sessions that signals may have been dropped.
	SignalsLost()
	// DisconnectUsers disconnects the users of some shards, so that they reconnect elsewhere.
	DisconnectUsers(entity.ShardRange)
	// SignedOutDevices returns a predicate matching the devices that an event signs out, or nil if the
	// event is not a sign-out.
	SignedOutDevices(*entity.Event) func(device string) bool
	// ReachesBeyondAudience reports whether an event can concern users who are not in its Audience.Users.
	ReachesBeyondAudience(*entity.Event) bool
}

// NodeSessions represents the clients and services of a node that receive events.
type NodeSessions interface {
	Sessions
	// ConcernsAllNodes reports whether the nodes of other replica sets need an event even without a session.
	ConcernsAllNodes(*entity.Event) bool
}
