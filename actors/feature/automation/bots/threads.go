package bots

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

var (
	replyBlocks       = entity.TableBy[pb.ReplyBlockKey]()
	replyBlockNumbers = entity.TableBy[pb.ReplyBlockNumberKey]()
)

// numberReplyBlock runs on the group.
func numberReplyBlock(tx *entity.Tx, req *pb.NumberReplyBlockRequest) (*pb.ReplyBlockNumber, error) {
	if _, err := conversation.RequireMember(tx); err != nil {
		return nil, err
	}
	key := pb.ReplyBlockNumberKey{Seq: req.Root, Block: req.Block}
	if row, ok := replyBlockNumbers.Get(tx, key); ok {
		return proto.CloneOf(row), nil
	}
	row := &pb.ReplyBlockNumber{}
	for last := range replyBlocks.ScanBefore(tx, pb.ReplyBlockKey{Number: 1 << entity.NumberBits}) {
		row.Number = last.Number + 1
		break
	}
	replyBlocks.Put(tx, pb.ReplyBlockKey{Number: row.Number}, &pb.ReplyBlock{Root: req.Root, Block: req.Block})
	replyBlockNumbers.Put(tx, key, row)
	return proto.CloneOf(row), nil
}

func findReplyBlock(v *entity.View, req *pb.FindReplyBlockRequest) (*pb.FindReplyBlockResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil {
		return nil, err
	}
	row, ok := replyBlocks.Get(v, pb.ReplyBlockKey{Number: req.Number})
	if !ok {
		return &pb.FindReplyBlockResponse{}, nil
	}
	return &pb.FindReplyBlockResponse{ThreadId: v.ThreadNumber(v.Self().ID, row.Root), Root: row.Root, Block: row.Block}, nil
}

// describeThread fills in a thread's chat with the details of its group.
func describeThread(v *entity.View, chat *pb.BotChat) error {
	info := conversation.Of(v)
	group, err := entity.Ask[*pb.BotChat](v, &pb.BotReadChatRequest{ConversationId: info.ParentId})
	if err != nil {
		return err
	}
	chat.Type = group.Type
	chat.Title = group.Title
	chat.Username = group.Username
	chat.GroupId = info.ParentId
	chat.Root = info.Post
	return nil
}
