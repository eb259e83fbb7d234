package comments

import (
	"math"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// requireForTenant returns an error unless the conversation is a chat thread that has not been deleted.
func requireForTenant(v entity.Viewer) error {
	if !conversation.IsChatThread(v) || conversation.Of(v).DissolvedAt != 0 || !v.Caller().IsTenant() {
		return conversation.ErrThreadNotFound
	}
	return nil
}

// describeThread implements Threads.Describe.
func describeThread(v *entity.View, req *pb.DescribeThreadRequest) (*pb.DescribeThreadResponse, error) {
	if err := requireForTenant(v); err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.DescribeThreadResponse{Thread: threadItem(v), ParentId: conversation.Of(v).ParentId}
	for key := range followers.ScanAfter(v, nil, pb.ThreadFollowerKey{Member: uint32(after)}) {
		if len(resp.FollowerIds) == limit {
			resp.Cursor = entity.Cursor(after)
			break
		}
		resp.FollowerIds = append(resp.FollowerIds, conversation.Name(v, key.Member))
		after = uint64(key.Member)
	}
	return resp, nil
}

// nameThread implements Threads.SetName.
func nameThread(tx *entity.Tx, req *pb.SetThreadNameRequest) (*pb.ThreadResponse, error) {
	if err := requireForTenant(tx); err != nil {
		return nil, err
	}
	if req.Name == "" {
		return nil, entity.ErrFieldRequired.With("name")
	}
	if err := conversation.ValidateTextField("name", req.Name, conversation.MaxThreadNameChars); err != nil {
		return nil, err
	}
	if owner, _ := conversation.Member(tx, req.OwnerId); owner != nil {
		thread := threads.Edit(tx)
		thread.Owner = owner.Number
		threads.Put(tx, thread)
	}
	info := conversation.Info.Edit(tx)
	if info.Name == "" {
		info.CreatedAt = tx.Now().UnixMilli()
	}
	info.Name = req.Name
	conversation.Info.Put(tx, info)
	tx.Tell(entity.Conversation(tx.Self().Tenant, info.ParentId), &pb.ThreadStartedRequest{Seq: info.Post, Commented: true})
	return &pb.ThreadResponse{Thread: threadItem(&tx.View)}, nil
}

// clearThread implements Threads.Clear.
func clearThread(tx *entity.Tx, _ *pb.ClearThreadRequest) (*pb.ClearThreadResponse, error) {
	if err := requireForTenant(tx); err != nil {
		return nil, err
	}
	conversation.Expire(tx, 1, tx.Head().Seq)
	followers.DeleteAll(tx, nil)
	noticesDue.DeleteAll(tx, nil)
	thread := threads.Edit(tx)
	thread.Owner = 0
	thread.RootFollowed = false
	threads.Put(tx, thread)
	info := conversation.Info.Edit(tx)
	info.Name = ""
	info.CreatedAt = 0
	conversation.Info.Put(tx, info)
	reportIfEmpty(tx)
	return &pb.ClearThreadResponse{}, nil
}

func createForImport(tx *entity.Tx, chat, root uint64, chatType pb.Conversation_Type) error {
	return create(tx, chat, root, &pb.PostAccessResponse{ChatType: chatType})
}

func onImported(tx *entity.Tx, sent *pb.MessageSent, _ *pb.ImportMessage) bool {
	if conversation.IsThread(tx) {
		threads.Put(tx, countReply(tx))
		indexComment(tx, tx.Head().Message, sent.ReplyTo, math.MaxUint32)
	}
	return true
}
