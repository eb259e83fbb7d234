// Package inline implements inline bots: the user's consent, queries, the rating of frequent bots, and edits
// of sent results.
//
// Queries and results travel between nodes only as signals, so they never reach the store or the Raft log.
// Package botapi holds them in memory, and serves the gateway methods.
//
// The user sends a result with Messages.Send, so rights, slow mode, quotas, retries and erasure apply as usual.
package inline

import (
	"cmp"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Feature implements the Inline service.
var Feature = entity.Feature{Name: "inline", Parts: []entity.Part{
	entity.Command(allow),
	entity.Command(revoke),
	entity.Query(list),

	entity.Command(start),
	entity.Query(checkChat),
	entity.Command(answer),
	entity.Query(sign),

	entity.After(onMessageSent),
	entity.Command(recordUse),
	entity.Before(beforeSetFrequent),

	entity.Query(locate),
	entity.Query(read),
	entity.Command(edit),
}}

// Limits of a query, as in Telegram.
const (
	maxQueryChars  = 256
	maxOffsetBytes = 64
)

func start(tx *entity.Tx, req *pb.StartInlineQueryRequest) (*pb.StartInlineQueryResponse, error) {
	q := req.Query
	if err := requireConsent(tx, q.GetBotId()); err != nil {
		return nil, err
	}
	if err := cmp.Or(conversation.ValidateTextField("query", q.Query, maxQueryChars), validateOffset("offset", q.Offset)); err != nil {
		return nil, err
	}
	chat, err := entity.Ask[*pb.CheckInlineChatResponse](tx, &pb.CheckInlineChatRequest{ConversationId: q.ConversationId, BotId: q.BotId})
	if err != nil {
		return nil, err
	}
	bot := tx.Person(q.BotId)
	tx.SignalTo(nil, &pb.InlineQueryStarted{QueryId: req.QueryId, Bot: bot.Number, Query: q.Query, Offset: q.Offset, ChatType: chat.ChatType})
	update := &pb.BotUpdate{Kind: pb.BotUpdate_INLINE_QUERY, User: tx.Caller().Number, QueryId: req.QueryId}
	tx.Tell(bot.Ref(), &pb.EnqueueBotUpdatesRequest{Updates: []*pb.BotUpdate{update}})
	return &pb.StartInlineQueryResponse{}, nil
}

func validateOffset(field, offset string) error {
	if len(offset) > maxOffsetBytes {
		return entity.ErrFieldTooLarge.With(field, maxOffsetBytes)
	}
	return nil
}

func checkChat(v *entity.View, req *pb.CheckInlineChatRequest) (*pb.CheckInlineChatResponse, error) {
	if _, err := conversation.RequireSender(v); err != nil {
		return nil, err
	}
	return &pb.CheckInlineChatResponse{ChatType: chatType(v, req.BotId)}, conversation.RequireInlineSupport(v)
}

// chatType returns the chat_type of Telegram's InlineQuery.
func chatType(v *entity.View, botID string) string {
	switch conversation.Of(v).Type {
	case pb.Conversation_GROUP:
		return "supergroup"
	case pb.Conversation_CHANNEL:
		return "channel"
	}
	if _, isPeer := conversation.Member(v, botID); isPeer {
		return "sender"
	}
	return "private"
}

// answer validates the messages early, so that the bot's developer gets the error instead of the user.
func answer(tx *entity.Tx, req *pb.AnswerInlineQueryRequest) (*pb.AnswerInlineQueryResponse, error) {
	if err := validateOffset("next_offset", req.Answer.GetResponse().GetNextOffset()); err != nil {
		return nil, err
	}
	for _, m := range req.Messages {
		if err := conversation.ValidateContent(tx, m.Content); err != nil {
			return nil, err
		}
		if _, err := conversation.AcceptMarkup(tx, m.Via.GetMarkup(), tx.Caller().User); err != nil {
			return nil, err
		}
	}
	tx.SignalTo(nil, req.Answer)
	return &pb.AnswerInlineQueryResponse{}, nil
}

func sign(v *entity.View, req *pb.SignInlineMessageRequest) (*pb.InlineMessage, error) {
	content := req.Message.GetContent()
	via := req.Message.GetVia()
	if err := requireConsent(v, via.GetBotId()); err != nil {
		return nil, err
	}
	return &pb.InlineMessage{Content: content, Via: conversation.SignViaBot(v, via.BotId, content, via.Markup)}, nil
}
