package dialogs

import (
	"iter"
	"math"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// listEntry holds a dialog's sort keys.
type listEntry struct {
	rank uint32 // pin position if pinned dialogs come first; otherwise MaxUint32
	at   int64  // Unix milliseconds
	id   uint64
}

// list sorts all dialogs by their cached summaries, and loads the full state only for the requested page. It takes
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
	if err := conversation.ValidateCustomType("custom_type", req.GetCustomType()); err != nil {
		return nil, err
	}
	room := budgetFor(req.People)
	limit = min(limit, entity.QueryAsks.Of(v)/2/room.asks) // Leave half of the query budget for nested asks.
	resp := &pb.ListDialogsResponse{}
	dialogs := user.ListDialogs(v, from.part)
	if dialogs.End != 0 {
		resp.Cursor = cursor{part: dialogs.End}.String()
	}
	resp.Partial = dialogs.End != 0 || from.part != 0 && (req.Totals || req.TotalsByType)
	first := selectPage(v, req, dialogs, from.last, limit+1, resp)
	states := prefetchStates(v, stateRequests(first), limit, req.People)
	if n := fill(v, resp, first[:min(len(first), limit)], states, room.bytes-entity.EncodedSize(resp)); n < len(first) {
		resp.Cursor = cursor{from.part, first[n-1]}.String()
	}
	if req.People {
		resp.People = peopleIn(v, resp.Dialogs, states)
	}
	return resp, nil
}

func stateRequests(all []listEntry) iter.Seq[*pb.StateRequest] {
	return func(yield func(*pb.StateRequest) bool) {
		for _, l := range all {
			if !yield(&pb.StateRequest{ConversationId: l.id}) {
				return
			}
		}
	}
}

// fill adds as many dialogs with their state to resp as fit in bytes, but at least one. It returns the number of
// dialogs that it added or skipped as unavailable.
func fill(v *entity.View, resp *pb.ListDialogsResponse, all []listEntry, states pageStates, bytes int) int {
	for i, l := range all {
		now := states.get(v, &pb.StateRequest{ConversationId: l.id})
		if now == nil {
			resp.Partial = true
			continue
		}
		item := itemOf(v, l.id)
		item.At = l.at
		item.State = now.State
		item.Info = now.Info
		bytes -= entity.EncodedSize(item)
		if bytes < 0 && len(resp.Dialogs) > 0 {
			return i
		}
		resp.Dialogs = append(resp.Dialogs, item)
	}
	return len(all)
}

// selectPage returns the first limit dialogs that follow after in list order. It also sets the totals in resp, and
// updates resp.Partial.
func selectPage(v *entity.View, req *pb.ListDialogsRequest, dialogs user.DialogList, after listEntry, limit int, resp *pb.ListDialogsResponse) []listEntry {
	now := v.Now().UnixMilli()
	totals := newTally(req, now)
	wanted := func(d *user.DialogRow) bool { return matchesFilter(req, d) || totals != nil && isRequest(d) }
	summaries := user.Summaries(v, dialogs, wanted)
	var first []listEntry
	for i := range dialogs.Rows {
		d := &dialogs.Rows[i]
		seen := &summaries.Values[i]
		listed := matchesFilter(req, d)
		switch {
		case !listed && !wanted(d):
			continue
		case !summaries.Available(i):
			resp.Partial = true
			continue
		case isRequest(d) && seen.At == 0 && !seen.Damaged: // Hide a request until it contains a message.
			continue
		case isRequest(d) && totals != nil:
			totals.addRequest(seen)
			if isMainList(req) && !d.Hidden {
				totals.add(seen, d)
			}
		}
		if !listed || seen.Deleted {
			continue
		}
		if totals != nil {
			totals.add(seen, d)
		}
		if !matchesType(req, seen) {
			continue
		}
		l := listEntry{math.MaxUint32, sortTime(d.JoinedAt, seen.At, now), dialogs.IDs[i]}
		if req.PinnedFirst && d.Pinned != 0 {
			l.rank = uint32(d.Pinned)
		}
		fits := len(first) < limit || l.before(first[limit-1])
		if fits && (after.id == 0 || after.before(l)) {
			first = entity.KeepFirst(first, limit, l, order)
		}
	}
	if totals != nil {
		totals.writeTo(resp)
	}
	return first
}

func matchesType(req *pb.ListDialogsRequest, seen *user.DialogSummary) bool {
	return req.CustomType == nil || *req.CustomType == seen.CustomType
}

func isMainList(req *pb.ListDialogsRequest) bool {
	return !req.Requests && !req.Archived && !req.Hidden
}

func isRequest(d *user.DialogRow) bool { return !d.Left && d.Side() == pb.Side_ASKED }

// sortTime returns a dialog's sort key. last is the time of its last message. All times are Unix milliseconds.
func sortTime(joinedAt, last, now int64) int64 {
	if joinedAt > now { // The server's clock was ahead when the user joined.
		return last
	}
	return max(joinedAt, last)
}

func matchesFilter(req *pb.ListDialogsRequest, d *user.DialogRow) bool {
	if asked := d.Side() == pb.Side_ASKED; d.Left || asked || req.Requests {
		return !d.Left && req.Requests == asked
	}
	if d.Hidden || req.Hidden {
		return d.Hidden == req.Hidden
	}
	return d.Archived == req.Archived
}

// before reports whether l precedes other in the list. Unlike order, it is inlined.
func (l listEntry) before(other listEntry) bool {
	switch {
	case l.rank != other.rank:
		return l.rank < other.rank
	case l.at != other.at:
		return l.at > other.at
	}
	return l.id < other.id
}

// order compares two different dialogs.
func order(a, b listEntry) int {
	if a.before(b) {
		return -1
	}
	return 1
}

// itemOf reads one of the caller's dialogs.
func itemOf(v *entity.View, id uint64) *pb.DialogItem {
	d, _ := user.Dialogs.Get(v, pb.DialogKey{Conversation: id})
	return &pb.DialogItem{ConversationId: id, Peer: d.GetPeer(), JoinedAt: d.GetJoinedAt(), Settings: d.GetSettings().CloneVT(), Side: d.GetSide()}
}

// A cursor identifies a partition of up to user.MaxListedDialogs, and the last dialog returned from it. If last is
// zero, the next page starts at the beginning of the partition.
type cursor struct {
	part uint64 // The partition starts after this conversation ID.
	last listEntry
}

func (c cursor) String() string {
	return entity.JoinCursor(c.part, uint64(c.last.rank), uint64(c.last.at), c.last.id)
}

func parseCursor(s string) (cursor, error) {
	if s == "" {
		return cursor{}, nil
	}
	n, ok := entity.SplitCursor(s, 4)
	if !ok || n[1] > math.MaxUint32 {
		return cursor{}, entity.ErrInvalidCursor
	}
	return cursor{n[0], listEntry{uint32(n[1]), int64(n[2]), n[3]}}, nil
}
