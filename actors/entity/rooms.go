package entity

import "time"

// Who is in a room and how fast they speak is in no row, so that speaking writes nothing and a crash leaves nobody behind.
// The gateway knows the first and the host the second.

// A Seating is what the gateway needs to let a viewer into a room.
type Seating struct {
	Seats   int      // the viewer gets in only while fewer people are there
	Blocked []uint64 // sorted numbers of the users whom the viewer does not hear
}

// Guests knows who is in the rooms of this node.
type Guests interface {
	// Inside reports whether a user is in a room.
	Inside(room Ref, user uint64) bool
	// Guests returns at most limit people who have come after a ticket, oldest first, and the number of all who are there.
	Guests(room Ref, after uint64, limit int) (page []Guest, count int)
}

// A Guest is somebody who is in a room.
type Guest struct {
	User   string
	Ticket uint64 // 1, 2, 3 … in the order of their coming
}

// A Move says that somebody has come to a node of a cluster or to a room there, or has left.
type Move struct {
	Tenant Tenant
	User   string
	Room   uint64 // the number of the conversation; 0: the node itself
	Left   bool
}

// Inside reports whether the user of this entity is in a room now. It is for queries.
func (v *View) Inside(room Ref) bool {
	return v.inquiry != nil && v.inquiry.Guests != nil && v.inquiry.Guests.Inside(room, v.ref.ID)
}

// Guests returns a page of those who are in this room now, and the number of all. It is for queries.
func (v *View) Guests(after uint64, limit int) (page []Guest, count int) {
	if v.inquiry == nil || v.inquiry.Guests == nil {
		return nil, 0
	}
	return v.inquiry.Guests.Guests(v.ref, after, limit)
}

// A Quota limits how often an entity sends signals. Each use adds Every to a debt, which the passing of time pays off.
type Quota struct {
	Key     uint64 // uses with the same key share their debt
	Every   time.Duration
	Burst   int    // this use is refused if the debt is that of so many uses
	Refusal string // for the caller
}

// Spend makes the signals of this Step depend on a quota. If one of its quotas is used up, the host drops them and refuses
// the command. So the command must not write anything. What is spent before an Ask is spent before anybody is asked.
func (tx *Tx) Spend(q Quota) { tx.quotas = append(tx.quotas, q) }
