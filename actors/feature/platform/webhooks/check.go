package webhooks

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// CheckRequired rejects messages and shared text when the tenant's webhook does not respond to their check.
var CheckRequired = policy.NewBool("check_required", false, policy.Setting[bool]{ServerSet: true,
	About: "rejects a message if the webhook that checks it does not respond."})

// checkSent checks a new message. It skips forwarded messages, which were checked in their original
// conversation, generated ones, which were moderated before they were streamed, and service messages.
func checkSent(tx *entity.Tx, sent *pb.MessageSent) error {
	if !conversation.CheckEnabled.Of(tx) || sent.Forwarded != nil || sent.Generated != nil || sent.Content.GetCall() != nil ||
		conversation.Of(tx).GetType() == pb.Conversation_SERVICE {
		return nil
	}
	return check(tx, &pb.CheckMessageRequest{ConversationId: tx.Self().ID, Content: sent.Content, Setting: settingOf(tx, tx.Head().Message)})
}

// checkRoomMessage checks a room message. The check is neither stored nor retried.
func checkRoomMessage(tx *entity.Tx, said *pb.RoomMessage) error {
	if !conversation.CheckEnabled.Of(tx) {
		return nil
	}
	return check(tx, &pb.CheckMessageRequest{ConversationId: tx.Self().ID, Content: said.Content})
}

func checkEdited(tx *entity.Tx, edited *pb.MessageEdited) error {
	if !conversation.CheckEnabled.Of(tx) {
		return nil
	}
	sent, _ := tx.Event(edited.Seq).Body.(*pb.MessageSent)
	return check(tx, &pb.CheckMessageRequest{ConversationId: tx.Self().ID, Content: sent.GetContent(), Seq: edited.Seq, Setting: settingOf(tx, edited.Seq)})
}

// check returns an error if the tenant's webhook rejects the message. If the webhook does not respond,
// CheckRequired decides. A scheduled message passes in that case, because it was checked when it was
// scheduled, and retries would block the conversation's other jobs, including erasures.
func check(tx *entity.Tx, req *pb.CheckMessageRequest) error {
	if req.Setting == nil && req.ConversationId != 0 {
		req.Setting = settingOf(tx, 0)
	}
	resp, err := entity.Ask[*pb.CheckMessageResponse](tx, req)
	switch {
	case tx.IsTell() && (err != nil || resp.Busy):
	case err != nil && entity.Public(err).Code == entity.Exhausted:
		return err
	case resp.GetBusy():
		return conversation.ErrMessageCheckOverloaded
	case err != nil && CheckRequired.Of(tx):
		return errMessageCheckUnavailable
	case err == nil && resp.Refused && resp.Reason == "":
		return conversation.ErrMessageRejected
	case err == nil && resp.Refused:
		return conversation.ErrMessageRejectedWithReason.With(resp.Reason)
	}
	return nil
}
