package receipts

import (
	"slices"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// missedBytes is the largest entity.EncodedSize of the missed events of one conversation:
// a page contains several conversations and must fit into a frame.
const missedBytes = 32 << 10

// missed adds the events that a device has missed. The device has received all commits up to
// req.Since. Commits after req.Until are left for the next sync.
func missed(v *entity.View, m *pb.Member, req *pb.StateRequest, resp *pb.StateResponse) {
	resp.Through = lastOf(v, m)
	last, revision := v.LastCommitted(resp.Through, req.Until)
	v.Events(last+1, resp.Through, false, func(later *entity.Event) bool {
		resp.Through = later.Seq - 1 // The events in between were deleted.
		return false
	})
	if req.Since == 0 {
		return
	}
	hidden, ok := conversation.HiddenBetween(v, m, req.Since, req.Until)
	if !ok || droppedSince(v, req.Since) {
		resp.Reset_ = true
		return
	}
	resp.Hidden = hidden
	if revision <= req.Since {
		return
	}
	c := missedEvents{view: v, scope: conversation.DeliveredScope(v, m), since: req.Since, limit: int(req.Limit), bytes: missedBytes}
	c.readBackwards(last)
	slices.Reverse(c.events)
	resp.Events, resp.More = c.events, c.more
}

// droppedSince reports whether events of commits after since may have been deleted. The
// commits of deleted events are no longer known, so if it is not certain, the result is true.
func droppedSince(v *entity.View, since uint64) (dropped bool) {
	floor := v.Floor()
	if floor == 1 {
		return false
	}
	v.Events(floor, v.Head().Seq, false, func(e *entity.Event) bool {
		dropped = e.Revision > since
		return false
	})
	return dropped
}

// missedEvents collects the events that a device has missed, newest first.
type missedEvents struct {
	view  *entity.View
	scope entity.ReadScope
	since uint64 // revision up to which the device has everything
	limit int    // number of events that may still be read
	bytes int    // number of bytes that may still be added

	events        []*pb.Event
	more, done    bool
	from, through uint64 // the current hole; 0: none
}

// readBackwards reads from an event backwards to the first one that the device already has. It skips
// the events between the reader's intervals without reading them.
func (c *missedEvents) readBackwards(last uint64) {
	above := uint64(0) // First seq of the interval above; 0: there is none.
	for _, in := range slices.Backward(c.scope.Intervals) {
		if in.From > last || c.done {
			continue
		}
		through := last
		if in.Through != 0 {
			through = min(last, in.Through)
		}
		gap := above != 0
		c.view.Events(in.From, through, true, func(e *entity.Event) bool {
			if c.done = e.Revision <= c.since; c.done {
				return false
			}
			if gap {
				c.widen(e.Seq+1, above-1)
				gap = false
			}
			return c.add(e)
		})
		above = in.From
	}
	c.closeHole()
}

func (c *missedEvents) add(e *entity.Event) bool {
	if c.limit == 0 {
		c.more, c.done = true, true
		return false
	}
	c.limit--
	seen := c.view.Visible(e, c.scope)
	if seen == nil && conversation.IsStubbed(c.view, e.Seq) {
		seen = c.view.Stub(e) // As it would have come live.
	}
	if seen == nil {
		c.widen(e.Seq, e.Seq)
		return true
	}
	wire := seen.Wire()
	if c.bytes -= entity.EncodedSize(wire); c.bytes < 0 && len(c.events) > 0 {
		c.more, c.done = true, true
		return false
	}
	c.closeHole()
	c.events = append(c.events, wire)
	return true
}

func (c *missedEvents) widen(from, through uint64) {
	if c.through == 0 {
		c.through = through
	}
	c.from = from
}

func (c *missedEvents) closeHole() {
	if c.through != 0 {
		c.events = append(c.events, c.view.Hole(c.from, c.through).Wire())
		c.from, c.through = 0, 0
	}
}
