package entity

// A Follow is a log whose events a user receives, other than their own.
type Follow struct {
	Ref  Ref
	Came uint64 // seq of the event in their own log that says they joined
}

// Follows returns the other logs whose events a viewer receives, up to the limit of queries
// of one request. more means that there are others.
func (r *Registry) Follows(rows Reader, viewer Caller, policy *Policy) (all []Follow, more bool, fault error) {
	defer func() {
		if page := recovered(recover(), Page{}); page.Err != nil {
			more, fault = true, page.Fault // all has those that were read before.
		}
	}()
	v := r.query(rows, viewer.Ref(), viewer, policy)
	follows := r.kinds[v.ref.Kind].Follows
	if follows == nil || len(v.Reach(viewer).Intervals) == 0 {
		return nil, false, nil
	}
	follows(v, func(f Follow) bool {
		if more = len(all) == QueryAsks.Of(policy); !more {
			all = append(all, f)
		}
		return !more
	})
	return all, more, nil
}

// A Standing is the state of a log, independent of the viewer. It is small, because a node
// keeps many in memory.
type Standing struct {
	Seq   uint64 // of the last event
	Stamp uint64 // of the last event
	Epoch string // as in a Position
	Named bool   // as in a Position
}

// Standing reads the state of a log.
func (r *Registry) Standing(rows Reader, ref Ref, policy *Policy, incarnation uint64) (s Standing, fault error) {
	defer func() {
		if page := recovered(recover(), Page{}); page.Err != nil {
			fault = page.Err
		}
	}()
	v := r.query(rows, ref, Caller{Tenant: ref.Tenant}, policy)
	v.readLast().near = readStretch(rows, v.key(origins.num, nil), ofStanding)
	origin, _ := origins.Get(v)
	return Standing{Seq: v.Head().Seq, Stamp: v.lastStamp(), Epoch: v.epochOf(incarnation, origin.GetStamp()), Named: v.named()}, nil
}

// Position returns the position of a viewer who receives the events and has missed none.
func (s Standing) Position(f Follow) Position {
	return Position{Ref: f.Ref, Head: s.Seq, Floor: s.Seq + 1, Epoch: s.Epoch, Stamp: s.Stamp, Named: s.Named, Came: f.Came}
}

// lastStamp returns the stamp of the last event of the log, or 0. It is for queries.
func (v *View) lastStamp() uint64 {
	if last := v.readLast(); last.head.Seq != 0 {
		return last.last.stamp()
	}
	return 0
}

func (v *View) named() bool {
	named := v.reg.kinds[v.ref.Kind].Named
	return named == nil || named(v)
}

// A Welcome has the positions that a connecting device gets: of its user's own log, of the
// logs that it asked for, and of the user's latest conversations.
type Welcome struct {
	Positions []Position // the user's own log first, then by their latest events
	More      bool       // the user is in more conversations
}
