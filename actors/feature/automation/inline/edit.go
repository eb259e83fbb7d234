package inline

import (
	"cmp"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

func locate(v *entity.View, req *pb.LocateInlineMessageRequest) (*pb.SentInlineMessage, error) {
	id, seq := conversation.ParseInlineMessageID(v, req.InlineMessageId)
	if id == 0 {
		return nil, conversation.ErrMessageNotFound.With(seq)
	}
	return entity.Ask[*pb.SentInlineMessage](v, &pb.ReadInlineMessageRequest{ConversationId: id, Seq: seq})
}

func read(v *entity.View, req *pb.ReadInlineMessageRequest) (*pb.SentInlineMessage, error) {
	_, sent, err := messageViaCaller(v, req.Seq)
	return &pb.SentInlineMessage{ConversationId: req.ConversationId, Seq: req.Seq, Content: sent.GetContent()}, err
}

// messageViaCaller returns the message at seq if it was sent via the calling bot.
func messageViaCaller(v entity.Viewer, seq uint64) (*entity.Event, *pb.MessageSent, error) {
	message, sent, err := conversation.MessageWithin(v, seq, entity.FullScope)
	if err != nil || sent.ViaBot == "" || sent.ViaBot != v.Caller().User {
		return nil, nil, conversation.ErrMessageNotFound.With(seq)
	}
	return message, sent, nil
}

// edit acts as the message's author. Otherwise, a muted or banned user could keep writing through a bot.
func edit(tx *entity.Tx, req *pb.EditInlineMessageRequest) (*pb.EditResponse, error) {
	message, sent, err := messageViaCaller(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	author := tx.Person(message.By)
	if message.By == "" && conversation.HidesMembers(tx) { // An unsigned post belongs to the channel.
		author = entity.KeyCaller(tx.Self().Tenant, "inline", "")
	}
	resp := &pb.EditResponse{}
	tx.As(author, func() { resp.Seq, err = editAsAuthor(tx, req, message, sent) })
	return resp, err
}

func editAsAuthor(tx *entity.Tx, req *pb.EditInlineMessageRequest, message *entity.Event, sent *pb.MessageSent) (uint64, error) {
	if !mayWrite(tx) { // The bot must not learn the reason.
		return 0, conversation.ErrMessageNotFound.With(req.Seq)
	}
	content := cmp.Or(req.Content, sent.Content)
	if !slices.Equal(conversation.Files(content), conversation.Files(sent.Content)) {
		return 0, entity.ErrFieldInvalid.With("content", "must keep the files of an inline message")
	}
	markup, err := conversation.AcceptMarkup(tx, req.Markup, sent.ViaBot)
	if err := cmp.Or(err, conversation.ValidateContent(tx, content)); err != nil {
		return 0, err
	}
	seq, err := conversation.EditWithKeyboard(tx, message, content, markup)
	if seq != 0 {
		conversation.NotifyBotsOfMessages(tx, req.Seq)
	}
	return seq, err
}

// mayWrite reports whether the caller could send a message now. It checks sanctions itself, because the
// caller did not pass through the gateway.
func mayWrite(tx *entity.Tx) bool {
	if _, err := conversation.RequireSender(tx); err != nil || tx.Caller().IsTenant() {
		return err == nil
	}
	status, err := user.QueryStatus(tx, tx.Caller().User)
	return err == nil && !status.Suspended && (!status.Limited || trust.RequirePrivate(tx) == nil)
}
