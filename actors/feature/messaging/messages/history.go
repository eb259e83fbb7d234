package messages

import (
	"cmp"
	"iter"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// defaultPage is the default number of messages per page, enough for a few screens.
const defaultPage = 50

func history(v *entity.View, req *pb.HistoryRequest) (*pb.HistoryResponse, error) {
	_, scope, err := conversation.RequireReaderOrVisitor(v)
	if err != nil {
		return nil, err
	}
	if req.MembershipOnly {
		scope = v.ReadScope(v.Caller())
	}
	limit := min(int(req.Limit), conversation.HistoryPage.Of(v))
	if req.Limit == 0 {
		limit = min(defaultPage, conversation.HistoryPage.Of(v))
	}
	resp := &pb.HistoryResponse{}
	if at, ok := req.Where.(*pb.HistoryRequest_At); ok {
		resp.AtSeq = firstSince(v, scope, at.At)
		req = &pb.HistoryRequest{}
		if resp.AtSeq != 0 {
			req.Where = &pb.HistoryRequest_Around{Around: resp.AtSeq}
		}
	}
	switch where := req.Where.(type) {
	case *pb.HistoryRequest_Before:
		resp.Events, resp.MoreBefore = readBefore(v, scope, where.Before, limit, entity.MaxPageBytes)
	case *pb.HistoryRequest_After:
		resp.Events, resp.MoreAfter = readAfter(v, scope, where.After, limit, entity.MaxPageBytes)
	case *pb.HistoryRequest_Around:
		newer := limit - limit/2
		resp.Events, resp.MoreBefore = readBefore(v, scope, where.Around, limit/2, entity.MaxPageBytes/2)
		events, more := readAfter(v, scope, where.Around-min(1, where.Around), newer, entity.MaxPageBytes/2)
		resp.Events = append(resp.Events, events...)
		resp.MoreAfter = more
	default:
		resp.Events, resp.MoreBefore = readBefore(v, scope, v.Head().Seq+1, limit, entity.MaxPageBytes)
	}
	return resp, nil
}

// firstSince returns the seq of the first visible message sent at or after at (Unix milliseconds), or 0 if
// there is none. To bound its work, it stops after a page of hidden messages and returns the last hidden
// seq.
func firstSince(v *entity.View, scope entity.ReadScope, at int64) uint64 {
	from := v.FirstSince(at)
	left := conversation.HistoryPage.Of(v)
	messages := messagesAfter(v, scope, from-1)
	v.PrefetchVisible(scope, messages, left)
	for e := range messages {
		left--
		if left == 0 || scope.Allows(e.Seq) {
			return e.Seq
		}
	}
	return 0
}

// messagesAfter yields the messages after seq that are within the scope's intervals, oldest first.
func messagesAfter(v *entity.View, scope entity.ReadScope, seq uint64) iter.Seq[*entity.Event] {
	return func(yield func(*entity.Event) bool) {
		stopped := false
		for _, in := range scope.Intervals {
			if stopped || in.Through != 0 && in.Through <= seq {
				continue
			}
			v.MessagesAfter(max(seq, in.From-1), func(e *entity.Event) bool {
				within := in.Through == 0 || e.Seq <= in.Through
				stopped = within && !yield(e)
				return within && !stopped
			})
		}
	}
}

// messagesBefore is like messagesAfter for the messages before seq, newest first.
func messagesBefore(v *entity.View, scope entity.ReadScope, seq uint64) iter.Seq[*entity.Event] {
	return func(yield func(*entity.Event) bool) {
		stopped := false
		for _, in := range slices.Backward(scope.Intervals) {
			if stopped || in.From >= seq {
				continue
			}
			v.MessagesBefore(min(seq, cmp.Or(in.Through, seq)+1), func(e *entity.Event) bool {
				within := e.Seq >= in.From
				stopped = within && !yield(e)
				return within && !stopped
			})
		}
	}
}

// readBefore returns the page of messages before seq, and whether there are more. It scans only the
// caller's readable intervals.
func readBefore(v *entity.View, scope entity.ReadScope, seq uint64, limit, bytes int) ([]*pb.Event, bool) {
	p := page{view: v, scope: scope, limit: limit, bytes: bytes}
	seq = min(max(seq, 1), v.Head().Seq+1)
	v.PrefetchVisible(p.scope, messagesBefore(v, p.scope, seq), limit)
	above := uint64(0) // start of the next higher interval, or 0
	for _, in := range slices.Backward(p.scope.Intervals) {
		if in.From >= seq {
			above = in.From
			continue
		}
		start := seq
		if in.Through != 0 {
			start = min(seq, in.Through+1)
		}
		if above != 0 {
			p.skip(start, min(seq, above)-1)
		}
		v.MessagesBefore(start, func(e *entity.Event) bool { return e.Seq >= in.From && p.add(e) })
		above = in.From
	}
	if above > 1 {
		p.skip(1, min(seq, above)-1)
	}
	p.closeHole()
	slices.Reverse(p.events)
	return p.events, p.more
}

// readAfter is like readBefore for the messages after seq. It does not reveal whether the log continues
// past the caller's last interval.
func readAfter(v *entity.View, scope entity.ReadScope, seq uint64, limit, bytes int) ([]*pb.Event, bool) {
	p := page{view: v, scope: scope, limit: limit, bytes: bytes}
	seq = min(seq, v.Head().Seq)
	v.PrefetchVisible(p.scope, messagesAfter(v, p.scope, seq), limit)
	for _, in := range p.scope.Intervals {
		if in.Through != 0 && in.Through <= seq {
			continue
		}
		p.skip(seq+1, in.From-1)
		seq = max(seq, in.From-1)
		v.MessagesAfter(seq, func(e *entity.Event) bool {
			return (in.Through == 0 || e.Seq <= in.Through) && p.add(e)
		})
		seq = max(seq, in.Through)
	}
	p.closeHole()
	return p.events, p.more
}

// A page collects the events that the caller may see, in the order in which they are read.
type page struct {
	view  *entity.View
	scope entity.ReadScope
	limit int // remaining messages to read, including hidden ones
	bytes int // remaining size budget

	events        []*pb.Event
	more          bool   // the page filled up before the scan ended
	from, through uint64 // the pending hole, or 0
}

// add adds a message, and reports whether the page had room for it.
func (p *page) add(e *entity.Event) bool {
	if !p.hasSpace() {
		return false
	}
	p.limit--
	seen := p.view.Visible(e, p.scope)
	if seen == nil {
		p.widen(e.Seq, e.Seq)
		return true
	}
	wire := seen.Wire()
	p.bytes -= entity.EncodedSize(wire)
	if p.bytes < 0 && len(p.events) > 0 {
		p.more = true
		return false
	}
	p.closeHole()
	p.events = append(p.events, wire)
	return true
}

// skip adds a range that the caller may not read to the current hole.
func (p *page) skip(from, through uint64) {
	if from <= through && p.hasSpace() {
		p.widen(from, through)
	}
}

func (p *page) hasSpace() bool {
	p.more = p.more || p.limit == 0
	return !p.more
}

func (p *page) widen(from, through uint64) {
	if p.through == 0 {
		p.from, p.through = from, through
	}
	p.from = min(p.from, from)
	p.through = max(p.through, through)
}

func (p *page) closeHole() {
	if p.through != 0 {
		p.events = append(p.events, p.view.Hole(p.from, p.through).Wire())
		p.from, p.through = 0, 0
	}
}
