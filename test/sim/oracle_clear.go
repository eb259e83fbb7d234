package sim

import "kith.example/actors/pb"

// A clearModel is the oracle's state of a user's last Messages.ClearHistory call.
type clearModel struct {
	through    uint64
	deleteChat bool
	newer      bool // the conversation has had a later message
}

// recordClearHistory hides a user's history up to the last requested event that they may read.
func (o *oracle) recordClearHistory(t *conversationModel, user string, req *pb.ClearHistoryRequest) {
	c := clearModel{through: t.clears[user].through, deleteChat: req.DeleteChat}
	for seq := c.through + 1; seq <= o.logs[t.ref] && (req.Through == 0 || seq <= req.Through); seq++ {
		if t.inReadableRange(user, seq) {
			c.through = seq
		}
	}
	for seq := range t.messages {
		c.newer = c.newer || seq > max(c.through, t.joinedAt[user])
	}
	t.clears[user] = c
}

// recordNewerMessage returns the chat to the lists of the members who deleted it.
func (t *conversationModel) recordNewerMessage() {
	for user, c := range t.clears {
		c.newer = true
		t.clears[user] = c
	}
}

// clearedByAll reports whether all users of a direct conversation or of saved messages have cleared or deleted
// a message.
func (t *conversationModel) clearedByAll(seq uint64) bool {
	all := !t.group && len(t.clears) > 0
	for _, user := range userIDs {
		if len(t.members[user]) > 0 || t.direct.other(user) != "" {
			all = all && (seq <= t.clears[user].through || t.deleted[user][seq])
		}
	}
	return all
}

// unlisted reports whether a user's dialog appears in no list, because it has no messages and is either a
// pending request or a deleted chat.
func (t *conversationModel) unlisted(user string) bool {
	c := t.clears[user]
	for seq := range t.messages {
		if seq > c.through && t.inReadableRange(user, seq) { // Deleting single messages does not count.
			return false
		}
	}
	side, _ := t.sideOf(user)
	return side == pb.Side_ASKED || c.deleteChat && (!c.newer || !t.isMember(user))
}
