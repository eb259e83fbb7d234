package webhooks

import (
	"strings"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// CheckEnabled makes the tenant's webhook check each message before it is accepted. If CheckRequired is
// also set, messages are rejected when the webhook does not respond.
var (
	CheckEnabled = policy.NewBool("checked", false, policy.Setting[bool]{ServerSet: true,
		About: "makes the tenant's webhook check each message before it is accepted."})
	CheckRequired = policy.NewBool("check_required", false, policy.Setting[bool]{ServerSet: true,
		About: "rejects a message if the webhook that checks it does not respond."})
)

// checkSent checks a new message. It skips forwarded messages, which were checked in their original
// conversation, and generated ones, which were moderated before they were streamed.
func checkSent(tx *entity.Tx, sent *pb.MessageSent) error {
	if !CheckEnabled.Of(tx) || sent.Forwarded != nil || sent.Generated != nil {
		return nil
	}
	return check(tx, &pb.CheckMessageRequest{ConversationId: tx.Self().ID, Content: sent.Content, Setting: settingOf(tx, tx.Head().Message)})
}

// checkRoomMessage checks a room message. The check is neither stored nor retried.
func checkRoomMessage(tx *entity.Tx, said *pb.RoomMessage) error {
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

// checkAhead checks content before its command runs. It skips the check if the command will fail anyway.
func checkAhead(tx *entity.Tx, content *pb.Content) error {
	if !CheckEnabled.Of(tx) || content == nil {
		return nil
	}
	if _, err := conversation.RequireMember(tx); err != nil || conversation.ValidateContent(tx, content) != nil {
		return nil //nolint:nilerr // The command returns this error itself.
	}
	return check(tx, &pb.CheckMessageRequest{ConversationId: tx.Self().ID, Content: content})
}

// checkExplanation checks a quiz's explanation, which is hidden from the poll message. It is sent as a
// plain text message, so that endpoints without poll support still check it.
func checkExplanation(tx *entity.Tx, req *pb.CreatePollRequest) error {
	return checkExtraText(tx, req.Quiz.GetExplanation())
}

// checkAddress checks a new meetup's address as a separate text message.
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

// checkAdded checks new album items as if they were sent in one message.
func checkAdded(tx *entity.Tx, req *pb.AddToAlbumRequest) error {
	if !CheckEnabled.Of(tx) || len(req.Items) == 0 || len(req.Items) > conversation.MaxAlbumItemsPerCall {
		return nil
	}
	if _, err := conversation.Require(tx, pb.Right_ADD_TO_ALBUMS); err != nil {
		return nil //nolint:nilerr // The command returns this error itself.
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

// check returns an error if the tenant's webhook rejects the message. If the webhook does not respond,
// CheckRequired decides. A scheduled message passes in that case, because it was checked when it was
// scheduled, and retries would block the conversation's other jobs, including erasures.
func check(tx *entity.Tx, req *pb.CheckMessageRequest) error {
	if req.Setting == nil {
		req.Setting = settingOf(tx, 0)
	}
	resp, err := entity.Ask[*pb.CheckMessageResponse](tx, req)
	switch {
	case tx.IsTell() && (err != nil || resp.Busy):
	case resp.GetBusy():
		return errMessageCheckOverloaded
	case err != nil && CheckRequired.Of(tx):
		return errMessageCheckUnavailable
	case err == nil && resp.Refused && resp.Reason == "":
		return errMessageRejected
	case err == nil && resp.Refused:
		return errMessageRejectedWithReason.With(resp.Reason)
	}
	return nil
}
