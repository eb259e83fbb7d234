package entity

import "time"

// Who is in a room and how fast they speak is in no row, so that speaking writes nothing and a crash leaves nobody behind.
// The gateway knows the first and the host the second.

// RoomAccess holds the conditions under which the gateway admits a viewer to a room.
type RoomAccess struct {
	Capacity int      // the viewer gets in only while fewer people are there
	Blocked  []uint64 // sorted numbers of the users whom the viewer does not hear
}

// RoomPresence reports which users are in which rooms.
type RoomPresence interface {
	// InRoom reports whether a user is in a room.
	InRoom(room Ref, user uint64) bool
	// Occupants returns at most limit people who have come after a ticket, oldest first, and the number of all who are there.
	Occupants(room Ref, after uint64, limit int) (page []Occupant, count int)
}

// Occupant is a user who is in a room.
type Occupant struct {
	User      string
	JoinOrder uint64 // 1, 2, 3 … in the order of their coming
}

// PresenceChange reports that a user connected to a node, entered a room, or left either.
type PresenceChange struct {
	Tenant Tenant
	User   string
	Room   uint64 // the number of the conversation; 0: the node itself
	Left   bool
}

// InRoom reports whether the user of this entity is in a room now. It is for queries.
func (v *View) InRoom(room Ref) bool {
	return v.query != nil && v.query.Rooms != nil && v.query.Rooms.InRoom(room, v.ref.ID)
}

// Occupants returns a page of those who are in this room now, and the number of all. It is for queries.
func (v *View) Occupants(after uint64, limit int) (page []Occupant, count int) {
	if v.query == nil || v.query.Rooms == nil {
		return nil, 0
	}
	return v.query.Rooms.Occupants(v.ref, after, limit)
}

// A Quota limits how often an entity sends signals. Each use adds Every to a debt, which the passing of time pays off.
type Quota struct {
	Key   uint64 // uses with the same key share their debt
	Every time.Duration
	Burst int    // this use is refused if the debt is that of so many uses
	Err   *Error // returned when the quota is exhausted; its code must be Exhausted
}

// Spend makes the signals of this Step depend on a quota. If one of its quotas is used up, the host drops them and refuses
// the command. So the command must not write anything. What is spent before an Ask is spent before anybody is asked.
func (tx *Tx) Spend(q Quota) { tx.quotas = append(tx.quotas, q) }
