package comments

import (
	"cmp"
	"math"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// maxThreadsPage limits the threads that one List call queries.
	maxThreadsPage = 50
	// maxThreadsScanned limits the roots that one List call reads, including those hidden from the caller.
	maxThreadsScanned = 200
)

// openThread implements Threads.Open.
func openThread(tx *entity.Tx, req *pb.GetThreadRequest) (*pb.GetThreadResponse, error) {
	access, err := requireChatThread(tx, req.ConversationId, req.Seq)
	if err != nil {
		return nil, err
	}
	resp := &pb.GetThreadResponse{Thread: threadItem(&tx.View), Rights: access.Rights}
	if err := conversation.RequireCommenter(access); err != nil {
		resp.SendError = entity.Public(err).Proto()
	}
	return resp, nil
}

// requireChatThread returns the caller's access to the thread of a message in a group or channel, and creates the
// thread if necessary.
func requireChatThread(tx *entity.Tx, chat, root uint64) (*pb.PostAccessResponse, error) {
	access, err := requireReader(tx, chat, root)
	if err != nil || access.ChatType == 0 {
		return nil, conversation.ErrThreadNotFound
	}
	return access, create(tx, chat, root, access)
}

// threadItem returns the thread as the caller sees it. It does not check access.
func threadItem(v *entity.View) *pb.ThreadItem {
	thread, _ := threads.Get(v)
	info := conversation.Of(v)
	item := &pb.ThreadItem{
		ThreadId: v.Self().ID, Seq: info.GetPost(), LastReplyAt: thread.GetLastReplyAt(), Name: info.GetName(), CreatedAt: info.GetCreatedAt(),
	}
	if thread.GetOwner() != 0 {
		item.OwnerId = conversation.Name(v, thread.Owner)
	}
	if thread.GetTotal() > 0 && conversation.MessageAt(v, v.Head().Seq).Seq != 0 { // The total lags after an expiry.
		item.Replies = thread.Total
	}
	me, _ := conversation.Member(v, v.Caller().User)
	if me == nil {
		return item
	}
	read := conversation.ReadPosition(v, me)
	item.Read = read.Seq
	if follower, ok := followers.Get(v, pb.ThreadFollowerKey{Member: me.Number}); ok {
		item.Following = pb.ThreadItem_FOLLOWED
		if follower.Muted {
			item.Following = pb.ThreadItem_MUTED
		}
		item.Unread, _ = conversation.Unread(v, me, read)
	}
	return item
}

func threadState(v *entity.View, _ *pb.ThreadStateRequest) (*pb.ThreadResponse, error) {
	if conversation.Of(v).GetType() != pb.Conversation_THREAD {
		return nil, conversation.ErrThreadNotFound
	}
	return &pb.ThreadResponse{Thread: threadItem(v)}, nil
}

func chatOf(v *entity.View, _ *pb.ChatOfRequest) (*pb.ChatOfResponse, error) {
	return &pb.ChatOfResponse{ChatId: conversation.ChatOf(v)}, nil
}

// listThreads implements Threads.List. It runs on the group or channel.
func listThreads(v *entity.View, req *pb.ListThreadsRequest) (*pb.ListThreadsResponse, error) {
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, err
	}
	resp := &pb.ListThreadsResponse{}
	if !conversation.Of(v).HasThreads {
		return resp, nil
	}
	limit := int(min(cmp.Or(req.Limit, maxThreadsPage), maxThreadsPage))
	after := max(req.After, conversation.FirstThreadRoot(me)-1) // The cursor must not reveal earlier threads.
	scope := v.ReadScope(v.Caller())
	var roots []*pb.Quote
	var asks []*pb.ThreadStateRequest
	scanned := 0
	for key := range conversation.Commented.ScanBefore(v, pb.CommentedPostKey{Seq: cmp.Or(req.Before, math.MaxUint64)}) {
		if key.Seq <= after {
			break
		}
		if len(asks) == limit || scanned == maxThreadsScanned {
			resp.Before = key.Seq + 1
			break
		}
		scanned++
		if root, sent, ok := conversation.ThreadRoot(v, me, scope, key.Seq); ok {
			roots = append(roots, quoteRoot(v, root, sent))
			asks = append(asks, &pb.ThreadStateRequest{ConversationId: v.Self().ID, Seq: key.Seq})
		}
	}
	for i, answer := range entity.AskAll[*pb.ThreadResponse](v, asks) {
		item := proto.CloneOf(answer.Reply.GetThread())
		if answer.Err != nil || item.Replies == 0 && item.Name == "" { // A damaged thread must not hide the others.
			continue
		}
		if !v.Caller().IsTenant() { // An app's backend reads messages only with Messages.Export.
			item.Root = roots[i]
		}
		resp.Threads = append(resp.Threads, item)
	}
	return resp, nil
}

// rootAuthors returns the root's author or, for a channel's unsigned post, its admins. It omits users who cannot read
// the thread.
func rootAuthors(v *entity.View, req *pb.RootAuthorsRequest) (*pb.RootAuthorsResponse, error) {
	resp := &pb.RootAuthorsResponse{}
	root := v.Event(req.Seq)
	if root == nil || !conversation.SupportsChatThreads(v) {
		return resp, nil
	}
	authors := []string{root.By}
	if root.By == "" && conversation.HidesMembers(v) {
		for _, m := range conversation.ModeratorsToNotify(v, pb.Right_SEND, "") {
			authors = append(authors, m.UserId)
		}
	}
	for _, id := range authors {
		if id != "" && conversation.ChatThreadAccess(v, id, req.Seq).Reads {
			resp.UserIds = append(resp.UserIds, id)
		}
	}
	return resp, nil
}

// quoteRoot returns an excerpt of a root, which is empty for a placeholder.
func quoteRoot(v *entity.View, root *entity.Event, sent *pb.MessageSent) *pb.Quote {
	if sent.Revoked {
		return &pb.Quote{ConversationId: v.Self().ID, Seq: root.Seq, At: v.EventTime(root).UnixMilli()}
	}
	return conversation.Quote(v, root, sent)
}

// announceThread runs on the group or channel.
func announceThread(tx *entity.Tx, req *pb.AnnounceThreadRequest) (*pb.AnnounceThreadResponse, error) {
	change := req.GetChange()
	if tx.Event(change.GetSeq()) == nil {
		return &pb.AnnounceThreadResponse{}, nil
	}
	if req.OnlyCaller {
		if conversation.ChatThreadAccess(&tx.View, tx.Caller().User, change.Seq).Reads {
			tx.SignalAnonymous([]uint64{tx.Caller().Number}, change)
		}
		return &pb.AnnounceThreadResponse{}, nil
	}
	if !conversation.AllMayRead(tx, change.Seq) {
		change = &pb.ThreadChanged{}
	}
	tx.As(entity.Caller{Tenant: tx.Self().Tenant}, func() { tx.Signal(change) }) // The signal has no author.
	return &pb.AnnounceThreadResponse{}, nil
}

// reserveSlowMode runs on the group.
func reserveSlowMode(tx *entity.Tx, req *pb.ReserveSlowModeRequest) (*pb.ReserveSlowModeResponse, error) {
	return &pb.ReserveSlowModeResponse{}, conversation.ReserveSlowMode(tx, req.UserId, req.ThreadId)
}
