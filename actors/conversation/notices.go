package conversation

import (
	"cmp"

	"kith/actors/entity"
	"kith/actors/pb"
)

// Notify puts a notice into somebody's activity, from where it is pushed. Unless it names a tribe or a page, it is about this one.
func Notify(tx *entity.Tx, notice *pb.NotifyOfPostRequest) {
	notice.ConversationId = cmp.Or(notice.ConversationId, tx.Self().ID)
	tx.Tell(entity.User(tx.Self().Tenant, notice.UserId), notice)
}

// Originator returns who has caused a message: its author or, for the answer of an assistant, whoever has asked. Somebody who
// has blocked that person must not be reached by it.
func Originator(v entity.Viewer, e *entity.Event) string {
	if sent, ok := e.Body.(*pb.MessageSent); ok && entity.IsAssistant(e.By) && sent.ReplyTo != 0 {
		if question := v.Event(sent.ReplyTo); question != nil {
			return question.By
		}
	}
	return e.By
}

// Owner returns the user id of the owner, or "" if there is none.
func Owner(v entity.Viewer) string {
	for m := range Moderators(v) {
		if m.Role == pb.Role_OWNER {
			return m.UserId
		}
	}
	return ""
}

// maxNotifiedModerators bounds the moderators who get a notice of what waits for them. A tribe can have hundreds, who need not all come running.
const maxNotifiedModerators = 20

// ModeratorsToNotify returns the first moderators who have a right, except one.
func ModeratorsToNotify(v entity.Viewer, right pb.Right_Kind, except string) (they []*pb.Member) {
	for m := range Moderators(v) {
		if m.UserId != except && Can(v, m, right) {
			if they = append(they, m); len(they) == maxNotifiedModerators {
				break
			}
		}
	}
	return they
}
