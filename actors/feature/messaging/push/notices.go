package push

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Each activity notice has its own notification tag. Package notices decides when it alerts.

// onActivityChanged queues a notification for a new activity notice, or a retraction for a withdrawn one.
func onActivityChanged(tx *entity.Tx, changed *pb.ActivityChanged) error {
	if changed.Notice == nil {
		retractSeenNotices(tx)
		return nil
	}
	key := user.NoticeKey(changed.Notice)
	now := tx.Now().UnixMilli()
	row, _ := user.PostNotices.Get(tx, key)
	change(tx, devices(tx), func(d device) bool {
		tag := &pb.PushNotice{ConversationId: key.Conversation, Post: key.Post}
		switch old := d.find(tag); {
		case row.GetWithdrawn() && old != nil:
			old.NotBefore = 0
			d.markPending(tx, old, false)
		case row.GetAt() == now && row.AlertAt >= now && activityPhrase(tx, row, now) != "":
			turn := max(uint64(now), old.GetThrough()+1)
			n := d.with(tag, turn-1, turn)
			if row.AlertAt == now {
				n.NotBefore = 0
			} else if n.PendingSince == 0 { // Do not delay a notification that is already pending.
				n.NotBefore = row.AlertAt
			}
			d.markPending(tx, n, inForeground(tx))
		default:
			return false
		}
		return true
	})
	return nil
}

// retractSeenNotices retracts the notifications of thread replies that the user has read on any device.
func retractSeenNotices(tx *entity.Tx) {
	change(tx, devices(tx), func(d device) (changed bool) {
		for _, n := range slices.Clone(d.Notices) {
			if row := noticeOf(tx, n); row.GetInChat() && !row.Unread && n.Shown != 0 {
				n.NotBefore = 0
				d.markPending(tx, n, false)
				changed = true
			}
		}
		return changed
	})
}

// newsSince returns the most important of row's current causes that were added at or after since. Older
// causes have already been pushed.
func newsSince(row *pb.PostNotice, since int64) (why pb.PostNotice_Why) {
	for _, c := range row.GetCauses() {
		if c.At >= since {
			why = max(why, c.Why)
		}
	}
	return why
}

// noticeOf returns the activity notice that n refers to, or nil.
func noticeOf(v entity.Viewer, n *pb.PushNotice) *pb.PostNotice {
	if n.Post == 0 || n.Reminder {
		return nil
	}
	row, _ := user.PostNotices.Get(v, pb.PostNoticeKey{Conversation: n.ConversationId, Post: n.Post})
	return row
}

// postOf returns the seq of the post or reminded message that n refers to, or 0.
func postOf(n *pb.PushNotice) uint64 { return n.Post & (1<<entity.NumberBits - 1) }

// survivesDeletion reports whether row announces a canceled meetup or a dissolved tribe. Such notices are
// pushed even though their subject no longer exists.
func survivesDeletion(row *pb.PostNotice) bool {
	return row.GetUnread() && (row.Why == pb.PostNotice_CANCELLED || row.Why == pb.PostNotice_DISSOLVED)
}

// activityPhrase returns the notification text for activity since the given time, or "" if it should not
// be pushed. Everything except comments and replies bypasses a mute, as mentions do.
func activityPhrase(v entity.Viewer, row *pb.PostNotice, since int64) string {
	why := newsSince(row, since)
	mentions, others := allows(v, row.GetConversationId(), pb.Conversation_THREAD)
	if !row.GetUnread() || !mentions || !others && why < pb.PostNotice_MENTIONED {
		return ""
	}
	if row.InChat && (why == pb.PostNotice_COMMENTED || why == pb.PostNotice_REPLIED) {
		return "New reply in a thread"
	}
	return map[pb.PostNotice_Why]string{
		pb.PostNotice_COMMENTED:            "New comment on your post",
		pb.PostNotice_REPLIED:              "New reply to your comment",
		pb.PostNotice_MENTIONED:            "You were mentioned",
		pb.PostNotice_SEATED:               "You got a spot",
		pb.PostNotice_REMOVED_BY_ORGANISER: "You were removed from an event",
		pb.PostNotice_RESCHEDULED:          "Event time or location changed",
		pb.PostNotice_CANCELLED:            "Event canceled",
		pb.PostNotice_TOMORROW:             "Event starts tomorrow",
		pb.PostNotice_IN_AN_HOUR:           "Event starts in an hour",
		pb.PostNotice_REMOVAL_REQUESTED:    "Photo removal request",
		pb.PostNotice_ASKED_TO_JOIN:        "New join request",
		pb.PostNotice_JOIN_APPROVED:        "Your request to join was approved",
		pb.PostNotice_REPORTED:             "New report to review",
		pb.PostNotice_DISSOLVED:            "One of your tribes was deleted",
	}[why]
}
