package receipts

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// missedBytes limits the encoded size of one conversation's missed events, so that a page with several
// conversations fits in a frame.
const missedBytes = 32 << 10

// missed adds the events committed in revisions (req.Since, req.Until] to resp.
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
	resp.Events = c.events
	resp.More = c.more
}

// droppedSince reports whether events committed after revision since may have been deleted. The revisions
// of deleted events are unknown, so it errs on the side of true.
func droppedSince(v *entity.View, since uint64) (dropped bool) {
	floor := v.Floor()
	if floor == 1 {
		return false
	}
	v.Events(floor-1, v.Head().Seq, false, func(e *entity.Event) bool { // The last deleted event may have left a tombstone.
		dropped = e.Revision > since
		return false
	})
	return dropped
}

// missedEvents collects the events that a device has missed, newest first.
type missedEvents struct {
	view  *entity.View
	scope entity.ReadScope
	since uint64 // the device's last synced revision
	limit int    // remaining events to read
	bytes int    // remaining size budget

	events        []*pb.Event
	more, done    bool
	from, through uint64 // the pending hole, or 0
}

// readBackwards scans backward from seq last until it reaches an event that the device already has. It
// reads only the member's readable intervals.
func (c *missedEvents) readBackwards(last uint64) {
	above := uint64(0) // start of the next higher interval, or 0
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
			c.done = e.Revision <= c.since
			if c.done {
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
		seen = c.view.Stub(e) // Match live delivery.
	}
	if seen == nil {
		c.widen(e.Seq, e.Seq)
		return true
	}
	wire := seen.Wire()
	c.bytes -= entity.EncodedSize(wire)
	if c.bytes < 0 && len(c.events) > 0 {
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
