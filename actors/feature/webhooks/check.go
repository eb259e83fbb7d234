package webhooks

import (
	"strings"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// Checked turns on the check of messages by the tenant's webhook before they are accepted.
// With CheckRequired, a message is refused if the webhook does not answer.
var (
	CheckEnabled = policy.NewBool("checked", false, policy.Setting[bool]{ServerSet: true,
		About: "says that the tenant's webhook checks each message before it is accepted."})
	CheckRequired = policy.NewBool("check_required", false, policy.Setting[bool]{ServerSet: true,
		About: "says that a message is refused if the webhook does not answer."})
)

// checkSent checks a new message. A forwarded message was already checked in its original
// conversation, and a generated one by the reviewer, before its pieces were shown.
func checkSent(tx *entity.Tx, sent *pb.MessageSent) error {
	if !CheckEnabled.Of(tx) || sent.Forwarded != nil || sent.Generated != nil {
		return nil
	}
	return check(tx, &pb.CheckMessageRequest{ConversationId: tx.Self().ID, Content: sent.Content, Setting: settingOf(tx, tx.Head().Message)})
}

// checkSaid checks what is said in a room. The question is not stored, and not repeated.
func checkSaid(tx *entity.Tx, said *pb.RoomMessage) error {
	if !CheckEnabled.Of(tx) {
		return nil
	}
	return check(tx, &pb.CheckMessageRequest{ConversationId: tx.Self().ID, Content: said.Content})
}

func checkScheduled(tx *entity.Tx, req *pb.ScheduleRequest) error {
	return checkAhead(tx, req.Content)
}

func checkRescheduled(tx *entity.Tx, req *pb.ChangeScheduledRequest) error {
	return checkAhead(tx, req.Content)
}

// checkAhead checks a message that is to be sent later, unless the command refuses it anyway.
func checkAhead(tx *entity.Tx, content *pb.Content) error {
	if !CheckEnabled.Of(tx) || content == nil {
		return nil
	}
	if _, err := conversation.RequireMember(tx); err != nil || conversation.ValidateContent(tx, content) != nil {
		return nil //nolint:nilerr // The command says why.
	}
	return check(tx, &pb.CheckMessageRequest{ConversationId: tx.Self().ID, Content: content})
}

// checkExplanation checks the explanation of a quiz, which its message must not give away. It is a text
// of its own, and not a new field, so that an endpoint which knows nothing of polls reads it.
func checkExplanation(tx *entity.Tx, req *pb.CreatePollRequest) error {
	return checkExtraText(tx, req.Quiz.GetExplanation())
}

// checkAddress and checkNewAddress do the same for the address of a meetup.
func checkAddress(tx *entity.Tx, req *pb.CreateMeetupRequest) error {
	return checkExtraText(tx, req.Address)
}

func checkNewAddress(tx *entity.Tx, req *pb.ChangeMeetupRequest) error {
	return checkExtraText(tx, req.GetAddress())
}

func checkExtraText(tx *entity.Tx, text string) error {
	if !CheckEnabled.Of(tx) || text == "" {
		return nil
	}
	if _, err := conversation.RequireSender(tx); err != nil {
		return err
	}
	return check(tx, &pb.CheckMessageRequest{ConversationId: tx.Self().ID, Content: pb.TextContent(text)})
}

// checkAdded checks what is added to an album, as if it were sent as one message.
func checkAdded(tx *entity.Tx, req *pb.AddToAlbumRequest) error {
	if !CheckEnabled.Of(tx) || len(req.Items) == 0 || len(req.Items) > conversation.MaxAlbumItemsPerCall {
		return nil
	}
	if _, err := conversation.Require(tx, pb.Right_ADD_TO_ALBUMS); err != nil {
		return nil //nolint:nilerr // The command says why.
	}
	all, captions := &pb.Album{Items: req.Items}, []string{}
	for _, item := range req.Items {
		captions = append(captions, conversation.PlainText(conversation.ContentOf(item)))
	}
	all.Caption = strings.TrimSpace(strings.Join(captions, "\n"))
	return check(tx, &pb.CheckMessageRequest{ConversationId: tx.Self().ID, Content: &pb.Content{Type: &pb.Content_Album{Album: all}}})
}

func checkCaption(tx *entity.Tx, req *pb.CaptionAlbumItemRequest) error {
	return checkAhead(tx, pb.TextContent(req.Caption))
}

func checkEdited(tx *entity.Tx, edited *pb.MessageEdited) error {
	if !CheckEnabled.Of(tx) {
		return nil
	}
	sent, _ := tx.Event(edited.Seq).Body.(*pb.MessageSent)
	return check(tx, &pb.CheckMessageRequest{ConversationId: tx.Self().ID, Content: sent.GetContent(), Seq: edited.Seq, Setting: settingOf(tx, edited.Seq)})
}

// check returns an error if the tenant's server refuses the message. If the server does not
// answer, the policy decides. But a scheduled message then passes, as it did when it was scheduled:
// all other work of its conversation would wait behind it, also an erasure.
func check(tx *entity.Tx, req *pb.CheckMessageRequest) error {
	if req.Setting == nil {
		req.Setting = settingOf(tx, 0)
	}
	resp, err := entity.Ask[*pb.CheckMessageResponse](tx, req)
	switch {
	case tx.IsTell() && (err != nil || resp.Busy):
	case resp.GetBusy():
		return entity.Errorf(entity.Overloaded, "too many messages are being checked; try again with the same request_id")
	case err != nil && CheckRequired.Of(tx):
		return entity.Errorf(entity.Overloaded, "the message could not be checked, because the server that checks messages does not answer; try again")
	case err == nil && resp.Refused && resp.Reason == "":
		return entity.Errorf(entity.Denied, "this message is not accepted here")
	case err == nil && resp.Refused:
		return entity.Errorf(entity.Denied, "%s", resp.Reason)
	}
	return nil
}
