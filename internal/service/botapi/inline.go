package botapi

import (
	"context"
	"crypto/rand"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
)

// An inline query can involve three nodes: one where the user waits, one that delivers the update, and one
// that receives the answer. Signals carry the query and the answer to all of them.
// The results return in the HTTP response, not through the user's sessions, because 50 results can overflow a send
// queue, and only one device needs them.

// InlineQuery is https://core.telegram.org/bots/api#inlinequery.
type InlineQuery struct {
	ID       string `json:"id"`
	From     *User  `json:"from"`
	Query    string `json:"query"`
	Offset   string `json:"offset"`
	ChatType string `json:"chat_type"`
}

// inlineHandler serves the gateway methods of the Inline service, which users call.
type inlineHandler struct{ *Service }

// Answer implements httpapi.Handler.
func (h inlineHandler) Answer(info *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	switch req := req.(type) {
	case *pb.InlineQueryRequest:
		return h.query(info.Caller, req)
	case *pb.InlineThumbnailRequest:
		return h.thumbnail(info.Caller, req.Token)
	default:
		return h.prepare(info.Caller, req.(*pb.PrepareInlineResultRequest).Token)
	}
}

func (h inlineHandler) query(user entity.Caller, req *pb.InlineQueryRequest) (*pb.InlineQueryResponse, error) {
	ctx, cancel := context.WithTimeout(h.ctx, inlineQueryTTL)
	defer cancel()
	w := &inlineWaiter{queryID: rand.Text(), answer: make(chan *pb.InlineQueryResponse, 1), cancel: cancel}
	h.inline.addWaiter(user.Ref(), w)
	defer h.inline.removeWaiter(user.Ref(), w)
	if _, err := callAs[*pb.StartInlineQueryResponse](h.Service, user, &pb.StartInlineQueryRequest{QueryId: w.queryID, Query: req}); err != nil {
		return nil, err
	}
	select {
	case answer := <-w.answer:
		return answer, nil
	case <-ctx.Done():
		return nil, errInlineQueryUnanswered
	}
}

// renderInlineQuery skips a query that has expired.
func renderInlineQuery(v *view, u *pb.BotUpdate) (*Update, error) {
	q := v.r.inline.get(u.QueryId)
	if q == nil && time.Since(time.UnixMilli(u.At)).Abs() < inlineQueryTTL {
		q = v.r.inline.await(v.r.ctx, u.QueryId)
	}
	from := v.user(u.User)
	if q == nil || from == nil {
		return nil, nil
	}
	return &Update{InlineQuery: &InlineQuery{ID: q.QueryId, From: from, Query: q.Query, Offset: q.Offset, ChatType: q.ChatType}}, nil
}

// editInline is like edit, for a message that a user has sent via the bot.
func (r *request) editInline(id string, markup *pb.ReplyMarkup, change func(old *pb.Content) (*pb.Content, error)) (bool, error) {
	old, err := call[*pb.SentInlineMessage](r, &pb.LocateInlineMessageRequest{InlineMessageId: id})
	if isMessageMissing(err) {
		return false, badRequest("MESSAGE_ID_INVALID")
	} else if err != nil {
		return false, err
	}
	if err := r.takeEdit(chatRef{conversation: old.ConversationId}); err != nil {
		return false, err
	}
	req := &pb.EditInlineMessageRequest{ConversationId: old.ConversationId, Seq: old.Seq, Markup: markup}
	if change != nil {
		if req.Content, err = change(old.Content); err != nil {
			return false, err
		}
	}
	edited, err := call[*pb.EditResponse](r, req)
	switch {
	case isMessageMissing(err):
		return false, errCannotEdit
	case err == nil && edited.Seq == 0:
		return false, errNotModified
	}
	return true, err
}
