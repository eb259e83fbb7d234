package entity

import "kith/actors/policy"

// Subscription is a log, other than the user's own, whose events the user receives.
type Subscription struct {
	Ref     Ref
	JoinSeq uint64 // seq of the event in their own log that says they joined
}

// Subscriptions returns the other logs whose events a viewer receives, up to the limit of queries
// of one request. more means that there are others.
func (r *Registry) Subscriptions(rows Reader, viewer Caller, pol *policy.Policy) (all []Subscription, more bool, fault error) {
	defer func() {
		if page := recovered(recover(), Page{}); page.Err != nil {
			more, fault = true, page.Fault // all has those that were read before.
		}
	}()
	v := r.query(rows, viewer.Ref(), viewer, pol)
	follows := r.kinds[v.ref.Kind].Subscriptions
	if follows == nil || len(v.ReadScope(viewer).Intervals) == 0 {
		return nil, false, nil
	}
	follows(v, func(f Subscription) bool {
		if more = len(all) == QueryAsks.Of(pol); !more {
			all = append(all, f)
		}
		return !more
	})
	return all, more, nil
}

// LogState is the viewer-independent state of a log. It is small, because a node caches many.
type LogState struct {
	Seq           uint64 // of the last event
	Revision      uint64 // of the last event
	Epoch         string // as in a Position
	PushToMembers bool   // as in a Position
}

// LogState reads the state of a log.
func (r *Registry) LogState(rows Reader, ref Ref, pol *policy.Policy, incarnation uint64) (s LogState, fault error) {
	defer func() {
		if page := recovered(recover(), Page{}); page.Err != nil {
			fault = page.Err
		}
	}()
	v := r.query(rows, ref, Caller{Tenant: ref.Tenant}, pol)
	v.readLast().prefetch = prefetchRange(rows, v.key(origins.num, nil), logStatePrefetch)
	origin, _ := origins.Get(v)
	return LogState{Seq: v.Head().Seq, Revision: v.lastRevision(), Epoch: v.epochOf(incarnation, origin.GetRevision()), PushToMembers: v.pushToMembers()}, nil
}

// Position returns the position of a viewer who receives the events and has missed none.
func (s LogState) Position(f Subscription) Position {
	return Position{Ref: f.Ref, Head: s.Seq, Floor: s.Seq + 1, Epoch: s.Epoch, Revision: s.Revision, PushToMembers: s.PushToMembers, JoinSeq: f.JoinSeq}
}

// lastRevision returns the revision of the last event of the log, or 0. It is for queries.
func (v *View) lastRevision() uint64 {
	if last := v.readLast(); last.head.Seq != 0 {
		return last.last.revision()
	}
	return 0
}

func (v *View) pushToMembers() bool {
	named := v.reg.kinds[v.ref.Kind].PushToMembers
	return named == nil || named(v)
}

// InitialPositions holds the log positions sent to a connecting device: the user's own log, the
// requested logs, and the most recent conversations.
type InitialPositions struct {
	Positions []Position // the user's own log first, then by their latest events
	More      bool       // the user is in more conversations
}

// A Position is the state of a log for one viewer, in the durable view.
type Position struct {
	Ref           Ref
	Head          uint64 // seq of the last event that the viewer may see; 0: none
	Floor         uint64 // a viewer whose last event is before Floor-1 has missed events that are deleted
	Epoch         string // seqs of different epochs cannot be compared
	Ended         bool   // the viewer has left and will get no event after Head
	Revision      uint64 // of the last event of the log
	PushToMembers bool   // events are sent to all members, and not only to subscribers
	Since         uint64 // the last seq when the viewer joined; 0: at the beginning
	JoinSeq       uint64 // seq of the event in the viewer's own log that says they joined; only in an InitialPositions
	Err           *Error // NotFound: there is no such log, or the viewer may not know of it
	Fault         error  // the cause of an internal Err, for the server's log

	RoomAccess *RoomAccess // only of a room
}
