package user

import (
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A DialogSummary is a compact pb.DialogSummaryResponse. It is zero if the user is not a member, which lasts until the
// conversation's tell has updated the dialog.
type DialogSummary struct {
	CustomType string // as in pb.ChatDetails
	At         int64  // the time of the last message in Unix milliseconds, or 0
	Unread     uint16
	Mentions   uint16
	Deleted    bool // the user has deleted the chat, and has received no message since
	Damaged    bool // the conversation cannot be read
}

// Summaries returns a summary for each dialog of list that wanted selects. It asks only the conversations that have
// changed since the node last did so for the caller. Stored totals would instead cost a write per member and message.
func Summaries(v *entity.View, list DialogList, wanted func(*DialogRow) bool) entity.CachedAnswers[DialogSummary] {
	name := "summaries"
	if list.After != 0 {
		name += entity.Cursor(list.After)
		list.IDs = slices.Clone(list.IDs) // The cache would otherwise retain the earlier IDs without counting them.
	}
	return entity.AskCached(v, entity.CachedQuery[*pb.DialogSummaryResponse, DialogSummary]{
		Name:    name,
		IDs:     list.IDs,
		Wanted:  func(i int) bool { return wanted(&list.Rows[i]) },
		Request: func(id uint64) proto.Message { return &pb.DialogSummaryRequest{ConversationId: id, Count: true} },
		Value:   summaryOf,
		Bytes:   func(s DialogSummary) int { return len(s.CustomType) },
	})
}

func summaryOf(a entity.Answer[*pb.DialogSummaryResponse]) DialogSummary {
	return DialogSummary{
		CustomType: a.Reply.GetCustomType(),
		At:         a.Reply.GetAt(),
		Unread:     uint16(min(a.Reply.GetUnread(), math.MaxUint16)),
		Mentions:   uint16(min(a.Reply.GetMentions(), math.MaxUint16)),
		Deleted:    a.Reply.GetDeleted(),
		Damaged:    a.Err != nil && a.Err.Code == entity.Damaged,
	}
}

// Badge returns the number of unread messages in the caller's dialogs, and how many conversations it has asked. It
// includes archived dialogs and message requests, but not muted or hidden dialogs. For a conversation that is
// unavailable, it uses the last known count.
func Badge(v *entity.View) (unread uint64, asked int) {
	now := v.Now().UnixMilli()
	counts := func(d *DialogRow) bool { return !d.Left && !d.Hidden && !d.Muted(now) }
	list := ListDialogs(v, 0)
	summaries := Summaries(v, list, counts)
	for i := range list.Rows {
		if counts(&list.Rows[i]) {
			unread += uint64(summaries.Values[i].Unread)
		}
	}
	return unread, summaries.Asked
}
