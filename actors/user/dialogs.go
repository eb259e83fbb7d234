package user

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// Dialogs has a user's rows about their conversations. Only the feature dialogs writes them.
var Dialogs = entity.TableBy[pb.DialogKey]()

// The places with posts that the user is in. Only the features tribes and pages write them.
var (
	Tribes   = entity.TableBy[pb.OwnTribeKey]()
	Followed = entity.TableBy[pb.FollowedPersonKey]()
)

// PostNotices has what concerns the user in tribes and on pages. Only the feature notices writes them.
var PostNotices = entity.TableBy[pb.PostNoticeKey]()

// Reminders has the messages of which the user wants to be reminded. Only the feature reminders writes them.
var Reminders = entity.TableBy[pb.ReminderKey]()

// NoticeKey returns the key of a notice. Each date of a meetup has its own, and so has each thing that can happen to a tribe: they
// are in the bits that no seq uses.
func NoticeKey(n *pb.PostNotice) pb.PostNoticeKey {
	which := uint64(n.Date)
	if n.Seq == 0 {
		which = uint64(n.Why)
	}
	return pb.PostNoticeKey{Conversation: n.ConversationId, Post: n.Seq | which<<entity.NumberBits}
}

// Invitations has those that the user has not answered. The feature groups writes it.
var Invitations = entity.TableBy[pb.InvitationKey]()

// follows yields the conversations that the user is in.
func follows(v *entity.View, yield func(entity.Subscription) bool) {
	for key, d := range Dialogs.Scan(v, nil) {
		if !d.Left && d.Side != pb.Side_CLOSED && !yield(entity.Subscription{Ref: entity.Conversation(v.Self().Tenant, key.Conversation), JoinSeq: d.Came}) {
			return
		}
	}
}

// HasDirect reports whether the user has a direct conversation with somebody that the user has opened or
// answered, and not closed. Then the other person is acquainted with them.
func HasDirect(v *entity.View, other entity.Caller) bool {
	account, _ := Accounts.Get(v)
	d, ok := Dialogs.Get(v, pb.DialogKey{Conversation: v.DirectNumber(account.GetUserId(), other.User)})
	return ok && !d.Left && !d.Silent && d.Side == pb.Side_SIDE_UNSPECIFIED && d.Peer == other.User
}
