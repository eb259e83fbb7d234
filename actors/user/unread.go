package user

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// spareUnreadReads is the part of a query's read budget that Refresh leaves for other rows.
const spareUnreadReads = 100

// UnreadCounts caches the unread count of each of a user's dialogs, including archived ones but
// excluding muted and hidden dialogs and message requests. The zero value is an empty cache.
type UnreadCounts struct {
	revision uint64         // when the counts were computed
	dialogs  []dialogUnread // sorted by conversation ID
}

type dialogUnread struct {
	conversation uint64
	unread       uint32
}

// Refresh returns the caller's current unread counts, along with the numbers of dialogs read and
// conversations queried. It queries only conversations that have changed since t was computed. Like the
// totals of Dialogs.List, it covers only as many dialogs as one query's budget allows.
func (t UnreadCounts) Refresh(v *entity.View) (now UnreadCounts, read, asked int) {
	now = UnreadCounts{revision: v.Revision(), dialogs: make([]dialogUnread, 0, len(t.dialogs))}
	known, most := t.dialogs, min(entity.QueryAsks.Of(v), entity.StepReads.Of(v)-spareUnreadReads)
	for key, d := range Dialogs.Scan(v, nil) {
		if read == most {
			break
		}
		read++
		if d.Left || d.Side == pb.Side_ASKED || d.GetSettings().GetHidden() || d.GetSettings().GetMutedUntil() > v.Now().UnixMilli() {
			continue
		}
		id := key.Conversation
		for len(known) > 0 && known[0].conversation < id {
			known = known[1:]
		}
		if len(known) > 0 && known[0].conversation == id && v.UnchangedSince(entity.Conversation(v.Self().Tenant, id), t.revision) {
			now.dialogs = append(now.dialogs, known[0])
			continue
		}
		asked++
		seen, _ := entity.Ask[*pb.DialogSummaryResponse](v, &pb.DialogSummaryRequest{ConversationId: id, Count: true}) // Non-members get a count of 0.
		now.dialogs = append(now.dialogs, dialogUnread{id, seen.GetUnread()})
	}
	return now, read, asked
}

// Total returns the number of unread messages across all cached dialogs.
func (t UnreadCounts) Total() (sum uint64) {
	for _, d := range t.dialogs {
		sum += uint64(d.unread)
	}
	return sum
}

// Len returns the number of dialogs.
func (t UnreadCounts) Len() int { return len(t.dialogs) }
