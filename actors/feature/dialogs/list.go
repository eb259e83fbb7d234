package dialogs

import (
	"cmp"
	"math"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// spareReads is the number of the user's own rows that a page may read in addition to
// one for each dialog.
const spareReads = 100

// listEntry is a dialog with its sort keys.
type listEntry struct {
	item *pb.DialogItem
	rank uint32 // its place among the pinned dialogs if they come first; otherwise MaxUint32
}

// list reads a few rows of every dialog to order them, and the full state only of the
// dialogs in the page.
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
	limit = min(limit, entity.QueryAsks.Of(v)/2/room.asks) // The other half is for the order.
	resp := &pb.ListDialogsResponse{}
	if req.Totals {
		resp.Totals = &pb.UnreadTotals{}
	}
	all, end := loadPartition(v, req, from.part, (limit+1)*room.asks, resp.Totals)
	if end != 0 {
		resp.Cursor = cursor{part: end}.String()
	}
	fill(v, resp, all, from, limit, room.bytes)
	if req.People {
		resp.People = peopleIn(v, resp.Dialogs)
	}
	return resp, nil
}

// fill adds the dialogs after a cursor to the page, with their state, until the page is full.
// If there are more dialogs, it sets the cursor of the next page.
func fill(v *entity.View, resp *pb.ListDialogsResponse, all []listEntry, from cursor, limit, bytes int) {
	for i, l := range all {
		if from.id != 0 && order(l, from.at()) <= 0 {
			continue
		}
		fits := len(resp.Dialogs) < limit
		if fits {
			now := stateOf(v, &pb.StateRequest{ConversationId: l.item.ConversationId})
			l.item.State, l.item.Info = now.State, now.Info
			bytes -= entity.EncodedSize(l.item)
			fits = bytes >= 0 || len(resp.Dialogs) == 0
		}
		if !fits {
			last := all[i-1]
			resp.Cursor = cursor{from.part, last.rank, last.item.At, last.item.ConversationId}.String()
			return
		}
		resp.Dialogs = append(resp.Dialogs, l.item)
	}
}

// loadPartition returns the dialogs after a conversation id, in the order of the list. It returns as
// many as one request may query, which is all of them for almost every user. If there are
// more, end is the conversation id of the last one that it read; otherwise it is 0.
func loadPartition(v *entity.View, req *pb.ListDialogsRequest, after uint64, page int, totals *pb.UnreadTotals) (all []listEntry, end uint64) {
	left := min(entity.QueryAsks.Of(v)-page, entity.StepReads.Of(v)-spareReads)
	last := after
	for key, d := range user.Dialogs.ScanAfter(v, nil, pb.DialogKey{Conversation: after}) {
		if left == 0 {
			end = last
			break
		}
		left--
		last = key.Conversation
		asks, shown := !d.Left && d.Side == pb.Side_ASKED, matchesFilter(req, d)
		if !shown && (!asks || totals == nil) {
			continue
		}
		l := listEntry{itemOf(last, d), math.MaxUint32}
		if place := d.GetSettings().GetPinned(); req.PinnedFirst && place != 0 {
			l.rank = place
		}
		seen, err := entity.Ask[*pb.DialogSummaryResponse](v, &pb.DialogSummaryRequest{ConversationId: last, Count: totals != nil})
		if err != nil { // The user is not, or no longer, a member; the conversation will tell the dialog.
			seen = &pb.DialogSummaryResponse{}
		}
		if asks && seen.At == 0 && !isCorruption(err) { // The other person has not written yet.
			continue
		}
		if asks && totals != nil {
			totals.Requests++
		}
		if !shown {
			continue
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

// sortTime returns the time by which a dialog is sorted, given that of its last message.
func sortTime(v *entity.View, d *pb.Dialog, last int64) int64 {
	if d.JoinedAt > v.Now().UnixMilli() { // The server's clock was ahead when they joined.
		return last
	}
	return max(d.JoinedAt, last)
}

// matchesFilter reports whether a request selects a dialog.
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
	unread, dialogs := &t.Unread, &t.Dialogs
	if s.GetMutedUntil() > now {
		unread, dialogs = &t.UnreadMuted, &t.DialogsMuted
	}
	*unread += uint64(seen.Unread)
	if seen.Unread > 0 || s.GetUnreadMark() {
		*dialogs++
	}
	t.Mentions += uint64(seen.Mentions)
}

// stateOf returns the state of a conversation for the caller. The state is empty if the caller
// is not a member.
func stateOf(v *entity.View, req *pb.StateRequest) *pb.StateResponse {
	resp, err := entity.Ask[*pb.StateResponse](v, req)
	if err != nil {
		return &pb.StateResponse{Reset_: req.Since != 0 && isCorruption(err)} // The device must not believe that it has everything.
	}
	return resp
}

func isCorruption(err error) bool { return err != nil && entity.Public(err).Code == entity.Damaged }

// A cursor is the end of a page: the part, and the last dialog in it. If id is 0, the next
// page begins at the start of the part.
type cursor struct {
	part uint64 // The part begins after this conversation.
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
		return cursor{}, entity.Errorf(entity.Invalid, "the cursor is not one that this list gave")
	}
	return cursor{n[0], uint32(n[1]), int64(n[2]), n[3]}, nil
}
