package bots

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Limits of the answer to a button press, as in Telegram.
const (
	callbackTimeout = 15 * time.Second
	maxAnswerChars  = 200
)

func press(tx *entity.Tx, req *pb.PressButtonRequest) (*pb.PressButtonResponse, error) {
	var thread *pb.PostAccessResponse
	if conversation.IsChatThread(tx) {
		thread = conversation.ParentPostAccess(tx, tx.Caller().User)
	}
	if _, err := conversation.RequireMember(tx); err != nil && !thread.GetReads() {
		return nil, err
	}
	_, sent, err := conversation.Message(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	if !hasButton(sent.Markup, req.Data) {
		return nil, errButtonNotFound
	}
	bot := tx.Person(sent.Markup.BotId)
	if _, isMember := conversation.Member(tx, bot.User); !isMember && conversation.ThreadBot(thread, bot.User) == nil && sent.ViaBot == "" {
		return nil, user.ErrBotNotFound
	}
	if _, err := entity.Ask[*pb.GetBotResponse](tx, &pb.GetBotRequest{BotId: bot.User}); err != nil {
		return nil, err
	}
	id := user.NewBotQuery(tx, pb.BotUpdate_CALLBACK_QUERY, bot.Number, req.RequestId)
	update := &pb.BotUpdate{Kind: pb.BotUpdate_CALLBACK_QUERY, Seq: req.Seq, User: tx.Caller().Number, QueryId: id, CallbackData: req.Data}
	if sent.ViaBot != "" {
		update.Seq = 0
		update.InlineMessageId = conversation.InlineMessageID(tx, bot.Number, req.Seq)
	}
	conversation.NotifyBot(tx, bot.Number, update)
	return &pb.PressButtonResponse{QueryId: id}, nil
}

func hasButton(markup *pb.ReplyMarkup, data string) bool {
	for button := range conversation.Buttons(markup) {
		if data != "" && button.GetCallbackData() == data {
			return true
		}
	}
	return false
}

func answerCallback(tx *entity.Tx, req *pb.AnswerCallbackRequest) (*pb.AnswerCallbackResponse, error) {
	presser, err := user.ParseBotQuery(tx, pb.BotUpdate_CALLBACK_QUERY, req.Answer.GetQueryId(), callbackTimeout)
	if err != nil {
		return nil, err
	}
	if err := conversation.ValidateTextField("text", req.Answer.Text, maxAnswerChars); err != nil {
		return nil, err
	}
	tx.SignalTo([]uint64{presser}, req.Answer)
	return &pb.AnswerCallbackResponse{}, nil
}
