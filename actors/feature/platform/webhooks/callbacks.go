package webhooks

import (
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

// preSendFeatureMessage lets callbacks refuse the messages that features build, such as polls and live
// locations. These refer to rows, so a request to rewrite one also refuses it.
func preSendFeatureMessage(tx *entity.Tx, sent *pb.MessageSent) error {
	if !conversation.NeedsPreSend(tx) || sent.Content.GetCall() != nil || conversation.Sendable(tx, sent.Content) {
		return nil
	}
	content, err := conversation.PreSend(tx, sent.Content, 0)
	if err == nil && content != sent.Content {
		return conversation.ErrMessageRejected
	}
	return err
}

// showCallback skips a message that has been revoked, because its revocation follows.
func showCallback(v *entity.View, req *pb.ShowCallbackRequest) (*pb.ShowCallbackResponse, error) {
	resp := &pb.ShowCallbackResponse{}
	event := v.Event(req.Seq)
	if event == nil || !conversation.HasCallbacks(v) {
		return resp, nil
	}
	switch body := event.Body.(type) {
	case *pb.MessageSent:
		if body.Content == nil {
			break
		}
		resp.Message = conversation.NewCallbackMessage(v, event.By, req.Seq, body.Content)
		resp.Message.At = event.At
		if req.Recipients {
			resp.Recipients = recipientsOf(v, event)
		}
	case *pb.MessageRevoked:
		if original := v.Event(body.Seq); original != nil {
			resp.Message = conversation.NewCallbackMessage(v, original.By, req.Seq, nil)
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
