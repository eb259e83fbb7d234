package user

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Dialogs stores the user's chat list. Only the dialogs feature writes to it.
var Dialogs = entity.TableBy[pb.DialogKey]()

// The tribes that the user belongs to and the users they follow. Only the tribes and pages features write
// to these tables.
var (
	Tribes   = entity.TableBy[pb.OwnTribeKey]()
	Followed = entity.TableBy[pb.FollowedPersonKey]()
)

// PostNotices stores the user's activity list for tribes and pages. Only the notices feature writes to it.
var PostNotices = entity.TableBy[pb.PostNoticeKey]()

// Reminders stores the user's message reminders. Only the reminders feature writes to it.
var Reminders = entity.TableBy[pb.ReminderKey]()

// NoticeKey returns the table key of a notice. Each meetup date and each kind of tribe-level notice gets a
// distinct key, encoded in the high bits that seqs never use.
func NoticeKey(n *pb.PostNotice) pb.PostNoticeKey {
	which := uint64(n.Date)
	if n.Seq == 0 {
		which = uint64(n.Why)
	}
	return pb.PostNoticeKey{Conversation: n.ConversationId, Post: n.Seq | which<<entity.NumberBits}
}

// Invitations stores the user's pending invitations. The groups feature writes to it.
var Invitations = entity.TableBy[pb.InvitationKey]()

// follows yields the conversations that the user is in.
func follows(v *entity.View, yield func(entity.Subscription) bool) {
	for key, d := range Dialogs.Scan(v, nil) {
		if !d.Left && d.Side != pb.Side_CLOSED && !yield(entity.Subscription{Ref: entity.Conversation(v.Self().Tenant, key.Conversation), JoinSeq: d.Came}) {
			return
		}
	}
}

// HasDirect reports whether the user has an open direct conversation with other that the user started or
// replied in. If so, other counts as an acquaintance.
func HasDirect(v *entity.View, other entity.Caller) bool {
	d := answeredDirect(v, other)
	return d != nil && d.Side == pb.Side_SIDE_UNSPECIFIED
}

// HasAnswered is like HasDirect, but is also true if the user has since closed the conversation with a block.
func HasAnswered(v *entity.View, other entity.Caller) bool { return answeredDirect(v, other) != nil }

// answeredDirect returns the user's direct conversation with other if the user has taken part in it, or nil.
func answeredDirect(v *entity.View, other entity.Caller) *pb.Dialog {
	account, _ := Accounts.Get(v)
	d, ok := Dialogs.Get(v, pb.DialogKey{Conversation: v.DirectNumber(account.GetUserId(), other.User)})
	if !ok || d.Left || d.Silent || d.Peer != other.User {
		return nil
	}
	return d
}
