package dialogs

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// spareReads is the part of the read budget that is reserved for rows other than dialogs.
const spareReads = 100

// listEntry is a dialog with its sort keys.
type listEntry struct {
	item *pb.DialogItem
	rank uint32 // pin position if pinned dialogs come first; otherwise MaxUint32
}

// list sorts all dialogs by a cheap summary, and loads the full state only for the requested page. It takes
// at most four round trips: summaries, states, the states' tribes, and cards.
func list(v *entity.View, req *pb.ListDialogsRequest) (*pb.ListDialogsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	_, limit, err := entity.ParsePage(v, "", req.Limit)
	if err != nil {
		return nil, err
	}
	from, err := parseCursor(req.Cursor)
	if err != nil {
		return nil, err
	}
	room := budgetFor(req.People)
	limit = min(limit, entity.QueryAsks.Of(v)/2/room.asks) // Reserve half of the query budget for sorting.
	resp := &pb.ListDialogsResponse{}
	if req.Totals {
		resp.Totals = &pb.UnreadTotals{}
	}
	all, end := loadPartition(v, req, from.part, (limit+1)*room.asks, resp)
	if end != 0 {
		resp.Cursor = cursor{part: end}.String()
	}
	for from.id != 0 && len(all) > 0 && order(all[0], from.at()) <= 0 {
		all = all[1:]
	}
	states := prefetchStates(v, stateRequests(all), limit, req.People)
	if n := fill(v, resp, all[:min(len(all), limit)], states, room.bytes); n < len(all) {
		last := all[n-1]
		resp.Cursor = cursor{from.part, last.rank, last.item.At, last.item.ConversationId}.String()
	}
	if req.People {
		resp.People = peopleIn(v, resp.Dialogs, states)
	}
	return resp, nil
}

func stateRequests(all []listEntry) iter.Seq[*pb.StateRequest] {
	return func(yield func(*pb.StateRequest) bool) {
		for _, l := range all {
			if !yield(&pb.StateRequest{ConversationId: l.item.ConversationId}) {
				return
			}
		}
	}
}

// fill adds as many dialogs with their state to resp as fit in bytes, but at least one. It returns the number of
// dialogs that it added or skipped as unavailable.
func fill(v *entity.View, resp *pb.ListDialogsResponse, all []listEntry, states pageStates, bytes int) int {
	for i, l := range all {
		now := states.get(v, &pb.StateRequest{ConversationId: l.item.ConversationId})
		if now == nil {
			resp.Partial = true
			continue
		}
		l.item.State = now.State
		l.item.Info = now.Info
		bytes -= entity.EncodedSize(l.item)
		if bytes < 0 && len(resp.Dialogs) > 0 {
			return i
		}
		resp.Dialogs = append(resp.Dialogs, l.item)
	}
	return len(all)
}

// loadPartition returns the dialogs with a conversation ID greater than after, in list order. It loads as
// many as the query budget allows, which is almost always all of them. If more remain, end is the last
// conversation ID read; otherwise it is 0. It updates resp.Totals and resp.Partial.
func loadPartition(v *entity.View, req *pb.ListDialogsRequest, after uint64, page int, resp *pb.ListDialogsResponse) (all []listEntry, end uint64) {
	totals := resp.Totals
	left := min(entity.QueryAsks.Of(v)-page, entity.StepReads.Of(v)-spareReads)
	last := after
	var rows []*pb.Dialog
	var reqs []*pb.DialogSummaryRequest
	for key, d := range user.Dialogs.ScanAfter(v, nil, pb.DialogKey{Conversation: after}) {
		if left == 0 {
			end = last
			break
		}
		left--
		last = key.Conversation
		if matchesFilter(req, d) || totals != nil && isRequest(d) {
			rows = append(rows, d)
			reqs = append(reqs, &pb.DialogSummaryRequest{ConversationId: last, Count: totals != nil})
		}
	}
	all = make([]listEntry, 0, len(rows))
	for i, summary := range availableSummaries(v, reqs) {
		d := rows[i]
		seen := summary.Reply
		switch {
		case summary.Err != nil: // The user is not a member, and the dialog has not been updated yet.
			seen = &pb.DialogSummaryResponse{}
		case seen == nil:
			resp.Partial = true
			continue
		}
		if isRequest(d) && seen.At == 0 && !isCorruption(summary.Err) { // Hide a request until it contains a message.
			continue
		}
		if isRequest(d) && totals != nil {
			totals.Requests++
			if isMainList(req) && !d.GetSettings().GetHidden() {
				count(totals, seen, d.GetSettings(), v.Now().UnixMilli())
			}
		}
		if !matchesFilter(req, d) || seen.Deleted {
			continue
		}
		l := listEntry{itemOf(reqs[i].ConversationId, d), math.MaxUint32}
		if place := d.GetSettings().GetPinned(); req.PinnedFirst && place != 0 {
			l.rank = place
		}
		l.item.At = sortTime(v, d, seen.At)
		if totals != nil {
			count(totals, seen, d.GetSettings(), v.Now().UnixMilli())
		}
		all = append(all, l)
	}
	slices.SortFunc(all, order)
	return all, end
}

// availableSummaries is like entity.AskAll, but the answer is zero for a conversation that is unavailable.
func availableSummaries(v *entity.View, reqs []*pb.DialogSummaryRequest) []entity.Answer[*pb.DialogSummaryResponse] {
	return entity.Each(v, reqs, func(req *pb.DialogSummaryRequest) (summary entity.Answer[*pb.DialogSummaryResponse]) {
		entity.IfAvailable(v, func() {
			reply, err := entity.Ask[*pb.DialogSummaryResponse](v, req)
			summary.Reply = reply
			summary.Err = entity.Public(err)
		})
		return summary
	})
}

func isMainList(req *pb.ListDialogsRequest) bool {
	return !req.Requests && !req.Archived && !req.Hidden
}

func isRequest(d *pb.Dialog) bool { return !d.Left && d.Side == pb.Side_ASKED }

// sortTime returns a dialog's sort key. last is the time of its last message.
func sortTime(v *entity.View, d *pb.Dialog, last int64) int64 {
	if d.JoinedAt > v.Now().UnixMilli() { // The server's clock was ahead when the user joined.
		return last
	}
	return max(d.JoinedAt, last)
}

func matchesFilter(req *pb.ListDialogsRequest, d *pb.Dialog) bool {
	if d.Left || d.Side == pb.Side_ASKED || req.Requests {
		return !d.Left && req.Requests == (d.Side == pb.Side_ASKED)
	}
	if d.GetSettings().GetHidden() || req.Hidden {
		return d.GetSettings().GetHidden() == req.Hidden
	}
	return d.GetSettings().GetArchived() == req.Archived
}

func order(a, b listEntry) int {
	return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.item.At, a.item.At), cmp.Compare(a.item.ConversationId, b.item.ConversationId))
}

func itemOf(id uint64, d *pb.Dialog) *pb.DialogItem {
	return &pb.DialogItem{ConversationId: id, Peer: d.Peer, JoinedAt: d.JoinedAt, Settings: d.Settings.CloneVT(), Side: d.Side}
}

// count adds the unread messages and mentions of a dialog to the totals.
func count(t *pb.UnreadTotals, seen *pb.DialogSummaryResponse, s *pb.DialogSettings, now int64) {
	unread := &t.Unread
	dialogs := &t.Dialogs
	if s.GetMutedUntil() > now {
		unread = &t.UnreadMuted
		dialogs = &t.DialogsMuted
	}
	*unread += uint64(seen.Unread)
	if seen.Unread > 0 || s.GetUnreadMark() {
		*dialogs++
	}
	t.Mentions += uint64(seen.Mentions)
}

// A cursor identifies a partition and the last dialog returned from it. If id is 0, the next page starts
// at the beginning of the partition.
type cursor struct {
	part uint64 // The partition starts after this conversation ID.
	rank uint32
	time int64 // Unix milliseconds.
	id   uint64
}

func (c cursor) at() listEntry {
	return listEntry{&pb.DialogItem{ConversationId: c.id, At: c.time}, c.rank}
}

func (c cursor) String() string {
	return entity.JoinCursor(c.part, uint64(c.rank), uint64(c.time), c.id)
}

func parseCursor(s string) (cursor, error) {
	if s == "" {
		return cursor{}, nil
	}
	n, ok := entity.SplitCursor(s, 4)
	if !ok || n[1] > math.MaxUint32 {
		return cursor{}, entity.ErrInvalidCursor
	}
	return cursor{n[0], uint32(n[1]), int64(n[2]), n[3]}, nil
}
