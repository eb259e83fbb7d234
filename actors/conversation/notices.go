package conversation

import (
	"cmp"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Notify adds a notice to a user's activity list, which triggers a push notification.
// notice.ConversationId defaults to this conversation.
func Notify(tx *entity.Tx, notice *pb.NotifyOfPostRequest) {
	notice.ConversationId = cmp.Or(notice.ConversationId, tx.Self().ID)
	tx.Tell(entity.User(tx.Self().Tenant, notice.UserId), notice)
}

// Originator returns the user responsible for a message: its author or, for an assistant's answer, the
// user who asked. Block checks must use this user.
func Originator(v entity.Viewer, e *entity.Event) string {
	if sent, ok := e.Body.(*pb.MessageSent); ok && entity.IsAssistant(e.By) && sent.ReplyTo != 0 {
		if question := v.Event(sent.ReplyTo); question != nil {
			return question.By
		}
	}
	return e.By
}

// Owner returns the owner's user ID, or "" if there is no owner.
func Owner(v entity.Viewer) string {
	for m := range Moderators(v) {
		if m.Role == pb.Role_OWNER {
			return m.UserId
		}
	}
	return ""
}

// maxNotifiedModerators limits how many moderators are notified of a pending item, since a tribe can have
// hundreds.
const maxNotifiedModerators = 20

// ModeratorsToNotify returns up to maxNotifiedModerators moderators who have right, skipping the user
// except. It runs on a tribe or page.
func ModeratorsToNotify(v entity.Viewer, right pb.Right_Kind, except string) (they []*pb.Member) {
	for m := range Moderators(v) {
		if m.UserId != except && LocalRights(v, m).Has(right) {
			they = append(they, m)
			if len(they) == maxNotifiedModerators {
				break
			}
		}
	}
	return they
}
