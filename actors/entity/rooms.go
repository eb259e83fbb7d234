package entity

import "time"

// Room presence and rate limits exist only in memory, so chatting in a room writes nothing and a crash
// leaves no stale occupants. The gateway tracks presence, and the host tracks the rate limits.

// RoomAccess holds the conditions under which the gateway admits a viewer to a room.
type RoomAccess struct {
	Capacity int      // the viewer is admitted only while the room has fewer occupants
	Blocked  []uint64 // sorted numbers of the users whose messages the viewer does not receive
}

// RoomPresence reports which users are in which rooms.
type RoomPresence interface {
	// InRoom reports whether a user is in a room.
	InRoom(room Ref, user uint64) bool
	// Occupants returns up to limit occupants whose JoinOrder is greater than after, oldest first, and the
	// total count.
	Occupants(room Ref, after uint64, limit int) (page []Occupant, count int)
}

// Occupant is a user who is in a room.
type Occupant struct {
	User      string
	JoinOrder uint64 // order of arrival, starting at 1
}

// PresenceChange reports that a user connected to a node, entered a room, or left either.
type PresenceChange struct {
	Tenant Tenant
	User   string
	Room   uint64 // conversation number, or 0 for a connection to the node
	Left   bool
}

// InRoom reports whether this entity's user is in the room. It works only in queries.
func (v *View) InRoom(room Ref) bool {
	return v.query != nil && v.query.Rooms != nil && v.query.Rooms.InRoom(room, v.ref.ID)
}

// Occupants returns a page of this room's occupants and the total count. It works only in queries.
func (v *View) Occupants(after uint64, limit int) (page []Occupant, count int) {
	if v.query == nil || v.query.Rooms == nil {
		return nil, 0
	}
	return v.query.Rooms.Occupants(v.ref, after, limit)
}

// A Quota is a rate limit on an entity's signals. It allows one use per Every on average, in bursts of up
// to Burst.
type Quota struct {
	Key   uint64 // uses with the same key share a limit
	Every time.Duration
	Burst int
	Err   *Error // returned when the quota is exhausted; nil means ErrRateLimited
}

// Spend charges this Step to a quota. If the quota is exhausted, the host drops the Step's signals and
// rejects the command, so the command must not write anything. A quota spent before an Ask is charged
// before the ask runs.
func (tx *Tx) Spend(q Quota) { tx.quotas = append(tx.quotas, q) }
