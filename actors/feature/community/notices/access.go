package notices

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// A notice of a reply or a mention ends when its user can no longer open it. Nothing that the user can read would
// dismiss it then.

// onDialogLeft withdraws the reply and mention notices of a conversation that the user has left.
func onDialogLeft(tx *entity.Tx, left *pb.DialogLeft) error {
	withdrawPersonal(tx, left.ConversationId, func(uint64) bool { return true })
	return nil
}

// onMessagesHidden withdraws the notices of the threads whose roots the user has deleted for themselves.
func onMessagesHidden(tx *entity.Tx, hidden *pb.MessagesHidden) error {
	withdrawPersonal(tx, hidden.ConversationId, func(root uint64) bool {
		return root <= hidden.Through || slices.Contains(hidden.Seqs, root)
	})
	return nil
}

func withdrawPersonal(tx *entity.Tx, conversation uint64, lost func(seq uint64) bool) {
	for _, row := range user.PostNotices.Scan(tx, pb.PostNoticeByConversation(conversation)) {
		if lost(row.Seq) {
			withdraw(tx, row, func(c *pb.PostNotice_Cause) bool { return isPersonal(c.Why) })
		}
	}
}

// hasLeft reports whether the user has left a conversation. A thread's notice can arrive after that, because it
// comes from another entity.
func hasLeft(v entity.Viewer, conversation uint64) bool {
	dialog, _ := user.Dialogs.Get(v, pb.DialogKey{Conversation: conversation})
	return dialog.GetLeft()
}
