package bots

import (
	"cmp"
	"math"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxDisclosedScan limits the messages that one page of Bots.Disclosed examines in a conversation.
	maxDisclosedScan = 500
	// maxDisclosedThreads limits the threads that one page examines. Each costs three asks.
	maxDisclosedThreads = 20
)

// disclosed implements Bots.Disclosed. Its cursor is a seq of the conversation itself, or else a thread's root and
// a seq of that thread.
func disclosed(v *entity.View, req *pb.DisclosedMessagesRequest) (*pb.DisclosedMessagesResponse, error) {
	require := conversation.RequireMember
	if conversation.IsChatThread(v) {
		require = conversation.RequireReader
	}
	if _, err := require(v); err != nil {
		return nil, err
	}
	if !entity.IsBot(req.BotId) {
		return nil, user.ErrBotNotFound
	}
	cursor := req.Cursor
	position, inThreads := entity.SplitCursor(cursor, 2)
	if inThreads {
		cursor = ""
	}
	before, limit, err := entity.ParsePage(v, cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.DisclosedMessagesResponse{}
	if !inThreads {
		addDisclosedMessages(v, resp, req.BotId, before, limit)
		position = []uint64{math.MaxUint64, 0}
	}
	if resp.Cursor != "" || !conversation.Of(v).HasThreads {
		return resp, nil
	}
	return resp, addDisclosedReplies(v, resp, req.BotId, position[0], position[1], limit)
}

func addDisclosedMessages(v *entity.View, resp *pb.DisclosedMessagesResponse, botID string, before uint64, limit int) {
	scanned := 0
	var own, bot entity.ReadScope
	entity.Together(v,
		func() { own = v.ReadScope(v.Caller()) },
		func() { bot = v.ReadScope(v.Person(botID)) })
	for e := range conversation.ScanIntervals(v, own, cmp.Or(before, v.Head().Seq+1)) {
		if e.By == v.Caller().User && own.Allows(e.Seq) && bot.Allows(e.Seq) {
			resp.Messages = append(resp.Messages, conversation.Quote(v, e, e.Body.(*pb.MessageSent)))
		}
		scanned++
		if scanned == maxDisclosedScan || len(resp.Messages) == limit {
			resp.Cursor = entity.Cursor(e.Seq)
			break
		}
	}
	resp.Messages = withoutNils(resp.Messages)
}

// addDisclosedReplies fills the page from the threads whose root is at most from. In the thread of from itself, it
// starts below the seq before, unless that is 0.
func addDisclosedReplies(v *entity.View, resp *pb.DisclosedMessagesResponse, botID string, from, before uint64, limit int) error {
	me, _ := conversation.Member(v, v.Caller().User)
	if me == nil {
		return nil
	}
	var roots []uint64
	var asks []*pb.DisclosedMessagesRequest
	for root, thread := range conversation.ThreadsOf(v, min(from, v.Head().Seq)+1) {
		if root < me.Readable[0].From { // The cursor must not reveal threads that the caller has never seen.
			break
		}
		if len(asks) == maxDisclosedThreads {
			resp.Cursor = entity.JoinCursor(roots[len(roots)-1]-1, 0)
			break
		}
		ask := &pb.DisclosedMessagesRequest{ConversationId: thread, BotId: botID, Limit: uint32(limit)}
		if root == from && before != 0 {
			ask.Cursor = entity.Cursor(before)
		}
		roots = append(roots, root)
		asks = append(asks, ask)
	}
	for i, answer := range entity.AskAll[*pb.DisclosedMessagesResponse](v, asks) {
		if answer.Err != nil && answer.Err.Code != entity.NotFound {
			return answer.Err
		}
		for _, reply := range answer.Reply.GetMessages() {
			resp.Messages = append(resp.Messages, reply)
			if len(resp.Messages) == limit {
				resp.Cursor = entity.JoinCursor(roots[i], reply.Seq)
				return nil
			}
		}
		if rest, ok := entity.SplitCursor(answer.Reply.GetCursor(), 1); ok {
			resp.Cursor = entity.JoinCursor(roots[i], rest[0])
			return nil
		}
	}
	return nil
}
