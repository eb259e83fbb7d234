package push

import (
	"encoding/hex"
	"strconv"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Any stranger can send an invitation. To limit spam, all invitations share one notification, which
// contains no text from the inviter and alerts at most once an hour.

// accountPost is the PushNotice.Post value for invitations and security alerts, which have no conversation
// or seq.
const accountPost = 1 << entity.NumberBits

// invitation is translated in internal/legal/words.
const invitation = "New invitation"

func isAccountNotice(n *pb.PushNotice) bool { return n.ConversationId == 0 && n.Post == accountPost }

func isInvitation(n *pb.PushNotice) bool { return isAccountNotice(n) && n.Alert == 0 }

// withdrawnDays is how long a withdrawn invitation counts against its sender. A sender with two such
// invitations no longer triggers notifications. This is needed because a withdrawn invitation leaves the
// recipient no one to block.
const withdrawnDays = 15

// withdrawnBy returns the name of the quota that counts inviter's withdrawn invitations. Its 16-bit hash
// is too short to identify the inviter.
func withdrawnBy(v entity.Viewer, inviter string) string {
	return "withdrawn " + hex.EncodeToString(v.KeyedHash("withdrawn", strconv.FormatUint(v.Self().ID, 10), inviter)[:2])
}

func withdrawsTooOften(v entity.Viewer, inviter string) bool {
	return user.QuotaUsage(v, withdrawnBy(v, inviter)) > v.Now().Add(withdrawnDays*24*time.Hour).UnixMilli()
}

func beforeUninvited(tx *entity.Tx, req *pb.UninvitedRequest) error {
	if row := recentInvitation(tx, req.ConversationId); row != nil && tx.Caller().Number != tx.Self().ID && !withdrawsTooOften(tx, row.By) {
		user.RecordQuotaUsage(tx, withdrawnBy(tx, row.By), 1, withdrawnDays)
	}
	return nil
}

// beforeInvited stops a silenced inviter from taking over a recent invitation. Otherwise one account could
// trigger the notification while the silenced account absorbed the penalty for withdrawing it.
func beforeInvited(tx *entity.Tx, req *pb.InvitedRequest) error {
	if recentInvitation(tx, req.ConversationId) != nil && withdrawsTooOften(tx, tx.Caller().User) {
		return errInvitationAlreadyPending
	}
	return nil
}

// recentInvitation returns the invitation to a conversation if it is less than a day old, or nil. Older
// invitations are exempt: the user had time to see them, and they may simply be expiring.
func recentInvitation(v entity.Viewer, conversation uint64) *pb.Invitation {
	if row, ok := user.Invitations.Get(v, pb.InvitationKey{Conversation: conversation}); ok && v.Now().Sub(time.UnixMilli(row.At)) < 24*time.Hour {
		return row
	}
	return nil
}

func onInvitationReceived(tx *entity.Tx, got *pb.InvitationReceived) error {
	if withdrawsTooOften(tx, got.Invitation.By) {
		return nil
	}
	change(tx, devices(tx), func(d device) bool {
		tag := &pb.PushNotice{Post: accountPost}
		turn := max(uint64(tx.Now().UnixMilli()), d.find(tag).GetThrough()+1)
		d.markPending(tx, d.with(tag, turn-1, turn), inForeground(tx))
		return true
	})
	return nil
}

func onInvitationEnded(tx *entity.Tx, _ *pb.InvitationEnded) error {
	if !user.Invitations.Any(tx, nil) {
		recompose(tx, isInvitation)
	}
	return nil
}

// invitedSince reports whether any open invitation arrived at or after since. An invitation that ended
// before delivery triggers no notification.
func invitedSince(v entity.Viewer, since int64) bool {
	for _, row := range user.Invitations.Scan(v, nil) {
		if row.At >= since {
			return true
		}
	}
	return false
}

// decideInvitation implements decide for the invitation notice. As with read messages, it sends no
// retraction over Web Push.
func decideInvitation(v entity.Viewer, d device, n *pb.PushNotice) task {
	switch {
	case !user.Invitations.Any(v, nil):
		return task{retract: (n.Shown != 0 || n.Tried) && d.token.Provider != pb.PushAddress_WEB_PUSH}
	case n.After < n.Through && invitedSince(v, n.PendingSince) && !silenced(v, 0) && len(user.Requirements(v)) == 0:
		return task{show: &pb.PushPeekResponse_Message{Phrase: invitation}}
	}
	return task{}
}
