package payload

import (
	"fmt"
	"math/rand/v2"
	"strconv"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// seqDigits is the width of the seq in a msg_id.
	seqDigits = 10
	// Provisional IDs use the highest seqs that fit, which no log reaches.
	firstProvisional, provisionalCount = 9_000_000_000, 1_000_000_000
)

// MessageID returns the msg_id of a message: its conversation's ID, followed by its seq in 10 digits.
func MessageID(conversation, seq uint64) string {
	return fmt.Sprintf("%d%0*d", conversation, seqDigits, seq)
}

// ProvisionalID returns a random msg_id for a message that has no seq, such as a room message.
func ProvisionalID(conversation uint64) string {
	return MessageID(conversation, firstProvisional+rand.Uint64N(provisionalCount))
}

// ParseMessageID is the inverse of MessageID.
func ParseMessageID(id string) (conversation, seq uint64, ok bool) {
	split := max(0, len(id)-seqDigits)
	conversation, err := strconv.ParseUint(id[:split], 10, entity.NumberBits)
	if err != nil {
		return 0, 0, false
	}
	seq, err = strconv.ParseUint(id[split:], 10, 64)
	return conversation, seq, err == nil && conversation != 0
}

// ChatType returns the chat_type of a conversation: "chat", "groupchat" or "chatroom".
func ChatType(t pb.Conversation_Type) string {
	switch t {
	case pb.Conversation_DIRECT:
		return "chat"
	case pb.Conversation_ROOM:
		return "chatroom"
	}
	return "groupchat"
}
