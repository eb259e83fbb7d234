package webhooks

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// maxCallbackRecipients is the size of the largest conversation whose offline members are reported. Each
// of them costs one request per message.
const maxCallbackRecipients = 200

// callbackConsumer declares the consumer of one post-send callback. Each callback has its own, so that a
// failing endpoint neither delays the others nor causes duplicates for them. The outbox is then the backlog,
// and no message is copied. The IDs are few and reused, because every commit stores each consumer's position.
func callbackConsumer(id string) entity.Part {
	return entity.ConsumedBy(entity.Consumer{Name: "callback" + id, Events: []proto.Message{&pb.MessageSent{}, &pb.MessageRevoked{}}})
}

// hasCallbacks reports whether callbacks receive the conversation's messages. Their format cannot express
// the audience of a post or a comment.
func hasCallbacks(v entity.Viewer) bool {
	t := cmp.Or(conversation.Of(v).GetParentType(), conversation.Of(v).GetType())
	return t == pb.Conversation_DIRECT || t == pb.Conversation_GROUP || t == pb.Conversation_CHANNEL || t == pb.Conversation_ROOM
}

// newCallbackMessage returns a message from a user with its conversation and recipient filled in.
func newCallbackMessage(v entity.Viewer, from string, seq uint64, c *pb.Content) *pb.CallbackMessage {
	info := conversation.Of(v)
	m := &pb.CallbackMessage{ConversationId: v.Self().ID, Type: info.GetType(), From: from, Seq: seq, Content: c}
	if conversation.IsChatThread(v) {
		m.Type = info.ParentType
		m.ParentId = info.ParentId
	}
	if m.Type == pb.Conversation_DIRECT && from != "" {
		if me, _ := conversation.Member(v, from); me != nil {
			m.Peer = conversation.Peer(v, me).GetUserId()
		}
	}
	return m
}

// preSendAddress returns the sender and recipient of a checked message, or nil if pre-send callbacks do not see it. As in
// Easemob, they see only what clients send, and a scheduled message only when it is scheduled.
func preSendAddress(tx *entity.Tx, seq uint64) *pb.CallbackMessage {
	if tx.Self().Kind != pb.Kind_CONVERSATION || tx.IsTell() || tx.Caller().Key() != "" || !hasCallbacks(tx) {
		return nil
	}
	return newCallbackMessage(tx, tx.Caller().User, seq, nil)
}

// showCallback skips a message that has been revoked, because its revocation follows.
func showCallback(v *entity.View, req *pb.ShowCallbackRequest) (*pb.ShowCallbackResponse, error) {
	resp := &pb.ShowCallbackResponse{}
	event := v.Event(req.Seq)
	if event == nil || !hasCallbacks(v) {
		return resp, nil
	}
	switch body := event.Body.(type) {
	case *pb.MessageSent:
		if body.Content == nil {
			break
		}
		resp.Message = newCallbackMessage(v, event.By, req.Seq, body.Content)
		resp.Message.At = event.At
		if req.Recipients {
			resp.Recipients = recipientsOf(v, event)
		}
	case *pb.MessageRevoked:
		if original := v.Event(body.Seq); original != nil {
			resp.Message = newCallbackMessage(v, original.By, req.Seq, nil)
			resp.Message.At = event.At
			resp.Message.RevokedSeq = body.Seq
		}
	}
	return resp, nil
}

// recipientsOf returns the current members who can read a message, except for its author and bots.
func recipientsOf(v *entity.View, message *entity.Event) []string {
	if conversation.Of(v).Members > maxCallbackRecipients {
		return nil
	}
	users, _ := conversation.MembersAfter(v, 0, maxCallbackRecipients)
	return slices.DeleteFunc(users, func(id string) bool {
		member, _ := conversation.Member(v, id)
		_, _, err := conversation.MessageWithin(v, message.Seq, entity.ReadScope{Intervals: member.GetReadable()})
		return err != nil || id == message.By || entity.IsBot(id)
	})
}
