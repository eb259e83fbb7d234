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
	// RefreshCard reports that the profile card or the presence of a user may have changed.
	RefreshCard(user entity.Ref)
	// RefreshAllCards refreshes every subscribed profile, after updates may have been missed.
	RefreshAllCards()
	// SignalsLost notifies sessions that signals may have been dropped.
	SignalsLost()
	// DisconnectUsers disconnects the users of some shards, so that they reconnect elsewhere.
	DisconnectUsers(entity.ShardRange)
	// SignedOutDevices returns a predicate matching the devices that an event signs out, or nil if the
	// event is not a sign-out.
	SignedOutDevices(*entity.Event) func(device string) bool
	// ReachesBeyondAudience reports whether an event can concern sessions that are not known to be in its
	// Audience.Users, apart from the cards that they show.
	ReachesBeyondAudience(*entity.Event) bool
	// AffectsCard reports whether an event may change the profile card of the user whose log it is in.
	AffectsCard(*entity.Event) bool
}

// NodeSessions represents the clients and services of a node that receive events.
type NodeSessions interface {
	Sessions
	// ConcernsAllNodes reports whether the nodes of other replica sets need an event even without a session.
	ConcernsAllNodes(*entity.Event) bool
}
