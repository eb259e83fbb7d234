package timers

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// refuse stores row as a message that could not be sent. It sends the author a service message, unless the chat
// already has such a message of theirs.
func refuse(tx *entity.Tx, key pb.ScheduledMessageKey, row *pb.ScheduledMessage) {
	author := tx.Person(conversation.Name(tx, key.Member))
	if !hasRefused(tx, key.Member) {
		tx.As(entity.Caller{Tenant: tx.Self().Tenant}, func() { // The notice must not count as the author's own message.
			tx.Tell(author.Ref(), &pb.AccountNoticeRequest{Kind: pb.AccountNoticeRequest_UNSENT, At: row.At})
		})
	}
	row.Leaving = false
	row.Refused = true
	scheduledMessages.Put(tx, key, row)
	sendOrder.Delete(tx, sendOrderKey(key, row))
	tx.CancelTimer(key.AppendTo(nil), &pb.SendScheduledRequest{})
	tx.SignalAnonymous([]uint64{author.Number}, &pb.ScheduledChanged{})
}

func hasRefused(v entity.Viewer, member uint32) bool {
	for _, row := range scheduledMessages.Scan(v, pb.ScheduledMessageByMember(member)) {
		if row.Refused {
			return true
		}
	}
	return false
}

// refuseAllTo permanently refuses the messages that are scheduled for an erased user of a direct conversation, and
// deletes that user's own.
func refuseAllTo(tx *entity.Tx, user uint64) {
	erased, _ := conversation.Members.Get(tx, pb.MemberKey{User: user})
	for key, row := range scheduledMessages.Scan(tx, nil) {
		row = proto.CloneOf(row)
		row.RecipientErased = true
		switch {
		case key.Member == erased.Number:
			drop(tx, key, row)
		case row.Leaving || row.Refused: // FinishScheduled refuses a message that is being sent.
			scheduledMessages.Put(tx, key, row)
		default:
			refuse(tx, key, row)
		}
	}
}
