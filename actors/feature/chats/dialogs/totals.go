package dialogs

import (
	"maps"
	"slices"

	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// maxTypeTotals limits the totals by type in a reply to about 10 KB. An app has a few types, one for each tab.
const maxTypeTotals = 100

// A tally sums the unread totals that a request asks for.
type tally struct {
	req    *pb.ListDialogsRequest
	now    int64                       // Unix milliseconds
	all    *pb.UnreadTotals            // of the dialogs that match the request's custom type
	byType map[string]*pb.UnreadTotals // only of types with anything unread
}

// newTally returns nil if req asks for no totals.
func newTally(req *pb.ListDialogsRequest, now int64) *tally {
	if !req.Totals && !req.TotalsByType {
		return nil
	}
	return &tally{req: req, now: now, all: &pb.UnreadTotals{}, byType: map[string]*pb.UnreadTotals{}}
}

func (t *tally) add(seen *user.DialogSummary, d *user.DialogRow) {
	if matchesType(t.req, seen) {
		count(t.all, seen, d, t.now)
	}
	if t.req.TotalsByType && (seen.Unread > 0 || seen.Mentions > 0 || d.UnreadMark) {
		count(t.ofType(seen), seen, d, t.now)
	}
}

func (t *tally) addRequest(seen *user.DialogSummary) {
	if matchesType(t.req, seen) {
		t.all.Requests++
	}
	if t.req.TotalsByType {
		t.ofType(seen).Requests++
	}
}

func (t *tally) ofType(seen *user.DialogSummary) *pb.UnreadTotals {
	totals := t.byType[seen.CustomType]
	if totals == nil {
		totals = &pb.UnreadTotals{}
		t.byType[seen.CustomType] = totals
	}
	return totals
}

func (t *tally) writeTo(resp *pb.ListDialogsResponse) {
	if t.req.Totals {
		resp.Totals = t.all
	}
	types := slices.Sorted(maps.Keys(t.byType))
	for _, name := range types[:min(len(types), maxTypeTotals)] {
		resp.TotalsByType = append(resp.TotalsByType, &pb.CustomTypeTotals{CustomType: name, Totals: t.byType[name]})
	}
}

// count adds the unread messages and mentions of a dialog to the totals.
func count(t *pb.UnreadTotals, seen *user.DialogSummary, d *user.DialogRow, now int64) {
	unread := &t.Unread
	dialogs := &t.Dialogs
	if d.Muted(now) {
		unread = &t.UnreadMuted
		dialogs = &t.DialogsMuted
	}
	*unread += uint64(seen.Unread)
	if seen.Unread > 0 || d.UnreadMark {
		*dialogs++
	}
	t.Mentions += uint64(seen.Mentions)
}
