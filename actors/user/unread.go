package user

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// spareUnreadReads is the number of the user's own rows that a query may read beside those of a UnreadCounts.
const spareUnreadReads = 100

// UnreadCounts caches the unread count of each of a user's dialogs, including archived ones but
// excluding muted and hidden dialogs and message requests. The zero value is an empty cache.
type UnreadCounts struct {
	revision uint64         // of the view in which it was made
	dialogs  []dialogUnread // by conversation
}

// dialogUnread is the unread count of one dialog.
type dialogUnread struct {
	conversation uint64
	unread       uint32
}

// Refresh returns the UnreadCounts of the caller as things are now. It reads the user's own row of each dialog, but asks only
// the conversations that were written to since t was made: nothing else can change what is unread in them. Like the
// totals of a list, it has as many dialogs as one query may ask. It also returns how many it has read and asked.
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
		seen, _ := entity.Ask[*pb.DialogSummaryResponse](v, &pb.DialogSummaryRequest{ConversationId: id, Count: true}) // Who is no member has nothing to read.
		now.dialogs = append(now.dialogs, dialogUnread{id, seen.GetUnread()})
	}
	return now, read, asked
}

// Total returns the sum.
func (t UnreadCounts) Total() (sum uint64) {
	for _, d := range t.dialogs {
		sum += uint64(d.unread)
	}
	return sum
}

// Len returns the number of dialogs.
func (t UnreadCounts) Len() int { return len(t.dialogs) }
