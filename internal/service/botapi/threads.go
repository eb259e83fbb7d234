package botapi

import (
	"kith.example/actors/pb"
)

// A reply in a thread has a seq in that thread, but its message_id must be unique in the group, and must fit an int32.
// So the group numbers each block of a thread's seqs that a bot sees, and the IDs of replies form a range above all
// seqs. The message_thread_id is the message_id of the thread's root, as in Telegram.
const (
	firstReplyID   = 1_000_000_000
	replyBlockSeqs = 1024
	maxReplyBlocks = (firstMemberMessageID - firstReplyID) / replyBlockSeqs
)

var errThreadNotFound = badRequest("message thread not found")

func isReplyID(id int64) bool { return id >= firstReplyID && id < firstMemberMessageID }

// replyID returns the message_id of a reply, or 0 if the group has used up its numbers.
func (r *request) replyID(group, root, seq uint64) (int64, error) {
	block, err := call[*pb.ReplyBlockNumber](r, &pb.NumberReplyBlockRequest{ConversationId: group, Root: root, Block: seq / replyBlockSeqs})
	if err != nil || block.Number >= maxReplyBlocks {
		return 0, err
	}
	return int64(firstReplyID + block.Number*replyBlockSeqs + seq%replyBlockSeqs), nil
}

// locateMessage returns the conversation and seq of a message in a chat or in one of its threads. The message need not exist.
func (r *request) locateMessage(chat chatRef, id int64) (chatRef, uint64, error) {
	if !isReplyID(id) {
		return chat, uint64(id), nil
	}
	offset := uint64(id - firstReplyID)
	found, err := call[*pb.FindReplyBlockResponse](r, &pb.FindReplyBlockRequest{ConversationId: chat.conversation, Number: offset / replyBlockSeqs})
	if found.GetThreadId() == 0 {
		return chat, uint64(id), r.chatError(chat, err)
	}
	return chatRef{conversation: found.ThreadId, group: chat.conversation, root: found.Root}, found.Block*replyBlockSeqs + offset%replyBlockSeqs, nil
}

// openThread returns the thread with a message_thread_id, and creates it if necessary.
func (r *request) openThread(chat chatRef, id int64) (chatRef, error) {
	if id < 0 {
		return chatRef{}, errThreadNotFound
	}
	opened, err := call[*pb.GetThreadResponse](r, &pb.GetThreadRequest{ConversationId: chat.conversation, Seq: uint64(id)})
	if err != nil {
		return chatRef{}, r.chatError(chat, err)
	}
	return chatRef{conversation: opened.Thread.ThreadId, group: chat.conversation, root: uint64(id)}, nil
}

// numberReplies fetches the message_id of each reply in the view, and of the replies that these quote.
func (v *view) numberReplies() error {
	for key, m := range v.messages {
		chat := v.chats[key.conversation]
		for ; m != nil && chat.GroupId != 0; m = m.Replied {
			id, err := v.r.replyID(chat.GroupId, chat.Root, m.Seq)
			if err != nil && !isNotFound(err) { // The bot may have just left the group.
				return err
			}
			v.replyIDs[messageKey{key.conversation, m.Seq}] = id
		}
	}
	return nil
}

// messageID returns a message's message_id, or 0 if it has none.
func (v *view) messageID(conversation, seq uint64) int64 {
	if v.chats[conversation].GetGroupId() != 0 {
		return v.replyIDs[messageKey{conversation, seq}]
	}
	return int64(seq)
}
