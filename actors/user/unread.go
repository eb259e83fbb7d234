package user

import (
	"cmp"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// spareUnreadReads is the part of a query's read budget that Refresh leaves for other rows.
const spareUnreadReads = 100

// UnreadCounts caches the unread count of each of a user's dialogs, including archived ones and
// message requests, but excluding muted and hidden dialogs. The zero value is an empty cache.
type UnreadCounts struct {
	revisions entity.Revisions // when the counts were computed
	dialogs   []dialogUnread   // sorted by conversation ID
}

type dialogUnread struct {
	conversation uint64
	unread       uint32
}

// Refresh returns the caller's current unread counts, along with the numbers of dialogs read and
// conversations queried. It queries only conversations that have changed since t was computed. Like the
// totals of Dialogs.List, it covers only as many dialogs as one query's budget allows.
func (t UnreadCounts) Refresh(v *entity.View) (now UnreadCounts, read, asked int) {
	now.dialogs = make([]dialogUnread, 0, len(t.dialogs))
	most := min(entity.QueryAsks.Of(v), entity.StepReads.Of(v)-spareUnreadReads)
	for key, d := range Dialogs.Scan(v, nil) {
		if read == most {
			break
		}
		read++
		if d.Left || d.GetSettings().GetHidden() || d.GetSettings().GetMutedUntil() > v.Now().UnixMilli() {
			continue
		}
		now.dialogs = append(now.dialogs, dialogUnread{conversation: key.Conversation})
	}
	revisions, summaries := entity.AskChanged[*pb.DialogSummaryResponse](v, entity.ChangeQuery{
		Refs:  now.refs(v.Self().Tenant),
		Since: t.countedAt,
		Request: func(ref entity.Ref) proto.Message {
			return &pb.DialogSummaryRequest{ConversationId: ref.ID, Count: true}
		},
	})
	now.revisions = revisions
	for i := range now.dialogs {
		d := &now.dialogs[i]
		var summary entity.Answer[*pb.DialogSummaryResponse]
		ref := entity.Conversation(v.Self().Tenant, d.conversation)
		if !entity.IfAvailable(v, func() { summary = summaries(ref) }) {
			now.revisions = now.revisions.WithShardsOf(entity.Revisions{}, 1<<ref.Shard())
		}
		if summary.Reply == nil && summary.Err == nil { // The chat is unchanged or unavailable.
			d.unread, _ = t.find(d.conversation)
		} else {
			d.unread = summary.Reply.GetUnread() // Non-members get a count of 0.
			asked++
		}
	}
	return now, read, asked
}

func (t UnreadCounts) refs(tenant entity.Tenant) iter.Seq[entity.Ref] {
	return func(yield func(entity.Ref) bool) {
		for _, d := range t.dialogs {
			if !yield(entity.Conversation(tenant, d.conversation)) {
				return
			}
		}
	}
}

// countedAt returns the revision of a conversation's cached count, or 0 if there is none.
func (t UnreadCounts) countedAt(ref entity.Ref) uint64 {
	if _, ok := t.find(ref.ID); !ok {
		return 0
	}
	return t.revisions.Of(ref)
}

func (t UnreadCounts) find(conversation uint64) (unread uint32, ok bool) {
	i, ok := slices.BinarySearchFunc(t.dialogs, conversation, func(d dialogUnread, id uint64) int { return cmp.Compare(d.conversation, id) })
	if !ok {
		return 0, false
	}
	return t.dialogs[i].unread, true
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
